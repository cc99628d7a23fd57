/**
 * `table()` declares a table of the market's state. The declaration determines how the rows are hashed, how `apply`
 * reports their changes, their SQL table, and how they are copied, backed up and checked. Every replica keeps all rows
 * in memory, so a feature must bound their number.
 */
import { ByteWriter } from "../../lib/bytes.ts";
import type { Codec } from "../../lib/codec.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import type { ItemId } from "../../lib/units.ts";
import type { Rules } from "../rules.ts";
import type { Counters } from "../values/counters.ts";

export type KeyPart = number | string;

/** A secondary index, which lets a feature find rows by something other than their key. */
export interface TableIndex<Row> {
  /** Called for every change of a row. `before` is undefined for an insertion, and `after` for a removal. */
  replace(before: Row | undefined, after: Row | undefined): void;
}

/** Keeps the rows of a table whose key has one part. By default, a `Map` does. */
export interface RowStorage<Row> {
  readonly size: number;
  get(key: KeyPart): Row | undefined;
  set(key: KeyPart, row: Row): void;
  delete(key: KeyPart): void;
  values(): Iterable<Row>;
  /** Returns all rows that name the customer in any spelling, and maybe others. */
  candidatesFor?(customer: string): Iterable<Row>;
}

export interface TableDescription<Row, Index> {
  /** The table's name in SQL and in a `MarketState`. */
  readonly name: string;
  /** The first version of the rules that has this table. */
  readonly since: number;
  /**
   * A number unique to this table, which is hashed with each row, so that equal rows of two tables hash differently. If
   * undefined, the table is not part of the state hash.
   */
  readonly code: number | undefined;
  /**
   * The codec of a row, which must be a `record`. Each field is an SQL column, and so is each field of a required nested
   * record. Lists, optional records, and records without a required field are stored as JSON.
   */
  readonly row: Codec<Row>;
  /** The names of the one or two fields that identify a row. Their values must be numbers or strings. */
  readonly key: readonly [string, string?];
  /**
   * Maps the names of SQL columns to their fields, where the field's name in snake case does not serve. Naming a field of
   * an optional record, such as `end.at`, gives each field of that record a column.
   */
  readonly columns?: Readonly<Record<string, string>>;
  /**
   * Whether erasing a customer removes `customer` and `reference` from this table's rows. If set, the table's key must
   * be `position`.
   */
  readonly isPersonal?: boolean;
  /** The sort order of `all()`. By default, rows are sorted by key. */
  compare?(a: Row, b: Row): number;
  /** Builds the index from all rows, which are passed in the table's sort order. */
  index?(rows: readonly Row[]): Index & TableIndex<Row>;
  /**
   * An alternative to `index`, for a table that grows with a load peak: an index that keeps the rows itself, in less memory
   * (packed-rows.ts). The table's key must be `position`. Its first rows are stored in its sort order.
   */
  storage?(): Index & RowStorage<Row>;
  /** Returns the units that the row reserves. Summed over all rows, they must equal each item's `held` counter. */
  reserves?(
    row: Row,
  ): readonly { readonly id: ItemId; readonly quantity: number; readonly location?: string }[];
  /** The cost of storing the row, relative to a short row. The default is 1. */
  weight?(row: Row): number;
  /** Validates rows that come from another process or a backup, and returns the problem if there is one. */
  problem?(rows: readonly Row[], counters: Counters, rules: Rules): string | undefined;
  /** Adjusts a row when the market is restored from a backup. `at` is in Unix milliseconds. */
  restored?(row: Row, counters: Counters, at: number): Row;
}

export interface Table<Row = unknown, Index = unknown> extends TableDescription<Row, Index> {
  hash(row: Row): Hash128;
}

const scratchWriter = new ByteWriter(4_096);

/**
 * Creates the hash function for a table's rows. The state hash is the sum of all row hashes modulo 2^128, so anyone who
 * has the rows can recompute it.
 */
export function createRowHasher<Row>(code: number, codec: Codec<Row>): (row: Row) => Hash128 {
  return (row) => {
    scratchWriter.reset();
    scratchWriter.u8(code);
    codec.write(scratchWriter, row);
    return scratchWriter.hash();
  };
}

export function table<Row, Index = undefined>(description: TableDescription<Row, Index>): Table<Row, Index> {
  const { code, row } = description;
  return { ...description, hash: code === undefined ? () => [0, 0, 0, 0] : createRowHasher(code, row) };
}

/** Returns the values of the one or two fields that form the row's key. */
export function keyOf<Row>({ key: [first, second] }: Table<Row>, row: Row): [KeyPart, KeyPart?] {
  const fields = row as Readonly<Record<string, KeyPart>>;
  return second === undefined
    ? [fields[first] as KeyPart]
    : [fields[first] as KeyPart, fields[second] as KeyPart];
}

/** Returns this table's rows from a market state. */
export function rowsIn<Row>(state: object, { name }: Pick<Table<Row>, "name" | "row">): readonly Row[] {
  return (state as Readonly<Record<string, readonly Row[] | undefined>>)[name] ?? [];
}

/** Builds an object with one field per table, named after the table, whose rows `rowsOf` supplies. */
export function rowsByTableName<T extends Pick<Table, "name">>(
  tables: readonly T[],
  rowsOf: (table: T) => Iterable<unknown>,
): Readonly<Record<string, readonly unknown[]>> {
  return Object.fromEntries(tables.map((each) => [each.name, [...rowsOf(each)]]));
}
