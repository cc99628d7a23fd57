import assert from "node:assert/strict";
import { DatabaseSync } from "node:sqlite";
import { type TestContext, test } from "node:test";
import * as fc from "fast-check";
import { bytes, flag, list, optional, record, signed, string, varint } from "../../../lib/codec.ts";
import {
  cell,
  cellsTable,
  expectedRows,
  sampleTables,
  someEdits,
} from "../../../market/tables/sample-tables.test-support.ts";
import { type Table, type TableDescription, table } from "../../../market/tables/table.ts";
import { hash } from "../../../market/values/field-codecs.ts";
import { createTableSql, readTable, tableWriter } from "./described-tables.ts";
import { isUnsafeIntegerError } from "./sqlite-error.ts";
import { prepareArrays, prepareColumn } from "./statements.ts";

function openWithTable(t: TestContext, described: Table): DatabaseSync {
  const database = new DatabaseSync(":memory:");
  t.after(() => database.close());
  database.exec(createTableSql(described));
  return database;
}

const readAllRows = (database: DatabaseSync, described: Table): unknown[] => [
  ...readTable(database, described),
];

const describeColumns = (database: DatabaseSync, name: string): unknown[] =>
  prepareColumn(
    database,
    `SELECT concat_ws(' ', name, type, iif("notnull" OR pk, 'required', NULL)) FROM pragma_table_info(?)`,
  ).all(name);

const notesTableWith = (
  row: TableDescription<unknown, undefined>["row"],
  more: Partial<Table> = {},
): Table => ({
  ...table({ name: "notes", since: 1, code: 200, key: ["id"], row }),
  ...more,
});

const tableWithAllTypes = notesTableWith(
  record("a note", {
    id: string,
    deltaMinor: signed(1),
    isOpen: flag(2),
    secret: hash,
    data: bytes,
    tags: list(string),
    order: optional(4, varint()),
    end: optional(8, record("an end", { at: varint(), by: optional(1, string) })),
    origin: record("an origin", { page: varint() }),
    place: optional(16, record("a place", { page: varint() })),
  }),
  { columns: { ended_by: "end.by" } },
);
const minimalNote = {
  id: "",
  deltaMinor: 0,
  isOpen: false,
  secret: [0, 0, 0, 0],
  data: new Uint8Array(),
  tags: [],
  origin: { page: 0 },
};

test("each field of a declared table becomes a snake_case column, which is nullable only if the field is optional", (t) => {
  assert.deepEqual(describeColumns(openWithTable(t, tableWithAllTypes), "notes"), [
    ...[
      "id TEXT required",
      "delta_minor INTEGER required",
      "is_open INTEGER required",
      "secret BLOB required",
    ],
    ...["data BLOB required", "tags TEXT required", "order INTEGER", "end_at INTEGER", "ended_by TEXT"],
    ...["origin_page INTEGER required", "place TEXT"],
  ]);
});

test("a declared table returns values of every type as they were written, and absent fields stay absent", (t) => {
  const database = openWithTable(t, tableWithAllTypes);
  const rows = [
    minimalNote,
    { ...minimalNote, id: "0", order: 0, end: { at: 0 } },
    {
      ...{ id: "é'😀", deltaMinor: Number.MIN_SAFE_INTEGER, isOpen: true, secret: [1, 2, 3, 0xffff_ffff] },
      ...{ data: Uint8Array.of(0, 255), tags: ['"'], order: Number.MAX_SAFE_INTEGER, end: { at: 1, by: "" } },
      ...{ origin: { page: 1 }, place: { page: 0 } },
    },
  ];
  tableWriter(database, tableWithAllTypes).put(rows.toReversed());
  assert.deepEqual(readAllRows(database, tableWithAllTypes), rows);
});

test("a nested record with no fields set is read back as an empty record, and not as absent", (t) => {
  const limits = record("limits", { low: optional(1, varint()) });
  const notes = notesTableWith(record("a note", { id: varint(), limits, earlier: optional(1, limits) }));
  const rows = [
    { id: 1, limits: {} },
    { id: 2, limits: { low: 0 }, earlier: {} },
  ];
  const database = openWithTable(t, notes);
  tableWriter(database, notes).put(rows);
  assert.deepEqual(readAllRows(database, notes), rows);
});

test("reading a declared table throws if an integer column exceeds JavaScript's safe integers", (t) => {
  const database = openWithTable(t, cellsTable);
  database.exec(`INSERT INTO cells VALUES (1, 'a', ${2n ** 60n})`);
  assert.throws(() => readAllRows(database, cellsTable), isUnsafeIntegerError);
});

for (const sample of sampleTables) {
  test(`after random inserts and removals, the table ${sample.name} returns the expected rows in ascending order of key`, async (t) => {
    const database = openWithTable(t, sample);
    const writer = tableWriter(database, sample);
    await fc.assert(
      fc.property(someEdits(sample), (made) => {
        writer.clear();
        for (const edit of made) "put" in edit ? writer.put([edit.put]) : writer.remove([edit.remove]);
        assert.deepEqual(readAllRows(database, sample), expectedRows(sample, made));
      }),
    );
  });
}

test("a table declaration's `columns` option renames SQL columns", (t) => {
  const named = { ...cellsTable, columns: { amount: "value", y: "line" } };
  const database = openWithTable(t, named);
  tableWriter(database, named).put([cell(1, "a", 2)]);
  assert.deepEqual(prepareArrays(database, "SELECT amount, y, column FROM cells").all(), [[2, 1, "a"]]);
  assert.deepEqual(readAllRows(database, named), [cell(1, "a", 2)]);
});

const notesTable = notesTableWith(
  record("a note", {
    id: varint(),
    text: string,
    author: optional(1, string),
    place: optional(2, record("a place", { page: varint() })),
  }),
);

test("rows keep their optional fields when a write is too large for a single INSERT statement", (t) => {
  const database = openWithTable(t, notesTable);
  const writer = tableWriter(database, notesTable);
  for (const every of [2, 3]) {
    const rows = Array.from({ length: 170 }, (_, id) => {
      return { id, text: "", ...(id % every === 0 && { author: `${every}` }) };
    });
    writer.put(rows);
    assert.deepEqual(readAllRows(database, notesTable), rows);
  }
});

const invalidDeclarations: readonly (readonly [what: string, described: Table, message: RegExp])[] = [
  ["a row type that is not a record", notesTableWith(string), /a record as the row of notes/],
  ["a primary key that is not one of its fields", { ...cellsTable, key: ["id"] }, /the field id of cells/],
  ["a column without a field", { ...notesTable, columns: { id: "id", text: "txet" } }, /field txet of notes/],
];

for (const [what, described, message] of invalidDeclarations) {
  test(`generating SQL throws for a table declaration with ${what}`, () => {
    assert.throws(() => createTableSql(described), message);
  });
}
