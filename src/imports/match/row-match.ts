/** The result of matching a row of a file (`ItemFileRow`) with the market's items (`ItemRow`), and the exact tests. */

import type { ItemSource } from "../../features/imports/sources.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import type { Pair } from "../cells/pair-list.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { nameKey } from "../interpret/columns/exported-item.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import { appendCodeToName } from "../interpret/item-names.ts";

export interface RowMatch {
  /** The row, with the name, sku and product that its item is to have. */
  readonly row: ItemFileRow;
  /** Absent if the market has no such item. */
  readonly item: ItemRow | undefined;
  /** The source to store with the item, so that later imports find it. */
  readonly source?: ItemSource | undefined;
}

/** A finding refuses the row. A row "waits" for the user's answer, or for a later row. */
export type MatchOutcome = RowMatch | Finding | "waits" | "skipped";

export const productNameOf = (item: ItemRow | undefined): string | undefined => item?.links?.product?.name;

/** Whether both names are given, and differ at most in letter case and white space. */
export const isSameName = (a: string | undefined, b: string | undefined): boolean =>
  a !== undefined && b !== undefined && nameKey(a) === nameKey(b);

/** Whether `text` is the item's name or its product's. An import may have appended the sku, as in `Mug (M-2)`. */
export const isCalled = (item: ItemRow, text: string): boolean =>
  isSameName(item.name, text) ||
  isSameName(productNameOf(item), text) ||
  (item.name.endsWith(")") && isSameName(item.name, appendCodeToName(text, item.sku ?? "")));

export const hasOtherSku = (item: ItemRow, { sku }: ItemFileRow): boolean =>
  sku !== undefined && item.sku !== undefined && sku !== item.sku;

/** The row's cells in columns such as `Size`. The list is empty for a row of a shop's export. */
export const statedOptionsOf = (row: ItemFileRow): readonly Pair[] =>
  row.optionColumnsIdentity?.options ?? row.optionsOfNamelessRow ?? [];

/** Whether the item has every option value that the row states. The options' names may differ, such as by language. */
export const hasOptionsOf = (row: ItemFileRow, { links }: ItemRow): boolean =>
  statedOptionsOf(row).every(({ value }) =>
    links?.product?.options.some((own) => isSameName(own.value, value)),
  );

export const skuTakenProblem = ({ sku = "", name }: ItemRow): Finding =>
  finding.skuConflict`The sku ${{ sku }} belongs to ${{ name }}, but the row is about another item. Correct one of them.`;
