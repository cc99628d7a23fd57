/** Writes the rows of one group of log entries to the SQLite tables, in one transaction. */

import type { DatabaseSync } from "node:sqlite";
import { type JournalChange, schema } from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import { ByteReader, DecodeError } from "../../lib/bytes.ts";
import { formatHash } from "../../lib/hash128.ts";
import type { JournalRow } from "../../market/changes/change.ts";
import { customerErased } from "../../market/changes/erased-rows.ts";
import { orderEventsIn } from "../../market/changes/event-changes.ts";
import { returnsIn } from "../../market/changes/order-changes.ts";
import type { StoredReply } from "../../market/state/reply.ts";
import type { OrderLine } from "../../market/tables/order-line.ts";
import { orderRow } from "../../market/tables/rows.ts";
import type { AppendOnlyRows, AppendOnlyTable } from "../store/row-ranges.ts";
import { customerEraser } from "./erase.ts";
import { fulfillmentWriter } from "./indexes/fulfillment-index.ts";
import type { IndexWriter } from "./indexes/index-writer.ts";
import { paymentEventWriter } from "./indexes/payment-index.ts";
import type { RevenueWriter } from "./revenue/revenue-writer.ts";
import type { ChangeIndexWriter } from "./search/change-index.ts";
import { type SearchWriter, searchWriter } from "./search/search-writer.ts";
import { withSeal } from "./state-seal.ts";
import { bulkInsert, type RowWriter } from "./tables/bulk-insert.ts";
import { hashToBlob } from "./tables/columns.ts";
import { tableWriter } from "./tables/described-tables.ts";
import {
  journalOf,
  recordsAt,
  type SealedGroup,
  type StateAfterEntry,
  storedRowsOf,
} from "./tables/entry-group.ts";
import { decodeJournalRow } from "./tables/journal-rows.ts";
import { type EncodedRecord, encodeBriefly, recordWriter, storedKeyOf } from "./tables/record-blocks.ts";
import { transactional } from "./tables/statements.ts";

/** The journal is decoded this many rows at a time, so that few decoded rows are in the heap at once. */
const journalRowsPerChunk = 200;

/**
 * Returns a function that writes a group of log entries durably, or throws without any effect. All its statements are
 * prepared once.
 */
export function groupWriter(
  database: DatabaseSync,
  indexes: IndexWriter,
  revenue: RevenueWriter,
  search: SearchWriter = searchWriter(database),
  changes?: ChangeIndexWriter,
): (group: SealedGroup) => void {
  const tables = appendOnlyWriters(database, indexes);
  const sessionAnswers = sessionAnswersWriter(database);
  const described = new Map(schema.tables.map((table) => [table.name, tableWriter(database, table)]));
  const writeState = stateWriter(database);
  const forget = database.prepare(
    "DELETE FROM session_answers WHERE session = +? AND sequence BETWEEN +? AND +?",
  );
  const erase = customerEraser(database);
  // The long loops have their own functions. V8 would otherwise compile the whole transaction with them, and again
  // whenever a group's objects arrive in another layout.
  function addOrders(encoded: ByteReader): void {
    while (encoded.remaining > 0) {
      const order = orderRow.read(encoded);
      tables.orders.add(order);
      revenue.add(order);
      search.addOrder(order);
      changes?.remember(order, [{ kind: "order-placed", order } as JournalChange]);
    }
  }
  function addJournal(group: SealedGroup): void {
    const rows: JournalRow[] = [];
    for (const record of recordsAt(group.rowBytes, group.journal)) {
      const row = decodeJournalRow(record);
      tables.journal.addRecord(record, row);
      changes?.remember(row, row.entries);
      if (rows.push(row) === journalRowsPerChunk) search.addJournal(rows.splice(0));
    }
    search.addJournal(rows);
  }
  function addAnswers({ answers, keyedAnswers }: SealedGroup): void {
    for (const record of recordsAt(answers, keyedAnswers)) tables.answers.addRecord(record);
    const others = new ByteReader(answers, keyedAnswers.at(-1));
    while (others.remaining > 0) sessionAnswers.add(schema.answer.read(others));
  }
  return transactional(
    database,
    (group: SealedGroup) => {
      search.step();
      addOrders(new ByteReader(group.orders));
      tables.orders.end();
      for (const row of group.cancellations) tables.cancellations.add(row);
      tables.cancellations.end();
      addJournal(group);
      tables.journal.end();
      // Erasures come last, because they change rows that must already be in the tables and in the search index.
      if (group.hasErasure) erase(journalOf(group));
      for (const changed of group.tables) {
        const writer = present(described.get(changed.table), changed.table);
        writer.remove(changed.removed);
        writer.putAsStored(storedRowsOf(group, changed));
      }
      for (const { session, first, last } of group.forgotten) forget.run(session, first, last);
      addAnswers(group);
      tables.answers.end();
      sessionAnswers.end();
      writeState(group.state);
      changes?.rememberedThrough(group.state.counters.position, group.cancellations.length);
      if (!revenue.isBehind) revenue.step();
    },
    "IMMEDIATE",
  );
}

/** The fields of a line that the column `orders.lines` stores, in their order. */
function storedLine({ id, name, quantity, priceMinor, from, uses, sku }: OrderLine) {
  return { id, name, quantity, priceMinor, from, uses, sku };
}

/** What the tables of blocks have in addition, to spare the encoding. */
interface RecordAdders {
  readonly journal: { addRecord(record: EncodedRecord, row: JournalRow): void };
  readonly answers: { addRecord(record: EncodedRecord): void };
}

export type AppendOnlyWriters = { readonly [Table in AppendOnlyTable]: RowWriter<AppendOnlyRows[Table]> };

/**
 * Returns a row writer for each append-only table. Orders must be added in ascending order of number. A second
 * cancellation of the same order throws `DecodeError`.
 */
export function appendOnlyWriters(
  database: DatabaseSync,
  indexes: IndexWriter,
): AppendOnlyWriters & RecordAdders {
  // `side` and `shape` each have two possible texts. Bind a flag and let SQL choose the text, because a number is
  // cheaper to bind than a string. For the common text the flag is null, which `bulkInsert` need not bind at all.
  const [side, shape] = ["iif(?, 'sell', 'buy')", "iif(?, 'lines', 'single')"];
  const orders = bulkInsert(database, "orders", ["?", "?", side, shape, "?", "?", "?", "?", "?", "?"]);
  const cancel = database.prepare("INSERT INTO cancellations VALUES (?, ?, ?) ON CONFLICT DO NOTHING");
  const [journal, answers] = [recordWriter(database, "journal"), recordWriter(database, "answers")];
  const addErasure = database.prepare("INSERT INTO erasures VALUES (?)");
  const addEvent = database.prepare("INSERT INTO order_events VALUES (?, ?)");
  const indexPayments = paymentEventWriter(database);
  const addRefund = database.prepare("INSERT INTO refunds VALUES (?, ?)");
  const fulfillments = fulfillmentWriter(database);
  const addReturn = database.prepare("INSERT INTO returns VALUES (?, ?)");
  function addJournalRecord(record: EncodedRecord, row: JournalRow): void {
    journal.add(record);
    if (row.entries.some(({ kind }) => kind === customerErased.name)) addErasure.run(row.position);
    for (const change of row.entries) {
      const key = schema.kindOfChange(change).key?.(change);
      if (key !== undefined) indexes.journalKeys.add([key, row.position]);
    }
    for (const { position, order } of returnsIn([row])) {
      addReturn.run(position, order);
      fulfillments.touch(order);
    }
    indexPayments(row);
    for (const event of orderEventsIn([row])) {
      addEvent.run(event.order, event.position);
      if (event.kind === "order-refunded") addRefund.run(event.position, event.refundMinor);
      else if (event.kind === "refund-reversed") addRefund.run(event.position, -event.refundMinor);
      else if (event.kind === "refund-corrected") {
        const { withdrawn, replacement, freed } = event;
        addRefund.run(
          event.position,
          replacement.refundMinor + (freed?.refundMinor ?? 0) - (withdrawn?.refundMinor ?? 0),
        );
      } else if (event.kind !== "payment-erased") fulfillments.touch(event.order);
    }
  }
  function addAnswerRecord(record: EncodedRecord): void {
    answers.add(record);
    indexes.answerKeys.add([storedKeyOf(record), record.position]);
  }
  return {
    orders: {
      add(order) {
        const { number, position, totalMinor, reference = null, customer = null, at } = order;
        const isSell = order.side === "sell" ? 1 : null;
        const hasLines = order.shape === "lines" ? 1 : null;
        const lines = JSON.stringify(order.lines.map(storedLine));
        const details = order.details === undefined ? null : JSON.stringify(order.details);
        orders.add([number, position, isSell, hasLines, lines, totalMinor, reference, customer, at, details]);
        indexes.orders.add(order);
        fulfillments.add(order);
      },
      end() {
        orders.end();
        indexes.orders.end();
        fulfillments.end();
      },
    },
    cancellations: {
      add({ position, order, at }) {
        if (cancel.run(position, order, at).changes === 0)
          throw new DecodeError(`order ${order} is cancelled twice`);
        fulfillments.touch(order);
      },
      end: fulfillments.end,
    },
    journal: {
      addRecord: addJournalRecord,
      add: (row) =>
        addJournalRecord({ position: row.position, bytes: encodeBriefly(schema.journalRow, row) }, row),
      end() {
        journal.end();
        indexes.journalKeys.end();
        fulfillments.end();
      },
    },
    answers: {
      addRecord: addAnswerRecord,
      add: (row) => addAnswerRecord({ position: row.position, bytes: encodeBriefly(schema.answer, row) }),
      end() {
        answers.end();
        indexes.answerKeys.end();
      },
    },
  };
}

export function sessionAnswersWriter(database: DatabaseSync): RowWriter<StoredReply> {
  const { add, end } = bulkInsert(database, "session_answers", Array(8).fill("?"));
  return {
    add({ id, position, body, tick, outcome }) {
      if (id.kind !== "session") return;
      add([
        ...[id.session, id.sequence, position, hashToBlob(body), tick],
        outcome.kind === "order" ? outcome.number : null,
        outcome.kind === "cancellation" ? outcome.number : null,
        outcome.kind === "reply" ? JSON.stringify(outcome.reply) : null,
      ]);
    },
    end,
  };
}

/** Returns a function that writes the state's log index, counters and seal. */
export function stateWriter(database: DatabaseSync): (state: StateAfterEntry) => void {
  const define = database.prepare("UPDATE market SET definition = ?");
  const upsert = database.prepare("REPLACE INTO state VALUES (1, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?)");
  return withSeal(database, ({ index, term, counters, definition }) => {
    const { position, ticks, nextOrder, nextItem, hash, rules, earlierKeysUntil, time } = counters;
    if (definition !== undefined) define.run(JSON.stringify(definition));
    const published = counters.hashes.map((at) => ({ position: at.position, hash: formatHash(at.hash) }));
    const hashes = [formatHash(hash), JSON.stringify(published)];
    upsert.run(index, term, position, ticks, nextOrder, nextItem, ...hashes, rules, earlierKeysUntil, time);
  });
}
