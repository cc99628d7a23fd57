/**
 * Decides at which locations an imported row replaces an item's stock, if the row leaves out some of the item's
 * locations. A quantity without a location goes to `default`, which every market has. The messages call the other
 * locations "stores".
 *
 * The danger is that units count twice. Shop platforms export the same units in two ways: as one total in the file of
 * products, and by store in the file of inventory. Importing both files must not double the stock.
 */

import { defaultLocation, onHand, stockAt } from "../../../market/items/item-stock.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { askForLocation } from "../findings/remedies.ts";
import {
  type ItemFileRow,
  type LocationQuantity,
  lacksLocation,
  rowQuantities,
} from "../interpret/columns/item-row.ts";
import { columnRemedy } from "../interpret/columns/user-column-mapping.ts";

export interface CountedLocationOptions {
  /** Whether the file's stores hold the entire stock, including what an earlier import put at `default`. */
  readonly listsAllLocations?: boolean;
  /** Whether a quantity without a location may be the total of all locations, as in a shop's file of products. */
  readonly mayHaveSumsOverLocations?: boolean;
  /** Whether to refuse a quantity without a location if the item is stocked only at other locations than `default`. */
  readonly requiresLocation?: boolean;
}

export interface CountedLocations {
  readonly stocks: readonly LocationQuantity[];
  readonly warning?: Finding;
}

/** Returns the quantities that replace the item's stock, or a finding if the row is ambiguous. */
export function countedLocations(
  row: ItemFileRow,
  item: ItemRow,
  options: CountedLocationOptions,
): CountedLocations | Finding {
  const unitsAtDefault = onHand(stockAt(item, defaultLocation));
  const unitsElsewhere = onHand(item) - unitsAtDefault;
  // An item has `places` if it has ever been stocked at another location, even if it is sold out there.
  const isStockedOnlyElsewhere = unitsAtDefault === 0 && item.places !== undefined;
  const { quantityAtDefault } = row;

  // Case 1: the row has units without a location, but the item is kept only at stores.
  if (options.requiresLocation && lacksLocation(row) && quantityAtDefault !== 0 && isStockedOnlyElsewhere)
    return finding.missingLocation`${{ item: item.name }} is stocked only at other locations than "default", and has a total of ${{ elsewhere: unitsElsewhere }}, to which the file would add ${quantityAtDefault}. Say where its units are, ${askForLocation("default")}.`;

  // Case 2: the row leaves out the stores at which the item is kept.
  if (row.stocksElsewhere === undefined && (unitsElsewhere > 0 || isStockedOnlyElsewhere)) {
    // A quantity that equals the stock at `default` changes nothing, so it cannot count anything twice.
    const mayIncludeStores =
      options.mayHaveSumsOverLocations && unitsElsewhere > 0 && quantityAtDefault !== unitsAtDefault;
    if (mayIncludeStores)
      return finding.missingLocation`${{ item: item.name }} has ${{ elsewhere: unitsElsewhere }} units at other locations than "default", and the file's quantity may include them. Say where its units are, ${askForLocation("default")}, or leave them out with ${columnRemedy("quantity", "")}.`;
    const warning = finding.stockMeaning`The quantity replaces only the stock at "default". The item keeps its units at other locations.`;
    return { stocks: rowQuantities(row), warning };
  }

  // Case 3: the row leaves out `default`, where the item has units.
  if (quantityAtDefault === undefined && unitsAtDefault !== 0) {
    if (options.listsAllLocations) return withDefaultEmptied(row, item);
    const warning = finding.stockMeaning`The item also keeps its units at "default", for which the file has no quantity.`;
    return { stocks: rowQuantities(row), warning };
  }
  return { stocks: rowQuantities(row) };
}

/** The stores have the entire stock, so `default` is set to 0. That is impossible while it has units for buyers. */
function withDefaultEmptied(row: ItemFileRow, item: ItemRow): CountedLocations | Finding {
  const { held, committed = 0 } = stockAt(item, defaultLocation);
  if (committed > 0)
    return finding.reservedUnits`For ${{ item: item.name }}, ${{ committed }} units are committed at "default", and the stores' quantities would count them again. Import the file when these orders are shipped.`;
  if (held > 0)
    return finding.reservedUnits`For ${{ item: item.name }}, ${{ held }} units are held at "default", and the stores' quantities would count them again. Import the file when these holds have ended, or release them first.`;
  return {
    stocks: [{ location: defaultLocation, quantity: 0 }, ...rowQuantities(row)],
    warning: finding.stockMeaning`The stores' quantities replace the units that the item had at "default".`,
  };
}
