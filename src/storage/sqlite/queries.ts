/** The queries that a reader thread of the SQLite store can run. Their SQL statements are prepared once. */

import type { DatabaseSync } from "node:sqlite";
import { schema } from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { isStoredUnderKey } from "../../market/state/replies-by-key.ts";
import type { StoredReply } from "../../market/state/reply.ts";
import { encodeState } from "../../market/state/state-codec.ts";
import type { Digest } from "../store/port.ts";
import { type AppendOnlyTable, encodeRange, rowFormats } from "../store/row-ranges.ts";
import { prepareChangeQuery } from "./change-queries.ts";
import { keyFinder } from "./indexes/key-finder.ts";
import type { StoredKeys } from "./indexes/known-keys.ts";
import { loadState, loadWithoutItems, readItemsAfter, readLoadedState } from "./load-state.ts";
import { prepareOrderQueries } from "./order-queries.ts";
import { customerErasedFailure, noStateFailure } from "./read-failures.ts";
import { revenueQuery } from "./revenue/revenue-query.ts";
import { createPace, type ScrubControl } from "./scrub/pace.ts";
import { scrub } from "./scrub.ts";
import { hashFromBlob, putHash } from "./tables/columns.ts";
import { streamTable } from "./tables/described-tables.ts";
import { readJournalRow } from "./tables/journal-rows.ts";
import { decodeRecord, readRecords, readRecordsAt, storedKeyOf } from "./tables/record-blocks.ts";
import { prepareColumn, transactional } from "./tables/statements.ts";
import { readRowsFrom, type StateBounds } from "./tables/tables.ts";

export type ReaderQueries = ReturnType<typeof prepareQueries>;

export function prepareQueries(database: DatabaseSync) {
  const orders = prepareOrderQueries(database);
  let snapshot: StateBounds | undefined;
  const countErasures = prepareColumn(database, "SELECT count(*) FROM erasures");
  let erasures: unknown;
  let unsent: Uint8Array[] = [];
  return {
    load: transactional(database, () => loadState(database)),
    loadWithoutItems: transactional(database, () => loadWithoutItems(database)),
    itemsAfter: (after: number) => readItemsAfter(database, after),
    orders: orders.byFilter,
    /** Returns where to continue. Damage only ends the review, because a market without a second copy must go on selling. */
    reviewPurchases(before: OrderNumber | undefined): OrderNumber | undefined {
      try {
        const limit = Number.POSITIVE_INFINITY;
        return orders.byFilter({
          unsettled: true,
          mayNeedStaff: true,
          limit,
          ...(before !== undefined && { before }),
        }).next;
      } catch {
        return undefined;
      }
    },
    changes: prepareChangeQuery(database, orders.byNumber),
    revenue: revenueQuery(database),
    ordersNumbered: (numbers: readonly number[]) => numbers.map(orders.undecodedByNumber),
    journalRows: (positions: readonly number[]) =>
      positions.map((position) => readJournalRow(database, position)),
    answers: storedRepliesQuery(database),
    keysAfter: (after: number) => readKeysAfter(database, after),
    digest: (control?: ScrubControl): Digest => scrub(database, control && createPace(control)),

    /**
     * Opens a snapshot of the current state. It must be the first call to a dedicated thread, which afterwards runs
     * only `snapshotPart` and `snapshotRows`.
     *
     * Ordinary tables, such as the items, are encoded now. They are left out of the result, and `snapshotPart` returns
     * them in parts, because receiving a million items at once would block the caller's event loop.
     *
     * Append-only tables, such as the orders, are read later by `snapshotRows`. The state's counters tell which of
     * their rows belong to the snapshot. Reading them later is safe:
     * - A row changes only if a customer is erased, and that ends the snapshot.
     * - Copying another replica's state into this store removes only rows that the copy itself added.
     * - If the file is quarantined, this connection keeps the old file open.
     */
    openSnapshot: transactional(database, (partBytes: number) => {
      erasures = countErasures.get();
      const { index, term, state, copying } = readLoadedState(database, schema.tables);
      if (copying || state === undefined) throw noStateFailure(copying);
      snapshot = state.counters;
      const parts = encodeState(schema, state, partBytes, ({ name }) =>
        name === "sessionAnswers" ? state.sessionAnswers : streamTable(database, schema.tableNamed(name)),
      );
      unsent = [...parts];
      return { index, term, partCount: unsent.length };
    }),

    /** Returns the next of the snapshot's `stateParts`. */
    snapshotPart: (): Uint8Array => present(unsent.shift(), "a part of the snapshot"),

    /** Reads a range of the snapshot's rows (see `Snapshot` in port.ts). */
    snapshotRows<Table extends AppendOnlyTable>(table: Table, cursor: number, maxBytes: number): Uint8Array {
      const rows = readRowsFrom(database, table, cursor, present(snapshot, "a snapshot"));
      const range = encodeRange(rows, rowFormats[table].write, maxBytes);
      if (countErasures.get() !== erasures) throw customerErasedFailure;
      return range;
    },
  };
}

/**
 * Returns a function that looks up the stored replies for idempotency keys, which are concatenated in `keys` at 16
 * bytes each. Most keys are new, so the result lists only those that were found, each with its index in `keys`.
 */
function storedRepliesQuery(database: DatabaseSync) {
  const openFinder = keyFinder(database, "answer");
  return transactional(
    database,
    (keys: Uint8Array): readonly (readonly [place: number, answer: StoredReply])[] => {
      const positionsOf = openFinder();
      const found: [number, StoredReply][] = [];
      for (let place = 0; place * 16 < keys.length; place++) {
        const key = hashFromBlob(keys, place * 16);
        for (const position of positionsOf(key)) {
          const [record] = readRecordsAt(database, "answers", [position]);
          // A reply that damage hides must not make a retry look new.
          const answer = decodeRecord(schema.answer, present(record, "an indexed reply"));
          if (!isStoredUnderKey(answer, key)) continue;
          found.push([place, answer]);
          break;
        }
      }
      return found;
    },
  );
}

/** A batch of this many keys takes a few milliseconds. */
const keysPerRead = 10_000;

/** Reads the next idempotency keys of the replies that are stored after a position. */
function readKeysAfter(database: DatabaseSync, after: number): StoredKeys | undefined {
  const keys = new Uint8Array(16 * keysPerRead);
  let [count, last] = [0, after];
  for (const record of readRecords(database, "answers", after).take(keysPerRead)) {
    putHash(keys, 16 * count++, storedKeyOf(record));
    last = record.position;
  }
  return count === 0 ? undefined : { keys: keys.slice(0, 16 * count), last };
}
