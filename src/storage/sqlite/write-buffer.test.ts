import assert from "node:assert/strict";
import { test } from "node:test";
import { changedItems, withItems } from "../../app/fixture.test-support.ts";
import { itemId, logIndex, term } from "../../lib/units.ts";
import type { RowChanges } from "../../market/state/state.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { sampleRows } from "../store/sample-entries.test-support.ts";
import { type SealedGroup, storedRowsOf } from "./tables/entry-group.ts";
import { WriteBuffer } from "./write-buffer.ts";

const entryCount = 50;
const itemsPerEntry = 1_000;

const countRows = (group: SealedGroup) =>
  group.tables.flatMap((changes) => [...storedRowsOf(group, changes)]).length;

/** The rows of a log entry that only writes 1,000 items, with ids starting at `firstId`. */
function entryWithItems(firstId: number): RowChanges {
  const rows = sampleRows().next().value;
  const item = changedItems(rows)[0] as ItemRow;
  const items = Array.from({ length: itemsPerEntry }, (_, i) => ({ ...item, id: itemId(firstId + i) }));
  const none = { orders: [], cancellations: [], journal: [], answers: [], forgotten: [], tables: [] };
  return withItems({ ...none, counters: rows.counters }, items);
}

/**
 * Buffers 50 log entries, and returns how many items the first transaction would write. `firstIdOf` chooses each
 * entry's first item id.
 */
function countItemsInFirstTransaction(firstIdOf: (index: number) => number): number {
  const tail = new WriteBuffer();
  for (let index = 1; index <= entryCount; index++)
    tail.add(logIndex(index), term(1), entryWithItems(firstIdOf(index)));
  return countRows(tail.sealOldest());
}

test("an item that changes several times counts only once towards the limit on items per SQLite transaction", () => {
  assert.equal(
    countItemsInFirstTransaction((index) => 1 + (index - 1) * itemsPerEntry),
    40_000,
  );
  assert.equal(
    countItemsInFirstTransaction(() => 1),
    itemsPerEntry,
  );
});

for (const [what, hasHolds, expected] of [
  ["the parts of an import", false, 2_000],
  ["commands that change many holds", true, 5_000],
] as const)
  test(`${what} fill a transaction with a few thousand items`, () => {
    const buffer = new WriteBuffer();
    const rows = sampleRows();
    let journal: RowChanges["journal"] = [];
    while (journal.length === 0)
      journal = rows
        .next()
        .value.journal.filter(({ entries: [first] }) => first && "hold" in first === hasHolds);
    const parts = journal
      .slice(0, 1)
      .map((row) => ({ ...row, entries: Array(itemsPerEntry).fill(row.entries[0]) }));
    for (let index = 1; index <= 10; index++)
      buffer.add(logIndex(index), term(1), { ...entryWithItems(index * itemsPerEntry), journal: parts });
    assert.equal(countRows(buffer.sealOldest()), expected);
  });
