import assert from "node:assert/strict";
import { test } from "node:test";
import * as fc from "fast-check";
import { HashSum } from "../../lib/hash128.ts";
import { MemoryTable } from "./memory-table.ts";
import {
  type Cell,
  cell,
  cellsTable,
  expectedRows,
  sampleTables,
  someEdits,
} from "./sample-tables.test-support.ts";
import { type Table, type TableIndex, table } from "./table.ts";

/** An index that rebuilds the rows purely from the table's change notifications. */
class MirrorIndex implements TableIndex<Cell> {
  readonly rows: Set<Cell>;

  constructor(rows: readonly Cell[]) {
    this.rows = new Set(rows);
  }

  replace(before: Cell | undefined, after: Cell | undefined): void {
    assert.ok(before === undefined ? after !== undefined : this.rows.delete(before));
    if (after !== undefined) this.rows.add(after);
  }
}

const withMirrorIndex = (of: Omit<Table<Cell>, "storage">): Table<Cell, MirrorIndex> => ({
  ...of,
  index: (rows) => new MirrorIndex(rows),
});

function hashOfRows(of: Table<Cell>, rows: readonly Cell[]): HashSum {
  const sum = new HashSum();
  for (const row of rows) sum.add(of.hash(row));
  return sum;
}

for (const sample of sampleTables) {
  test(`table ${sample.name}: every put and removal keeps the state hash and the table's index up to date`, async () => {
    await fc.assert(
      fc.property(someEdits(sample), someEdits(sample), (earlier, made) => {
        const loaded = expectedRows(sample, earlier);
        const memory = new MemoryTable(withMirrorIndex(sample), loaded);
        const stateHash = hashOfRows(sample, loaded);
        for (const [i, edit] of made.entries()) {
          if ("put" in edit) memory.put(edit.put, stateHash);
          else memory.remove(edit.remove, stateHash);
          const expected = expectedRows(sample, [...earlier, ...made.slice(0, i + 1)]);
          assert.deepEqual(memory.rows.all(), expected);
          assert.deepEqual(stateHash.value(), hashOfRows(sample, expected).value());
          assert.deepEqual(memory.index.rows, new Set(expected));
        }
      }),
    );
  });
}

test("a table's index receives the loaded rows sorted by the table's `compare` function", () => {
  const descending: Table<Cell> = { ...cellsTable, compare: (a, b) => b.line - a.line };
  const { index } = new MemoryTable(withMirrorIndex(descending), [cell(2, "a"), cell(1, "a"), cell(3, "a")]);
  assert.deepEqual([...index.rows], [cell(3, "a"), cell(2, "a"), cell(1, "a")]);
});

test("removing all rows with one key prefix updates the state hash without rehashing those rows", (t) => {
  const watched: Table<Cell> = { ...cellsTable };
  const rows = [cell(1, "a"), cell(1, "b")];
  const memory = new MemoryTable(watched, rows);
  const stateHash = hashOfRows(cellsTable, rows);
  const hash = t.mock.method(watched, "hash");
  memory.remove([1], stateHash);
  assert.deepEqual([stateHash.value(), hash.mock.callCount()], [[0, 0, 0, 0], 0]);
});

test("if a table's declaration has no `code` field, the table's rows are left out of the market's state hash", () => {
  const memory = new MemoryTable(table<Cell, unknown>({ ...cellsTable, code: undefined }), []);
  const stateHash = new HashSum([1, 2, 3, 4]);
  memory.put(cell(1, "a"), stateHash);
  assert.deepEqual([stateHash.value(), memory.rows.size], [[1, 2, 3, 4], 1]);
});
