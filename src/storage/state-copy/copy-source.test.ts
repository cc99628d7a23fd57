import assert from "node:assert/strict";
import { once } from "node:events";
import { connect, Socket } from "node:net";
import { type TestContext, test } from "node:test";
import { schema } from "../../app/schema.ts";
import { ByteReader } from "../../lib/bytes.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import { Connection } from "../../lib/net/connection.ts";
import { logIndex } from "../../lib/units.ts";
import { readState } from "../../market/state/state-codec.ts";
import { type CopyRequest, copyRequests } from "../../protocol/copy.ts";
import { helloFrame } from "../../protocol/hello.ts";
import { findAllOrders } from "../store/all-pages.test-support.ts";
import { MemoryStore } from "../store/memory-store.ts";
import {
  copierHello,
  decodeOrders,
  openSource,
  sampleStoreWith,
  type TestSource,
  withAlteredSnapshots,
} from "./copy.test-support.ts";
import { CopyClient, queryArchivedSegments, SourceFailed } from "./copy-client.ts";
import { CopySource, copySourceLimits } from "./copy-source.ts";

const beginRequest: CopyRequest = { kind: "begin", atLeast: logIndex(1) };

function connectCopyClient(t: TestContext, source: TestSource): CopyClient {
  const link = new CopyClient(source.address, copierHello, new AbortController().signal);
  t.after(() => link.close());
  return link;
}

function isUnavailableRefusal(error: unknown): boolean {
  return error instanceof SourceFailed && !error.damaged && error.message === "refuses: unavailable";
}

/**
 * Connects to the source as a copying client, and sends all `requests` at once. When the first answer arrives, sends
 * the requests in `afterwards`. Resolves when the source has closed the connection.
 */
async function sendUntilDisconnected(
  t: TestContext,
  source: TestSource,
  requests: readonly CopyRequest[],
  afterwards: readonly CopyRequest[] = [],
): Promise<void> {
  const socket = connect({ host: source.address.host, port: source.address.port });
  t.after(() => socket.destroy());
  let answers = 0;
  const connection = new Connection(socket, {
    frame: () => {
      if (answers++ > 0) return;
      for (const request of afterwards) connection.send(copyRequests[request.kind], request);
    },
    closed: () => {},
  });
  const closed = once(socket, "close");
  connection.send(helloFrame, copierHello);
  for (const request of requests) connection.send(copyRequests[request.kind], request);
  await closed;
}

test("`queryArchivedSegments` lists the log files that a replica has archived, or nothing if the replica is unreachable", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const source = await openSource(t, 2, sampleStoreWith(1), { archived: () => ["a", "b"] });
  assert.deepEqual(await queryArchivedSegments(source.address, copierHello), ["a", "b"]);
  await source.close();
  assert.deepEqual(await queryArchivedSegments(source.address, copierHello), []);
});

test("a replica that serves a copy of its state can start sending its orders from any requested order number", async (t) => {
  const store = sampleStoreWith(100);
  const link = connectCopyClient(t, await openSource(t, 2, store));
  let part = await link.ask(beginRequest, "state");
  const parts = [part.bytes];
  while (part.more) {
    part = await link.ask({ kind: "more" }, "state");
    parts.push(part.bytes);
  }
  assert.ok(parts.length > 2, `${parts.length} parts`);
  const state = readState(schema, new ByteReader(Buffer.concat(parts)));
  assert.deepEqual(state, (await store.load()).state);
  const last = state.counters.nextOrder - 1;
  const { rows } = await link.ask({ kind: "orders", cursor: last }, "rows");
  assert.deepEqual(
    decodeOrders(rows),
    (await findAllOrders(store, { limit: 1 })).map(({ order }) => order),
  );
  const none = await link.ask({ kind: "orders", cursor: state.counters.nextOrder }, "rows");
  assert.deepEqual(decodeOrders(none.rows), []);
  for (const kind of ["cancellations", "answers"] as const) {
    const some = await link.ask({ kind, cursor: 0 }, "rows");
    assert.ok(new ByteReader(some.rows).varint() > 0);
    const noMore = await link.ask({ kind, cursor: state.counters.position }, "rows");
    assert.equal(new ByteReader(noMore.rows).varint(), 0);
  }
});

test("a replica serves two state copies at once, and refuses a third until one client has disconnected", async (t) => {
  const model = sampleStoreWith(10);
  const closed = Promise.withResolvers<void>();
  const store = withAlteredSnapshots(model, (frozen) => ({
    ...frozen,
    close: async () => {
      await frozen.close();
      closed.resolve();
    },
  }));
  const source = await openSource(t, 2, store);
  const [first, second] = [connectCopyClient(t, source), connectCopyClient(t, source)];
  await first.ask(beginRequest, "state");
  await second.ask(beginRequest, "state");
  await assert.rejects(connectCopyClient(t, source).ask(beginRequest, "state"), isUnavailableRefusal);
  first.close();
  await closed.promise;
  await connectCopyClient(t, source).ask(beginRequest, "state");
});

test("a replica refuses to be copied if its store is empty, is behind the requested index, or is itself receiving a copy", async (t) => {
  const asked = { kind: "begin", atLeast: logIndex(11) } as const;
  const behind = await openSource(t, 2, sampleStoreWith(10));
  await assert.rejects(connectCopyClient(t, behind).ask(asked, "state"), isUnavailableRefusal);
  const empty = await openSource(t, 3, new MemoryStore());
  await assert.rejects(
    connectCopyClient(t, empty).ask({ kind: "begin", atLeast: logIndex(0) }, "state"),
    isUnavailableRefusal,
  );
  const store = sampleStoreWith(10);
  await store.beginCopy();
  const copying = await openSource(t, 4, store);
  await assert.rejects(connectCopyClient(t, copying).ask(beginRequest, "state"), isUnavailableRefusal);
});

test("if the source's store fails during a state copy, the client gets a refusal with the failure's code", async (t) => {
  const store = withAlteredSnapshots(sampleStoreWith(10), (frozen) => ({
    ...frozen,
    rows: () => Promise.reject(new OperatingFailure("storage", "The view is over.")),
  }));
  const link = connectCopyClient(t, await openSource(t, 2, store, { partBytes: 1_000_000 }));
  await link.ask(beginRequest, "state");
  await assert.rejects(link.ask({ kind: "orders", cursor: 0 }, "rows"), /refuses: storage/);
});

for (const [what, requests] of [
  ["begins twice", [beginRequest, beginRequest]],
  ["asks for rows before it began", [{ kind: "orders", cursor: 0 }]],
  ["asks for answers before it began", [{ kind: "answers", cursor: 0 }]],
  ["asks for more of a state before it began", [{ kind: "more" }]],
] as const) {
  test(`a source replica disconnects a copying client that ${what}`, async (t) => {
    await sendUntilDisconnected(t, await openSource(t, 2, sampleStoreWith(10)), requests);
  });
}

test("a source replica disconnects a copying client that sends a request before the previous one is answered", async (t) => {
  const source = await openSource(t, 2, sampleStoreWith(10), { partBytes: 1_000_000 });
  const first: CopyRequest = { kind: "orders", cursor: 0 };
  await sendUntilDisconnected(t, source, [beginRequest], [first, first]);
});

test("a source replica disconnects a copying client that stays idle for the timeout", async (t) => {
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const socket = new Socket();
  t.after(() => socket.destroy());
  const connection = new Connection(socket, { frame: () => {}, closed: () => {} });
  const source = new CopySource({ store: sampleStoreWith(10), knownRules: () => 1 });
  source.accept(connection);
  t.mock.timers.tick(copySourceLimits.idleMs - 1);
  assert.equal(socket.destroyed, false);
  t.mock.timers.tick(1);
  assert.equal(socket.destroyed, true);
});

test("closing the copy server waits for running reads of a snapshot, and then releases that snapshot", async (t) => {
  const reading = Promise.withResolvers<void>();
  const gate = Promise.withResolvers<void>();
  const done: string[] = [];
  const store = withAlteredSnapshots(sampleStoreWith(10), (frozen) => ({
    ...frozen,
    rows: async (table, cursor, maxBytes) => {
      reading.resolve();
      await gate.promise;
      done.push("read");
      return frozen.rows(table, cursor, maxBytes);
    },
    close: async () => {
      done.push("let go");
      await frozen.close();
    },
  }));
  const source = await openSource(t, 2, store, { partBytes: 1_000_000 });
  const link = connectCopyClient(t, source);
  await link.ask(beginRequest, "state");
  const lost = assert.rejects(link.ask({ kind: "orders", cursor: 0 }, "rows"), SourceFailed);
  await reading.promise;
  const closing = source.close();
  await lost;
  assert.deepEqual(done, []);
  gate.resolve();
  await closing;
  assert.deepEqual(done, ["read", "let go"]);
});
