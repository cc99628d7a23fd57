/**
 * The conformance tests for taking a store's snapshots and copying them into another store. They are run against every
 * implementation of `Store`.
 */

import assert from "node:assert/strict";
import { afterEach, beforeEach, describe, it } from "node:test";
import { OperatingFailure } from "../../lib/failure.ts";
import { logIndex, position, term } from "../../lib/units.ts";
import type { RowChanges } from "../../market/state/state.ts";
import { cancellationRow } from "../../market/tables/rows.ts";
import {
  appendSampleEntries,
  assertSameOrders,
  assertSameState,
  type StoreUnderTest,
  sortedState,
} from "./conformance.test-support.ts";
import { MemoryStore } from "./memory-store.ts";
import type { IncomingCopy, Snapshot, Store } from "./port.ts";
import {
  type AppendOnlyRows,
  type AppendOnlyTable,
  decodeRange,
  encodeRange,
  readRange,
} from "./row-ranges.ts";
import { sampleEntries, sampleKey } from "./sample-entries.test-support.ts";
import { snapshotState } from "./snapshot-state.ts";

/** The size of one range of copied rows. It is small in these tests, so that copying a state takes many ranges. */
const rangeBytes = 2_000;

const appendOnlyTables = ["orders", "cancellations", "journal", "answers"] as const;

/** Reads all rows of one of a snapshot's append-only tables, range by range. */
async function readAllRows<Table extends AppendOnlyTable>(
  snapshot: Snapshot,
  table: Table,
): Promise<AppendOnlyRows[Table][]> {
  const rows: AppendOnlyRows[Table][] = [];
  for (let cursor = 0; ;) {
    const range = await snapshot.rows(table, cursor, rangeBytes);
    if (range[0] === 0) return rows;
    cursor = readRange(table, range, cursor, (row) => rows.push(row));
  }
}

/** Copy one more range of missing rows. Returns false if none are missing. */
export async function copyNextRange(
  snapshot: Snapshot,
  copy: IncomingCopy,
  bytes = rangeBytes,
): Promise<boolean> {
  for (const table of appendOnlyTables) {
    const range = await snapshot.rows(table, copy.progress[table], bytes);
    if (range[0] === 0) continue;
    await copy.add(table, range);
    return true;
  }
  return false;
}

/** Copies all missing rows from the snapshot, and installs its state. Returns the number of ranges copied. */
export async function copyWholeSnapshot(
  snapshot: Snapshot,
  copy: IncomingCopy,
  bytes = rangeBytes,
): Promise<number> {
  let ranges = 0;
  while (await copyNextRange(snapshot, copy, bytes)) ranges++;
  await copy.install(snapshot.index, snapshot.term, snapshotState(snapshot));
  return ranges;
}

/**
 * Encodes an invalid range of rows for a state copy: it repeats the first of these cancellations at a much later
 * position.
 */
function duplicateCancellation(cancellations: Uint8Array): Uint8Array {
  const [first] = decodeRange(cancellations, cancellationRow.read);
  assert.ok(first !== undefined);
  return encodeRange([{ ...first, position: position(1_000_000) }], cancellationRow.write, rangeBytes);
}

const failsWith = (code: string, message: RegExp) => (error: unknown) => {
  assert.ok(error instanceof OperatingFailure, String(error));
  assert.equal(error.code, code);
  assert.match(error.message, message);
  return true;
};

export function describeCopying(name: string, subject: StoreUnderTest): void {
  describe(`a ${name} store that is being copied from`, () => {
    let store: Store;
    let model: Store;
    let entries: Iterator<RowChanges>;

    beforeEach(async () => {
      store = await subject.open();
      model = new MemoryStore();
      entries = sampleEntries({ seed: 4, ordersPerEntry: 8 });
    });
    afterEach(() => subject.close());

    it("a snapshot keeps returning the rows of one state while new log entries are appended to its store", async () => {
      appendSampleEntries(entries, logIndex(0), 120, [store, model]);
      const [snapshot, expected] = [await store.openSnapshot(), await model.openSnapshot()];
      appendSampleEntries(entries, logIndex(120), 100, [store]);
      await store.flush();
      assert.deepEqual([snapshot.index, snapshot.term], [120, 4]);
      assert.deepEqual(sortedState(snapshotState(snapshot)), sortedState(snapshotState(expected)));
      for (const [table, least] of [
        ["orders", 300],
        ["cancellations", 30],
        ["answers", 100],
      ] as const) {
        const rows = await readAllRows(snapshot, table);
        assert.ok(rows.length > least, `${rows.length} ${table}`);
        assert.deepEqual(rows, await readAllRows(expected, table));
      }
      await snapshot.close();
    });

    it("a read from a snapshot returns at least one row however small the byte limit, and none after the last row", async () => {
      appendSampleEntries(entries, logIndex(0), 50, [store]);
      const snapshot = await store.openSnapshot();
      const { nextOrder, position: last } = snapshotState(snapshot).counters;
      for (const table of appendOnlyTables) {
        assert.equal((await snapshot.rows(table, 3, 1))[0], 1);
        const end = table === "orders" ? nextOrder : last;
        assert.deepEqual([...(await snapshot.rows(table, end, rangeBytes))], [0]);
      }
      await snapshot.close();
    });

    it("a store cannot provide a snapshot or a checksum while it is empty or is still copying another store's state", async () => {
      await assert.rejects(store.openSnapshot(), failsWith("unavailable", /empty/));
      await assert.rejects(store.digest(), failsWith("unavailable", /empty/));
      appendSampleEntries(entries, logIndex(0), 5, [store]);
      await store.beginCopy();
      await assert.rejects(store.openSnapshot(), failsWith("unavailable", /being copied/));
      await assert.rejects(store.digest(), failsWith("unavailable", /being copied/));
    });
  });

  describe(`a ${name} store that receives a copy`, () => {
    let store: Store;
    /** The store whose state is copied. */
    let source: Store;
    let entries: Iterator<RowChanges>;

    beforeEach(async () => {
      store = await subject.open();
      source = new MemoryStore();
      entries = sampleEntries({ seed: 5, ordersPerEntry: 8 });
    });
    afterEach(() => subject.close());

    async function assertSame(): Promise<void> {
      await assertSameState(store, source);
      await assertSameOrders(store, source);
      const keys = Array.from({ length: 400 }, (_, n) => sampleKey(n));
      assert.deepEqual(await store.answers(keys), await source.answers(keys));
      const digest = await store.digest();
      assert.deepEqual(digest.problems, []);
      assert.deepEqual(digest, await source.digest());
    }

    for (const own of [0, 70]) {
      const which = own === 0 ? "empty" : "behind";
      it(`a store that was ${which} matches another store after copying its state, and still matches after both append the same entries`, async () => {
        appendSampleEntries(entries, logIndex(0), own, [store, source]);
        appendSampleEntries(entries, logIndex(own), 200 - own, [source]);
        const before = (await store.load()).state?.counters.nextOrder ?? 0;
        const copy = await store.beginCopy();
        assert.equal(copy.progress.orders, before);
        assert.ok(
          (await copyWholeSnapshot(await source.openSnapshot(), copy)) > 10,
          "the copy took many ranges",
        );
        assert.equal(store.flushed, 200);
        await assertSame();
        appendSampleEntries(entries, logIndex(200), 60, [store, source]);
        await assertSame();
        await store.flush();
        await assertSame();
      });
    }

    it("a store reports an unfinished state copy, and refuses to append log entries until the copy is installed", async () => {
      appendSampleEntries(entries, logIndex(0), 20, [store, source]);
      const own = await store.load();
      appendSampleEntries(entries, logIndex(20), 30, [source]);
      const copy = await store.beginCopy();
      const snapshot = await source.openSnapshot();
      await copyNextRange(snapshot, copy);
      const loaded = await store.load();
      assert.equal(loaded.copying, true);
      assert.deepEqual([loaded.index, sortedState(loaded.state)], [20, sortedState(own.state)]);
      const rows = entries.next().value as RowChanges;
      assert.throws(() => store.append(logIndex(51), term(2), rows), /a copy is under way/);
      await copyWholeSnapshot(snapshot, copy);
      assert.equal((await store.load()).copying, false);
    });

    it("during a state copy, a store refuses duplicate or malformed rows, and still accepts correct rows afterwards", async () => {
      appendSampleEntries(entries, logIndex(0), 100, [source]);
      const snapshot = await source.openSnapshot();
      const copy = await store.beginCopy();
      const wrong = failsWith("wrong-data", /the copied market state was rejected/);
      for (const table of appendOnlyTables) {
        const range = await snapshot.rows(table, 0, rangeBytes);
        await assert.rejects(copy.add(table, range.subarray(0, -1)), wrong);
        // This range announces 2^32 rows, but contains none.
        await assert.rejects(copy.add(table, Uint8Array.from([0x80, 0x80, 0x80, 0x80, 0x10])), wrong);
        await copy.add(table, range);
        await assert.rejects(copy.add(table, range), wrong);
        if (table === "cancellations")
          await assert.rejects(copy.add(table, duplicateCancellation(range)), wrong);
      }
      await assert.rejects(copy.install(snapshot.index, snapshot.term, snapshotState(snapshot)), wrong);
      await copyWholeSnapshot(snapshot, copy);
      await assertSame();
    });

    it("a store discards copied rows that do not match the state hash, and keeps the rows that it had before", async () => {
      appendSampleEntries(entries, logIndex(0), 40, [store, source]);
      appendSampleEntries(entries, logIndex(40), 60, [source]);
      const snapshot = await source.openSnapshot();
      const copy = await store.beginCopy();
      const before = copy.progress;
      while (await copyNextRange(snapshot, copy));
      const state = snapshotState(snapshot);
      const items = state.items.map((item, i) => (i === 0 ? { ...item, title: "another" } : item));
      await assert.rejects(
        copy.install(snapshot.index, snapshot.term, { ...state, items }),
        failsWith("wrong-data", /match the state hash|the state records/),
      );
      assert.deepEqual(copy.progress, before);
      await copyWholeSnapshot(snapshot, copy);
      await assertSame();
    });

    it("a state copy in progress can switch to an older snapshot, but not to one that would roll back the receiving store", async () => {
      const early = appendSampleEntries(entries, logIndex(0), 30, [store, source]);
      const older = await source.openSnapshot();
      appendSampleEntries(entries, early, 20, [store, source]);
      appendSampleEntries(entries, logIndex(50), 50, [source]);
      const wanted = await source.openSnapshot();
      const expected = await source.load();
      appendSampleEntries(entries, logIndex(100), 30, [source]);
      const newer = await source.openSnapshot();
      const copy = await store.beginCopy();
      while (await copyNextRange(newer, copy));
      await assert.rejects(
        copy.install(older.index, older.term, snapshotState(older)),
        failsWith("wrong-data", /the copied market state was rejected/),
      );
      await copyWholeSnapshot(wanted, copy);
      assert.deepEqual(sortedState((await store.load()).state), sortedState(expected.state));
      assert.deepEqual((await store.digest()).problems, []);
      // Check that no rows copied from the newer snapshot remain: it must be possible to append the log entries that
      // create those rows.
      const again = sampleEntries({ seed: 5, ordersPerEntry: 8 });
      for (let i = 0; i < 100; i++) again.next();
      appendSampleEntries(again, logIndex(100), 30, [store]);
      await assertSame();
    });

    const { reopen } = subject;
    if (reopen === undefined) return;

    it("a state copy that is interrupted by a restart resumes where it stopped, even from a newer snapshot", async () => {
      appendSampleEntries(entries, logIndex(0), 25, [store, source]);
      let at = appendSampleEntries(entries, logIndex(25), 150, [source]);
      for (let round = 0; ; round++) {
        const copy = await store.beginCopy();
        const snapshot = await source.openSnapshot();
        let more = true;
        for (let range = 0; range <= round && more; range++) more = await copyNextRange(snapshot, copy);
        if (!more) {
          await copy.install(snapshot.index, snapshot.term, snapshotState(snapshot));
          assert.ok(round > 3, "the copy broke off several times");
          break;
        }
        const progress = copy.progress;
        await store.close();
        store = await reopen();
        assert.equal((await store.load()).copying, true);
        const resumed = await store.beginCopy();
        assert.deepEqual(resumed.progress, progress);
        at = appendSampleEntries(entries, at, 5, [source]);
      }
      await store.close();
      store = await reopen();
      assert.equal(store.flushed, at);
      await assertSame();
      appendSampleEntries(entries, at, 20, [store, source]);
      await assertSame();
    });
  });
}
