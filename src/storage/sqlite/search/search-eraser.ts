/**
 * Removes an erased customer's texts from the search index. They are replaced by spaces of the same length, so that
 * SQLite overwrites them in place.
 */
import type { DatabaseSync } from "node:sqlite";
import { schema } from "../../../app/schema.ts";
import type { JournalRow } from "../../../market/changes/change.ts";
import { personalRowOf } from "../../../market/changes/erased-rows.ts";
import { orderEventsIn } from "../../../market/changes/event-changes.ts";
import type { OrderRow } from "../../../market/tables/rows.ts";
import { prepare } from "../tables/statements.ts";
import { customerHash, eventSearchText, orderSearchText } from "./search-tables.ts";

/**
 * Erases a customer's texts from the search index. Pass each method the row with the texts already erased. Rows that
 * are not indexed yet are ignored.
 */
export interface SearchEraser {
  order(erased: OrderRow): void;
  journalRow(erased: JournalRow): void;
}

export function searchEraser(database: DatabaseSync): SearchEraser {
  const selectBlock = prepare<[number], { first: number; next: number; texts: Uint8Array }>(
    database,
    "SELECT first, next, texts FROM order_texts WHERE first <= +? ORDER BY first DESC LIMIT 1",
  );
  const updateBlock = database.prepare("UPDATE order_texts SET texts = ? WHERE first = +?");
  const blankEvent = database.prepare(
    "UPDATE event_texts SET text = format('%*s', octet_length(text), '') WHERE position = +?",
  );
  const keepCustomers = database.prepare(
    "DELETE FROM journal_customers WHERE position = +? AND hash NOT IN (SELECT value FROM json_each(?))",
  );
  return {
    order(erased) {
      const block = selectBlock.get(erased.number);
      if (block === undefined || erased.number >= block.next) return;
      const [first, texts] = [block.first, Buffer.from(block.texts)];
      let start = 0;
      for (let number = first; number < erased.number; number++) start = texts.indexOf("\n", start) + 1;
      texts
        .subarray(start, texts.indexOf("\n", start))
        .fill(" ")
        .write(orderSearchText(erased).toLowerCase());
      updateBlock.run(texts, first);
    },
    journalRow(erased) {
      for (const event of orderEventsIn([erased]))
        if (eventSearchText(event) === "") blankEvent.run(event.position);
      const others = erased.entries.flatMap((change) => personalRowOf(schema, change)?.customer ?? []);
      keepCustomers.run(erased.position, JSON.stringify(others.map(customerHash)));
    },
  };
}
