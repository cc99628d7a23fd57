/**
 * Decides what the first row means in an imported file like this one:
 *
 *     Name   Size  Price  Quantity
 *     Shirt        20     10         the *product row*: it has no options, and variants share its name
 *     Shirt  S     20     4          a variant
 *     Shirt  M     20     6          a variant
 *
 * - It may just describe the product, or be an item of its own: a shirt without a size. The user is asked.
 * - With 4 and 6 left blank, it holds the stock that the variants share. It is then imported as a *pool*.
 *
 * A shop platform's export marks its product rows, so there they are never items. Any other table may leave a doubt.
 * A row's cell is "" if it is blank, and `undefined` if the file lacks the column.
 */

import { saysNoPattern } from "../../cells/yes-no.ts";
import type { FieldTexts } from "../columns/item-fields.ts";
import { hasPrice, type VariantSummary } from "./product-index.ts";

export type ProductRowRole = "product" | "pool" | "doubtful";

/** Whether a cell under a heading such as `Inventory Tracking` says that the shop does not count the item's stock. */
export const meansUntracked = (stockTracking: string): boolean =>
  saysNoPattern.test(stockTracking) || /^none$/i.test(stockTracking);

/** `stockTracking` is the cell in which a shop's export says how the product's stock is counted, or "". */
export function roleOfProductRow(
  productRow: FieldTexts,
  variants: VariantSummary,
  { isShopExport, stockTracking }: { readonly isShopExport: boolean; readonly stockTracking: string },
): ProductRowRole {
  if (!isShopExport && isInDoubt(productRow, variants)) return "doubtful";
  const hasStock = /\d/.test(productRow.quantity ?? "") && !meansUntracked(stockTracking);
  // The value `product` says that the shop keeps one count for all variants.
  const isStockShared = /product$/i.test(stockTracking) || !variants.someHasQuantity;
  return hasStock && isStockShared ? "pool" : "product";
}

/** Rows may share a name by chance. So the product row is in doubt, unless the file shows that it is no item. */
function isInDoubt(productRow: FieldTexts, variants: VariantSummary): boolean {
  if (variants.someRefersToProductRow) return false;
  // A row that alone has a quantity looks like a pool. But in a file without prices, that is too little evidence.
  const hasPriceColumn = productRow.price !== undefined || productRow.priceMinor !== undefined;
  const looksLikePool = hasPriceColumn && Boolean(productRow.quantity) && !variants.someHasQuantity;
  if (!looksLikePool) return true;
  // Even then, a complete row with a sku may be an item.
  return Boolean(productRow.sku) && couldBeItem(productRow, variants);
}

function couldBeItem(productRow: FieldTexts, variants: VariantSummary): boolean {
  // A variant without a price must inherit it from the product row. That row is then the product, and no item.
  if (variants.someLacksPrice) return false;
  return hasPrice(productRow) && productRow.quantity !== "";
}
