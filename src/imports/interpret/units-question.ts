/**
 * Asks the user to confirm the quantities of an imported delivery note or count sheet, if other cells suggest that they
 * are not the single units on the shelf. There are three kinds of doubt:
 *
 * - `packs`: a row has a unit of measure such as `box`.
 * - `undelivered`: a row of a delivery has a status such as `backorder`, or stands below a title with such a word.
 * - `hidden`: a count has both visible and hidden rows for one item, such as one row for each shelf (or *bin*). The
 *   import skips the hidden rows, and the visible rows replace the item's whole stock, so the hidden units would be
 *   lost.
 */

import { foldName } from "../../market/values/names.ts";
import { cellText } from "../cells/cell-text.ts";
import { readInteger } from "../cells/numbers.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { addsToStock, type Job, replacesStock } from "../findings/job.ts";
import { quoteList } from "../findings/quote-cell-text.ts";
import { dataRecords } from "../read/data-records.ts";
import type { FoundTable } from "../read/found-table.ts";
import { saysDelivered, saysPacks, saysUndelivered } from "./columns/stock-headings.ts";
import { isItemRow, itemText } from "./stock-rows.ts";
import { isExport, quantityColumnIndexes, type TableHeader } from "./table-header.ts";

const adviceByDoubt = {
  packs: "If you sell the contents singly, write the single units in all such rows.",
  undelivered: "In all such rows, leave only the units that arrived and can be sold.",
  hidden: "To keep the units of such rows, unhide all rows of the counted items.",
} as const;

/**
 * Returns one question that names the first row with each kind of doubt, or `undefined` if there is no doubt.
 * The file's location column is used only if the market
 * `hasLocations`.
 */
export async function unitsQuestion(
  table: FoundTable<TableHeader>,
  { job, hasLocations }: { readonly job: Job; readonly hasLocations?: boolean },
): Promise<Finding | undefined> {
  const { header } = table;
  // An export of Bazaar or a shop platform states the stock in the units in which it is sold.
  if (isExport(header)) return undefined;
  // This pass must also see the hidden rows that the import leaves out.
  const { omittedLines: hiddenLines, ...headerWithAllRows } = header;
  const { headings, columns } = header;
  const quantityIndexes = quantityColumnIndexes(header);
  const usedIndexes = new Set([...quantityIndexes, ...columns.values()]);
  const unitOfMeasureIndexes = new Set(header.mapping.byField.get("unit"));
  // A delivery's status cells are checked, unless the quantity has a heading such as `Qty Received`. Those units have
  // arrived, and a status such as `backorder` is then about the rest of the order.
  const checksStatusCells =
    addsToStock(job) && !quantityIndexes.some((i) => saysDelivered(headings[i] ?? ""));
  // For each kind of doubt, the sentence that describes the first row with that doubt.
  const doubts: Partial<Record<keyof typeof adviceByDoubt, string>> = {};
  // A "stock" is one item at one location.
  const visibleStocks = new Set<string>();
  const hiddenLineByStock = new Map<string, number>();
  // The first title such as `Backorder` applies to all later rows. `header.titles` are the cells above the headings.
  let undeliveredTitle = header.titles.find(saysUndelivered);
  for await (const { line, cells } of dataRecords({ ...table, header: headerWithAllRows })) {
    // A row with a single cell is the title of the rows below it.
    if (cells.filter(Boolean).length === 1) undeliveredTitle ??= cells.find(saysUndelivered);
    if (!isItemRow(cells, header) || !quantityIndexes.some((i) => cells[i])) continue;
    const hasUnits = quantityIndexes.some((i) => readInteger(cells[i] ?? "") !== 0);
    if (replacesStock(job) && hiddenLines) {
      const locationIndex = hasLocations ? columns.get("location") : undefined;
      const location = locationIndex === undefined ? "" : (cells[locationIndex] ?? "");
      const stock = [itemText(cells, header), location].map((cell) => foldName(cellText(cell))).join("\n");
      if (!hiddenLines.has(line)) visibleStocks.add(stock);
      else if (hasUnits) hiddenLineByStock.set(stock, line);
      if (visibleStocks.has(stock) && hiddenLineByStock.has(stock))
        doubts.hidden ??= `The units in the hidden line ${hiddenLineByStock.get(stock)} would be lost, because the item's visible rows replace all of its bins.`;
    }
    if (!hasUnits || hiddenLines?.has(line)) continue;
    const pack = cells.find((cell, i) => unitOfMeasureIndexes.has(i) && saysPacks(cell));
    if (pack) doubts.packs ??= `Line ${line} has the unit ${quoteList([pack])}.`;
    const status =
      undeliveredTitle ??
      cells.find((cell, i) => checksStatusCells && !usedIndexes.has(i) && saysUndelivered(cell));
    if (addsToStock(job) && status)
      doubts.undelivered ??= `Line ${line} is listed as ${quoteList([status])}.`;
  }
  const kinds = Object.keys(doubts) as (keyof typeof adviceByDoubt)[];
  if (kinds.length === 0) return undefined;
  return finding.doubtfulUnits`${kinds.map((kind) => `${doubts[kind]} ${adviceByDoubt[kind]}`).join(" ")} Or are the quantities right as they are?`
    .at(header.line)
    .with({
      choices: [{ answer: "units=confirm", label: "Yes, read them as they are" }],
    });
}
