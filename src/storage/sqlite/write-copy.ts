/**
 * Writes a copy of another replica's state into the database, one transaction per step.
 *
 * Orders, cancellations, the journal and the replies stored under idempotency keys are append-only. So existing rows
 * are kept, each received range of rows is appended, and the tables themselves show the copy's progress. The table
 * `copying` holds the sum of the hashes of all these rows. A state is installed only if that sum, plus the hashes of
 * the state's other rows, equals its state hash.
 *
 * A copy may continue from another replica whose state is older than the one it began with. The surplus rows are
 * removed when that state is installed.
 */

import type { DatabaseSync } from "node:sqlite";
import { schema } from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import { DecodeError } from "../../lib/bytes.ts";
import { equalHash, formatHash, type Hash128, HashSum } from "../../lib/hash128.ts";
import type { LogIndex, Term } from "../../lib/units.ts";
import type { MarketState } from "../../market/state/state.ts";
import type { Table } from "../../market/tables/table.ts";
import type { Counters } from "../../market/values/counters.ts";
import type { CopyProgress } from "../store/port.ts";
import { type AppendOnlyTable, decodeRange, readRange, rowFormats } from "../store/row-ranges.ts";
import { customerEraser, overwriteOrdersSql } from "./erase.ts";
import { trimFulfillments } from "./indexes/fulfillment-index.ts";
import type { IndexWriter } from "./indexes/index-writer.ts";
import { trimRuns } from "./indexes/sorted-runs.ts";
import { readTable, tableWriter } from "./tables/described-tables.ts";
import type { StateAfterEntry } from "./tables/entry-group.ts";
import { removeRecordsAfter } from "./tables/record-blocks.ts";
import { cachedStatement, transactional } from "./tables/statements.ts";
import {
  countersFromColumns,
  readErasuresAfter,
  readLastPosition,
  readNextOrderNumber,
  readRowsFrom,
  readSessionAnswers,
  readState,
  readUnfinishedCopyHash,
  type StateBounds,
} from "./tables/tables.ts";
import {
  type AppendOnlyWriters,
  appendOnlyWriters,
  sessionAnswersWriter,
  stateWriter,
} from "./write-group.ts";

/** A copied state to install in the database, and the log entry that it belongs to. */
export interface StateToInstall {
  readonly index: LogIndex;
  readonly term: Term;
  /**
   * The encoded rows of each table that features declare, in batches. They stay encoded, because a million decoded
   * items would exceed the thread's heap.
   */
  readonly tables: Readonly<Record<string, readonly Uint8Array[]>>;
  readonly state: Pick<MarketState, "counters" | "sessionAnswers"> & Pick<StateAfterEntry, "definition">;
}

/** Thrown when the copied rows do not match the state hash. The copied rows have then been removed. */
export class CopyMismatch extends Error {
  override readonly name = "CopyMismatch";
}

/**
 * Writes a state copy step by step. Each step is durable when it returns. A step throws `DecodeError`, without any
 * effect, if the data is malformed or does not follow the existing rows. `install` may also throw `CopyMismatch`.
 */
export interface CopyWriter {
  /** Begin a copy, or continue the one that was interrupted. */
  begin(): void;
  add(table: AppendOnlyTable, range: Uint8Array): void;
  install(installed: StateToInstall): void;
  progress(): CopyProgress;
}

/** Creates the writer for state copies, and prepares all its statements once. */
export function copyWriter(database: DatabaseSync, indexes: IndexWriter): CopyWriter {
  const tables: AppendOnlyWriters = appendOnlyWriters(database, indexes);
  const inTransaction = <Args extends unknown[]>(step: (...args: Args) => void) =>
    transactional(database, step, "IMMEDIATE");
  const installState = inTransaction(stateInstaller(database));
  const discardCopied = inTransaction(() => removeRowsBeyond(database, readOwnStateBounds(database)));
  return {
    begin: inTransaction(() => {
      if (readUnfinishedCopyHash(database) === undefined)
        writeUnfinishedCopyHash(database, appendOnlyHashBeforeCopy(database));
    }),
    add: inTransaction(<Table extends AppendOnlyTable>(table: Table, range: Uint8Array) => {
      const { hash } = rowFormats[table];
      const sum = unfinishedCopyHashSum(database);
      const writer = tables[table];
      readRange(table, range, readCopyProgress(database)[table], (row) => {
        writer.add(row);
        sum.add(hash(row));
      });
      writer.end();
      writeUnfinishedCopyHash(database, sum.value());
    }),
    install(installed) {
      try {
        installState(installed);
      } catch (error) {
        // It is unknown which copied rows are wrong, so discard them all. The copy then starts again from the store's
        // own state.
        if (error instanceof CopyMismatch) discardCopied();
        throw error;
      }
    },
    progress: () => readCopyProgress(database),
  };
}

function readCopyProgress(database: DatabaseSync): CopyProgress {
  // The store already has all rows up to the position of its own state. So resume each table from at least that
  // position, even if the table's last row is older.
  const { position } = readOwnStateBounds(database);
  const after = (table: Exclude<AppendOnlyTable, "orders">): number =>
    Math.max(position, readLastPosition(database, table));
  return {
    orders: readNextOrderNumber(database),
    cancellations: after("cancellations"),
    journal: after("journal"),
    answers: after("answers"),
  };
}

/** Returns the next order number and the position that the store had before the copy began. */
function readOwnStateBounds(database: DatabaseSync): StateBounds {
  const state = readState(database);
  return state === undefined ? { nextOrder: 0, position: 0 } : countersFromColumns(state);
}

/**
 * Returns the sum of the row hashes of the append-only tables, as they were before the copy began. The state hash is
 * the sum of all row hashes, so this subtracts the hashes of all other rows from it.
 */
function appendOnlyHashBeforeCopy(database: DatabaseSync): Hash128 {
  const state = readState(database);
  if (state === undefined) return new HashSum().value();
  const sum = new HashSum(countersFromColumns(state).hash);
  for (const table of schema.tables)
    for (const row of readTable(database, table)) sum.subtract(table.hash(row));
  for (const answer of readSessionAnswers(database)) sum.subtract(schema.answerHash(answer));
  return sum.value();
}

function writeUnfinishedCopyHash(database: DatabaseSync, sum: Hash128): void {
  cachedStatement(database, "INSERT OR REPLACE INTO copying VALUES (1, ?)").run(formatHash(sum));
}

const unfinishedCopyHashSum = (database: DatabaseSync): HashSum =>
  new HashSum(present(readUnfinishedCopyHash(database), "the row in `copying`"));

function stateInstaller(database: DatabaseSync): (installed: StateToInstall) => void {
  const writeState = stateWriter(database);
  const described = schema.tables.map((table) => [table, tableWriter(database, table)] as const);
  const sessionAnswers = sessionAnswersWriter(database);
  const erase = customerEraser(database);
  /**
   * Erases customers from the older rows, if the copy includes new erasures. The older rows are those that the store
   * already had, and those copied from an older snapshot. Call this in the transaction that verifies the whole copy:
   * until then, the store's own state still includes those customers' data.
   */
  const eraseNewly = (): void => {
    const sum = unfinishedCopyHashSum(database);
    erase([...readErasuresAfter(database, readOwnStateBounds(database).position)], (before, after) => {
      sum.subtract(before);
      sum.add(after);
    });
    writeUnfinishedCopyHash(database, sum.value());
  };
  return (installed) => {
    const { index, term, state } = installed;
    const { counters, definition } = state;
    refuseOlderState(database, installed);
    removeRowsBeyond(database, counters);
    eraseNewly();
    const orders = readNextOrderNumber(database);
    if (orders !== counters.nextOrder) {
      throw new DecodeError(
        `the copied market state is inconsistent: it contains ${orders} orders, but its order counter is ${counters.nextOrder}`,
      );
    }
    const loadedHash = hashOfInstalledRows(installed);
    verifyHash(unfinishedCopyHashSum(database), loadedHash, counters);
    for (const [table, writer] of described) {
      writer.clear();
      writer.put(decodeTableRows(installed, table));
    }
    database.exec("DELETE FROM session_answers; DELETE FROM copying");
    for (const answer of state.sessionAnswers) sessionAnswers.add(answer);
    sessionAnswers.end();
    writeState({ index, term, counters, loadedHash, definition });
  };
}

/** Throws if the copied state is older than the store's own. A durable state must never be rolled back. */
function refuseOlderState(database: DatabaseSync, { index, state: { counters } }: StateToInstall): void {
  const own = readState(database);
  if (own === undefined) return;
  if (index < own.log_index || counters.nextOrder < own.next_order || counters.position < own.position) {
    throw new DecodeError(
      `the copied state (log index ${index}) is older than this replica's own (log index ${own.log_index})`,
    );
  }
}

/** Yields the rows of one table of a copied state, decoding them one at a time. */
function* decodeTableRows({ tables }: StateToInstall, { name, row }: Table): Iterable<unknown> {
  for (const range of tables[name] ?? []) yield* decodeRange(range, row.read);
}

export function hashOfInstalledRows(installed: StateToInstall): Hash128 {
  const sum = new HashSum();
  for (const table of schema.tables)
    for (const row of decodeTableRows(installed, table)) sum.add(table.hash(row));
  for (const answer of installed.state.sessionAnswers) sum.add(schema.answerHash(answer));
  return sum.value();
}

function verifyHash(sum: HashSum, loadedHash: Hash128, counters: Counters): void {
  sum.add(loadedHash);
  const computed = sum.value();
  if (equalHash(computed, counters.hash)) return;
  throw new CopyMismatch(
    `the hash of the copied rows is ${formatHash(computed)}, but the state records ${formatHash(counters.hash)}`,
  );
}

const tablesKeyedByPosition = ["cancellations", "journal", "answers"] as const;

/** Deletes the copied rows that lie beyond these bounds from the append-only tables and their indexes. */
function removeRowsBeyond(database: DatabaseSync, { nextOrder: orders, position }: StateBounds): void {
  const through = Math.max(...tablesKeyedByPosition.map((table) => readLastPosition(database, table)));
  if (readNextOrderNumber(database) <= orders && through <= position) return;
  const sum = unfinishedCopyHashSum(database);
  const subtract = <Table extends AppendOnlyTable>(table: Table, cursor: number): void => {
    for (const row of readRowsFrom(database, table, cursor)) sum.subtract(rowFormats[table].hash(row));
  };
  subtract("orders", orders);
  for (const table of tablesKeyedByPosition) subtract(table, position);
  for (const change of [overwriteOrdersSql, "DELETE FROM orders"])
    database.prepare(`${change} WHERE number >= +?`).run(orders);
  for (const table of ["journal", "answers"] as const) removeRecordsAfter(database, table, position);
  for (const table of ["cancellations", "returns", "order_events", "payment_events", "refunds", "erasures"]) {
    database.prepare(`DELETE FROM ${table} WHERE position > +?`).run(position);
  }
  trimFulfillments(database, { nextOrder: orders, position });
  for (const index of ["answer", "journal"] as const) trimRuns(database, index, position + 1);
  trimRuns(database, "order", orders);
  writeUnfinishedCopyHash(database, sum.value());
}
