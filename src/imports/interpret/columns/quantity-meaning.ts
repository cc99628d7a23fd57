/**
 * Decides from the headings of an imported table whether its quantities count all units on the shelf, or only those
 * that can be bought. The shelf also has units that are held in carts, or committed (sold but not yet shipped).
 */
import { normalizeHeading } from "../../map/heading-key.ts";
import { canonicalHeading } from "./item-fields.ts";
import { fixedSaleTermColumns } from "./term-columns.ts";

/**
 * What the numbers in an imported quantity column mean:
 * - `onHand`: all units on the shelf.
 * - `available`: the units that can be bought.
 * - `exported`: the available units, as written by Bazaar's own export. A person may have overwritten them with a count
 *   of the shelf.
 */
export type QuantityMeaning = "onHand" | "available" | "exported";

/**
 * The headings of two read-only stock columns in Bazaar's export of items. The export has them only if some item
 * requires shipping.
 */
export const readOnlyStockHeadings = ["committed read-only", "on hand read-only"] as const;

/** The columns in which Bazaar's count sheet records the units on hand, and the moment of its export. */
export const exportRecordHeadings: readonly string[] = ["on hand at export", "moment of export"];

/** The headings of the count sheet that Bazaar exports. */
export const countSheetHeadings = ["sku", "name", "location", "counted", ...exportRecordHeadings];

const withoutRecord = (headings: readonly string[]): string =>
  headings.filter((one) => !exportRecordHeadings.includes(one)).join();

/** Staff may delete the column of the units on hand, to count without seeing them. */
export const isCountSheet = (headings: readonly string[]): boolean =>
  withoutRecord(headings) === withoutRecord(countSheetHeadings);

const onHandHeadingPattern = /[oi]n ?hand|physical|counted|gezählt/;
const availableHeadingPattern = /avail|sellable|salable|\bfree\b|lieferbar|verfügbar|dispon[ií]|beschikbaar/;

/**
 * Decides what the numbers in a quantity column mean, such as units on hand or units available. `heading` is the
 * column's heading without any location's name. `headings` are all headings of the file.
 */
export function inferQuantityMeaning(heading: string, headings: readonly string[]): QuantityMeaning {
  const words = normalizeHeading(heading);
  if (onHandHeadingPattern.test(words)) return "onHand";
  if (availableHeadingPattern.test(words)) return "available";
  return words === "quantity" && hasHeadingsOfOwnExport(headings) ? "exported" : "onHand";
}

/** Recognizes Bazaar's export by any of its special columns, or else by the full set of columns for terms of sale. */
export function hasHeadingsOfOwnExport(headings: readonly string[]): boolean {
  const has = (wanted: string): boolean =>
    headings.some((one) => normalizeHeading(one) === normalizeHeading(wanted));
  return (
    [...readOnlyStockHeadings, canonicalHeading("exported")].some(has) ||
    fixedSaleTermColumns.every((column) => has(canonicalHeading(column)))
  );
}
