/**
 * Asks about a row of an imported stock count that would leave an item with more units than were counted. The units
 * *on hand* lie on the shelf. A stock's `quantity` has only those that are *available*: neither held nor sold.
 */

import { defaultLocation, onHand, stockAt } from "../../../market/items/item-stock.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { askForLocation } from "../findings/remedies.ts";
import type { ExportedItem } from "../interpret/columns/exported-item.ts";
import { type ItemFileRow, lacksLocation, rowQuantities } from "../interpret/columns/item-row.ts";
import {
  countedExportAdvice,
  deltasByLocation,
  type StockChange,
  setStockParameter,
} from "./stock-comparison.ts";

/**
 * Returns the question if `change` would leave such a surplus. For example, the market's `item` has 5 units at `north`,
 * and the `row` counts 8 without a location. That sets `default` to 8, and the total to 13. There is no question if
 * `isLocationKnownForFile` is true, which means that the user or a heading has said that the 8 cover only `default`.
 *
 * `change` is what the import would do to the item's stock. `row.exported` is set only for a row of Bazaar's own
 * export, and has the item's state at export time.
 */
export function countSurplusQuestion(
  row: ItemFileRow,
  item: ItemRow,
  change: StockChange,
  isLocationKnownForFile: boolean,
): Finding | undefined {
  if (row.exported !== undefined) return exportSurplusQuestion(row, row.exported, item, change);
  const countsOtherLocations = row.stocksElsewhere !== undefined;
  if (!lacksLocation(row) || countsOtherLocations || isLocationKnownForFile) return undefined;
  const elsewhere = onHand(item) - onHand(stockAt(item, defaultLocation));
  if (elsewhere <= 0) return undefined;
  return finding.countSurplus`${{ item: item.name }} keeps ${{ elsewhere }} units at other locations than "default", besides the counted ${row.quantityAtDefault}. Say where you counted, ${askForLocation("default")}.`;
}

/**
 * Checks a row of Bazaar's own export, where an edited cell changes the stock only by the amount of the edit. For
 * example, the export had 5 units, and the stock has since risen to 6. A cell edited to 7 then leaves 6 + 2 = 8 units,
 * and an unedited cell leaves 6. Both are more than the cell says.
 */
function exportSurplusQuestion(
  row: ItemFileRow,
  exported: ExportedItem,
  item: ItemRow,
  change: StockChange,
): Finding | undefined {
  const deltas = deltasByLocation(change);
  for (const { location, quantity: unitsInCell } of rowQuantities(row)) {
    const stock = stockAt(item, location);
    const delta = deltas.find((one) => one.location === location)?.delta ?? 0;
    const onHandAfter = onHand(stock) + delta;
    const availableAfter = stock.quantity + delta;
    // An unedited cell still holds the available units. In an edited one, the user may have counted the whole shelf.
    const isEdited = unitsInCell !== exported.stockAt(location).quantity;
    const after = isEdited ? onHandAfter : availableAfter;
    if (after > unitsInCell)
      return finding.countSurplus`${{ item: item.name }} ends with ${{ after }} units where the file has ${{ quantity: unitsInCell }}, because only the edits of an export are applied, as differences. ${countedExportAdvice} Otherwise import without ${setStockParameter}.`;
  }
  return undefined;
}
