/** Restores archives whose leader had a wrong clock for a while. The market sells one unit in each true second. */
import assert from "node:assert/strict";
import { type TestContext, test } from "node:test";
import {
  apply,
  type Command,
  emptyMarket,
  encodeBatch,
  encodeCommand,
  latestRules,
  schema,
} from "../../../app/schema.ts";
import { itemId, logIndex, term } from "../../../lib/units.ts";
import { StoredRowCache } from "../../../market/state/stored-rows.ts";
import {
  findStartingCopy,
  replayToRestorePoint,
  untilNewest,
} from "../../../recovery/sources/restore-point.ts";
import type { LogEntry } from "../../../replication/log/port.ts";
import { backUp } from "../../backup/backup.test-support.ts";
import { openSource } from "../../state-copy/copy.test-support.ts";
import { MemoryStore } from "../../store/memory-store.ts";
import { sampleDefinition, sampleKey } from "../../store/sample-entries.test-support.ts";
import { listArchiveInventory, restorableSpans } from "../maintenance/inventory.ts";
import { FullCopyWriter } from "../objects/full-copy.ts";
import { MemoryObjects } from "../objects/objects.test-support.ts";
import { buildSegmentDescriptor, encodeSegment } from "../objects/segment.ts";

const startMs = 1e12;
const hour = 3_600;
const msOf = (second: number): number => startMs + second * 1_000;

/** Archives one order for each of the `stamps`, in seconds, and returns a function that restores to a second. */
async function archiveOrders(t: TestContext, stamps: readonly number[], perSegment: number) {
  const objects = new MemoryObjects();
  const store = new MemoryStore();
  const found: Command = { kind: "found", rules: latestRules, definition: sampleDefinition };
  const { rows } = apply(emptyMarket(), { at: startMs, commands: [found] }, new StoredRowCache(schema));
  store.append(logIndex(1), term(1), rows);
  const source = await openSource(t, 1, store, { partBytes: 1e6, rangeBytes: 1e5 });
  const copy = new FullCopyWriter(objects);
  await copy.finish((await backUp(copy, [source])).index);
  await source.close();
  const entries = stamps.map((second, i): LogEntry => {
    const id = { kind: "client", key: sampleKey(i), earlier: [] } as const;
    const lines = [{ item: { kind: "id", id: itemId(1) }, quantity: 1 }] as const;
    const command = encodeCommand({ kind: "place", id, side: "buy", shape: "single", lines });
    return { index: logIndex(i + 2), term: term(1), payload: encodeBatch(msOf(second), [command]) };
  });
  for (let first = 0; first < entries.length; first += perSegment) {
    const last = Math.min(first + perSegment, entries.length) - 1;
    const { key } = buildSegmentDescriptor(first + 2, entries[last] as LogEntry, msOf(stamps[last] ?? 0));
    await objects.put(
      key,
      await encodeSegment({ entries: entries.slice(first, last + 1), stateHash: undefined }),
    );
  }
  const archive = { objects, inventory: await listArchiveInventory(objects) };
  const restore = async (second: number) => {
    const warnings: string[] = [];
    const warn = (line: string): number => warnings.push(line);
    const options = { archive, untilMs: msOf(second), warn, scratch: "", onFull: () => {} };
    const { market, atMs } = await replayToRestorePoint(
      options,
      await findStartingCopy(options),
      new MemoryStore(),
    );
    return { orders: market.nextOrder, reached: (atMs - startMs) / 1_000, warnings };
  };
  return { restore, spans: restorableSpans(archive.inventory) };
}

/** The stamps of the true seconds from 1 on, given how far the clock is ahead in each. */
const stampsOf = (offsets: readonly number[]): readonly number[] =>
  offsets.map((offset, i) => i + 1 + offset);
const [ahead, behind] = [2 * hour, -2 * hour];

function testEachSegmentSize(
  name: string,
  check: (t: TestContext, perSegment: number) => Promise<void>,
): void {
  test(name, async (t) => {
    t.mock.timers.enable({ apis: ["Date"], now: startMs });
    for (const perSegment of [1, 2, 3, 5, 100]) await check(t, perSegment);
  });
}

testEachSegmentSize(
  "a restore keeps all earlier orders, although the clock was ahead in between",
  async (t, size) => {
    for (const offsets of [
      [0, ahead, ahead, ahead, 0, 0, 0, 0],
      [ahead, ahead, ahead, 0, 0, 0, 0, 0],
      [0, ahead, 0, 0, ahead, ahead, 0, 0],
      [0, ahead, ahead, hour, hour, 0, 0, 0],
    ]) {
      const { restore, spans } = await archiveOrders(t, stampsOf(offsets), size);
      for (const until of [7, 7.5])
        assert.deepEqual(
          await restore(until),
          { orders: Math.floor(until), reached: until, warnings: [] },
          `${size}: ${offsets}`,
        );
      // The second time is one that the wrong clock showed.
      for (const until of [untilNewest, ahead + 3])
        assert.deepEqual(await restore(until), { orders: 8, reached: 8, warnings: [] });
      assert.equal(spans[0]?.toMs, msOf(8));
    }
  },
);

testEachSegmentSize(
  "a restore to a moment at which the clock was ahead keeps no later order",
  async (t, size) => {
    const { restore } = await archiveOrders(t, stampsOf([0, ahead, ahead, ahead, ahead, ahead, 0, 0]), size);
    // The log does not show the second that passed between the last wrong entry and the next one.
    assert.deepEqual(await restore(5), { orders: 4, reached: 4.999, warnings: [] });
  },
);

testEachSegmentSize(
  "a clock that falls behind later pulls no later order into a restore",
  async (t, size) => {
    const { restore } = await archiveOrders(t, stampsOf([0, 0, 0, 0, behind, behind, behind, 0]), size);
    const { orders, reached, warnings } = await restore(2.5);
    assert.deepEqual([orders, reached], [2, 2.5]);
    if (size === 1) assert.match(warnings.join(), /was then set back.* drops all later changes/);
  },
);

testEachSegmentSize("a restore does not claim a time that the log jumps over", async (t, size) => {
  const { restore } = await archiveOrders(t, stampsOf([0, 0, ahead, ahead]), size);
  assert.deepEqual(await restore(60), { orders: 2, reached: 2, warnings: [] });
});
