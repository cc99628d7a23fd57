/** Backs up a store and restores the backup into another store. */

import assert from "node:assert/strict";
import { open } from "node:fs/promises";
import { type TestContext, test } from "node:test";
import { schema } from "../../app/schema.ts";
import { webhooksTable } from "../../features/webhooks/tables.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import { logIndex } from "../../lib/units.ts";
import { encodeState } from "../../market/state/state-codec.ts";
import { orderRow } from "../../market/tables/rows.ts";
import { rowsIn } from "../../market/tables/table.ts";
import {
  decodeOrders,
  openSource,
  sampleStoreWith,
  sortedState,
  withAlteredSnapshots,
} from "../state-copy/copy.test-support.ts";
import { MemoryStore } from "../store/memory-store.ts";
import type { Snapshot, Store } from "../store/port.ts";
import { encodeRange } from "../store/row-ranges.ts";
import { snapshotState } from "../store/snapshot-state.ts";
import { backUp, MemoryOutput, sampleOrigin, writeTempBackup } from "./backup.test-support.ts";
import { fillStore } from "./restore.ts";

const sampleRestoration = { backupPosition: 0, backupOrders: 0, resumedAfter: 5_000_000 };

/** Returns a store that was restored from these bytes. */
async function restoreIntoNewStore(t: TestContext, bytes: Uint8Array): Promise<Store> {
  const backup = await writeTempBackup(t, bytes);
  const checked = await backup.check();
  const store = new MemoryStore();
  const file = await open(backup.path);
  try {
    await fillStore(file, checked, sampleRestoration, store);
  } finally {
    await file.close();
  }
  return store;
}

/** Reads a store's state for comparison, leaving out the fields that a restore changes on purpose. */
async function comparableState(store: Store): Promise<unknown> {
  const { state, index, term } = await store.load();
  const { sessions: _, counters, ...rest } = sortedState(state) as { sessions: unknown; counters: object };
  const webhooks = state && rowsIn(state, webhooksTable).map(({ claim: __, failure: ___, ...row }) => row);
  const orders = await store.orders({ limit: 1_000_000 });
  // Leave out the state hash, because a restore changes the webhooks, and with them the hash. The test verifies the
  // hash separately, with `store.digest()`.
  const unchanged = { ...counters, position: undefined, hash: undefined };
  return { index, term, rest: { ...rest, webhooks }, counters: unchanged, orders };
}

test("a backup contains the whole state, and a store restored from it passes the integrity check", async (t) => {
  const model = sampleStoreWith(60);
  const output = new MemoryOutput();
  const contents = await backUp(output, [await openSource(t, 1, model), await openSource(t, 2, model)]);
  const store = await restoreIntoNewStore(t, output.bytes);
  assert.deepEqual(await comparableState(store), await comparableState(model));
  assert.deepEqual((await store.digest()).problems, []);
  const { state, index } = await store.load();
  assert.equal(state?.counters.position, sampleRestoration.resumedAfter);
  assert.ok(rowsIn(state, webhooksTable).length > 0);
  for (const { claim, failure } of rowsIn(state, webhooksTable))
    assert.deepEqual([claim, failure?.isFinal], [undefined, true], "webhooks wait until they are resumed");
  const { counters } = (await model.load()).state ?? assert.fail("a state");
  assert.equal(contents.orders, counters.nextOrder);
  assert.equal(contents.position, counters.position);
  assert.equal(contents.index, index);
});

test("a backup reports a growing share of the orders while it copies them, and the state last", async (t) => {
  const model = sampleStoreWith(60);
  const oneRowAtATime = withAlteredSnapshots(model, (frozen) => ({
    ...frozen,
    rows: (table, cursor) => frozen.rows(table, cursor, 1),
  }));
  const reports: (number | "state")[] = [];
  const onRows = (table: string, share?: number): unknown =>
    share !== undefined && reports.push(table === "orders" ? share : Number.NaN);
  const output = Object.assign(new MemoryOutput(), { onRows, onState: () => reports.push("state") });
  const { orders } = await backUp(output, [await openSource(t, 1, oneRowAtATime)]);
  assert.ok(orders > 1);
  assert.deepEqual(reports, [...Array.from({ length: orders }, (_, copied) => copied / orders), "state"]);
});

test("a restore closes all front-end sessions that were open in the backup", async (t) => {
  const model = sampleStoreWith(60);
  const output = new MemoryOutput();
  await backUp(output, [await openSource(t, 1, model)]);
  const before = (await model.load()).state;
  const after = (await (await restoreIntoNewStore(t, output.bytes)).load()).state;
  assert.ok((after?.sessions.length ?? 0) > 0);
  for (const session of after?.sessions ?? []) {
    assert.deepEqual(session.open, []);
    assert.ok(session.below > 2 ** 40);
  }
  assert.deepEqual(after?.sessionAnswers.length, before?.sessionAnswers.length);
});

/** Wraps a snapshot so that reading its orders fails after `ranges` successful reads. */
function snapshotFailingAfter(frozen: Snapshot, ranges: number): Snapshot {
  let left = ranges;
  return {
    ...frozen,
    rows: (table, cursor, maxBytes) =>
      table !== "orders" || left-- > 0
        ? frozen.rows(table, cursor, maxBytes)
        : Promise.reject(new OperatingFailure("unavailable", "it dies")),
  };
}

test("a backup whose only source has an invalid state fails at once, and says how to rebuild it", async (t) => {
  const truncated = (frozen: Snapshot): Snapshot => ({
    ...frozen,
    stateParts: frozen.stateParts.slice(0, -1),
  });
  const leader = (await openSource(t, 1, withAlteredSnapshots(sampleStoreWith(3), truncated))).address;
  const sources = async () => ({ atLeast: logIndex(0), followers: [], leader });
  await assert.rejects(backUp(new MemoryOutput(), [], { sources }), /is damaged.*check --deep/);
});

test("a backup is refused while a new market is still loading its initial items", async (t) => {
  const duringBootstrap = (frozen: Snapshot): Snapshot => {
    const { definition, ...rest } = snapshotState(frozen);
    const state = { ...rest, definition: { ...definition, itemCount: 5_000 } };
    return { ...frozen, stateParts: [...encodeState(schema, state, 100)] };
  };
  const sources = [await openSource(t, 1, withAlteredSnapshots(sampleStoreWith(3), duringBootstrap))];
  await assert.rejects(backUp(new MemoryOutput(), sources), /still being created: \d+ of its 5000 items/);
});

test("when the replica being copied fails, the backup continues from the next replica without starting over", async (t) => {
  const model = sampleStoreWith(60);
  const dying = await openSource(
    t,
    1,
    withAlteredSnapshots(model, (frozen) => snapshotFailingAfter(frozen, 3)),
  );
  const output = new MemoryOutput();
  await backUp(output, [dying, await openSource(t, 2, model), await openSource(t, 3, model)]);
  assert.equal(output.restarts, 0);
  assert.deepEqual(
    await comparableState(await restoreIntoNewStore(t, output.bytes)),
    await comparableState(model),
  );
});

test("if the replica that a backup reads from fails, the backup does not switch to a replica with older data", async (t) => {
  const older = sampleStoreWith(40);
  const model = sampleStoreWith(70);
  const dying = await openSource(
    t,
    1,
    withAlteredSnapshots(sampleStoreWith(60), (frozen) => ({
      ...frozen,
      rows: (table, cursor, maxBytes) =>
        table === "orders"
          ? frozen.rows(table, cursor, maxBytes)
          : Promise.reject(new OperatingFailure("unavailable", "it dies")),
    })),
  );
  const rounds = [[dying, await openSource(t, 2, older)], [await openSource(t, 3, model)]];
  const output = new MemoryOutput();
  const contents = await backUp(output, [], {
    sources: () =>
      Promise.resolve({
        atLeast: logIndex(1),
        followers: (rounds.shift() ?? assert.fail("asked too often")).map(({ address }) => address),
        leader: undefined,
      }),
  });
  assert.equal(contents.index, 70);
  assert.deepEqual(
    await comparableState(await restoreIntoNewStore(t, output.bytes)),
    await comparableState(model),
  );
});

test("if the copied rows do not match the state's hash, the backup starts over from another replica", async (t) => {
  const model = sampleStoreWith(60);
  const otherTimes = (frozen: Snapshot): Snapshot => ({
    ...frozen,
    rows: async (table, cursor, maxBytes) => {
      const range = await frozen.rows(table, cursor, maxBytes);
      if (table !== "orders") return range;
      const later = decodeOrders(range).map((order) => ({ ...order, at: order.at + 1 }));
      return encodeRange(later, orderRow.write, Number.POSITIVE_INFINITY);
    },
  });
  const damaged = await openSource(t, 1, withAlteredSnapshots(model, otherTimes));
  const output = new MemoryOutput();
  const warnings: unknown[] = [];
  await backUp(output, [damaged, await openSource(t, 2, model)], {
    onEvent: (event) => event.kind === "warning" && warnings.push(event),
  });
  assert.equal(output.restarts, 1);
  assert.equal(warnings.length, 1);
  assert.deepEqual(
    await comparableState(await restoreIntoNewStore(t, output.bytes)),
    await comparableState(model),
  );
});

test("a backup prefers followers, and copies from the leader only after a timeout without data from them", async (t) => {
  const model = sampleStoreWith(30);
  const refusing = await openSource(
    t,
    1,
    withAlteredSnapshots(model, () => {
      throw new OperatingFailure("unavailable", "not now");
    }),
  );
  const output = new MemoryOutput();
  const times = { followersMs: 300, allSourcesMs: 60_000 };
  const leader = await openSource(t, 2, model);
  const asked: string[] = [];
  const onEvent = (event: { kind: string; from?: string }): void =>
    void asked.push(`${event.kind} ${event.from}`);
  const beganMs = performance.now();
  await backUp(output, [refusing, leader], { times, onEvent });
  assert.deepEqual(asked, ["snapshot-started order-2", "snapshot-installed order-2"]);
  assert.ok(performance.now() - beganMs >= times.followersMs);
});

test("a backup fails after a timeout if no replica can be copied", async (t) => {
  const gone = await openSource(t, 1, sampleStoreWith(3));
  await gone.close();
  const times = { followersMs: 50, allSourcesMs: 150 };
  await assert.rejects(
    backUp(new MemoryOutput(), [gone, gone], { times }),
    /No order replica could be copied/,
  );
});

test("a backup file records the name, cluster id and secret of the market that it came from", async (t) => {
  const output = new MemoryOutput();
  await backUp(output, [await openSource(t, 1, sampleStoreWith(3))]);
  assert.deepEqual((await (await writeTempBackup(t, output.bytes)).check()).origin, sampleOrigin);
});
