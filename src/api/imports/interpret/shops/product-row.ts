/**
 * Decides what the first row means in an imported file like this one:
 *
 *     Name   Size  Price  Quantity
 *     Shirt        20     10         the *product row*: it has no options, and variants share its name
 *     Shirt  S     20     4          a variant
 *     Shirt  M     20     6          a variant
 *
 * - As shown, the product row probably just describes the product, because 10 is the total of 4 and 6.
 * - With 7 instead of 10, it is probably an item of its own: a shirt without a size.
 * - With 4 and 6 left blank, it holds the stock that the variants share. It is then imported as a *pool*.
 *
 * A shop platform's export marks its product rows, so there they are never items. Any other table may leave a doubt.
 * A row's cell is "" if it is blank, and `undefined` if the file lacks the column.
 */

import { saysNoPattern } from "../../cells/yes-no.ts";
import type { FieldTexts } from "../columns/item-fields.ts";
import { hasPrice, type VariantSummary } from "./product-index.ts";
import { parseIntegerCell } from "./shop-format.ts";

export type ProductRowRole =
  | { readonly kind: "product" | "pool" }
  /** The row may be an item. `isProduct` is a guess, which a later stage checks against the market's items. */
  | { readonly kind: "doubtful"; readonly isProduct: boolean };

/** Whether a cell under a heading such as `Inventory Tracking` says that the shop does not count the item's stock. */
export const meansUntracked = (stockTracking: string): boolean =>
  saysNoPattern.test(stockTracking) || /^none$/i.test(stockTracking);

/** `stockTracking` is the cell in which a shop's export says how the product's stock is counted, or "". */
export function roleOfProductRow(
  productRow: FieldTexts,
  variants: VariantSummary,
  { isShopExport, stockTracking }: { readonly isShopExport: boolean; readonly stockTracking: string },
): ProductRowRole {
  if (!isShopExport && isInDoubt(productRow, variants))
    return { kind: "doubtful", isProduct: isProbablyProduct(productRow, variants) };
  const hasStock = /\d/.test(productRow.quantity ?? "") && !meansUntracked(stockTracking);
  // The value `product` says that the shop keeps one count for all variants.
  const isStockShared = /product$/i.test(stockTracking) || !variants.someHasQuantity;
  return { kind: hasStock && isStockShared ? "pool" : "product" };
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

function isProbablyProduct(productRow: FieldTexts, variants: VariantSummary): boolean {
  if (!couldBeItem(productRow, variants)) return true;
  const hasTotal = variants.units > 0 && parseIntegerCell(productRow.quantity ?? "") === variants.units;
  // A sku suggests an item. Only the total of several variants outweighs it, since one quantity may match by chance.
  if (productRow.sku) return hasTotal && variants.count > 1;
  // A row without a sku counts as the product, unless its quantity contradicts the units that the variants have.
  return hasTotal || variants.units === 0;
}

function couldBeItem(productRow: FieldTexts, variants: VariantSummary): boolean {
  // A variant without a price must inherit it from the product row. That row is then the product, and no item.
  if (variants.someLacksPrice) return false;
  return hasPrice(productRow) && productRow.quantity !== "";
}
