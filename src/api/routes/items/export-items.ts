/** Exports all items as CSV, which can be edited and imported again, or as JSON Lines. */

import { formatExportedCell } from "../../../imports/interpret/columns/exported-item.ts";
import { canonicalHeading, type ItemField } from "../../../imports/interpret/columns/item-fields.ts";
import { formatLinkCell, linkColumns } from "../../../imports/interpret/columns/link-columns.ts";
import { readOnlyStockHeadings } from "../../../imports/interpret/columns/quantity-meaning.ts";
import { formatLocationHeading } from "../../../imports/interpret/columns/store-columns.ts";
import { fixedSaleTermColumns, formatSaleTermCell } from "../../../imports/interpret/columns/term-columns.ts";
import { boolean } from "../../../lib/codec.ts";
import { defaultLocation, onHand, stockAt } from "../../../market/items/item-stock.ts";
import { optionalColumnTerms } from "../../../market/items/term-declarations.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { byteOrderMark, type Cell, type CsvStyle, csvLineFormatter } from "../../http/exports/csv-table.ts";
import type { TableTextGenerator } from "../../http/exports/export-table.ts";

const columnHeadings = (columns: readonly ItemField[]): readonly string[] =>
  columns.map((column) => canonicalHeading(column));

/**
 * Returns the CSV cell for an item's quantity at a location. It is empty if the item was never stocked there, or has no
 * stock of its own.
 */
function quantityCell(item: ItemRow, location: string): Cell {
  if (location === defaultLocation) return item.links?.hasNoStock ? undefined : stockAt(item).quantity;
  return item.places?.find((place) => place.location === location)?.quantity;
}

export async function* exportItems(
  ...[reads, renderer, { format, decimal }, market]: Parameters<TableTextGenerator<Pick<CsvStyle, "decimal">>>
): AsyncGenerator<string, void> {
  if (format === "jsonl") {
    for await (const items of reads.items()) yield items.map((item) => `${renderer.item(item)}\n`).join("");
    return;
  }
  const [all, [hasLinks], isNeeded] = await Promise.all([
    reads.locations(),
    reads.readFeatureRows({ kind: "has-links" }, boolean),
    reads.readFeatureRows({ kind: "export-columns" }, boolean),
  ]);
  const locations = all.length > 1 ? all.map(({ name }) => name) : [defaultLocation];
  const shownTerms = [...fixedSaleTermColumns, ...optionalColumnTerms.filter((_, i) => isNeeded[i])];
  const requiresShipping = shownTerms.includes("requiresShipping");
  const links = hasLinks ? linkColumns : [];
  const formatCsvLine = csvLineFormatter(renderer.digits, { decimal });
  const line = (item: ItemRow): string => {
    const { name, sku, title, topic, priceMinor, terms } = item;
    const cells = [
      ...[name, sku, title, topic, { minor: priceMinor }],
      ...locations.map((location) => quantityCell(item, location)),
      ...(requiresShipping ? [item.committed ?? 0, onHand(item)] : []),
      ...shownTerms.map((column) => formatSaleTermCell(column, terms)),
      ...links.map((column) => formatLinkCell(column, item.links)),
      formatExportedCell(item, market),
    ];
    return formatCsvLine(cells);
  };
  const headings = [
    ...columnHeadings(["name", "sku", "description", "category", "price"]),
    ...(all.length > 1 ? all.map(formatLocationHeading) : columnHeadings(["quantity"])),
    ...(requiresShipping ? readOnlyStockHeadings : []),
    ...columnHeadings([...shownTerms, ...links, "exported"]),
  ];
  yield byteOrderMark + formatCsvLine(headings);
  for await (const items of reads.items()) yield items.map(line).join("");
}
