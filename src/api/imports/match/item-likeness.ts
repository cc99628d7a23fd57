/** Compares a file's row (`ItemFileRow`) with a market's item (`ItemRow`), by name, sku and options. */

import type { ItemRow } from "../../../market/tables/rows.ts";
import type { Pair } from "../cells/pair-list.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { nameKey } from "../interpret/columns/exported-item.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";

/** A row that has matched no item, and an existing item that the row may mean all the same. */
export interface SimilarPair {
  readonly row: ItemFileRow;
  readonly item: ItemRow;
  /** How likely the row is to mean the item. */
  readonly degree: "possible" | "likely" | "certain";
  /**
   * The two names, of items or of products, that seem to mean the same. Absent if the pair was found by its options.
   */
  readonly names?: { readonly inFile: string; readonly inMarket: string };
  /** True if the pair singles out one variant of a product, as `Mug - Lrage` singles out `Mug - Large`. */
  readonly meansVariant?: boolean;
}

export const productNameOf = (item: ItemRow | undefined): string | undefined => item?.links?.product?.name;

export const productOrItemName = (item: ItemRow): string => productNameOf(item) ?? item.name;

/** Whether both names are given, and are equal once normalised with `nameKey`. */
export const isSameName = (a: string | undefined, b: string | undefined): boolean =>
  a !== undefined && b !== undefined && nameKey(a) === nameKey(b);

/** Whether the item and the row both have a sku, and the two differ. */
export const hasOtherSku = (item: ItemRow, { sku }: ItemFileRow): boolean =>
  sku !== undefined && item.sku !== undefined && sku !== item.sku;

/**
 * Returns the row's cells in option columns such as `Size`, whether or not the row has a name. The list is empty for a
 * row of a shop's export.
 */
export const statedOptionsOf = (row: ItemFileRow): readonly Pair[] =>
  row.optionColumnsIdentity?.options ?? row.optionsOfNamelessRow ?? [];

/** Whether the item has every option value that the row states. The options' names may differ, such as by language. */
export const hasOptionsOf = (row: ItemFileRow, { links }: ItemRow): boolean =>
  statedOptionsOf(row).every(({ value }) =>
    links?.product?.options.some((own) => isSameName(own.value, value)),
  );

/** Asks the user about a new row whose cell under `Product ID` is an item's sku. Bazaar 0.3 stored such ids as skus. */
export const productIdAsSkuQuestion = ({ name }: ItemRow): Finding =>
  finding.ambiguousItem`The row's product id is the sku of ${{ name }}, so the row may duplicate that item. If the row is about that item, give the row and the item the same name or sku. If not, delete the column of ids.`;
