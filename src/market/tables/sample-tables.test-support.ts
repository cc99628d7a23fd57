/** Two small tables, random edits of them, and a plain model of the resulting rows. */
import * as fc from "fast-check";
import { type CodecValue, record, string, varint } from "../../lib/codec.ts";
import type { KeyPrefix } from "./keyed-rows.ts";
import { type Table, table } from "./table.ts";

const cellRow = record("a cell", { line: varint(), column: string, value: varint() });
export type Cell = CodecValue<typeof cellRow>;

export const cell = (line: number, column: string, value = 0): Cell => ({ line, column, value });

/** A table with a two-part key. */
export const cellsTable: Table<Cell> = table({
  name: "cells",
  since: 1,
  code: 200,
  row: cellRow,
  key: ["line", "column"],
});
/** A table with a one-part key, whose name is an SQL keyword. */
export const valuesTable: Table<Cell> = table({
  name: "values",
  since: 1,
  code: 201,
  row: cellRow,
  key: ["line"],
});
export const sampleTables = [cellsTable, valuesTable] as const;

export type Edit = { readonly put: Cell } | { readonly remove: KeyPrefix };

/** Generates random puts and removals for a table. They use few keys, so that they often hit the same row. */
export function someEdits({ key }: Table<Cell>): fc.Arbitrary<Edit[]> {
  const [line, column] = [fc.constantFrom(0, 9, 10), fc.constantFrom("", "a", "b")];
  const put = fc.tuple(line, column, fc.nat(99)).map((fields): Edit => ({ put: cell(...fields) }));
  const prefix = key.length === 1 ? fc.tuple(line) : fc.oneof(fc.tuple(line), fc.tuple(line, column));
  const remove = prefix.map((each): Edit => ({ remove: each }));
  return fc.array(fc.oneof(put, put, remove), { maxLength: 30, size: "max" });
}

/** Returns the rows that result from applying the edits to an empty table, sorted by key. */
export function expectedRows({ key }: Table<Cell>, made: readonly Edit[]): Cell[] {
  let rows: Cell[] = [];
  for (const edit of made) {
    const [line, column] =
      "put" in edit ? [edit.put.line, edit.put.column].slice(0, key.length) : edit.remove;
    rows = rows.filter((each) => each.line !== line || (column !== undefined && each.column !== column));
    if ("put" in edit) rows.push(edit.put);
  }
  return rows.sort((a, b) => a.line - b.line || a.column.localeCompare(b.column));
}
