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
import { type OrderColumns, orderFromColumns } from "./tables/columns.ts";
import { decodeJournalRow } from "./tables/journal-rows.ts";
import { encodeBriefly, readRecordsAt, shortenRecord } from "./tables/record-blocks.ts";

/** Called for each changed row, with its hash before and after. */
type RowChangeListener = (before: Hash128, after: Hash128) => void;

/** An SQL expression for filler text with the same length in bytes as the column's value. NULL stays NULL. */
const fillerSql = (column: string): string =>
  `iif(${column} IS NULL, NULL, replace(hex(zeroblob(octet_length(${column}))), '00', 'x'))`;

export const overwriteOrdersSql = `UPDATE orders SET ${["customer", "reference", "details"].map((column) => `${column} = ${fillerSql(column)}`)}`;

/**
 * Returns a function that carries out the customer erasures recorded in the given journal rows. Call it inside a
 * transaction. Rows without personal texts stay as they are.
 *
 * Every text of an order is first overwritten in place with filler of the same length. Otherwise copies would survive: when rows
 * become shorter, SQLite moves other rows within the page, and leaves their old bytes in the page's unused space.
 */
export function customerEraser(
  database: DatabaseSync,
): (journal: readonly JournalRow[], changed?: RowChangeListener) => void {
  const selectOrder = database.prepare("SELECT * FROM orders WHERE number = +?");
  const overwriteOrder = database.prepare(`${overwriteOrdersSql} WHERE number = +?`);
  const eraseOrder = database.prepare(
    "UPDATE orders SET customer = NULL, reference = NULL, details = ? WHERE number = +?",
  );
  const removeSpelling = spellingRemover(database);
  const search = searchEraser(database);
  return (journal, changed) => {
    for (const { orders, rows: erased, changes } of erasuresIn(journal)) {
      const shorten: (() => void)[] = [];
      for (const number of orders) {
        const columns = selectOrder.get(number) as OrderColumns | undefined;
        if (columns === undefined) continue;
        const order = orderFromColumns(columns);
        if (!hasPersonalTexts(order)) continue;
        if (columns.customer !== null) removeSpelling(columns.customer, number);
        overwriteOrder.run(number);
        const after = withoutCustomer(order);
        search.order(after);
        shorten.push(() => eraseOrder.run(after.details ? JSON.stringify(after.details) : null, number));
        changed?.(orderHash(order), orderHash(after));
      }
      for (const position of changes) {
        const [record] = readRecordsAt(database, "journal", [position]);
        if (record === undefined) continue;
        const before = decodeJournalRow(record);
        const after = eraseFromJournalRow(schema, before, erased);
        const bytes = encodeBriefly(schema.journalRow, after);
        if (Buffer.compare(bytes, record.bytes) === 0) continue;
        shortenRecord(database, "journal", { position, bytes });
        search.journalRow(after);
        changed?.(schema.journalHash(before), schema.journalHash(after));
      }
      for (const step of shorten) step();
    }
  };
}
