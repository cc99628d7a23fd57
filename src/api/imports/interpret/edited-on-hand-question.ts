/**
 * Asks which column has the counted units, if staff have used Bazaar's export as the sheet for a stock count.
 *
 * The export has two columns of stock. `quantity` leaves out the *committed* units, which are sold but not shipped.
 * `on hand read-only` includes those units. The import normally reads `quantity`. But staff may have typed their count
 * under `on hand read-only`, or left that cell unchanged because it was right.
 */

import { defaultLocation } from "../../../market/items/item-stock.ts";
import { sum } from "../../../market/money/allocation/line-shares.ts";
import { readInteger } from "../cells/numbers.ts";
import { type Finding, finding, phrase } from "../findings/finding.ts";
import { dataRecords } from "../read/data-records.ts";
import type { FoundTable } from "../read/found-table.ts";
import { adviceIfImportWasWrong } from "../read/hidden-parts.ts";
import { parseExportedCell } from "./columns/exported-item.ts";
import type { readOnlyStockHeadings } from "./columns/quantity-meaning.ts";
import type { QuantityCandidate } from "./quantity-candidates.ts";
import { candidateName } from "./quantity-question.ts";
import type { TableHeader } from "./table-header.ts";

/**
 * Returns the question, or `undefined` if no row leaves a doubt. `chosen` has the columns that the import would read as
 * the quantity: a single column, or one column for each location.
 */
export async function editedOnHandQuestion(
  table: FoundTable<TableHeader>,
  chosen: QuantityCandidate,
): Promise<Finding | undefined> {
  const { header } = table;
  const { headings, columns, perLocationColumns } = header;
  const indexOf = (heading: (typeof readOnlyStockHeadings)[number]): number => headings.indexOf(heading);
  const [committedIndex, onHandIndex] = [indexOf("committed read-only"), indexOf("on hand read-only")];
  if (onHandIndex < 0 || chosen.columnIndexes.includes(onHandIndex)) return undefined;
  // The location of each chosen column.
  const locations = chosen.columnIndexes.map(
    (i) => perLocationColumns.find(({ columnIndex }) => columnIndex === i)?.name ?? defaultLocation,
  );
  let firstAmbiguousLine: number | undefined;
  for await (const record of dataRecords(table)) {
    // A column that the file lacks has no index, or the index -1. It reads like an empty cell.
    const units = (columnIndex = -1): number | undefined => readInteger(record.cells[columnIndex] ?? "");
    // The cell `as exported` records the quantities at the time of the export. If a row lacks that cell, no edit can be
    // detected, so the row's current quantities are taken as the exported ones.
    const exported = parseExportedCell(record.cells[columns.get("exported") ?? -1] ?? "");
    const exportedQuantities = locations.map(
      (location, i) => exported?.stockAt(location).quantity ?? units(chosen.columnIndexes[i]) ?? 0,
    );
    const isUnedited = chosen.columnIndexes.every(
      (columnIndex, i) => (units(columnIndex) ?? 0) === exportedQuantities[i],
    );
    // Suppose that the export had the quantity 7 and 3 committed units, and so 10 on hand.
    // - If staff have edited the quantity, the new quantity is the count, provided that on hand is still 10.
    // - If the quantity is still 7, staff may have counted 7, or counted 10 and left on hand as it was. The count is
    //   clear only if on hand is 7 too.
    const unambiguousOnHand = sum(exportedQuantities) + (isUnedited ? 0 : (units(committedIndex) ?? 0));
    const onHand = units(onHandIndex);
    if (onHand !== undefined && onHand !== unambiguousOnHand) firstAmbiguousLine ??= record.line;
  }
  if (firstAmbiguousLine === undefined) return undefined;
  const heading = headings[onHandIndex] ?? "";
  const choices = [
    { answer: `quantity=${candidateName(chosen, header)}`, label: "The quantities are the count" },
  ];
  // `on hand read-only` is the sum over all locations, so it can be the count only if there is a single location.
  if (perLocationColumns.length === 0)
    choices.unshift({ answer: `quantity=${heading}`, label: `${heading} is the count` });
  const differs = phrase`The column ${{ heading }} differs from the quantities, which leave out held and committed units.`;
  return finding.editedOnHand`${differs} Which has the units that were counted? If neither does, fill in a count sheet.`.with(
    {
      line: firstAmbiguousLine,
      choices,
      warningIfNotAsked: phrase`${differs} This import ignores that column. ${adviceIfImportWasWrong.count}`,
    },
  );
}
