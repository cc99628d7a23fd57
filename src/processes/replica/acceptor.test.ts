import assert from "node:assert/strict";
import { Socket } from "node:net";
import { type TestContext, test } from "node:test";
import { ByteReader, ByteWriter, DecodeError } from "../../lib/bytes.ts";
import { Connection } from "../../lib/net/connection.ts";
import { oldestServedRules } from "../../market/versions.ts";
import { type Hello, helloFrame } from "../../protocol/hello.ts";
import { readRequests } from "../../protocol/reads/read-request.ts";
import { serviceFrames } from "../../protocol/service.ts";
import { type AcceptConnection, createAcceptor } from "./acceptor.ts";
import type { Replica } from "./replica.ts";

const cluster = "c";

/** A fake replica that records the acceptor's calls. */
function createRecordingReplica() {
  const calls: string[] = [];
  const note = (name: string) => (): void => {
    calls.push(name);
  };
  const appliedPosition = 5;
  let catalog: { readonly awaited: number } = { awaited: 0 };
  const replica = {
    join: note("join"),
    leave: note("leave"),
    submit: note("submit"),
    read: note("read"),
    reportOutdated: note("refuse"),
    serves: () => true,
    leases: { request: note("request"), acknowledge: note("acknowledge"), end: note("end") },
    pace: { endPause: note("hurry") },
    feed: {
      follow(link: { readonly awaited: number }): void {
        calls.push("follow");
        catalog = link;
      },
      leave: note("stop following"),
      get isAwaited(): boolean {
        return catalog.awaited > appliedPosition;
      },
    },
  } as unknown as Replica;
  return { replica, calls };
}

/**
 * Opens a connection to the acceptor and sends a hello frame with this role. The test then sends frames as lists of
 * bytes, and the resulting calls to the replica are recorded.
 */
function connectAs(t: TestContext, role: Hello["role"], id = oldestServedRules) {
  const { replica, calls } = createRecordingReplica();
  const accept =
    (name: string): AcceptConnection =>
    (hello) => {
      calls.push(`${name} ${hello.name}`);
      return { frame: (kind) => calls.push(`${name} ${kind}`), closed: () => calls.push(`${name} left`) };
    };
  const socket = new Socket();
  t.after(() => socket.destroy());
  const connection = new Connection(socket, { frame: () => {}, closed: () => {} });
  const acceptor = createAcceptor(connection, {
    cluster,
    replica,
    acceptPeer: accept("peer"),
    acceptCopier: accept("copier"),
  });
  t.after(() => acceptor.closed());
  const body = new ByteWriter(64);
  helloFrame.write(body, { cluster, role, name: "x", id, incarnation: 1 });
  acceptor.frame(helloFrame.kind, new ByteReader(body.finish()));
  const frame = ({ kind }: { readonly kind: number }, ...bytes: number[]): void =>
    acceptor.frame(kind, new ByteReader(new Uint8Array(bytes)));
  return { calls, frame, acceptor };
}

test("a replica routes connections for replication and connections for copying its state to separate handlers", (t) => {
  for (const role of ["order", "copier"] as const) {
    const { calls, frame, acceptor } = connectAs(t, role);
    const name = role === "order" ? "peer" : role;
    frame({ kind: 33 });
    acceptor.closed();
    assert.deepEqual(calls, [`${name} x`, `${name} 33`, `${name} left`]);
  }
});

test("a replica accepts only writes, reads and cache lease messages from a front-end", (t) => {
  const { calls, frame, acceptor } = connectAs(t, "frontend");
  frame(serviceFrames.submissions);
  frame(readRequests);
  frame(serviceFrames.leaseRequest, 1, 0);
  frame(serviceFrames.acknowledgement, 1, 7);
  frame(serviceFrames.leaseEnd, 1);
  assert.throws(() => frame(serviceFrames.follow), DecodeError);
  assert.throws(() => frame(serviceFrames.leaseRequest), DecodeError);
  acceptor.closed();
  assert.deepEqual(calls, ["join", "submit", "read", "request", "acknowledge", "end", "leave"]);
});

test("a replica rejects a catalog's messages if they are of the wrong type or arrive out of order", (t) => {
  const { calls, frame, acceptor } = connectAs(t, "catalog");
  assert.throws(() => frame(readRequests), DecodeError);
  assert.throws(() => frame(serviceFrames.awaited, 9), DecodeError);
  frame(serviceFrames.follow, oldestServedRules, 1);
  assert.throws(() => frame(serviceFrames.follow), DecodeError);
  frame(serviceFrames.awaited, 9);
  acceptor.closed();
  assert.deepEqual(calls, ["follow", "hurry", "stop following"]);
});

test("a catalog that waits for an applied position does not end the replica's pause", (t) => {
  const { calls, frame } = connectAs(t, "catalog");
  frame(serviceFrames.follow, oldestServedRules, 1);
  frame(serviceFrames.awaited, 5);
  assert.deepEqual(calls, ["follow"]);
});

test("a replica refuses a front-end or catalog that is older than the previous release, and acts on none of its frames", (t) => {
  for (let rules = 0; rules < oldestServedRules; rules++) {
    const frontend = connectAs(t, "frontend", rules);
    for (const kind of [serviceFrames.submissions, readRequests, serviceFrames.wake]) frontend.frame(kind);
    const catalog = connectAs(t, "catalog");
    catalog.frame(serviceFrames.follow, ...(rules === 0 ? [] : [rules]));
    assert.deepEqual([frontend.calls, catalog.calls], [["refuse"], ["refuse"]]);
  }
});
