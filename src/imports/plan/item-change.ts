/** A planned change of one item. It has the item as it is before the import, and the values that are to change. */

import type { ImportRow } from "../../features/imports/import-rows.ts";
import type { ItemSource } from "../../features/imports/sources.ts";
import type { ItemDefinition } from "../../market/definition/definition.ts";
import { defaultLocation, stockAt } from "../../market/items/item-stock.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import type { Finding } from "../findings/finding.ts";
import type { LinksChange } from "./link-comparison.ts";

/** Among the `texts`, `title` is the item's description and `topic` its category. In `terms`, `null` removes one. */
export type ItemEdit = Omit<Extract<ImportRow, { kind: "edit-item" }>, "kind" | "item" | keyof LinksChange>;

export type ItemChange = {
  readonly line: number;
  readonly links: LinksChange;
  /** The item's identity in the file's system, if the market must store it. */
  readonly source?: ItemSource | undefined;
} & (
  | { readonly kind: "added"; readonly item: ItemDefinition }
  | { readonly kind: "changed" | "unchanged"; readonly item: ItemRow; readonly edit: ItemEdit }
);

/** The free units to add at one location. */
export interface StockDelta {
  readonly location: string;
  readonly delta: number;
}

/** Undefined if the item waits for the user's answer. */
export type PlannedDeltas = StockDelta[] | Finding | undefined;

/** The market compares each stock's counter `supplied`, and refuses if somebody has adjusted that stock since. */
export function stockEdit(item: ItemRow, deltas: readonly StockDelta[]): ItemEdit {
  const all = deltas
    .filter(({ delta }) => delta !== 0)
    .map(({ location, delta }) => ({ location, delta, supplied: stockAt(item, location).supplied }));
  const atDefault = all.find(({ location }) => location === defaultLocation);
  const stocks = all.filter((stock) => stock !== atDefault);
  return {
    ...(atDefault && { delta: atDefault.delta, supplied: atDefault.supplied }),
    ...(stocks.length > 0 && { stocks }),
  };
}

export function changeOf(line: number, item: ItemRow, edit: ItemEdit, links: LinksChange = {}): ItemChange {
  const isEmpty = Object.keys(edit).length + Object.keys(links).length === 0;
  return { kind: isEmpty ? "unchanged" : "changed", line, item, edit, links };
}
