/**
 * The description of a table of the market's state. It determines the rows' share of the state hash, the changes that
 * `apply` returns, the SQL table, and its part of copies, backups and checks. Every replica keeps all rows in memory,
 * so a feature must bound their number.
 */
import { ByteWriter } from "../../lib/bytes.ts";
import type { Codec } from "../../lib/codec.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import type { ItemId } from "../../lib/units.ts";
import type { Rules } from "../rules.ts";
import type { Counters } from "../values/counters.ts";

export type KeyPart = number | string;

/** A structure that a feature derives from the rows, to find them by something else than their key. */
export interface TableIndex<Row> {
  /** Called for every change. `undefined` stands for no row. */
  replace(before: Row | undefined, after: Row | undefined): void;
}

export interface TableDescription<Row, Index> {
  /** The table's name in SQL and in a `MarketState`. */
  readonly name: string;
  /** The first version of the rules that has this table. */
  readonly since: number;
  /**
   * A unique code that is hashed with each row, so that equal rows of two tables hash differently. If undefined, the
   * table is not in the state hash.
   */
  readonly code: number | undefined;
  /**
   * A `record`. Each field is a column, and so is each field of a nested record. Lists, and nested records
   * without a required field, are JSON.
   */
  readonly row: Codec<Row>;
  /** One or two fields that identify a row. They are numbers or texts. */
  readonly key: readonly [string, string?];
  /** All SQL columns in their order, with their fields. By default the fields' names in snake case. */
  readonly columns?: Readonly<Record<string, string>>;
  /** Optional fields that were added after a release. Each is stored in an SQL table of its own, beside the row's key. */
  readonly later?: Readonly<Record<string, readonly [table: string, keyColumn: string, column: string]>>;
  /** Whether erasing a customer removes `customer` and `reference` from the rows. Their key must be `position`. */
  readonly isPersonal?: boolean;
  /** The sort order of `all()`. By default, rows are sorted by key. */
  compare?(a: Row, b: Row): number;
  /** Builds the index from all rows, which are passed in the table's sort order. */
  index?(rows: readonly Row[]): Index & TableIndex<Row>;
  /** The units that the row keeps reserved. An item's `held` is their sum. */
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

const scratch = new ByteWriter(4_096);

/** The state hash is the sum of all row hashes modulo 2^128. So anyone who has the rows can recompute it. */
export function rowHash<Row>(code: number, codec: Codec<Row>): (row: Row) => Hash128 {
  return (row) => {
    scratch.reset();
    scratch.u8(code);
    codec.write(scratch, row);
    return scratch.hash();
  };
}

export function table<Row, Index = undefined>(description: TableDescription<Row, Index>): Table<Row, Index> {
  const { code, row } = description;
  return { ...description, hash: code === undefined ? () => [0, 0, 0, 0] : rowHash(code, row) };
}

/** The parts of a row's key. */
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

/** Builds the fields of a state that contain the rows of these tables. */
export function tablesWith<T extends Pick<Table, "name">>(
  tables: readonly T[],
  rowsOf: (table: T) => Iterable<unknown>,
): Readonly<Record<string, readonly unknown[]>> {
  return Object.fromEntries(tables.map((each) => [each.name, [...rowsOf(each)]]));
}
