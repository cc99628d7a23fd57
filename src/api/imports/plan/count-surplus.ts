/**
 * A count should leave more units than it counted only on the user's word: the name of a location, or the heading
 * `available`. This file finds the rows that lack that word, and renamed-locations.ts those whose location is doubtful.
 */

import { defaultLocation, onHand, stockAt } from "../../../market/items/item-stock.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { nameLocation, without } from "../findings/remedies.ts";
import { type ItemFileRow, rowQuantities } from "../interpret/columns/item-row.ts";
import { countedExportAdvice, type StockChange } from "./stock-comparison.ts";

/** `hasLocation`: whether the user or a heading has said that the row's `quantity` is only that at `default`. */
export function countSurplusQuestion(
  row: ItemFileRow,
  item: ItemRow,
  { delta = 0, stocks = [] }: StockChange,
  hasLocation: boolean,
): Finding | undefined {
  const about = { item: item.name };
  if (row.exported === undefined) {
    const elsewhere = onHand(item) - onHand(stockAt(item));
    if (hasLocation || row.namesDefault || row.stocks || row.quantity === undefined || elsewhere <= 0)
      return undefined;
    return finding.countSurplus`${about} keeps ${{ elsewhere }} units at other locations than "default", besides the counted ${row.quantity}. Say where you counted, ${nameLocation("default")}.`;
  }
  for (const { location, quantity } of rowQuantities(row)) {
    const place = stockAt(item, location);
    const added =
      location === defaultLocation ? delta : (stocks.find((at) => at.location === location)?.delta ?? 0);
    // An unedited cell says what could be bought. An edited one may be a count of the shelf.
    const isEdited = quantity !== row.exported.stockAt(location).quantity;
    const after = added + (isEdited ? onHand(place) : place.quantity);
    if (after > quantity)
      return finding.countSurplus`${about} ends with ${{ after }} units where the file has ${{ quantity }}, because only the edits of an export are applied, as differences. ${countedExportAdvice} Otherwise import without ${without("setStock")}.`;
  }
  return undefined;
}
