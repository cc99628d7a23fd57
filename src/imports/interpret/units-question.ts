/** Asks whether the quantities of a delivery note or a count sheet are the single units on the shelf. */

import { foldName } from "../../market/values/names.ts";
import { cellText } from "../cells/cell-text.ts";
import { readInteger } from "../cells/numbers.ts";
import { type Finding, finding, quoteList } from "../findings/finding.ts";
import { addsToStock } from "../findings/job.ts";
import { dataRecords } from "../read/data-records.ts";
import { saysDelivered, saysPacks, saysUndelivered } from "./columns/stock-headings.ts";
import { itemText } from "./stock-rows.ts";
import { type ItemFileOptions, type ItemTable, isExport, quantityColumnIndexes } from "./table-header.ts";

/** The question names the first row with each kind of doubt. */
export async function unitsQuestion(
  table: ItemTable,
  options: ItemFileOptions,
): Promise<Finding | undefined> {
  const { job, hasLocations } = options;
  const { omittedLines: hiddenLines, ...header } = table.header;
  const { headings, columns, mapping, titles } = header;
  const [isDelivery, [unitIndex = -1] = []] = [addsToStock(job), mapping.byField.get("unit")];
  if (isExport(header) || !(isDelivery || hiddenLines || unitIndex >= 0)) return undefined;
  const indexes = quantityColumnIndexes(header);
  const used = new Set([...indexes, ...columns.values()]);
  // Beside `Qty Received`, a status such as `backorder` is about the rest of the order.
  const hasStatuses = !indexes.some((i) => saysDelivered(headings[i] ?? ""));
  const doubts: { packs?: string; undelivered?: string; hidden?: string } = {};
  const [visibleStocks, hiddenLineByStock] = [new Set<string>(), new Map<string, number>()];
  let title = titles.find(saysUndelivered);
  for await (const { line, cells } of dataRecords({ ...table, header })) {
    // A row with a single cell is the title of all rows below it.
    if (cells.filter(Boolean).length === 1) title ??= cells.find(saysUndelivered);
    const item = itemText(cells, header);
    if (item === "" || !indexes.some((i) => cells[i])) continue;
    const hasUnits = indexes.some((i) => readInteger(cells[i] ?? "") !== 0);
    if (!isDelivery && hiddenLines) {
      const location = (hasLocations && cells[columns.get("location") ?? -1]) || "";
      const stock = [item, location].map((cell) => foldName(cellText(cell))).join("\n");
      if (!hiddenLines.has(line)) visibleStocks.add(stock);
      else if (hasUnits) hiddenLineByStock.set(stock, line);
      if (visibleStocks.has(stock) && hiddenLineByStock.has(stock))
        doubts.hidden ??= `The units in the hidden line ${hiddenLineByStock.get(stock)} would be lost, because the item's visible rows replace all of its bins. To keep the units of such rows, unhide all rows of the counted items.`;
    }
    if (!hasUnits || hiddenLines?.has(line)) continue;
    const unit = cells[unitIndex];
    if (unit && saysPacks(unit))
      doubts.packs ??= `Line ${line} has the unit ${quoteList([unit])}. If you sell the contents singly, write the single units in all such rows.`;
    const status =
      isDelivery && (title ?? cells.find((cell, i) => hasStatuses && !used.has(i) && saysUndelivered(cell)));
    if (status)
      doubts.undelivered ??= `Line ${line} is listed as ${quoteList([status])}. In all such rows, leave only the units that arrived and can be sold.`;
  }
  const sentences = Object.values(doubts).join(" ");
  if (sentences === "") return undefined;
  const question = finding.doubtfulUnits`${sentences} Or are the quantities right as they are?`;
  return question.at(header.line).asking("units", { confirm: "Yes, read them as they are" });
}
