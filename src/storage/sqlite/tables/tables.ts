/**
 * Reads rows from the SQLite tables, and converts them to the market's types. An invalid row may throw any kind of
 * error, which the caller reports as damage (see `reader-worker.ts`).
 */

import type { DatabaseSync } from "node:sqlite";
import { schema } from "../../../app/schema.ts";
import { present } from "../../../lib/assert.ts";
import { type Hash128, parseHash } from "../../../lib/hash128.ts";
import {
  itemId,
  type OrderNumber,
  orderNumber,
  type Position,
  position,
  sessionId,
  ticks,
} from "../../../lib/units.ts";
import type { JournalRow } from "../../../market/changes/change.ts";
import { changesAsOf } from "../../../market/changes/order-changes.ts";
import type { StoredReply } from "../../../market/state/reply.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import type { Counters } from "../../../market/values/counters.ts";
import type { AppendOnlyRows, AppendOnlyTable } from "../../store/row-ranges.ts";
import {
  type AnswerColumns,
  answerFromColumns,
  type CancellationColumns,
  cancellationFromColumns,
  checkedInteger,
  type OrderColumns,
  type OrderStateColumns,
  orderFromColumns,
  orderStateFromColumns,
} from "./columns.ts";
import { decodeJournalRow, readJournalRow } from "./journal-rows.ts";
import { orderChangesLoader } from "./order-changes.ts";
import { type BlockTable, decodeRecord, type EncodedRecord, readRecords } from "./record-blocks.ts";
import { cachedStatement, prepare, prepareColumn, selectValue } from "./statements.ts";

export interface StateColumns {
  readonly log_index: number;
  readonly log_term: number;
  readonly position: number;
  readonly ticks: number;
  readonly next_order: number;
  readonly next_item: number;
  readonly hash: string;
  readonly hashes: string;
  readonly rules: number;
  readonly earlier_keys_until: number;
  /** The market's wall-clock time, which is set by commands in the log. It is 0 until first set. */
  readonly time: number;
}

export const readState = (database: DatabaseSync): StateColumns | undefined =>
  cachedStatement(database, "SELECT * FROM state").get() as StateColumns | undefined;

/**
 * While the database is being copied from another replica, returns the sum of the hashes of the rows in its append-only
 * tables so far. Returns `undefined` if no copy is in progress.
 */
export function readUnfinishedCopyHash(database: DatabaseSync): Hash128 | undefined {
  const text = selectValue(database, "SELECT hash FROM copying") as string | undefined;
  return text === undefined ? undefined : parseStoredHash(text);
}

/** One more than the last order's number. */
export function readNextOrderNumber(database: DatabaseSync): OrderNumber {
  const last = selectValue(database, "SELECT max(number) FROM orders") as number | null;
  return orderNumber(last === null ? 0 : last + 1);
}

/** The position of the last row in an append-only table, or 0 if the table is empty. */
export function readLastPosition(
  database: DatabaseSync,
  table: Exclude<AppendOnlyTable, "orders">,
): Position {
  const key = table === "cancellations" ? "position" : "last";
  const last = selectValue(database, `SELECT max(${key}) FROM ${table}`) as number | null;
  return position(last ?? 0);
}

const parseStoredHash = (text: string): Hash128 => present(parseHash(text), "a hash");

export function countersFromColumns(row: StateColumns): Counters {
  const published = JSON.parse(row.hashes) as { position: number; hash: string }[];
  return {
    position: position(row.position),
    ticks: ticks(row.ticks),
    nextOrder: orderNumber(row.next_order),
    nextItem: itemId(row.next_item),
    hash: parseStoredHash(row.hash),
    hashes: published.map((entry) => ({
      position: position(entry.position),
      hash: parseStoredHash(entry.hash),
    })),
    rules: row.rules,
    earlierKeysUntil: ticks(row.earlier_keys_until),
    time: checkedInteger(row.time),
  };
}

export function* readSessionAnswers(database: DatabaseSync): Iterable<StoredReply> {
  const statement = prepare(database, "SELECT * FROM session_answers ORDER BY session, sequence");
  for (const value of statement.iterate()) {
    const row = value as AnswerColumns & { session: number; sequence: number };
    yield answerFromColumns(
      { kind: "session", session: sessionId(row.session), sequence: checkedInteger(row.sequence) },
      row,
    );
  }
}

/**
 * Says which rows of the append-only tables existed at one moment: the orders numbered below `nextOrder`, and all other
 * rows up to the log position `position`.
 */
export interface StateBounds {
  readonly nextOrder: number;
  readonly position: number;
}

/** Bounds that include all rows, even those received so far while the database is being copied from another replica. */
const boundsOfAllRows: StateBounds = {
  nextOrder: Number.MAX_SAFE_INTEGER,
  position: Number.MAX_SAFE_INTEGER,
};

const rowsPerRead = 250;

/**
 * Yields the rows whose column `key` is between two exclusive bounds, in ascending order of that column. It reads them
 * in batches, and each statement ends before its first row is yielded, so a slow consumer does not keep a transaction
 * open. The result is still consistent if the table is append-only.
 */
export function* readInRanges<Key extends string>(
  database: DatabaseSync,
  from: string,
  key: Key,
  [above, below]: readonly [above: number, below: number],
): Iterable<Readonly<Record<Key, number>>> {
  const statement = cachedStatement(
    database,
    `SELECT * FROM ${from} WHERE ${key} > +? AND ${key} < +? ORDER BY ${key} LIMIT ${rowsPerRead}`,
  );
  for (let last = above; ;) {
    const rows = statement.all(last, below) as Readonly<Record<Key, number>>[];
    yield* rows;
    const newest = rows.at(-1);
    if (newest === undefined || rows.length < rowsPerRead) return;
    last = newest[key];
  }
}

const rowConverters: { readonly [Table in AppendOnlyTable]: (columns: unknown) => AppendOnlyRows[Table] } = {
  orders: (columns) => orderFromColumns(columns as OrderColumns),
  cancellations: (columns) => cancellationFromColumns(columns as CancellationColumns),
  journal: (record) => decodeJournalRow(record as EncodedRecord),
  answers: (record) => decodeRecord(schema.answer, record as EncodedRecord),
};

/**
 * Yields the rows of an append-only table from `cursor` on. For the orders table, `cursor` is the first order number to
 * read. For the other tables, it is the log position after which to read (row-ranges.ts).
 */
export function* readRowsFrom<Table extends AppendOnlyTable>(
  database: DatabaseSync,
  table: Table,
  cursor: number,
  { nextOrder, position: through } = boundsOfAllRows,
): Iterable<AppendOnlyRows[Table]> {
  const rows =
    table === "orders"
      ? readInRanges(database, "orders", "number", [cursor - 1, nextOrder])
      : table === "cancellations"
        ? readInRanges(database, table, "position", [cursor, through + 1])
        : readRecords(database, table as BlockTable, cursor, through);
  for (const columns of rows) yield rowConverters[table](columns);
}

/** Yields the journal rows after `position` that record the erasure of a customer. */
export function* readErasuresAfter(database: DatabaseSync, position: number): Iterable<JournalRow> {
  const select = prepareColumn<[number], number>(
    database,
    "SELECT position FROM erasures WHERE position > +?",
  );
  for (const at of select.all(position)) yield present(readJournalRow(database, at), "an erasure's row");
}

/**
 * Yields all orders that existed within the bounds `extent`, each in the state that it had at the log position
 * `extent.position`.
 */
export function* allOrderStates(database: DatabaseSync, extent: StateBounds): Iterable<OrderState> {
  const withChanges = orderChangesLoader(database);
  for (const columns of readInRanges(database, "order_states", "number", [-1, extent.nextOrder])) {
    const state = withChanges(orderStateFromColumns(columns as unknown as OrderStateColumns));
    yield { order: state.order, ...changesAsOf(state, position(extent.position)) };
  }
}
