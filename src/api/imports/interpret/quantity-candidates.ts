/**
 * Adds up and compares the *candidates* in an imported delivery note or count sheet: the columns that could hold the
 * quantity. The user is asked to pick one if they differ. For example:
 *
 *     Name   Qty   Shipped   Price   Amount
 *     Mug    10    7         4       28
 *     Cup    4     4         2       8
 *
 * Of the candidates `Qty`, `Shipped` and `Amount`, the last is dropped, because it is price times `Shipped` and so
 * holds money. The result has `Qty` with 14 units and `Shipped` with 11, and says that the two do not agree.
 */

import { cellText } from "../cells/cell-text.ts";
import { type DecimalMark, readInteger, readNumber } from "../cells/numbers.ts";
import { addsToStock, type Job } from "../findings/job.ts";
import { dataRecords } from "../read/data-records.ts";
import type { FoundTable } from "../read/found-table.ts";
import type { UserColumnMapping } from "./columns/user-column-mapping.ts";
import { discardWarning } from "./item-names.ts";
import { MoneyColumnDetector } from "./money-columns.ts";
import type { CellByHeading } from "./shops/shop-format.ts";
import { isItemRow } from "./stock-rows.ts";
import type { TableHeader } from "./table-header.ts";

export interface QuantityCandidate {
  /** Usually one column. All per-location columns, such as `quantity @ north`, together form one candidate. */
  readonly columnIndexes: readonly number[];
  readonly heading: string;
  /** Describes how a shop platform's format calculates the quantity. Set only if the result differs from the column. */
  calculatedAs?: string;
  /** The sum over all rows. */
  units: number;
  /** The part of `units` that is in hidden rows. Undefined if those rows have nothing in this column. */
  hiddenUnits?: number;
  /** The candidates that have the same values as this candidate in every row. The list includes this candidate. */
  agreesWith: readonly QuantityCandidate[];
}

/** The most candidates that are compared. This bounds the work for each row, and the choices offered to the user. */
export const candidatesMax = 16;

export interface ComparisonOptions {
  readonly job: Job;
  readonly decimalMark?: DecimalMark;
  /** The columns that the user has explicitly assigned to item fields. */
  readonly userColumnMapping?: UserColumnMapping;
}

/** Adds up and compares the first `candidatesMax` candidates, and returns those that do not hold money. */
export async function compareCandidates(
  table: FoundTable<TableHeader>,
  candidateColumns: readonly (readonly number[])[],
  { job, decimalMark, userColumnMapping }: ComparisonOptions,
): Promise<readonly QuantityCandidate[]> {
  const { header, sheet } = table;
  const { headings } = header;
  const candidates = candidateColumns.slice(0, candidatesMax).map((columnIndexes): QuantityCandidate => {
    const [first] = columnIndexes;
    const heading = first === undefined ? "" : (headings[first] ?? "");
    return { columnIndexes, heading, units: 0, agreesWith: [] };
  });
  // All candidates agree at first. Each row then removes those that have a different value in that row.
  for (const candidate of candidates) candidate.agreesWith = candidates;
  const moneyDetector = new MoneyColumnDetector(header, candidates);
  // In a delivery, a blank cell equals 0. In a count they differ: 0 empties the stock, and a blank leaves it alone.
  const blankValue = addsToStock(job) ? 0 : "";
  // A cell that is not a number is compared by its text.
  const cellValue = (cell: string | undefined): number | string =>
    cell ? (unitsIn(cell, decimalMark) ?? cell) : blankValue;
  const isChosenByUser = userColumnMapping?.has("quantity");

  for await (const { line, cells } of dataRecords(table)) {
    if (!isItemRow(cells, header)) continue;
    // Each candidate's cells in this row, as one text that can be compared.
    const valueInRow = new Map<object, string>();
    for (const candidate of candidates) {
      const { columnIndexes } = candidate;
      const values = columnIndexes.map((i) => cellValue(cells[i]));
      valueInRow.set(candidate, values.join());

      // The totals show what would be imported, so they follow a shop platform's calculation where that applies.
      const unitsInCells = sumOfPositive(values);
      const calculated = isChosenByUser ? undefined : calculatedUnits(header, cells, columnIndexes[0]);
      const units = Math.max(calculated ?? unitsInCells, 0);
      if (units !== unitsInCells) candidate.calculatedAs = header.shop?.format.quantityCalculationLabel ?? "";
      candidate.units += units;
      if (sheet?.hiddenLines.has(line) && columnIndexes.some((i) => cells[i]))
        candidate.hiddenUnits = (candidate.hiddenUnits ?? 0) + units;
    }
    for (const candidate of candidates)
      candidate.agreesWith = candidate.agreesWith.filter(
        (other) => valueInRow.get(other) === valueInRow.get(candidate),
      );
    moneyDetector.addRow(cells, (candidate) => Number(valueInRow.get(candidate)));
  }
  return candidates.filter((candidate) => !moneyDetector.holdsMoney(candidate));
}

const sumOfPositive = (values: readonly (number | string)[]): number =>
  values.reduce<number>((sum, value) => sum + (typeof value === "number" ? Math.max(value, 0) : 0), 0);

/**
 * Reads a cell as an integer, or returns `undefined`. It is more lenient than an import, because a column with `6 pcs`
 * or `-1` could be the quantity too. Only the first 100 characters of the cell are read.
 */
export function unitsIn(cell: string, mark: DecimalMark = "."): number | undefined {
  const text = cellText(cell.slice(0, 100));
  // Splits `-6 pcs` into the sign and the number, and drops the rest. A text of any other form is tried as a whole.
  const [, sign, number = text] = /^(-?)(\d[\d.,]*)(?: ?\p{L}+\.?| \D.*)?$/u.exec(text) ?? [];
  const units = readInteger(number) ?? readNumber(number, { mark, decimals: 0 });
  // If the text is not a number, `readNumber` returns the reason as a string.
  if (typeof units === "string") return undefined;
  return sign ? -units : units;
}

/**
 * Some shop platforms' formats calculate a row's quantity from several cells. Returns that quantity, which replaces the
 * cell at `columnIndex`. Returns `undefined` if the format calculates nothing, or this is not its quantity column.
 */
function calculatedUnits(
  { shop, columns }: TableHeader,
  cells: readonly string[],
  columnIndex: number | undefined,
): number | undefined {
  if (shop?.format.quantityCalculationLabel === undefined) return undefined;
  if (columnIndex === undefined || columnIndex !== columns.get("quantity")) return undefined;
  const cellAt = (i: number | undefined): string => cellText(i === undefined ? "" : (cells[i] ?? ""));
  const cellUnder: CellByHeading = (...headings) =>
    cellAt(headings.map(shop.columnIndexOf).find((i) => i !== undefined));
  const calculate = shop.format.cellConverters?.quantity;
  return unitsIn(calculate?.(cellAt(columnIndex), cellUnder, discardWarning) ?? "");
}
