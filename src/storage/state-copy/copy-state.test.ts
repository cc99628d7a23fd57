import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import { OperatingFailure } from "../../lib/failure.ts";
import { choosePort } from "../../lib/net/choose-port.test-support.ts";
import { Listener } from "../../lib/net/listener.ts";
import { logIndex } from "../../lib/units.ts";
import { MemoryStore } from "../store/memory-store.ts";
import type { Store } from "../store/port.ts";
import {
  assertSameStore,
  copyOptions,
  countingStore,
  openSource,
  SampleEntries,
  sampleStoreWith,
  sortedState,
  type TestSource,
  withAlteredSnapshots,
} from "./copy.test-support.ts";
import { copySourceLimits } from "./copy-source.ts";
import { type CopyStateOptions, copyState } from "./copy-state.ts";

const entryCount = 300;

async function countOrders(store: Store): Promise<number> {
  return (await store.load()).state?.counters.nextOrder ?? 0;
}

/**
 * Serves copies of `store`, and calls `act` before reading each range of orders. `act` gets the number of ranges read
 * so far.
 */
function openWatchedSource(
  t: TestContext,
  id: number,
  store: Store,
  act: (ranges: number) => Promise<void> | void,
): Promise<TestSource> {
  let ranges = 0;
  const watched = withAlteredSnapshots(store, (frozen) => ({
    ...frozen,
    rows: async (table, cursor, maxBytes) => {
      if (table === "orders") await act(ranges++);
      return frozen.rows(table, cursor, maxBytes);
    },
  }));
  return openSource(t, id, watched);
}

test("copying a replica's state in many small batches produces a store that equals the source", async (t) => {
  const model = sampleStoreWith(entryCount);
  const source = await openSource(t, 2, model);
  const store = new MemoryStore();
  const counted = countingStore(store);
  const options = copyOptions(counted, [source], { atLeast: logIndex(entryCount) });
  const copied = await copyState(options);
  await assertSameStore(store, model);
  const { index, term, state } = await model.load();
  assert.deepEqual(
    { ...copied, state: sortedState(copied.state) },
    { index, term, state: sortedState(state) },
  );
  assert.ok(counted.orders > 2_000, `${counted.orders} orders`);
  assert.ok(counted.ranges > 30, `${counted.ranges} ranges`);
  const at = state?.counters.position;
  assert.deepEqual(options.events, [
    { kind: "snapshot-started", from: "order-2", position: at },
    { kind: "snapshot-installed", from: "order-2", position: at },
  ]);
});

test("a replica that fell behind keeps its own rows during a state copy, and fetches only the missing ones", async (t) => {
  const feed = new SampleEntries();
  const model = new MemoryStore();
  const store = new MemoryStore();
  feed.append(100, model, store);
  const before = await countOrders(store);
  feed.append(100, model);
  const source = await openSource(t, 2, model);
  const counted = countingStore(store);
  await copyState(copyOptions(counted, [source], { atLeast: logIndex(150) }));
  await assertSameStore(store, model);
  assert.equal(counted.orders, (await countOrders(model)) - before);
});

test("when the source replica fails during a state copy, another one continues it, and no order is copied twice", async (t) => {
  const feed = new SampleEntries();
  const first = new MemoryStore();
  const second = new MemoryStore();
  feed.append(entryCount, first, second);
  feed.append(5, second);
  const dying: TestSource = await openWatchedSource(t, 2, first, (ranges) => {
    if (ranges === 10) void dying.close();
  });
  const other = await openSource(t, 3, second);
  const store = new MemoryStore();
  const counted = countingStore(store);
  const options = copyOptions(counted, [dying, other]);
  await copyState(options);
  await assertSameStore(store, second);
  assert.equal(counted.orders, await countOrders(second));
  assert.deepEqual(
    options.events.map((event) => "from" in event && `${event.kind} ${event.from}`),
    ["snapshot-started order-2", "snapshot-started order-3", "snapshot-installed order-3"],
  );
});

test("an aborted state copy rejects with the abort reason, and the next copy resumes where it stopped", async (t) => {
  const model = sampleStoreWith(entryCount);
  const store = new MemoryStore();
  const counted = countingStore(store);
  const abort = new AbortController();
  const reason = new Error("the replica stops");
  const held = Promise.withResolvers<void>();
  const source = await openWatchedSource(t, 2, model, (ranges) => {
    if (ranges !== 10) return;
    abort.abort(reason);
    return held.promise;
  });
  await assert.rejects(copyState(copyOptions(counted, [source], { signal: abort.signal })), reason);
  held.resolve();
  assert.equal((await store.load()).copying, true);
  assert.ok(counted.orders > 0, "some orders were stored");
  await copyState(copyOptions(counted, [source]));
  await assertSameStore(store, model);
  assert.equal(counted.orders, await countOrders(model));
});

test("a state copy can be aborted while it keeps retrying an unreachable replica", async () => {
  const port = await choosePort();
  const abort = new AbortController();
  const gone = { address: { id: 2, name: "order-2", host: "127.0.0.1", port }, close: async () => {} };
  const copying = copyState(copyOptions(new MemoryStore(), [gone], { signal: abort.signal }));
  setImmediate(() => abort.abort(new Error("enough")));
  await assert.rejects(copying, /enough/);
});

test("a source replica refuses a state copy while it is behind the requested log index, and serves it once it has caught up", async (t) => {
  const feed = new SampleEntries();
  const model = new MemoryStore();
  feed.append(10, model);
  let asked = 0;
  const store = withAlteredSnapshots(model, (frozen) => frozen);
  const slow = {
    openSnapshot: () => store.openSnapshot(),
    get flushed() {
      return store.flushed;
    },
    flush: async () => {
      if (++asked === 3) feed.append(10, model);
    },
  };
  const source = await openSource(t, 2, slow);
  const copy = new MemoryStore();
  const options = copyOptions(copy, [source], { atLeast: logIndex(20) });
  const { index } = await copyState(options);
  assert.equal(index, 20);
  assert.equal(asked, 3);
  await assertSameStore(copy, model);
});

test("if copying the market's state switches to a source replica that is further behind, the result matches that replica's older state", async (t) => {
  const feed = new SampleEntries();
  const [old, model] = [new MemoryStore(), new MemoryStore()];
  feed.append(100, old, model);
  feed.append(100, model);
  const store = new MemoryStore();
  const counted = countingStore(store);
  const few = await countOrders(old);
  const dying: TestSource = await openWatchedSource(t, 2, model, () => {
    if (counted.orders > few) void dying.close();
  });
  const other = await openSource(t, 3, old);
  await copyState(copyOptions(counted, [dying, other]));
  assert.ok(counted.orders > few);
  await assertSameStore(store, old);
});

test("a copied state is the source's state at the start of the copy, even if the source takes orders meanwhile", async (t) => {
  const feed = new SampleEntries();
  const [model, busy] = [new MemoryStore(), new MemoryStore()];
  feed.append(100, model, busy);
  const source = await openWatchedSource(t, 2, busy, () => feed.append(5, busy));
  const store = new MemoryStore();
  const { index } = await copyState(copyOptions(store, [source]));
  assert.equal(index, 100);
  assert.ok(busy.flushed > 150, `the source went on to ${busy.flushed}`);
  await assertSameStore(store, model);
});

test("a state copy fails with the receiving store's error if that store cannot write the rows", async (t) => {
  const source = await openSource(t, 2, sampleStoreWith(50));
  const store = new MemoryStore();
  const full: CopyStateOptions["store"] = {
    flush: () => store.flush(),
    flushed: store.flushed,
    beginCopy: async () => ({
      progress: { orders: 0, cancellations: 0, journal: 0, answers: 0 },
      add: () => Promise.reject(new OperatingFailure("storage", "The disk is full.")),
      install: async () => {},
    }),
  };
  await assert.rejects(copyState(copyOptions(full, [source])), /The disk is full/);
});

test("when three replicas copy the state of one source, two are served at once and the third waits for its turn", async (t) => {
  const model = sampleStoreWith(entryCount);
  const twoAtIt = Promise.withResolvers<void>();
  let views = 0;
  let most = 0;
  const watched = withAlteredSnapshots(model, (frozen) => {
    most = Math.max(most, ++views);
    if (views === copySourceLimits.copies) twoAtIt.resolve();
    return {
      ...frozen,
      rows: async (table, cursor, maxBytes) => {
        await twoAtIt.promise;
        return frozen.rows(table, cursor, maxBytes);
      },
      close: async () => {
        views--;
        await frozen.close();
      },
    };
  });
  const source = await openSource(t, 2, watched);
  const stores = [new MemoryStore(), new MemoryStore(), new MemoryStore()];
  await Promise.all(stores.map((store) => copyState(copyOptions(store, [source]))));
  assert.equal(most, copySourceLimits.copies);
  for (const store of stores) await assertSameStore(store, model);
});

test("a state copy moves on to the next replica if the first does not answer within five seconds", async (t) => {
  const heard = Promise.withResolvers<void>();
  const silent = await Listener.open({ host: "127.0.0.1", port: 0 }, () => ({
    frame: () => heard.resolve(),
    closed: () => {},
  }));
  t.after(() => silent.close());
  const model = sampleStoreWith(20);
  const good = await openSource(t, 3, model);
  const mute = {
    address: { id: 2, name: "order-2", host: "127.0.0.1", port: silent.port },
    close: async () => {},
  };
  t.mock.timers.enable({ apis: ["setTimeout"] });
  const store = new MemoryStore();
  const copying = copyState(copyOptions(store, [mute, good]));
  await heard.promise;
  t.mock.timers.tick(5_000);
  await copying;
  await assertSameStore(store, model);
});

test("a state copy waits twice as long for a replica that was too slow to open its snapshot", async (t) => {
  const model = sampleStoreWith(20);
  let openings = 0;
  const slow = withAlteredSnapshots(model, (snapshot) => {
    openings++;
    t.mock.timers.tick(8_000);
    return snapshot;
  });
  const [first, second] = [await openSource(t, 2, slow), await openSource(t, 3, slow)];
  t.mock.timers.enable({ apis: ["setTimeout", "Date"] });
  t.mock.method(performance, "now", Date.now);
  const store = new MemoryStore();
  await copyState(copyOptions(store, [first, second]));
  assert.equal(openings, 2);
  await assertSameStore(store, model);
});
