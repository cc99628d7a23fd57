/**
 * Generates the SQL for the tables that features declare (market/tables/table.ts): how they are created, written and
 * read. A table with its own `storage` grows with a load peak, and has its encoded rows in one column.
 */

import type { DatabaseSync } from "node:sqlite";
import { present } from "../../../lib/assert.ts";
import type { AnyFields, Codec } from "../../../lib/codec.ts";
import type { CountedRows } from "../../../market/state/state-codec.ts";
import type { KeyPrefix } from "../../../market/tables/keyed-rows.ts";
import type { KeyPart, Table } from "../../../market/tables/table.ts";
import { bulkInsert, type SqlValue } from "./bulk-insert.ts";
import { checkedInteger, hashFromBlob, hashToBlob } from "./columns.ts";
import { decodeRecord, type EncodedRecord, encodeBriefly } from "./record-blocks.ts";
import { prepare, prepareArrays, prepareColumn } from "./statements.ts";

interface Column {
  readonly name: string;
  /** The path to the field: the names of its enclosing records, then its own name. */
  readonly path: readonly string[];
  readonly format: ColumnFormat;
  readonly isRequired: boolean;
}

interface ColumnFormat {
  readonly sql: "INTEGER" | "TEXT" | "BLOB";
  write(value: never): SqlValue;
  read(value: never): unknown;
}

const identity = <T>(value: T): T => value;

const columnFormats: Readonly<Record<NonNullable<Codec<unknown>["type"]> | "json", ColumnFormat>> = {
  integer: { sql: "INTEGER", write: identity, read: checkedInteger },
  text: { sql: "TEXT", write: identity, read: identity },
  boolean: { sql: "INTEGER", write: Number, read: (value: number) => value === 1 },
  bytes: { sql: "BLOB", write: identity, read: (value: Uint8Array) => new Uint8Array(value) },
  hash: { sql: "BLOB", write: hashToBlob, read: hashFromBlob },
  json: { sql: "TEXT", write: JSON.stringify, read: JSON.parse },
};

interface TableLayout {
  readonly columns: readonly Column[];
  /** The names of the columns of the primary key. */
  readonly key: readonly string[];
}

/** `names` maps the paths of fields, joined by dots, to the names that the table's declaration gives their columns. */
function deriveColumns(
  fields: AnyFields,
  parent: readonly string[],
  names: ReadonlyMap<string, string>,
): Column[] {
  return Object.entries(fields).flatMap(([field, codec]) => {
    const [path, isRequired] = [[...parent, field], codec.isOptional !== true];
    const nested = deriveColumns(codec.fields ?? {}, path, names);
    const isSplit = isRequired || nested.some((column) => names.has(column.path.join(".")));
    // A record without a required field stays JSON, because all-null columns could mean an empty or an absent record.
    if (isSplit && nested.some((column) => column.isRequired))
      return nested.map((column) => ({ ...column, isRequired: isRequired && column.isRequired }));
    const name =
      names.get(path.join(".")) ?? path.join("_").replace(/[A-Z]/g, (capital) => `_${capital.toLowerCase()}`);
    return [{ name, path, format: columnFormats[codec.type ?? "json"], isRequired }];
  });
}

/** The layout with a column for each field. */
export function layoutOfFields({ name: table, row, key, columns: named = {} }: Table): TableLayout {
  const names = new Map(Object.entries(named).map(([name, field]) => [field, name]));
  const columns = deriveColumns(present(row.fields, `a record as the row of ${table}`), [], names);
  const nameOf = (field: string | undefined): string =>
    present(
      columns.find(({ path }) => path.join(".") === field),
      `the field ${field} of ${table}`,
    ).name;
  for (const field of names.keys()) nameOf(field);
  return { columns, key: key.map(nameOf) };
}

const encodedLayout: TableLayout = {
  key: ["position"],
  columns: [
    { name: "position", path: ["position"], format: columnFormats.integer, isRequired: true },
    { name: "bytes", path: ["bytes"], format: { ...columnFormats.bytes, read: identity }, isRequired: true },
  ],
};

const deriveLayout = (table: Table): TableLayout => (table.storage ? encodedLayout : layoutOfFields(table));

const quoteIdentifier = (name: string): string => `"${name}"`;

export function createTableSql(table: Table): string {
  const { columns, key } = deriveLayout(table);
  const rowid = columns.find((column) => column.name === key.join() && column.format.sql === "INTEGER");
  const parts = columns.map((column) => {
    const constraint = column === rowid ? " PRIMARY KEY" : column.isRequired ? " NOT NULL" : "";
    return `${quoteIdentifier(column.name)} ${column.format.sql}${constraint}`;
  });
  if (rowid === undefined) parts.push(`PRIMARY KEY (${key.map(quoteIdentifier).join(", ")})`);
  return `CREATE TABLE ${quoteIdentifier(table.name)} (\n  ${parts.join(",\n  ")}\n) STRICT${rowid ? "" : ", WITHOUT ROWID"};\n`;
}

function columnValue({ path, format }: Column, row: unknown): SqlValue {
  let value = row;
  for (const field of path) value = (value as Readonly<Record<string, unknown>> | undefined)?.[field];
  return value === undefined ? null : format.write(value as never);
}

export interface TableWriter {
  /** Inserts or replaces rows. Each row may occur only once in a call. */
  put(rows: Iterable<unknown>): void;
  /** Like `put`, but the rows of a table with its own `storage` are given as `EncodedRecord`s. */
  putAsStored(rows: Iterable<unknown>): void;
  remove(keys: readonly KeyPrefix[]): void;
  clear(): void;
}

export function tableWriter(database: DatabaseSync, table: Table): TableWriter {
  const { columns, key } = deriveLayout(table);
  const replace = bulkInsert(
    database,
    quoteIdentifier(table.name),
    columns.map(() => "?"),
    "REPLACE",
  );
  const [first, second] = key.map(quoteIdentifier);
  const deleteWhere = `DELETE FROM ${quoteIdentifier(table.name)} WHERE ${first}`;
  const removeByFirstParts = database.prepare(`${deleteWhere} IN (SELECT value FROM json_each(?))`);
  const removeByBothParts =
    second === undefined ? undefined : prepare<unknown[]>(database, `${deleteWhere} = +? AND ${second} = +?`);
  function putAsStored(rows: Iterable<unknown>): void {
    for (const row of rows) replace.add(columns.map((column) => columnValue(column, row)));
    replace.end();
  }
  function* encode(rows: Iterable<unknown>): Iterable<EncodedRecord> {
    for (const row of rows)
      yield { position: (row as EncodedRecord).position, bytes: encodeBriefly(table.row, row).slice() };
  }
  return {
    put: (rows) => putAsStored(table.storage ? encode(rows) : rows),
    putAsStored,
    remove(keys) {
      const firstParts: KeyPart[] = [];
      for (const prefix of keys)
        if (prefix.length === 1) firstParts.push(prefix[0]);
        else present(removeByBothParts, "a key with two parts").run(...prefix);
      if (firstParts.length > 0) removeByFirstParts.run(JSON.stringify(firstParts));
    },
    clear: () => database.exec(`DELETE FROM ${quoteIdentifier(table.name)}`),
  };
}

/** Selects the first `limit` rows with a primary key above `after`. Only for tables whose primary key is one number. */
interface KeyRange {
  readonly after: number;
  readonly limit: number;
}

/** Counts a table's rows, and reads them only when they are iterated. Do both in one transaction. */
export function streamTable(database: DatabaseSync, table: Table): CountedRows {
  const count = prepareColumn(database, `SELECT count(*) FROM ${quoteIdentifier(table.name)}`);
  return Object.assign(readTable(database, table), { length: Number(count.get()) });
}

/**
 * Yields the rows of a declared table in ascending order of primary key: all of them, or the range that `part` selects.
 * Throws if a row is invalid.
 */
export function* readTable<Row>(database: DatabaseSync, table: Table<Row>, part?: KeyRange): Iterable<Row> {
  const { columns, key } = deriveLayout(table);
  const selected = columns.map(({ name }) => quoteIdentifier(name)).join();
  const select = `SELECT ${selected} FROM ${quoteIdentifier(table.name)}`;
  const keys = key.map(quoteIdentifier).join();
  const found =
    part === undefined
      ? prepareArrays(database, `${select} ORDER BY ${keys}`).iterate()
      : prepareArrays(database, `${select} WHERE ${keys} > +? ORDER BY ${keys} LIMIT +?`).all(
          part.after,
          part.limit,
        );
  for (const values of found as Iterable<readonly SqlValue[]>) {
    const row = rowFromValues(columns, values);
    yield table.storage ? decodeRecord(table.row, row as EncodedRecord) : (row as Row);
  }
}

export function rowFromValues(columns: readonly Column[], values: readonly unknown[]): object {
  const row: Record<string, unknown> = {};
  for (let i = 0; i < columns.length; i++) {
    if (values[i] === null) continue;
    const { path, format } = columns[i] as Column;
    let parent = row;
    for (let depth = 0; depth < path.length - 1; depth++) {
      const field = path[depth] as string;
      parent[field] ??= {};
      parent = parent[field] as Record<string, unknown>;
    }
    parent[path.at(-1) as string] = format.read(values[i] as never);
  }
  return row;
}
