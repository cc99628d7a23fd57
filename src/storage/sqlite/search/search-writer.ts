/**
 * Keeps the search index nearly up to date. New rows are indexed while they are written, and the last block of orders
 * is kept in memory until it is full. After a restart, a run of an older version or a state copy, some rows are missing
 * from the index; they are read from the database a bounded number at a time.
 */
import Database from "better-sqlite3";
import { schema } from "../../../app/schema.ts";
import type { JournalRow } from "../../../market/changes/change.ts";
import { erasuresIn, personalRowOf } from "../../../market/changes/erased-rows.ts";
import { orderEventsIn } from "../../../market/changes/event-changes.ts";
import type { OrderRow } from "../../../market/tables/rows.ts";
import { correctionsSince } from "../../../market/versions.ts";
import { toReadFailure } from "../file/file-failure.ts";
import { bulkInsert, type RowWriter } from "../tables/bulk-insert.ts";
import { readRowsFrom, type StateBounds } from "../tables/tables.ts";
import {
  customerHash,
  eventSearchText,
  indexExtentReader,
  orderItemIdsText,
  orderSearchText,
} from "./search-tables.ts";

/** A block of the search index is written when it reaches either of these limits. */
const blockLimits = { orders: 256, characters: 64 * 1024 } as const;
/**
 * How many changes or order lines one catch-up step of the search index reads. That takes some tens of milliseconds.
 */
const workPerStep = 2_000;

/**
 * Maintains the search index. Call its methods in a transaction. Create a new writer after a transaction has failed, or
 * a state copy was installed.
 */
export interface SearchWriter {
  addOrder(order: OrderRow): void;
  /**
   * Indexes journal rows. Call it after adding the orders of the same transaction, and before carrying out any customer
   * erasures that these rows record.
   */
  addJournal(rows: readonly JournalRow[]): void;
  /** Indexes a bounded number of the rows that are not indexed yet. */
  step(): void;
  /** Whether the index needs further steps to catch up. While it does, newly added rows are indexed by those steps too. */
  readonly isBehind: boolean;
}

export function searchWriter(database: Database.Database): SearchWriter {
  // Build no search index under older rules versions. A downgrade is still possible then, and the older program would
  // not erase customers from the index.
  const stateToIndex = database.prepare<[], StateBounds>(
    `SELECT next_order AS nextOrder, position FROM state, rules WHERE version >= ${correctionsSince}`,
  );
  const extent = indexExtentReader(database);
  const blocks = searchBlockWriter(database, extent().nextOrder);
  const indexJournal = journalIndexer(database);
  let isCurrent = false;

  /** Indexes one step's worth of missing rows. Returns whether the index has then caught up with `state`. */
  function catchUp(state: StateBounds): boolean {
    let work = 0;
    const rows: JournalRow[] = [];
    for (const row of readRowsFrom(database, "journal", extent().position, state)) {
      rows.push(row);
      work += row.entries.length;
      if (work >= workPerStep) break;
    }
    indexJournal(rows);
    for (const order of readRowsFrom(database, "orders", blocks.next(), state)) {
      if (work >= workPerStep) break;
      blocks.add(order);
      work += order.lines.length;
    }
    return work < workPerStep;
  }

  return {
    addOrder(order) {
      if (isCurrent) blocks.add(order);
    },
    addJournal(rows) {
      if (isCurrent) indexJournal(rows);
      const [erasure] = erasuresIn(rows);
      // Write the open block first, because an erasure changes only blocks that are in the file.
      if (erasure !== undefined) blocks.end();
    },
    step() {
      const state = isCurrent ? undefined : stateToIndex.get();
      try {
        if (state !== undefined) isCurrent = catchUp(state);
      } catch (error) {
        // Pass SQLite's own errors on unchanged, because they may mean that the disk is full.
        throw error instanceof Database.SqliteError ? error : toReadFailure(database.name, error, false);
      }
    },
    get isBehind() {
      return !isCurrent && stateToIndex.get() !== undefined;
    },
  };
}

function searchBlockWriter(
  database: Database.Database,
  from: number,
): RowWriter<OrderRow> & { next(): number } {
  const insert = database.prepare("INSERT INTO order_texts VALUES (?, ?, ?, ?)");
  let [first, next, items, texts] = [from, from, "", ""];
  function end(): void {
    if (next > first) insert.run(first, next, items, Buffer.from(texts.toLowerCase()));
    [first, items, texts] = [next, "", ""];
  }
  return {
    add(order) {
      // A block has only consecutive order numbers, so start a new one where a restore has skipped numbers.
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

function journalIndexer(database: Database.Database): (rows: readonly JournalRow[]) => void {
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
    for (const event of orderEventsIn(rows)) {
      const text = eventSearchText(event);
      if (text !== "") texts.add([event.position, text]);
    }
    customers.end();
    texts.end();
    setMark.run(last.position);
  };
}
