/**
 * Decides whether to read the `Location` column of an imported table. Compare these two lists of items:
 *
 *     Name   Location   Qty          Name   Location   Qty
 *     Mug    north      5            Mug    A-12       5
 *     Mug    south      3            Cup    B-03       3
 *
 * On the left, the column names stock locations, and so the mug needs a row for each. On the right, it only says on
 * which shelf each item lies. Shelves must not become locations, because a market can never remove a location. So in a
 * market whose only location is `default`, the left column is read, and the right one is dropped with a warning.
 *
 * A separate check, `redundantLocationProblem`, refuses an import that gives its locations in two ways.
 */

import { defaultLocation } from "../../../market/items/item-stock.ts";
import { foldName } from "../../../market/values/names.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { type Finding, finding, phrase } from "../findings/finding.ts";
import { isReceiveOrCount, type Job } from "../findings/job.ts";
import { without } from "../findings/remedies.ts";
import type { TableRecord } from "../read/table-records.ts";
import { columnRemedy } from "./columns/user-column-mapping.ts";
import type { ConversionOptions } from "./row-conversion.ts";
import { isOwnExport, type TableHeader } from "./table-header.ts";

/**
 * Returns the header, without its location column if that column seems to name shelves. `addsLocationsWithoutAsking`
 * says whether the import may create the locations in a column that is kept, without the user's confirmation.
 */
export async function dropLocationColumnIfShelves(
  records: AsyncIterable<TableRecord>,
  header: TableHeader,
  options: ConversionOptions & { readonly hasLocations?: boolean },
): Promise<{ readonly header: TableHeader; readonly addsLocationsWithoutAsking: boolean }> {
  const { job, userColumnMapping, hasLocations: marketHasOtherLocations, addsUpRows } = options;
  // A delivery (`job=receive`) or a count (`job=count`) never creates a location without asking.
  const addsLocationsWithoutAsking = !isReceiveOrCount(job);

  // Case 1: the user, or the known format of a shop platform's export, says which column has the locations.
  const isDeclared = header.shop?.format.columns.location !== undefined || userColumnMapping.has("location");
  if (isDeclared) return { header, addsLocationsWithoutAsking };

  // Case 2: there is no such column, or the market already has locations with which its cells can be matched.
  // A name that matches none of them may be a typo or a shelf, so it is not added without asking.
  if (!header.columns.has("location") || marketHasOtherLocations)
    return { header, addsLocationsWithoutAsking: false };

  // Case 3: the column would give the market its first locations, so the rows decide. Normally a repeated item is the
  // sign of locations, as in the example above. But an import that adds up an item's rows, such as a delivery, may
  // repeat items for any reason. It keeps the column only if every row says `default`.
  const namesLocations = addsUpRows
    ? await namesOnlyDefaultLocation(records, header)
    : await hasRepeatedItems(records, header);
  return { header: namesLocations ? header : dropLocationColumn(header, job), addsLocationsWithoutAsking };
}

async function namesOnlyDefaultLocation(
  records: AsyncIterable<TableRecord>,
  { columns }: TableHeader,
): Promise<boolean> {
  const locationIndex = columns.get("location");
  for await (const { cells } of records)
    if (locationIndex === undefined || cells[locationIndex] !== defaultLocation) return false;
  return true;
}

/** Whether two rows have the same sku, name, product and options, and so describe the same item. */
async function hasRepeatedItems(
  records: AsyncIterable<TableRecord>,
  { columns }: TableHeader,
): Promise<boolean> {
  const columnIndexes = (["sku", "name", "product", "options"] as const).flatMap(
    (column) => columns.get(column) ?? [],
  );
  const items = new Set<string>();
  for await (const { cells } of records) {
    // The limit bounds the memory. No market has room for more items.
    if (items.size > requestLimits.itemsMax) break;
    const item = foldName(columnIndexes.map((i) => cells[i] ?? "").join("\n")).trim();
    if (items.has(item)) return true;
    if (item !== "") items.add(item);
  }
  return false;
}

/** Returns the header without its location column, and with a warning that the column was not read. */
function dropLocationColumn(header: TableHeader, job: Job): TableHeader {
  const columns = new Map(header.columns);
  const locationIndex = columns.get("location");
  const heading = locationIndex === undefined ? undefined : header.headings[locationIndex];
  columns.delete("location");
  // A delivery or a count gets no advice to add the locations. Its units at a new location would come on top of the
  // units that the market already has at `default`.
  const changesStock = job.kind !== "edit";
  const advice = changesStock
    ? ""
    : phrase` If it names stores and not shelves, add them with ${columnRemedy("location", heading)}.`;
  const warning = finding.unreadColumn`${{ heading }} was not read${changesStock ? " as the location" : ""}, because the market has no locations.${advice}`;
  return { ...header, columns, warnings: [...header.warnings, warning] };
}

/**
 * Returns an error if headings such as `quantity @ north` give all locations, and `location` is given too.
 * `location` is the request's parameter that names one location for the whole file.
 * In Bazaar's own export, a `Location` column is refused as well.
 */
export function redundantLocationProblem(
  header: TableHeader,
  location: string | undefined,
): Finding | undefined {
  const { columns, perLocationColumns } = header;
  if (isOwnExport(header) && (location !== undefined || columns.has("location")))
    return finding.wrongOption`In an exported file, each location has its own column, such as "quantity @ north". Leave out ${location === undefined ? phrase`the column of locations with ${columnRemedy("location", "")}` : without("location")}, or delete the column "as exported".`;
  const hasOnlyPerLocationQuantities = perLocationColumns.length > 0 && !columns.has("quantity");
  if (location === undefined || !hasOnlyPerLocationQuantities) return undefined;
  return finding.wrongOption`The file has a column for each location. Leave out ${without("location")}, or choose one column with ${columnRemedy("quantity")}.`;
}
