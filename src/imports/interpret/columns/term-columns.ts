/** The columns for an item's terms of sale, such as purchase limits and sale dates, as exports write them. */

import type { ItemTerms } from "../../../market/items/item-terms.ts";
import { type TermName, termKindOf } from "../../../market/items/term-declarations.ts";

/**
 * Every item export has these columns. The list must never change, because later imports compare these cells with a
 * fingerprint in the row's `as exported` column.
 */
export const fixedSaleTermColumns = [
  "retired",
  "maxPerOrder",
  "maxPerCustomer",
  "availableFrom",
  "availableUntil",
  "unit",
] as const satisfies readonly TermName[];

/** Formats one of an item's terms of sale as a cell. Returns `undefined` for an empty cell. */
export function formatSaleTermCell(column: TermName, terms: ItemTerms | undefined): string | undefined {
  const value = terms?.[column];
  if (value === undefined) return undefined;
  if (termKindOf(column) === "time") return new Date(Number(value)).toISOString();
  return value === true ? "yes" : String(value);
}
