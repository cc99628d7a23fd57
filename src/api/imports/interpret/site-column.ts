/**
 * Refuses a delivery note or count sheet that has an unread column of *sites*, such as `Warehouse`. The import would
 * put the units of all sites at one location of the market. A column that names only one site is accepted if the market
 * has only one location, or if the user has chosen a location.
 */

import { type Finding, finding } from "../findings/finding.ts";
import { dataRecords } from "../read/data-records.ts";
import type { FoundTable } from "../read/found-table.ts";
import { isSiteHeading } from "./columns/stock-headings.ts";
import { columnRemedy } from "./columns/user-column-mapping.ts";
import type { ItemFileOptions } from "./item-file.ts";
import { isItemRow } from "./stock-rows.ts";
import type { TableHeader } from "./table-header.ts";

/**
 * Returns the refusal, or undefined if the file is acceptable. `quantityIndexes` are the columns that may be read as
 * the quantity, so they never count as columns of sites. `hasLocations` says whether the market has locations besides
 * `default`. `location` is the location that the user has chosen for the whole file.
 */
export async function unreadSiteColumnProblem(
  table: FoundTable<TableHeader>,
  quantityIndexes: readonly number[],
  { userColumnMapping, job, hasLocations, location }: ItemFileOptions,
): Promise<Finding | undefined> {
  const { header } = table;
  const { line, headings, columns } = header;
  const usedIndexes = new Set([...quantityIndexes, ...columns.values()]);
  const columnIndex = headings.findIndex((one, i) => isSiteHeading(one) && !usedIndexes.has(i));
  // A delivery only adds units, so the sites do not matter in a market with one location. A count replaces the stock.
  const isDeliveryToOnlyLocation = job.kind === "receive" && !hasLocations;
  if (columnIndex < 0 || userColumnMapping?.has("location") || isDeliveryToOnlyLocation) return undefined;
  const sites = new Set<string>();
  for await (const { cells } of dataRecords(table)) {
    const site = cells[columnIndex];
    // Two sites suffice to show that there are several.
    if (sites.size < 2 && site && isItemRow(cells, header)) sites.add(site);
  }
  const isLocationKnown = !hasLocations || location !== undefined;
  if (sites.size === 0 || (sites.size === 1 && isLocationKnown)) return undefined;
  const heading = headings[columnIndex];
  return finding.missingLocation`The column ${{ heading }} names places, such as ${{ places: [...sites] }}. If they are locations of the market, use ${columnRemedy("location", heading)}. If all belong to one location, use ${columnRemedy("location", "")}.`
    .at(line)
    .withHeadingsToChoose(headings);
}
