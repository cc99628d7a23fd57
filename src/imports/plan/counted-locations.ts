/**
 * Decides at which locations a row replaces an item's stock. The danger is that units count twice: a quantity without
 * a location goes to `default`, although the market may have the same units at `north`.
 */

import { defaultLocation, onHand, stockAt, stockByLocation } from "../../market/items/item-stock.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { askForLocation } from "../findings/remedies.ts";
import {
  type ItemFileRow,
  type LocationQuantity,
  lacksLocation,
  rowQuantities,
} from "../interpret/columns/item-row.ts";

export interface CountedLocationOptions {
  /** Whether the file's stores hold the entire stock, including what an earlier import put at `default`. */
  readonly listsAllLocations?: boolean;
  /** Whether neither the request nor the headings say where a quantity without a location lies. */
  readonly requiresLocation?: boolean;
}

export interface CountedLocations {
  readonly stocks: readonly LocationQuantity[];
  readonly warning?: Finding;
}

/** Returns the quantities that replace the item's stock, or a finding if it is unclear where they lie. */
export function countedLocations(
  row: ItemFileRow,
  item: ItemRow,
  options: CountedLocationOptions,
): CountedLocations | Finding {
  const stocks = rowQuantities(row);
  const unitsAtDefault = onHand(stockAt(item, defaultLocation));
  const elsewhere = onHand(item) - unitsAtDefault;
  // An item has `places` if it has ever been stocked at another location, even if it is sold out there.
  const mayRefillElsewhere = unitsAtDefault === 0 && item.places !== undefined && row.quantityAtDefault !== 0;
  const omitsOthers = row.stocksElsewhere === undefined && elsewhere > 0;
  if (options.requiresLocation && lacksLocation(row) && (omitsOthers || mayRefillElsewhere))
    return locationQuestion(item, elsewhere);
  if (omitsOthers) {
    const warning = finding.stockMeaning`The quantity replaces only the stock at "default". The item keeps its units at other locations.`;
    return { stocks, warning };
  }
  if (row.quantityAtDefault !== undefined || unitsAtDefault === 0) return { stocks };
  if (options.listsAllLocations) return withDefaultEmptied(row, item);
  const warning = finding.stockMeaning`The item also keeps its units at "default", for which the file has no quantity.`;
  return { stocks, warning };
}

/** The example is the location with the most units, because people copy it. */
function locationQuestion(item: ItemRow, elsewhere: number): Finding {
  const withUnits = stockByLocation(item).filter((stock) => onHand(stock) > 0);
  const stocks = withUnits.length > 0 ? withUnits.sort((a, b) => onHand(b) - onHand(a)) : (item.places ?? []);
  const locations = stocks.slice(0, 10).map(({ location }) => location);
  return finding.missingLocation`${{ item: item.name }} is stocked at ${{ locations }}, with ${{ elsewhere }} units outside "default", and the row names no location. Say where you counted, ${askForLocation(locations[0] ?? "")}. If the row counts several locations, give each its own quantity.`;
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
