/**
 * Keeps the search index nearly up to date. New rows are indexed as they are written. Orders are indexed in blocks, and
 * the last block is kept in memory until it is full.
 *
 * The index can miss rows after a restart, or after the database was copied from another replica. The missing rows are
 * then read from the database in small batches.
 */
import type { DatabaseSync } from "node:sqlite";
import { schema } from "../../../app/schema.ts";
import { assert } from "../../../lib/assert.ts";
import { ByteWriter } from "../../../lib/bytes.ts";
import type { JournalRow } from "../../../market/changes/change.ts";
import { erasuresIn, personalRowOf } from "../../../market/changes/erased-rows.ts";
import { orderEventsIn } from "../../../market/changes/event-changes.ts";
import type { OrderRow } from "../../../market/tables/rows.ts";
import { toReadFailure } from "../file/file-failure.ts";
import { bulkInsert, type RowWriter } from "../tables/bulk-insert.ts";
import { isSqliteError } from "../tables/sqlite-error.ts";
import { fileOf, prepare } from "../tables/statements.ts";
import { readRowsFrom, type StateBounds } from "../tables/tables.ts";
import {
  customerHash,
  eventSearchText,
  orderItemIdsText,
  orderSearchText,
  searchIndexCoverageReader,
} from "./search-tables.ts";

/** A block of the search index is written when it reaches either of these limits. */
const blockLimits = { orders: 256, characters: 64 * 1024 } as const;
/**
 * How many changes or order lines the search index reads in one step while it catches up with the database. One step
 * takes some tens of milliseconds.
 */
const changesOrLinesPerCatchUpStep = 2_000;
/** This many bytes of a journal row count as one more change, because a step holds all its rows in memory. */
const bytesPerChange = 512;

/**
 * Maintains the search index. Call its methods in a transaction. Create a new writer after a transaction has failed,
 * and after the database was replaced by a copy from another replica.
 */
export interface SearchWriter {
  addOrder(order: OrderRow): void;
  /**
   * Adds rows of the journal (the stored history of changes) to the search index. Call it after adding the orders of
   * the same transaction, and before carrying out any customer erasures that these rows record.
   */
  addJournal(rows: readonly JournalRow[]): void;
  /** Adds a limited batch of missing rows to the search index. */
  step(): void;
  /**
   * Whether the index still lacks rows, so that `step` must be called again. Meanwhile, new rows are not indexed when
   * they are added, but later by `step`.
   */
  readonly isBehind: boolean;
}

export function searchWriter(database: DatabaseSync): SearchWriter {
  const stateToIndex = prepare<[], StateBounds>(
    database,
    "SELECT next_order AS nextOrder, position FROM state",
  );
  const extent = searchIndexCoverageReader(database);
  const blocks = searchBlockWriter(database, extent().nextOrder);
  const indexJournal = journalIndexer(database);
  const textAfter = database.prepare("SELECT 1 FROM event_texts WHERE position > +?");
  let isCurrent = false;

  /**
   * Indexes some of the rows that the index lacks, up to `changesOrLinesPerCatchUpStep`. Returns whether the index has then caught up
   * with `state`.
   */
  function catchUp(state: StateBounds): boolean {
    // A damaged mark would make every write violate a constraint, which does not count as damage, and so never heals.
    assert(textAfter.get(extent().position) === undefined, "event_texts is ahead of search_mark");
    let work = 0;
    const rows: JournalRow[] = [];
    const encoded = new ByteWriter();
    for (const row of readRowsFrom(database, "journal", extent().position, state)) {
      rows.push(row);
      encoded.reset();
      schema.journalRow.write(encoded, row);
      work += row.entries.length + Math.floor(encoded.length / bytesPerChange);
      if (work >= changesOrLinesPerCatchUpStep) break;
    }
    indexJournal(rows);
    for (const order of readRowsFrom(database, "orders", blocks.next(), state)) {
      if (work >= changesOrLinesPerCatchUpStep) break;
      blocks.add(order);
      work += order.lines.length;
    }
    return work < changesOrLinesPerCatchUpStep;
  }

  return {
    addOrder(order) {
      if (isCurrent) blocks.add(order);
    },
    addJournal(rows) {
      if (isCurrent) indexJournal(rows);
      const [erasure] = erasuresIn(rows);
      // An erasure changes only the index blocks that are already in the database. So first write out the block that is
      // still being filled in memory.
      if (erasure !== undefined) blocks.end();
    },
    step() {
      const state = isCurrent ? undefined : stateToIndex.get();
      try {
        if (state !== undefined) isCurrent = catchUp(state);
      } catch (error) {
        // Pass SQLite's own errors on unchanged, because they may mean that the disk is full.
        throw isSqliteError(error) ? error : toReadFailure(fileOf(database), error, false);
      }
    },
    get isBehind() {
      return !isCurrent && stateToIndex.get() !== undefined;
    },
  };
}

function searchBlockWriter(database: DatabaseSync, from: number): RowWriter<OrderRow> & { next(): number } {
  const insert = database.prepare("INSERT INTO order_texts VALUES (?, ?, ?, ?)");
  let [first, next, items, texts] = [from, from, "", ""];
  function end(): void {
    if (next > first) insert.run(first, next, items, Buffer.from(texts.toLowerCase()));
    [first, items, texts] = [next, "", ""];
  }
  return {
    add(order) {
      // A block of the search index holds only consecutive order numbers. Start a new block at a gap, which a restore
      // from backup can leave.
      if (order.number !== next) {
        end();
        first = order.number;
      }
      next = order.number + 1;
      items += `${orderItemIdsText(order)}\n`;
      texts += `${orderSearchText(order)}\n`;
      if (next - first >= blockLimits.orders || items.length + texts.length >= blockLimits.characters) end();
    },
    end,
    next: () => next,
  };
}

/** Returns a function that adds journal rows to the search index, and advances its mark. */
export function journalIndexer(database: DatabaseSync): (rows: readonly JournalRow[]) => void {
  // Use REPLACE, because one journal row may mention the same customer several times.
  const customers = bulkInsert(database, "journal_customers", ["?", "?"], "REPLACE");
  const texts = bulkInsert(database, "event_texts", ["?", "?"]);
  const setMark = database.prepare("REPLACE INTO search_mark VALUES (1, ?)");
  return (rows) => {
    const last = rows.at(-1);
    if (last === undefined) return;
    for (const { position, entries } of rows) {
      for (const change of entries) {
        const customer = personalRowOf(schema, change)?.customer;
        if (customer !== undefined) customers.add([position, customerHash(customer)]);
      }
    }
    for (const row of rows) {
      // If a command has several events with a text, they all have the same one.
      const text = orderEventsIn([row]).map(eventSearchText).find(Boolean);
      if (text !== undefined) texts.add([row.position, text]);
    }
    customers.end();
    texts.end();
    setMark.run(last.position);
  };
}
