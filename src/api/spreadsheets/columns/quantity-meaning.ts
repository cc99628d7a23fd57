/** Decides from a table's headings whether its quantities include the held and committed units. */
import { normalizeHeading } from "./heading-meaning.ts";
import { itemColumns } from "./item-columns.ts";
import { fixedSaleTermColumns } from "./term-columns.ts";

/**
 * `onHand` is every unit on the shelf, and `available` is what can be bought. `exported` is the available quantity in a
 * market's export, which a person may have overwritten with a count of the shelf.
 */
export type QuantityMeaning = "onHand" | "available" | "exported";

/** The headings of two read-only columns, which an item export has only if some item requires shipping. */
export const readOnlyStockHeadings = ["committed read-only", "on hand read-only"] as const;

const onHandHeadingPattern = /[oi]n ?hand|physical|counted|gezählt/;
const availableHeadingPattern = /avail|sellable|salable|\bfree\b|lieferbar|verfügbar|dispon[ií]|beschikbaar/;

/** Classifies a quantity column. `heading` is the column's heading without the store name. */
export function quantityMeaning(heading: string, headings: readonly string[]): QuantityMeaning {
  const words = normalizeHeading(heading);
  if (onHandHeadingPattern.test(words)) return "onHand";
  if (availableHeadingPattern.test(words)) return "available";
  const has = (wanted: string): boolean =>
    headings.some((one) => normalizeHeading(one) === normalizeHeading(wanted));
  const isExport =
    [...readOnlyStockHeadings, ...itemColumns.exported].some(has) ||
    fixedSaleTermColumns.every((column) => has(itemColumns[column][0]));
  return words === "quantity" && isExport ? "exported" : "onHand";
}
