import assert from "node:assert/strict";
import { once } from "node:events";
import { Socket } from "node:net";
import { type TestContext, test } from "node:test";
import { ByteReader, ByteWriter, DecodeError } from "../../lib/bytes.ts";
import { Connection } from "../../lib/net/connection.ts";
import { helloFrame } from "../hello.ts";
import { acceptAfterHello } from "./handshake.ts";

const longMs = 60_000;
const ordinaryFrameKind = 77;

/** Creates an accepted connection with a mocked clock. `seen` records what the connection's handler receives. */
function acceptTestConnection(t: TestContext) {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const socket = new Socket();
  t.after(() => socket.destroy());
  const connection = new Connection(socket, { frame: () => {}, closed: () => {} });
  const seen: string[] = [];
  const acceptor = acceptAfterHello(connection, "c", ({ name }) => {
    seen.push(name);
    return { frame: (kind) => seen.push(`frame ${kind}`), closed: () => seen.push("closed") };
  });
  return { socket, acceptor, seen };
}

function encodeHello(cluster: string): ByteReader {
  const body = new ByteWriter(64);
  helloFrame.write(body, { cluster, role: "frontend", name: "frontend-1", id: 1, incarnation: 1 });
  return new ByteReader(body.finish());
}

const emptyBody = (): ByteReader => new ByteReader(new Uint8Array());

test("a connection whose peer sends no handshake is closed after five seconds", async (t) => {
  const { socket } = acceptTestConnection(t);
  t.mock.timers.tick(4_999);
  assert.equal(socket.destroyed, false);
  const closed = once(socket, "close");
  t.mock.timers.tick(1);
  await closed;
});

test("after the handshake, all frames and the close event go to the chosen handler, and the connection no longer times out", (t) => {
  const { socket, acceptor, seen } = acceptTestConnection(t);
  acceptor.frame(helloFrame.kind, encodeHello("c"));
  t.mock.timers.tick(longMs);
  assert.equal(socket.destroyed, false);
  acceptor.frame(ordinaryFrameKind, emptyBody());
  acceptor.closed();
  assert.deepEqual(seen, ["frontend-1", `frame ${ordinaryFrameKind}`, "closed"]);
});

test("a frame that arrives before the handshake is refused, and so is a handshake from another cluster", (t) => {
  const { acceptor, seen } = acceptTestConnection(t);
  assert.throws(() => acceptor.frame(ordinaryFrameKind, emptyBody()), DecodeError);
  assert.throws(() => acceptor.frame(helloFrame.kind, encodeHello("d")), DecodeError);
  assert.deepEqual(seen, []);
});
