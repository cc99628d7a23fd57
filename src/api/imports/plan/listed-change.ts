/** Describes a row's change for the list that an import shows to the user. */

import { formatLinkCell, formatPairsCell } from "../interpret/columns/link-columns.ts";
import type { ItemDifference } from "./item-comparison.ts";

export interface ListedChange {
  readonly line: number;
  readonly name: string;
  readonly kind: "added" | "changed";
  /**
   * The item's new field values. Its product and bundle components are formatted as in a spreadsheet cell. For an
   * existing item, the stock is given as the number of units added or removed.
   */
  readonly values: object;
}

export function toListedChange(line: number, change: ItemDifference): ListedChange {
  const { product, uses } = change.links;
  const links = {
    ...(product !== undefined && { product: product?.name ?? null }),
    ...(product?.options && { options: formatPairsCell(product.options) ?? null }),
    ...(product?.terms && {
      productTerms: formatLinkCell("productTerms", { product: { options: [], ...product } }),
    }),
    ...(uses && {
      uses: formatPairsCell(uses.map(({ name, units }) => ({ name, value: String(units) }))) ?? null,
    }),
  };
  const { name } = change.item;
  if (change.kind === "added") {
    const { stocks = [], ...item } = change.item;
    const quantities = stocks.map(({ location, quantity }) => [`quantity @ ${location}`, quantity] as const);
    return { line, name, kind: "added", values: { ...item, ...Object.fromEntries(quantities), ...links } };
  }
  const { texts, terms, stocks = [], ...edit } = change.edit;
  const deltas = Object.fromEntries(stocks.map(({ location, delta }) => [`delta @ ${location}`, delta]));
  return { line, name, kind: "changed", values: { ...texts, ...terms, ...edit, ...deltas, ...links } };
}
