/** Decides from a table's headings whether its quantities include the held and committed units. */
import { foldHeading } from "./heading-meaning.ts";
import { itemColumns } from "./item-columns.ts";
import { fixedTermColumns } from "./term-columns.ts";

/**
 * `onHand` is every unit on the shelf, and `available` is what can be bought. `exported` is the available quantity in a
 * market's export, which a person may have overwritten with a count of the shelf.
 */
export type QuantityMeaning = "onHand" | "available" | "exported";

/** The headings of two read-only columns, which an item export has only if some item requires shipping. */
export const shelfHeadings = ["committed read-only", "on hand read-only"] as const;

const saysOnHand = /[oi]n ?hand|physical|counted|gezählt/;
const saysAvailable = /avail|sellable|salable|\bfree\b|lieferbar|verfügbar|dispon[ií]|beschikbaar/;

/** Classifies a quantity column. `heading` is the column's heading without the store name. */
export function quantityMeaning(heading: string, headings: readonly string[]): QuantityMeaning {
  const words = foldHeading(heading);
  if (saysOnHand.test(words)) return "onHand";
  if (saysAvailable.test(words)) return "available";
  const has = (wanted: string): boolean => headings.some((one) => foldHeading(one) === foldHeading(wanted));
  const isExport =
    [...shelfHeadings, ...itemColumns.exported].some(has) ||
    fixedTermColumns.every((column) => has(itemColumns[column][0]));
  return words === "quantity" && isExport ? "exported" : "onHand";
}
