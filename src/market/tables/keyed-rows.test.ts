import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { ChangeSet, KeyedRows } from "./keyed-rows.ts";
import {
  cell,
  cellsTable,
  expectedRows,
  sampleTables,
  someEdits,
  valuesTable,
} from "./sample-tables.test-support.ts";

test("storing a row replaces and returns the previous row with that key", () => {
  const rows = new KeyedRows(cellsTable, [cell(1, "a", 5)]);
  assert.equal(rows.set(cell(1, "b", 6)), undefined);
  assert.deepEqual(rows.set(cell(1, "a", 7)), cell(1, "a", 5));
  assert.deepEqual([rows.get(1, "a"), rows.get(1, "c"), rows.size], [cell(1, "a", 7), undefined, 2]);
});

test("0 and the empty string work as parts of a row's key", () => {
  const rows = new KeyedRows(cellsTable, [cell(0, "", 1), cell(0, "a", 2)]);
  assert.deepEqual(rows.get(0, ""), cell(0, "", 1));
  rows.delete([0, ""]);
  assert.deepEqual(rows.all(), [cell(0, "a", 2)]);
});

test("deleting by the first part of a two-part key removes all rows with that prefix", () => {
  const rows = new KeyedRows(cellsTable, [cell(1, "a"), cell(1, "b"), cell(2, "a"), cell(3, "a")]);
  rows.delete([1]);
  rows.delete([2, "a"]);
  assert.deepEqual([[...rows.groups.keys()], rows.size], [[3], 1]);
});

test("`all` returns rows sorted by key, or by the table's `compare` function if it has one", () => {
  const rows = [cell(10, "a", 1), cell(9, "b", 3), cell(9, "a", 2)];
  const valuesOf = (table: typeof cellsTable): number[] =>
    new KeyedRows(table, rows).all().map(({ value }) => value);
  assert.deepEqual(valuesOf(cellsTable), [2, 3, 1]);
  assert.deepEqual(valuesOf({ ...cellsTable, compare: (a, b) => b.value - a.value }), [3, 2, 1]);
  assert.deepEqual(
    new KeyedRows(cellsTable, rows).all(({ value }) => value < 3),
    [cell(9, "a", 2), cell(10, "a", 1)],
  );
});

test("a change set lists only the last write or removal of each row", () => {
  const changes = new ChangeSet();
  assert.deepEqual(changes.list(), []);
  assert.equal(changes.put(cellsTable, cell(1, "a", 1)), true);
  assert.equal(changes.put(cellsTable, cell(1, "a", 2)), false);
  changes.put(valuesTable, cell(1, "a"));
  changes.remove(valuesTable, [1]);
  assert.deepEqual(changes.list(), [
    { table: "cells", removed: [], rows: [cell(1, "a", 2)] },
    { table: "values", removed: [[1]], rows: [] },
  ]);
});

for (const table of sampleTables) {
  test(`table ${table.name}: after random puts and removals, KeyedRows has the same rows and size as a simple model`, async () => {
    await fc.assert(
      fc.property(someEdits(table), (made) => {
        const rows = new KeyedRows(table);
        for (const edit of made) "put" in edit ? rows.set(edit.put) : rows.delete(edit.remove);
        const expected = expectedRows(table, made);
        assert.deepEqual([rows.all(), rows.size], [expected, expected.length]);
      }),
    );
  });

  test(`table ${table.name}: replaying a change set (removals first, then stored rows) has the same effect as the original edits`, async () => {
    await fc.assert(
      fc.property(someEdits(table), someEdits(table), (earlier, made) => {
        const changes = new ChangeSet();
        for (const edit of made)
          "put" in edit ? changes.put(table, edit.put) : changes.remove(table, edit.remove);
        const stored = new KeyedRows<unknown>(table, expectedRows(table, earlier));
        for (const { removed, rows } of changes.list()) {
          for (const key of removed) stored.delete(key);
          for (const row of rows) stored.set(row);
        }
        assert.deepEqual(stored.all(), expectedRows(table, [...earlier, ...made]));
      }),
    );
  });
}
