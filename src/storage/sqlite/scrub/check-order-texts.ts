/** Verifies the blocks of the search index (search-tables.ts): they leave out no order, and have each order's texts. */
import { orderItemIdsText, orderSearchText } from "../search/search-tables.ts";
import { prepare, prepareColumn, transactional } from "../tables/statements.ts";
import { readRowsFrom } from "../tables/tables.ts";
import type { Check } from "./check.ts";

interface TextBlock {
  readonly first: number;
  readonly next: number;
  readonly items: string;
  readonly texts: Uint8Array;
}

/** The alphabets in which a new version of Unicode may give a letter a lower case. Those before them are complete. */
const growingAlphabets = /[\u{800}-\u{10ffff}]/gu;

/** Whether `stored` is the index's line for `text`, as written by any Node, also by one with an older Unicode. */
export function isStoredForm(stored: string, text: string): boolean {
  // An erasure pads the line with spaces.
  const expected = text.toLowerCase().padEnd(stored.length);
  if (stored === expected) return true;
  return stored.replace(growingAlphabets, (letter) => letter.toLowerCase()) === expected;
}

export const checkOrderTexts: Check = (database, bounds, pace) => {
  const select = prepare<[number], TextBlock>(database, "SELECT * FROM order_texts WHERE first = +?");
  let nextOrder = 0;
  const isIntact = transactional(database, (key: number): boolean => {
    const { first, next, items, texts } = select.get(key) as TextBlock;
    const [itemLines, textLines] = [items.split("\n"), Buffer.from(texts).toString().split("\n")];
    let line = 0;
    for (const order of readRowsFrom(database, "orders", nextOrder, { ...bounds, nextOrder: next })) {
      if (order.number !== first + line || itemLines[line] !== orderItemIdsText(order)) return false;
      if (!isStoredForm(textLines[line++] ?? "", orderSearchText(order))) return false;
    }
    nextOrder = next;
    return first + line === next && [itemLines, textLines].every(({ length }) => length === line + 1);
  });
  for (const first of prepareColumn<[], number>(
    database,
    "SELECT first FROM order_texts ORDER BY first",
  ).all()) {
    pace();
    if (!isIntact(first))
      return `order_texts differs from the orders in or before the block of order ${first}`;
  }
  return undefined;
};
