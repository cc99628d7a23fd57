/**
 * Erases a customer's personal data from the SQLite database, whenever the change journal records an erasure
 * (market/changes/erased-rows.ts).
 */

import type { DatabaseSync } from "node:sqlite";
import { schema } from "../../app/schema.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import type { JournalRow } from "../../market/changes/change.ts";
import {
  eraseFromJournalRow,
  erasuresIn,
  hasPersonalTexts,
  withoutCustomer,
} from "../../market/changes/erased-rows.ts";
import { orderHash } from "../../market/tables/rows.ts";
import { spellingRemover } from "./indexes/customer-spellings.ts";
import { searchEraser } from "./search/search-eraser.ts";
import { journalEntries, toColumn } from "./tables/binary-columns.ts";
import {
  type JournalColumns,
  joinOrderDetailsSql,
  journalFromColumns,
  type OrderColumns,
  orderFromColumns,
} from "./tables/columns.ts";
import { cachedStatement } from "./tables/statements.ts";

/** Called for each changed row, with its hash before and after. */
type RowChangeListener = (before: Hash128, after: Hash128) => void;

/** An SQL expression for filler text with the same length in bytes as the column's value. */
const fillerSql = (column: string): string =>
  `replace(hex(zeroblob(length(CAST(${column} AS BLOB)))), '00', 'x')`;

/**
 * Returns a function that carries out the customer erasures recorded in the given journal rows. Call it inside a
 * transaction. Rows without personal texts stay as they are.
 *
 * Every text is first overwritten in place with filler of the same length. Otherwise copies would survive: when rows
 * become shorter, SQLite moves other rows within the page, and leaves their old bytes in the page's unused space.
 */
export function customerEraser(
  database: DatabaseSync,
): (journal: readonly JournalRow[], changed?: RowChangeListener) => void {
  const selectOrder = database.prepare(`SELECT * FROM orders ${joinOrderDetailsSql} WHERE number = +?`);
  const overwriteOrder = database.prepare(
    `UPDATE orders SET customer = ${fillerSql("customer")}, reference = ${fillerSql("reference")} WHERE number = +?`,
  );
  const eraseOrder = database.prepare(
    "UPDATE orders SET customer = NULL, reference = NULL WHERE number = +?",
  );
  const overwriteDetails = database.prepare(
    `UPDATE order_details SET details = ${fillerSql("details")} WHERE number = +?`,
  );
  const eraseDetails = database.prepare("UPDATE order_details SET details = ? WHERE number = +?");
  const removeDetails = database.prepare("DELETE FROM order_details WHERE number = +?");
  const selectRow = database.prepare("SELECT * FROM journal WHERE position = +?");
  const overwriteRow = database.prepare(
    `UPDATE journal SET entries = ${fillerSql("entries")} WHERE position = +?`,
  );
  const eraseRow = database.prepare("UPDATE journal SET entries = ? WHERE position = +?");
  const removeSpelling = spellingRemover(database);
  const search = searchEraser(database);
  return (journal, changed) => {
    const erasures = [...erasuresIn(journal)];
    if (erasures.length === 0) return;
    const removeFromIndex = legacyIndexEraser(database);
    for (const { orders, rows: erased, changes } of erasures) {
      const shorten: (() => void)[] = [];
      for (const number of orders) {
        const columns = selectOrder.get(number) as OrderColumns | undefined;
        if (columns === undefined) continue;
        const order = orderFromColumns(columns);
        if (!hasPersonalTexts(order)) continue;
        removeFromIndex(columns);
        if (columns.customer !== null) removeSpelling(columns.customer, number);
        overwriteOrder.run(number);
        shorten.push(() => eraseOrder.run(number));
        const after = withoutCustomer(order);
        search.order(after);
        overwriteDetails.run(number);
        shorten.push(() =>
          after.details ? eraseDetails.run(JSON.stringify(after.details), number) : removeDetails.run(number),
        );
        changed?.(orderHash(order), orderHash(after));
      }
      for (const position of changes) {
        const columns = selectRow.get(position) as JournalColumns | undefined;
        if (columns === undefined) continue;
        const before = journalFromColumns(columns);
        const after = eraseFromJournalRow(schema, before, erased);
        const entries = toColumn(journalEntries, after.entries, typeof columns.entries !== "string");
        // An erasure only removes fields, so a row of the same length has not changed.
        if (entries.length === columns.entries.length) continue;
        search.journalRow(after);
        overwriteRow.run(position);
        shorten.push(() => eraseRow.run(entries, position));
        changed?.(schema.journalHash(before), schema.journalHash(after));
      }
      for (const step of shorten) step();
    }
  };
}

/**
 * Returns a function that removes an order from the legacy index tables, which hold customers and references as plain
 * text. Those tables cover the orders placed before the database's format was upgraded (file-upgrades.ts).
 */
function legacyIndexEraser(database: DatabaseSync): (order: OrderColumns) => void {
  const isTable = cachedStatement(
    database,
    "SELECT 1 FROM sqlite_schema WHERE type = 'table' AND name = 'customer_orders'",
  );
  if (isTable.get() === undefined) return () => {};
  const removals = (["customer", "reference"] as const).map((column) => {
    const remove = cachedStatement(
      database,
      `DELETE FROM ${column}_orders WHERE ${column} = +? AND number = +?`,
    );
    return (order: OrderColumns): void => {
      if (order[column] !== null) remove.run(order[column], order.number);
    };
  });
  return (order) => {
    for (const remove of removals) remove(order);
  };
}
