/**
 * Generates the SQL for the tables that features declare (market/tables/table.ts): how they are created, written and
 * read.
 */

import type { DatabaseSync } from "node:sqlite";
import { assert, present } from "../../../lib/assert.ts";
import type { AnyFields, Codec } from "../../../lib/codec.ts";
import type { CountedRows } from "../../../market/state/state-codec.ts";
import type { KeyPrefix } from "../../../market/tables/keyed-rows.ts";
import { type KeyPart, keyOf, type Table } from "../../../market/tables/table.ts";
import { bulkInsert, type RowWriter, type SqlValue } from "./bulk-insert.ts";
import { checkedInteger, hashFromBlob, hashToBlob } from "./columns.ts";
import { cachedStatement, prepare, prepareArrays, prepareColumn } from "./statements.ts";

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

/** A field that was added after its table was released. It is stored in a side table, together with its row's key. */
interface SideTableColumn extends Column {
  readonly table: string;
  readonly key: string;
}

interface TableLayout {
  readonly columns: readonly Column[];
  readonly later: readonly SideTableColumn[];
  /** The names of the columns of the primary key. */
  readonly key: readonly string[];
}

function deriveColumns(fields: AnyFields, parent: readonly string[]): Column[] {
  return Object.entries(fields).flatMap(([field, codec]) => {
    const [path, isRequired] = [[...parent, field], codec.isOptional !== true];
    const nested = deriveColumns(codec.fields ?? {}, path);
    // Give a nested record's fields their own columns only if at least one field is required. Otherwise store the
    // record as JSON, because all-null columns could mean either an empty record or an absent one.
    if (nested.some((column) => column.isRequired))
      return nested.map((column) => ({ ...column, isRequired: isRequired && column.isRequired }));
    const name = path.join("_").replace(/[A-Z]/g, (capital) => `_${capital.toLowerCase()}`);
    return [{ name, path, format: columnFormats[codec.type ?? "json"], isRequired }];
  });
}

function deriveLayout({ name: table, row, key, columns: named, later = {} }: Table): TableLayout {
  const fields = present(row.fields, `a record as the row of ${table}`);
  const derived = deriveColumns(fields, []).filter(({ path: [field = ""] }) => !(field in later));
  const ofField = (field: string): Column =>
    present(
      derived.find(({ path }) => path.join(".") === field),
      `the field ${field} of ${table}`,
    );
  const columns =
    named === undefined
      ? derived
      : Object.entries(named).map(([name, field]) => ({ ...ofField(field), name }));
  const hasAll = derived.every(({ path }) => columns.some((column) => column.path === path));
  assert(hasAll, `a field of ${table} has no column: list it in \`later\``);
  return {
    columns,
    later: Object.entries(later).map(([field, [own, keyColumn, name]]) => {
      const codec = fields[field];
      assert(
        codec?.isOptional === true,
        `the later field ${field} of ${table} must be an optional field of its row`,
      );
      const format = columnFormats[codec.type ?? "json"];
      return { table: own, key: keyColumn, name, path: [field], format, isRequired: true };
    }),
    key: key.map(
      (field) =>
        present(
          columns.find(({ path }) => path.join() === field),
          `the key of ${table}`,
        ).name,
    ),
  };
}

const quoteIdentifier = (name: string): string => `"${name}"`;

/** Returns the SQL that creates a declared table and its side tables, unless they exist. */
export function createTableSql(table: Table): string {
  const { columns, later, key } = deriveLayout(table);
  const create = (name: string, all: readonly Column[], keys: readonly string[]): string => {
    const rowid = all.find((column) => column.name === keys.join() && column.format.sql === "INTEGER");
    const parts = all.map((column) => {
      const constraint = column === rowid ? " PRIMARY KEY" : column.isRequired ? " NOT NULL" : "";
      return `${quoteIdentifier(column.name)} ${column.format.sql}${constraint}`;
    });
    if (rowid === undefined) parts.push(`PRIMARY KEY (${keys.map(quoteIdentifier).join(", ")})`);
    return `CREATE TABLE IF NOT EXISTS ${quoteIdentifier(name)} (\n  ${parts.join(",\n  ")}\n) STRICT${rowid ? "" : ", WITHOUT ROWID"};\n`;
  };
  assert(
    later.length === 0 || key.length === 1,
    `${table.name} has fields in side tables, so its primary key must have one part`,
  );
  const keyColumn = columns.find(({ name }) => name === key[0]) as Column;
  const others = later.map((column) =>
    create(column.table, [{ ...keyColumn, name: column.key }, column], [column.key]),
  );
  return create(table.name, columns, key) + others.join("");
}

function columnValue({ path, format }: Column, row: unknown): SqlValue {
  let value = row;
  for (const field of path) value = (value as Readonly<Record<string, unknown>> | undefined)?.[field];
  return value === undefined ? null : format.write(value as never);
}

export interface TableWriter {
  /** Inserts or replaces rows. Each row may occur only once in a call. */
  put(rows: Iterable<unknown>): void;
  remove(keys: readonly KeyPrefix[]): void;
  clear(): void;
}

export function tableWriter(database: DatabaseSync, table: Table): TableWriter {
  const { columns, later, key } = deriveLayout(table);
  const replace = (name: string, names: readonly string[]): RowWriter<readonly SqlValue[]> =>
    bulkInsert(
      database,
      `${quoteIdentifier(name)} (${names.map(quoteIdentifier).join()})`,
      names.map(() => "?"),
      "REPLACE",
    );
  const main = replace(
    table.name,
    columns.map(({ name }) => name),
  );
  const others = later.map((column) => ({
    column,
    values: replace(column.table, [column.key, column.name]),
    anyRow: database.prepare(`SELECT 1 FROM ${quoteIdentifier(column.table)} LIMIT 1`),
    remove: database.prepare(
      `DELETE FROM ${quoteIdentifier(column.table)} WHERE ${quoteIdentifier(column.key)} IN (SELECT value FROM json_each(?))`,
    ),
    /**
     * The primary keys of the written rows that lack this field. Their old values must be deleted from the field's side
     * table. Most side tables are empty, and need no such list.
     */
    absent: undefined as KeyPart[] | undefined,
  }));
  const [first, second] = key.map(quoteIdentifier);
  const deleteWhere = `DELETE FROM ${quoteIdentifier(table.name)} WHERE ${first}`;
  const removeByFirstParts = database.prepare(`${deleteWhere} IN (SELECT value FROM json_each(?))`);
  const removeByBothParts =
    second === undefined ? undefined : prepare<unknown[]>(database, `${deleteWhere} = +? AND ${second} = +?`);
  return {
    put(rows) {
      for (const other of others) other.absent = other.anyRow.get() === undefined ? undefined : [];
      for (const row of rows) {
        main.add(columns.map((column) => columnValue(column, row)));
        const [id] = keyOf(table, row);
        for (const { column, values, absent } of others) {
          const value = columnValue(column, row);
          if (value === null) absent?.push(id);
          else values.add([id, value]);
        }
      }
      main.end();
      for (const { values, remove, absent } of others) {
        if (absent?.length) remove.run(JSON.stringify(absent.splice(0)));
        values.end();
      }
    },
    remove(keys) {
      const firstParts: KeyPart[] = [];
      for (const prefix of keys)
        if (prefix.length === 1) firstParts.push(prefix[0]);
        else present(removeByBothParts, "a key with two parts").run(...prefix);
      if (firstParts.length === 0) return;
      const listed = JSON.stringify(firstParts);
      removeByFirstParts.run(listed);
      for (const { anyRow, remove } of others) if (anyRow.get() !== undefined) remove.run(listed);
    },
    clear() {
      for (const name of [table.name, ...later.map((column) => column.table)])
        database.exec(`DELETE FROM ${quoteIdentifier(name)}`);
    },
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
  const { columns, later: described, key } = deriveLayout(table);
  // Join only the side tables (which hold fields added in later versions) that have rows. In most markets nearly all
  // are empty, and joining them would take a third of the reading time.
  const later = described.filter(
    (each) =>
      cachedStatement(
        database,
        `SELECT ${quoteIdentifier(each.key)}, ${quoteIdentifier(each.name)} FROM ${quoteIdentifier(each.table)} LIMIT 1`,
      ).get() !== undefined,
  );
  const own = (name: string): string => `own.${quoteIdentifier(name)}`;
  const selected = [
    ...columns.map(({ name }) => own(name)),
    ...later.map((each) => `${quoteIdentifier(each.table)}.${quoteIdentifier(each.name)}`),
  ];
  const joins = later.map(
    (each) =>
      `LEFT JOIN ${quoteIdentifier(each.table)} ON ${quoteIdentifier(each.table)}.${quoteIdentifier(each.key)} = ${own(key[0] ?? "")}`,
  );
  const select = `SELECT ${selected.join()} FROM ${quoteIdentifier(table.name)} AS own ${joins.join(" ")}`;
  const keys = key.map(own).join();
  const found =
    part === undefined
      ? prepareArrays(database, `${select} ORDER BY ${keys}`).iterate()
      : prepareArrays(database, `${select} WHERE ${keys} > +? ORDER BY ${keys} LIMIT +?`).all(
          part.after,
          part.limit,
        );
  const all = [...columns, ...later];
  for (const values of found as Iterable<readonly SqlValue[]>) {
    const row: Record<string, unknown> = {};
    for (let i = 0; i < all.length; i++) {
      if (values[i] === null) continue;
      const { path, format } = all[i] as Column;
      let parent = row;
      for (let depth = 0; depth < path.length - 1; depth++) {
        const field = path[depth] as string;
        parent[field] ??= {};
        parent = parent[field] as Record<string, unknown>;
      }
      parent[path.at(-1) as string] = format.read(values[i] as never);
    }
    yield row as Row;
  }
}
