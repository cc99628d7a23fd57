/**
 * Tells whether a column such as `Amount` or `Total` in a delivery note holds money instead of units:
 *
 *     Name   Qty   Price   Amount
 *     Mug    7     4       28
 *
 * `Qty` and `Amount` are both *candidates* for the quantity. A candidate with a heading like `Amount` is a *suspect*,
 * unless the import has already taken it for the quantity. In a table with a price column, either of these shows money:
 * - Line totals: every cell is the row's price times a candidate that is no suspect, as 28 is 4 times 7.
 * - Decimals: some cell is a fraction (7.50), or has two decimals (12.00) while another candidate's cell has not (3).
 */

import { cellText } from "../cells/cell-text.ts";
import { readNumber, stripNumberFormatting } from "../cells/numbers.ts";
import { isAmountHeading, isPriceHeading, suggestsQuantity } from "./columns/stock-headings.ts";
import { quantityColumnIndexes, type TableHeader } from "./table-header.ts";

/** Bounds the work for each row. */
const priceColumnsMax = 16;

/**
 * Reads a cell as an amount in any currency, or as 0 if it is not a number. The amount is only compared, and never
 * imported. So the file's decimal mark is not consulted: an ambiguous `1.250` is read with a decimal point.
 */
function moneyIn(cell = ""): number {
  // This is more decimal places than any currency has, because a price per piece may have fractions of a cent.
  const decimals = 6;
  const amount = readNumber(stripNumberFormatting(cellText(cell)).number, { mark: ".", decimals });
  return typeof amount === "number" ? amount / 10 ** decimals : 0;
}

/** A candidate is usually one column. */
interface Candidate {
  readonly heading: string;
  readonly columnIndexes: readonly number[];
}

export class MoneyColumnDetector {
  readonly #candidates: readonly Candidate[];
  readonly #suspects: readonly Candidate[];
  readonly #priceIndexes: readonly number[];
  /** The suspects that have shown the sign "decimals" in some row. */
  readonly #withDecimals = new Set<Candidate>();
  /** The suspects that have equaled price times quantity in every row so far. */
  readonly #lineTotals: Set<Candidate>;

  constructor(header: TableHeader, candidates: readonly Candidate[]) {
    this.#candidates = candidates;
    this.#suspects = candidates.filter(
      ({ heading, columnIndexes }) =>
        isAmountHeading(heading) &&
        !suggestsQuantity(heading) &&
        columnIndexes[0] !== quantityColumnIndexes(header)[0],
    );
    this.#priceIndexes = header.headings
      .flatMap((one, i) => (isPriceHeading(one) ? i : []))
      .slice(0, priceColumnsMax);
    this.#lineTotals = new Set(this.#suspects);
  }

  /** `unitsInRow` has each candidate's number in this row, or `NaN` if the candidate has no single number there. */
  addRow(cells: readonly string[], unitsInRow: (candidate: Candidate) => number): void {
    const cellOf = ({ columnIndexes }: Candidate): string => cells[columnIndexes[0] ?? -1] ?? "";
    const hasTwoDecimals = (one: Candidate): boolean => /[.,]\d\d$/.test(cellOf(one));
    for (const suspect of this.#suspects) {
      const amount = moneyIn(cellOf(suspect));
      if (!Number.isInteger(amount) || (hasTwoDecimals(suspect) && !this.#candidates.every(hasTwoDecimals)))
        this.#withDecimals.add(suspect);
      const isLineTotalAt = (price: number): boolean =>
        this.#candidates.some(
          (other) => !this.#suspects.includes(other) && Math.abs(price * unitsInRow(other) - amount) < 0.01,
        );
      const isLineTotal = this.#priceIndexes.some((i) => isLineTotalAt(moneyIn(cells[i])));
      if (!isLineTotal) this.#lineTotals.delete(suspect);
    }
  }

  /** Call this after the last row. */
  holdsMoney(candidate: Candidate): boolean {
    const hasPrices = this.#priceIndexes.length > 0;
    return this.#lineTotals.has(candidate) || (hasPrices && this.#withDecimals.has(candidate));
  }
}
