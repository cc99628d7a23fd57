/**
 * Replaces the location names in one imported row by the market's names for those locations. For example, the user may
 * have said that the file's `Mall` means the market's `default`. `ImportLocations` knows the names, and collects the
 * locations that the file adds.
 *
 * A column `Location` may also name *bins*, which are shelves within one location. The import cannot tell a shelf from
 * a new location, so the errors here mention both possibilities.
 */

import type { LocationDefinition } from "../../../market/definition/definition.ts";
import { defaultLocation } from "../../../market/items/item-stock.ts";
import { Finding, finding, phrase } from "../findings/finding.ts";
import { isReceiveOrCount, type Job } from "../findings/job.ts";
import { jobRemedy } from "../findings/remedies.ts";
import {
  type ItemFileRow,
  type LocationQuantity,
  rowQuantities,
  toRowStocks,
} from "../interpret/columns/item-row.ts";
import { columnRemedy } from "../interpret/columns/user-column-mapping.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import { type ImportLocations, renamingAdvice } from "./import-locations.ts";

const ignoreLocationColumn = columnRemedy("location", "");

/** Only the job `count` adds up an item's bins. This is the advice for any other import that replaces the stock. */
export const binsAdvice = phrase`If all rows name bins of one location, use ${jobRemedy("count")} with ${ignoreLocationColumn}.`;

/**
 * Whether the import replaces the stock from a column of locations that may be bins. The locations in a list of
 * products, such as a shop's export, are never bins.
 */
export const needsBinsAdvice = (job: Job, file: ItemFile): boolean =>
  job.kind === "edit-and-set-stock" && !file.groupsRowsIntoProducts && file.columns.has("location");

interface Context {
  readonly locations: ImportLocations;
  readonly file: ItemFile;
  readonly job: Job;
}

/** Returns the row with its locations named as in the market, or a finding if a location is unusable. */
export function resolveRowLocations(given: ItemFileRow, context: Context): ItemFileRow | Finding {
  const { locations } = context;
  // These two fields put no units anywhere, so an unknown name in them is no error.
  const notCarrying = given.locationsNotCarryingItem?.flatMap((name) => locations.find(name)?.name ?? []);
  const binLocation = given.binLocation && locations.find(given.binLocation)?.name;
  const row = {
    ...given,
    ...(binLocation && { binLocation }),
    ...(notCarrying && { locationsNotCarryingItem: notCarrying }),
  };
  if (row.stocksElsewhere === undefined) return row;

  const stocks = resolveQuantities(rowQuantities(row), context);
  if (stocks instanceof Finding) return stocks;
  const { stocksElsewhere: _unresolved, ...rest } = row;
  // With `Mall=default`, the row has named a location for the units that now go to `default`.
  const namesDefaultByAlias =
    row.quantityAtDefault === undefined && stocks.some(({ location }) => location === defaultLocation);
  // The sold but unshipped units that the exporting shop has deducted are listed by location too.
  const deducted = row.unitsDeductedByShop?.map((stock) => ({
    ...stock,
    location: locations.marketName(stock.location),
  }));
  return {
    ...rest,
    ...toRowStocks(stocks),
    ...(namesDefaultByAlias && { isDefaultLocationNamed: true }),
    ...(deducted && { unitsDeductedByShop: deducted }),
  };
}

function resolveQuantities(
  given: readonly LocationQuantity[],
  context: Context,
): LocationQuantity[] | Finding {
  const { locations, file, job } = context;
  const stocks = new Map<string, LocationQuantity>();
  for (const { location: name, quantity } of given) {
    const location = locations.find(name) ?? addOrRefuse(name, context);
    if (location instanceof Finding) return location;
    if (stocks.has(location.name)) {
      const advice = needsBinsAdvice(job, file) ? binsAdvice : "Write all of its units there under one name.";
      return finding.repeatedItem`The item has two quantities for ${{ location: location.name }}, under different names. ${advice}`;
    }
    stocks.set(location.name, { location: location.name, quantity });
  }
  return [...stocks.values()];
}

/** Handles a location that the market does not have. */
function addOrRefuse(name: string, { locations, file, job }: Context): LocationDefinition | Finding {
  const heading = file.columns.get("location");
  // The jobs `receive` and `count` never add a location.
  if (isReceiveOrCount(job)) {
    const advice = phrase` If all rows name bins of one location, say so with ${ignoreLocationColumn}.`;
    return locations.refuseNewLocation(name, heading === undefined ? "" : advice);
  }
  if (file.addsLocationsWithoutAsking || locations.isConfirmedNew(name))
    return locations.add({ name, sells: true });
  // Choosing the column by hand says that it has real locations, and so turns on `addsLocationsWithoutAsking`.
  const editAdvice = phrase`To add all that the file names, use ${columnRemedy("location", heading)}. If they are shelves, leave them out with ${ignoreLocationColumn}.`;
  const advice = job.kind === "edit-and-set-stock" ? binsAdvice : editAdvice;
  return locations.notFoundProblem(name, phrase` ${advice} ${renamingAdvice(name)}`);
}
