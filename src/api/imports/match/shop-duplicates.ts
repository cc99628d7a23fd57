/**
 * Checks a row of a shop platform's export that has matched no item, before the row adds one. If the market may have
 * the same goods already, their units would count twice. The user is then asked to settle it.
 *
 * A *variant* is one size or color of a *product*. The market stores with each imported item its *source*, which says
 * from which of the shop's products the item came. An item is *omitted* if it is on sale, but has no row in the file.
 */

import { isRetired } from "../../../market/items/item-table.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { productIdAsSkuQuestion, productNameOf } from "./item-likeness.ts";
import { hasRowFor, type ShopItemSearch } from "./shop-item-search.ts";

export const possibleDuplicateQuestion = (search: ShopItemSearch): Finding | undefined =>
  omittedVariantQuestion(search) ?? productIdQuestion(search);

/** Asks if the row may stand for an omitted variant of its own product. */
function omittedVariantQuestion({ file, row, identity, candidates }: ShopItemSearch): Finding | undefined {
  // A row without a price cannot add an item, and so cannot add a duplicate.
  if (row.priceMinor === undefined) return undefined;
  const isOmitted = (item: ItemRow): boolean =>
    !isRetired(item) && !hasRowFor(file, candidates.sourceOf(item));
  const itemsOfProduct = candidates.withHandleOf(identity.source);

  // Case 1: the row is a plain `Mug`, but the market has that product in variants, such as `Mug - Large`.
  const isRowVariant = row.product !== undefined;
  const variant = isRowVariant
    ? undefined
    : itemsOfProduct.find((item) => productNameOf(item) && isOmitted(item));
  if (variant !== undefined)
    return finding.ambiguousItem`The row is a product, and the file lacks its variant ${{ item: variant.name }}, so units may count twice. Add the rows of its variants, or delete this row. If it no longer has variants, retire them.`;

  // Case 2: the merchant may have changed a variant's size from `L` to `Large`. The variant then looks like a new one,
  // unless the shop gives each variant an id. Two different skus rule this case out too.
  if (identity.knownBy === "id") return undefined;
  const withOldOptions = itemsOfProduct.find((item) => isOmitted(item) && !(item.sku && row.sku));
  return (
    withOldOptions &&
    finding.ambiguousItem`The row may be a new variant, or ${{ item: withOldOptions.name }} with other options. If it is that item, give both the same sku. Otherwise add that item's row to the file, or retire it.`
  );
}

/**
 * Bazaar 0.3 stored the cell under `Product ID` as the sku, so the item with that sku may be the row's. An item with a
 * source from this shop was imported by a later version, so its sku is real.
 */
function productIdQuestion({ row, identity, candidates }: ShopItemSearch): Finding | undefined {
  const item = row.productIdCell === undefined ? undefined : candidates.withSku(row.productIdCell);
  return item && !candidates.sourceInShopOf(item, identity) ? productIdAsSkuQuestion(item) : undefined;
}
