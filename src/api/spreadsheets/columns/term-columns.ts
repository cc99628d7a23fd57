/** The columns with the terms on which items are sold, as exports write them. */
import type { ItemTerms } from "../../../market/items/item-terms.ts";

/** Every export has these columns. `as exported` has a fingerprint of each, so the list must not change. */
export const fixedTermColumns = [
  "retired",
  "maxPerOrder",
  "maxPerCustomer",
  "availableFrom",
  "availableUntil",
  "unit",
] as const satisfies readonly (keyof ItemTerms)[];

/** An export has each of these columns only if some item needs it. */
export const flagColumns = ["hidden", "requiresShipping", "coversBundles"] as const;

export const termColumns = [...fixedTermColumns, ...flagColumns] as const;

export type TermColumn = (typeof termColumns)[number];

/** Formats one of an item's terms as a cell. Returns `undefined` for an empty cell. */
export function termCell(column: TermColumn, terms: ItemTerms | undefined): string | undefined {
  const value = terms?.[column];
  if (value === undefined) return undefined;
  if (column === "availableFrom" || column === "availableUntil") return new Date(Number(value)).toISOString();
  return value === true ? "yes" : String(value);
}
