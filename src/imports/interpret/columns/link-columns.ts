/**
 * Formats the cells of an item export that link an item to other things: its product, its options as a variant
 * (`size=42; color=red`), its product's terms of sale, and under `uses` its components as a bundle (`Ribbon=1`).
 */

import type { ItemLinks } from "../../../market/items/item-links.ts";
import { termNames } from "../../../market/items/term-declarations.ts";
import { type Pair, writePairs } from "../../cells/pair-list.ts";
import { canonicalHeading } from "./item-fields.ts";
import { formatSaleTermCell } from "./term-columns.ts";

export const linkColumns = ["product", "options", "productTerms", "uses"] as const;

export type LinkColumn = (typeof linkColumns)[number];

/** Formats `name=value` pairs as one cell. Returns `undefined` if there are none. */
export const formatPairsCell = (pairs: readonly Pair[] = []): string | undefined =>
  writePairs(pairs) || undefined;

export const formatUsesCell = (uses: readonly { name?: string; units: number }[] = []): string | undefined =>
  formatPairsCell(uses.map(({ name = "", units }) => ({ name, value: String(units) })));

/** Returns `undefined` for an empty cell. */
export function formatLinkCell(column: LinkColumn, links: ItemLinks | undefined): string | undefined {
  if (column === "product") return links?.product?.name;
  if (column === "options") return formatPairsCell(links?.product?.options);
  if (column === "uses") return formatUsesCell(links?.uses);
  const pairs = termNames.flatMap((term) => {
    const value = formatSaleTermCell(term, links?.product?.terms);
    return value === undefined ? [] : { name: canonicalHeading(term), value };
  });
  return formatPairsCell(pairs);
}
