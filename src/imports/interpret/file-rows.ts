/** Turns each record of a table into an item's row, a skipped row, or a `Finding` that says what is wrong. */

import { defaultLocation } from "../../market/items/item-stock.ts";
import { exceedsNameLength } from "../../market/values/names.ts";
import { formulaProblem } from "../cells/cell-text.ts";
import type { DecimalMark } from "../cells/numbers.ts";
import type { TableRecord } from "../cells/table-records.ts";
import { totalNamePattern } from "../cells/total-words.ts";
import { Finding, finding } from "../findings/finding.ts";
import type { WarningCollector } from "../findings/finding-list.ts";
import { addsToStock, changesOnlyStock } from "../findings/job.ts";
import { recordProblem } from "../read/data-records.ts";
import { type ItemFileRow, rowQuantities } from "./columns/item-row.ts";
import { type RowFormat, readItemRow } from "./columns/read-item-row.ts";
import { itemRecords } from "./number-columns.ts";
import type { RowConverter } from "./row-converter.ts";
import { createStockDetailsReader, createTotalsCheck } from "./stock-rows.ts";
import { type ItemFileOptions, type ItemTable, isOwnExport } from "./table-header.ts";

/** A warning says why a row is skipped. */
export type FileRow = ItemFileRow | { readonly line: number; readonly isSkipped: true } | Finding;

export async function* readRows(
  table: ItemTable,
  converter: RowConverter,
  warnings: WarningCollector,
  options: ItemFileOptions & { readonly mark: DecimalMark; readonly addsUpRows: boolean },
): AsyncIterable<FileRow> {
  const [{ header }, { job, addsUpRows }] = [table, options];
  const format: RowFormat = {
    ...options,
    location: options.location ?? defaultLocation,
    allowsNegativeStocks: !addsUpRows && !isOwnExport(header),
    requiresNumbers: addsUpRows,
    roundsPrices: header.shop?.format.roundsPrices === true,
  };
  const checkTotal =
    changesOnlyStock(job) && !header.shop ? createTotalsCheck(header, addsToStock(job)) : undefined;
  const readDetails =
    job.kind === "edit" || isOwnExport(header) ? undefined : createStockDetailsReader(header, options);
  const sums = { priceMinor: 0, quantity: 0 };

  function readRecord(record: TableRecord): FileRow | undefined {
    const { line, cells } = record;
    const warn = (warning: Finding): void => warnings.add(line, warning);
    const converted = recordProblem(record, header) ?? checkTotal?.(cells) ?? converter.convert(record, warn);
    if (typeof converted === "string") {
      warn(finding.skippedRow`The row is skipped, because ${converted}.`);
      return { line, isSkipped: true };
    }
    const row = converted instanceof Finding ? converted : readItemRow(line, converted, format, warn);
    if (row instanceof Finding) return row;
    // A row without an item or a number is harmless. It may give each column's unit of measure.
    if (row === undefined && !cells.some((cell) => /\d/.test(cell))) return undefined;
    if (row === undefined)
      return checkTotal
        ? finding.malformedRow`The row has a quantity, but no item. Fill in its sku. If the row is only a total, delete it.`
        : finding.malformedRow`The row has neither a name nor a sku. Add one, or delete the row.`;
    let { unreadableCell } = row;
    for (const index of [...header.columns.values(), ...converter.indexesRead])
      unreadableCell ??= formulaProblem(header.headings[index] ?? "", cells[index] ?? "")?.at(line);
    if (unreadableCell && !options.skipUnknown) return unreadableCell;
    const [{ name = "", sku = "", priceMinor }, quantity] = [row, rowQuantities(row)[0]?.quantity];
    if ((quantity === sums.quantity || priceMinor === sums.priceMinor) && totalNamePattern.test(name + sku))
      return finding.totalRow`${{ name: name + sku }} is the sum of the rows above, not an item. Delete this row.`;
    sums.priceMinor += priceMinor ?? 0;
    sums.quantity += quantity ?? 0;
    const productIdCell = cells[header.productIdIndex ?? -1];
    const id = productIdCell && !exceedsNameLength(productIdCell) && { productIdCell };
    return Object.assign(row, unreadableCell && { unreadableCell }, id || {}, readDetails?.(cells, row));
  }

  for await (const record of itemRecords(table)) {
    const row = readRecord(record);
    if (row !== undefined) yield row instanceof Finding ? row.at(record.line) : row;
  }
}
