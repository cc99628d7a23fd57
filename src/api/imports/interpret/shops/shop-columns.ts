/**
 * Decides whether an imported table is read as the export of a shop platform, such as Shopify, and which columns the
 * shop's *format* (its description in this folder) then assigns to the item fields. The user's own choice of columns
 * (`userColumnMapping`) overrides the format.
 */

import { addsToStock, type Job } from "../../findings/job.ts";
import { isDeliveredHeading } from "../columns/delivery-columns.ts";
import type { ItemField } from "../columns/item-fields.ts";
import { findHeadingIndexes, type UserColumnMapping } from "../columns/user-column-mapping.ts";
import { recognizeShop, type ShopHeader } from "./shop-header.ts";
/** Returns the shop that exported the file, unless the shop's format would read the wrong columns. */
export function findShop(
  headings: readonly string[],
  { userColumnMapping, job }: { readonly userColumnMapping: UserColumnMapping; readonly job: Job },
): ShopHeader | undefined {
  // For a delivery, staff may add a column such as `Received` to a shop's export, or choose a quantity column. The
  // format would read the exported stock instead of that column.
  const hasOwnQuantityColumn = userColumnMapping.has("quantity") || headings.some(isDeliveredHeading);
  if (addsToStock(job) && hasOwnQuantityColumn) return undefined;
  const shop = recognizeShop(headings);
  const [userNameIndex] = findHeadingIndexes(userColumnMapping.get("name") ?? "", headings);
  if (shop === undefined || userNameIndex === undefined) return shop;
  // The format builds the names of variants from the shop's name column, so it cannot use any other name column.
  const isShopNameColumn = shop.format.columns.name?.some((one) => shop.columnIndexOf(one) === userNameIndex);
  return isShopNameColumn ? shop : undefined;
}

/** The indexes of the columns that restrict a sale, and that the shop's format converts by itself. */
export const restrictionsHandledBy = (shop: ShopHeader | undefined): number[] =>
  shop?.format.handledRestrictionHeadings?.flatMap((heading) => shop.columnIndexOf(heading) ?? []) ?? [];

/**
 * Returns the columns that a shop's format assigns to each field. A field that is missing from the result is left
 * to the ordinary rules for headings. An empty list means that the field has no column.
 */
export function shopColumnIndexes(
  { format, columnIndexOf }: ShopHeader,
  userColumnMapping: UserColumnMapping,
): ReadonlyMap<ItemField, readonly number[]> {
  const known = new Map<ItemField, readonly number[]>();
  for (const [field, headings] of Object.entries(format.columns) as [ItemField, readonly string[]][]) {
    const columnIndexes = headings.flatMap((heading) => columnIndexOf(heading) ?? []);
    // A format turns a field off by listing no headings for it. That differs from headings that the file lacks.
    const fileLacksHeadings = headings.length > 0 && columnIndexes.length === 0;
    if (userColumnMapping.has(field) || fileLacksHeadings) continue;
    // The format lists the preferred heading first. But among several prices, the user must choose.
    known.set(field, field === "price" ? columnIndexes : columnIndexes.slice(0, 1));
  }
  return known;
}
