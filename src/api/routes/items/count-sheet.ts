/** Exports a count sheet: staff fill in its column `counted` at the shelves, and import it as a count. */

import { formatMoment } from "../../../imports/interpret/columns/exported-item.ts";
import { countSheetHeadings } from "../../../imports/interpret/columns/quantity-meaning.ts";
import { defaultLocation, onHand, stockAt, stockByLocation } from "../../../market/items/item-stock.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { byteOrderMark, type CsvStyle, csvLineFormatter } from "../../http/exports/csv-table.ts";
import type { TableReads } from "../../http/exports/table-reads.ts";
import { parameter, queryBoolean } from "../../http/schemas/url.ts";

export const countSheetParameter = parameter(
  "With `format=csv`: exports a count sheet, with the columns `sku`, `name`, `location`, an empty `counted`, `on hand at export` and `moment of export`. Fill it in, and import it with `job=count`.",
  queryBoolean,
);

/** An item that was never stocked is listed at `default`, so that units which are found can be entered. */
function countedLocations(item: ItemRow): readonly string[] {
  if (item.links?.hasNoStock) return [];
  const stocked = stockByLocation(item).map(({ location }) => location);
  return stocked.length > 0 ? stocked : [defaultLocation];
}

export async function* countSheet(
  reads: TableReads,
  style: CsvStyle,
  market: string,
): AsyncGenerator<string, void> {
  const formatLine = csvLineFormatter(0, style);
  const moment = formatMoment(market, reads.position);
  const linesOf = (item: ItemRow): readonly string[] =>
    countedLocations(item).map((location) =>
      formatLine([item.sku, item.name, location, undefined, onHand(stockAt(item, location)), moment]),
    );
  yield byteOrderMark + formatLine(countSheetHeadings);
  for await (const items of reads.items()) yield items.flatMap(linesOf).join("");
}
