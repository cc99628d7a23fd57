/** Compares the names and skus of rows and items. */
import type { ItemRow } from "../../../market/tables/rows.ts";
import { nameKey } from "../../spreadsheets/columns/exported-item.ts";
import type { ItemFileRow } from "../../spreadsheets/columns/item-row.ts";

export const productOf = (item: ItemRow | undefined): string | undefined => item?.links?.product?.name;

export const isSame = (a: string | undefined, b: string | undefined): boolean =>
  a !== undefined && b !== undefined && nameKey(a) === nameKey(b);

export const hasOtherSku = (item: ItemRow, { sku }: ItemFileRow): boolean =>
  sku !== undefined && item.sku !== undefined && sku !== item.sku;

function bigrams(text: string): ReadonlySet<string> {
  const padded = ` ${text.toLowerCase()} `;
  return new Set(Array.from({ length: padded.length - 1 }, (_, i) => padded.slice(i, i + 2)));
}

/** Whether one title may be a correction of the other: the Dice coefficient of their bigrams is at least one half. */
export function isSimilar(a: string, b: string): boolean {
  const [first, second] = [bigrams(a), bigrams(b)];
  const shared = [...first].filter((bigram) => second.has(bigram)).length;
  return (2 * shared) / (first.size + second.size) >= 0.5;
}
