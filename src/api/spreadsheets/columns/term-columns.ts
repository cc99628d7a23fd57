/** The columns for an item's terms of sale, such as purchase limits and sale dates, as exports write them. */
import type { ItemTerms } from "../../../market/items/item-terms.ts";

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
] as const satisfies readonly (keyof ItemTerms)[];

/** An export has each of these columns only if some item needs it. */
export const flagColumns = ["hidden", "requiresShipping", "coversBundles"] as const;

export const saleTermColumns = [...fixedSaleTermColumns, ...flagColumns] as const;

export type SaleTermColumn = (typeof saleTermColumns)[number];

/** Formats one of an item's terms of sale as a cell. Returns `undefined` for an empty cell. */
export function formatSaleTermCell(column: SaleTermColumn, terms: ItemTerms | undefined): string | undefined {
  const value = terms?.[column];
  if (value === undefined) return undefined;
  if (column === "availableFrom" || column === "availableUntil") return new Date(Number(value)).toISOString();
  return value === true ? "yes" : String(value);
}
