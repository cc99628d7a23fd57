import assert from "node:assert/strict";
import { afterEach, beforeEach, describe, it } from "node:test";
import { HashSum } from "../../base/hash128.ts";
import { itemId, logIndex, position, term } from "../../base/units.ts";
import { changedItems, withItems } from "../../features/fixture.test-support.ts";
import type { ItemRow } from "../../market/rows.ts";
import { itemsTable } from "../../market/rows.ts";
import type { RowChanges } from "../../market/state.ts";
import { copyAll } from "../copying.test-support.ts";
import { openMemoryStore } from "../memory.ts";
import { sampleRows } from "../sample-entries.test-support.ts";
import { Scratch } from "./scratch.test-support.ts";
import { threadLimits } from "./store-thread.ts";

/** With a million items and the threads' memory limits, this test would take a minute. */
Object.assign(threadLimits, { maxOldGenerationSizeMb: 32 });
const count = 60_000;
const longText = "ä".repeat(120);

/** The sample's first entry with many more items. */
function bootstrapRows(): RowChanges {
  const rows = sampleRows().next().value;
  const hash = new HashSum(rows.counters.hash);
  const items: ItemRow[] = [...changedItems(rows)];
  for (let id = items.length + 1; id <= count; id++) {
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
    counters: { ...rows.counters, nextItem: itemId(count + 1), hash: hash.value() },
  };
}

describe("a store with very many items", () => {
  const scratch = new Scratch();
  beforeEach(() => scratch.begin());
  afterEach(() => scratch.end());

  it("is copied into, opened again, checked and copied from", async () => {
    const source = openMemoryStore();
    source.append(logIndex(1), term(1), bootstrapRows());
    const copied = await scratch.open();
    await copyAll(await source.openSnapshot(), await copied.beginCopy());
    await copied.close();
    const { store, market } = await scratch.openAnyhow();
    assert.equal(market.items.length, count);
    const digest = await store.digest();
    assert.deepEqual([digest.computed, digest.problems], [digest.stored, []]);
    const { state } = await store.openSnapshot();
    assert.equal(state.items.length, count);
    assert.deepEqual(state.items.at(-1), (await source.load()).state?.items.at(-1));
    assert.deepEqual(scratch.failures, []);
  });
});
