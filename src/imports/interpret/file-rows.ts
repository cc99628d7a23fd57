/**
 * Converts each record (the raw cells of one line) of an imported table to an item row, a skipped row, or a `Finding`
 * that says what is wrong. The import then matches the rows to the market's items.
 */

import { exceedsNameLength } from "../../market/values/names.ts";
import { formulaProblem } from "../cells/cell-text.ts";
import { totalNamePattern } from "../cells/total-words.ts";
import { Finding, finding } from "../findings/finding.ts";
import type { WarningCollector } from "../findings/warning-collector.ts";
import { recordProblem } from "../read/data-records.ts";
import type { TableRecord } from "../read/table-records.ts";
import type { FieldTexts } from "./columns/item-fields.ts";
import { type ItemFileRow, type RowCells, rowQuantities } from "./columns/item-row.ts";
import { readItemRow } from "./columns/read-item-row.ts";
import type { RowFormat } from "./columns/row-numbers.ts";
import type { ShopRowConverter } from "./shop-rows.ts";
import type { NonItemDetector, StockDetailsReader } from "./stock-rows.ts";
import type { TableHeader } from "./table-header.ts";

/** A row that does not describe an item. One of the import's warnings says why it was skipped. */
export interface SkippedRow {
  readonly line: number;
  readonly isSkipped: true;
}

export type FileRow = ItemFileRow | SkippedRow | Finding;

/** Picks a record's cells by item field, and those of the per-location quantity columns. */
export function pickCells(record: readonly string[], header: TableHeader): RowCells {
  const cells: FieldTexts = {};
  for (const [field, index] of header.columns) cells[field] = record[index] ?? "";
  const locationCells = header.perLocationColumns.map(({ name, columnIndex }) => ({
    location: name,
    cell: record[columnIndex] ?? "",
  }));
  return { cells, locationCells };
}

export interface ReadContext {
  readonly header: TableHeader;
  readonly rowFormat: RowFormat;
  /** The column `Product ID`, if the skus are under a heading such as `Product Code/SKU`. */
  readonly productIdIndex: number | undefined;
  /**
   * `read` converts a record's cells to those of Bazaar's own columns, by the rules of a shop platform's export or of a
   * generic table. `columnIndexesRead` are the columns that it has looked at, besides those of the item fields.
   */
  readonly converter: Pick<ShopRowConverter, "read" | "columnIndexesRead">;
  readonly warnings: WarningCollector;
  /**
   * Whether the user wants to skip the rows whose items the market lacks. A row with an invalid value is then still
   * yielded, because its error does not matter if the row is later skipped.
   */
  readonly skipUnknown: boolean;
  /**
   * Detects the rows that are not items. For a remark or a correct total, it returns a reason to skip the row. For a
   * wrong total, it returns a finding. It is set only for a delivery note or count sheet that is not a shop's export.
   */
  readonly nonItemDetector: NonItemDetector | undefined;
  /** Reads a row's shelf, its unit of measure, and all cells that name its item. Set only if the file changes stock. */
  readonly stockDetailsReader: StockDetailsReader | undefined;
}

/** Yields the parsed rows. A row named `Total` whose quantity or price is the sum of the rows above is an error. */
export async function* readRows(
  records: AsyncIterable<TableRecord>,
  context: ReadContext,
): AsyncIterable<FileRow> {
  const sums = { priceMinor: 0, quantity: 0 };
  for await (const record of records) {
    const { line } = record;
    const row = readRecord(record, context);
    if (row === undefined) continue;
    if (row instanceof Finding || "isSkipped" in row) {
      yield row instanceof Finding ? row.at(line) : row;
      continue;
    }
    // One quantity per row suffices to recognize a total.
    const quantity = rowQuantities(row)[0]?.quantity;
    const { name = "", sku = "", priceMinor } = row;
    const isSum = quantity === sums.quantity || priceMinor === sums.priceMinor;
    if (totalNamePattern.test(name + sku) && isSum) {
      yield finding.totalRow`${{ name: name + sku }} is the sum of the rows above, not an item. Delete this row.`.at(
        line,
      );
      continue;
    }
    sums.priceMinor += priceMinor ?? 0;
    sums.quantity += quantity ?? 0;
    yield context.stockDetailsReader ? { ...row, ...context.stockDetailsReader(record.cells) } : row;
  }
}

/** Parses a record, or returns a finding. Returns `undefined` for a row without item data. */
function readRecord(
  record: TableRecord,
  { header, rowFormat, converter, warnings, skipUnknown, nonItemDetector, productIdIndex }: ReadContext,
): ItemFileRow | SkippedRow | Finding | undefined {
  const { line, cells } = record;
  const malformed = recordProblem(record, header);
  if (malformed !== undefined) return malformed;
  const warn = (warning: Finding): void => warnings.add(line, warning);
  const nonItem = nonItemDetector?.(cells);
  if (nonItem instanceof Finding) return nonItem;
  const converted = nonItem ?? converter.read(cells, pickCells(cells, header), warn);
  if ("skipReason" in converted) {
    warn(finding.skippedRow`The row is skipped, because ${converted.skipReason}.`);
    return { line, isSkipped: true };
  }
  const row = converted.problem ?? readItemRow(line, converted, rowFormat, warn);
  if (row instanceof Finding) return row;
  if (row === undefined) return unnamedRowProblem(cells, nonItemDetector !== undefined);
  // A row is invalid if a value could not be parsed, or if a cell that the import reads has a formula's error.
  let valueProblem = row.unreadableCell;
  for (const index of [...header.columns.values(), ...converter.columnIndexesRead])
    valueProblem ??= formulaProblem(header.headings[index] ?? "", cells[index] ?? "")?.at(line);
  if (valueProblem) return skipUnknown ? { ...row, unreadableCell: valueProblem } : valueProblem;
  if (productIdIndex === undefined) return row;
  // Bazaar 0.3 stored the cell under `Product ID` as the sku, so an existing item may have this cell as its sku.
  const productIdCell = cells[productIdIndex] ?? "";
  return productIdCell === "" || exceedsNameLength(productIdCell) ? row : { ...row, productIdCell };
}

/**
 * Refuses a row that names no item but has a number. Without a number the row is harmless: it might merely give each
 * column's unit of measure, for example. `mayBeTotal` is set for a delivery note or count sheet that is not a shop's
 * export.
 */
function unnamedRowProblem(cells: readonly string[], mayBeTotal: boolean): Finding | undefined {
  if (!cells.some((cell) => /\d/.test(cell))) return undefined;
  return mayBeTotal
    ? finding.malformedRow`The row has a quantity, but no item. Fill in its sku. If the row is only a total, delete it.`
    : finding.malformedRow`The row has neither a name nor a sku. Add one, or delete the row.`;
}
