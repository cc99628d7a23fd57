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

/** Returns `undefined` for an empty cell. */
export function formatLinkCell(column: LinkColumn, links: ItemLinks | undefined): string | undefined {
  switch (column) {
    case "product":
      return links?.product?.name;
    case "options":
      return formatPairsCell(links?.product?.options);
    case "productTerms":
      return formatPairsCell(
        termNames.flatMap((term) => {
          const value = formatSaleTermCell(term, links?.product?.terms);
          return value === undefined ? [] : [{ name: canonicalHeading(term), value }];
        }),
      );
    case "uses":
      return formatPairsCell(links?.uses?.map(({ name = "", units }) => ({ name, value: String(units) })));
  }
}
