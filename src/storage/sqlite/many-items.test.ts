import assert from "node:assert/strict";
import { afterEach, beforeEach, describe, it } from "node:test";
import { changedItems, withItems } from "../../app/fixture.test-support.ts";
import { HashSum } from "../../lib/hash128.ts";
import { overrideLimits } from "../../lib/override-limits.test-support.ts";
import { itemId, logIndex, position, term } from "../../lib/units.ts";
import type { RowChanges } from "../../market/state/state.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { itemsTable } from "../../market/tables/rows.ts";
import { copyWholeSnapshot } from "../store/copying.test-support.ts";
import { MemoryStore } from "../store/memory-store.ts";
import { sampleRows } from "../store/sample-entries.test-support.ts";
import { snapshotState } from "../store/snapshot-state.ts";
import { Scratch } from "./scratch.test-support.ts";
import { threadLimits } from "./store-thread.ts";

// Needs its own process, because it changes the limits of all threads.
/** Lower the threads' memory limits. With the real limits, this test would need a million items and take a minute. */
overrideLimits(threadLimits, { maxOldGenerationSizeMb: 32 });
const itemCount = 60_000;
const longText = "ä".repeat(120);

/** The rows of the sample market's first log entry, extended to 60,000 items. */
function bootstrapRows(): RowChanges {
  const rows = sampleRows().next().value;
  const hash = new HashSum(rows.counters.hash);
  const items: ItemRow[] = [...changedItems(rows)];
  for (let id = items.length + 1; id <= itemCount; id++) {
    const item = {
      id: itemId(id),
      name: `${longText}${id}`,
      title: `${id}${longText}`,
      priceMinor: 1,
      quantity: 1,
      volume: 0,
      supplied: 1,
      changed: position(1),
    };
    hash.add(itemsTable.hash(item));
    items.push(item);
  }
  return {
    ...withItems(rows, items),
    counters: { ...rows.counters, nextItem: itemId(itemCount + 1), hash: hash.value() },
  };
}

describe("a store with very many items", () => {
  const scratch = new Scratch();
  beforeEach(() => scratch.begin());
  afterEach(() => scratch.end());

  it("a store with 60,000 items can be copied, reopened and verified within its threads' memory limits", async () => {
    const source = new MemoryStore();
    source.append(logIndex(1), term(1), bootstrapRows());
    const copied = await scratch.open();
    await copyWholeSnapshot(await source.openSnapshot(), await copied.beginCopy());
    await copied.close();
    const { store, market } = await scratch.openWithDetails();
    assert.equal(market.items.length, itemCount);
    const digest = await store.digest();
    assert.deepEqual([digest.computed, digest.problems], [digest.stored, []]);
    const state = snapshotState(await store.openSnapshot());
    assert.equal(state.items.length, itemCount);
    assert.deepEqual(state.items.at(-1), (await source.load()).state?.items.at(-1));
    assert.deepEqual(scratch.failures, []);
  });
});
