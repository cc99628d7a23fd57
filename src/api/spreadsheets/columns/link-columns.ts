/** The columns with an item's product and the items that it uses, as exports write them. */
import type { ItemLinks } from "../../../market/items/item-links.ts";
import { type Pair, writePairs } from "../cells/pair-list.ts";
import { itemColumns } from "./item-columns.ts";
import { termCell, termColumns } from "./term-columns.ts";

export const linkColumns = ["product", "options", "productTerms", "uses"] as const;

export type LinkColumn = (typeof linkColumns)[number];

/** Formats pairs as a cell. Returns `undefined` for an empty cell. */
export const pairsCell = (pairs: readonly Pair[] = []): string | undefined => writePairs(pairs) || undefined;

/** Formats one link column from the links of an item as the API shows it. Returns `undefined` for an empty cell. */
export function linkCell(column: LinkColumn, links: ItemLinks | undefined): string | undefined {
  switch (column) {
    case "product":
      return links?.product?.name;
    case "options":
      return pairsCell(links?.product?.options);
    case "productTerms":
      return pairsCell(
        termColumns.flatMap((term) => {
          const value = termCell(term, links?.product?.terms);
          return value === undefined ? [] : [{ name: itemColumns[term][0], value }];
        }),
      );
    case "uses":
      return pairsCell(links?.uses?.map(({ name = "", units }) => ({ name, value: String(units) })));
  }
}
