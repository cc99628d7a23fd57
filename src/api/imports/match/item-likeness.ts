/** Helpers that compare an import file's rows with the market's items, by name and by SKU. */
import type { ItemRow } from "../../../market/tables/rows.ts";
import { nameKey } from "../interpret/columns/exported-item.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";

export const productNameOf = (item: ItemRow | undefined): string | undefined => item?.links?.product?.name;

export const isSameName = (a: string | undefined, b: string | undefined): boolean =>
  a !== undefined && b !== undefined && nameKey(a) === nameKey(b);

export const hasOtherSku = (item: ItemRow, { sku }: ItemFileRow): boolean =>
  sku !== undefined && item.sku !== undefined && sku !== item.sku;
