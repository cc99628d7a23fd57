/** Reads the numbers of one row of an imported item file: its price, its limits and its quantity at each location. */

import { defaultLocation } from "../../../market/items/item-stock.ts";
import { cleanName, foldName } from "../../../market/values/names.ts";
import { restoreFormulas } from "../../cells/formula-text.ts";
import { type DecimalMark, type NumberFormat, readNumber } from "../../cells/numbers.ts";
import { type Finding, finding } from "../../findings/finding.ts";
import type { AddRowWarning } from "../../findings/warning-collector.ts";
import { canonicalHeading, type FieldTexts, type ItemField, numberFields } from "./item-fields.ts";
import { type ItemFileRow, type LocationQuantity, type RowCells, toRowStocks } from "./item-row.ts";

/** How the prices and quantities of one file are read. `decimals` is the currency's number of decimal places. */
export interface RowFormat {
  readonly currency: string;
  readonly decimals: number;
  /** Whether the numbers in text cells have a decimal point or a decimal comma. */
  readonly mark: DecimalMark;
  /** The location for rows that do not name one. */
  readonly location: string;
  /** Whether a negative quantity is read as 0, instead of being an error. Shops record oversold items in this way. */
  readonly allowsNegativeStocks: boolean;
  /** Whether a quantity such as `In stock` or `unlimited` is an error. Otherwise the cell is skipped with a warning. */
  readonly requiresNumbers?: boolean;
  /** Whether a price with more decimals than the currency has is rounded. Otherwise it is an error. */
  readonly roundsPrices: boolean;
}

/** A row's valid numbers by field, with prices in minor units. `invalid` is the error of the first invalid one. */
export type RowNumbers = Partial<Record<ItemField, number>> & { invalid?: Finding };

/** A number, or the reason why a cell has none, such as "is negative". */
type NumberOrReason = number | string;

/** Reads all numbers of a row except its quantities. */
export function readPricesAndLimits(cells: FieldTexts, format: RowFormat, warn: AddRowWarning): RowNumbers {
  const numbers: RowNumbers = {};
  for (const field of numberFields) {
    const cell = cells[field];
    if (!cell || field === "quantity") continue;
    const value =
      field === "price" ? readPrice(cell, format, warn) : readNumberCell(cell, format, { decimals: 0 });
    if (typeof value === "number") numbers[field] = value;
    else numbers.invalid ??= invalidNumberProblem(canonicalHeading(field), cell, value);
  }
  return numbers;
}

/** The maximum number of decimal places that shop platforms store for a price. */
const shopPriceDecimalsMax = 6;

function readPrice(cell: string, format: RowFormat, warn: AddRowWarning): NumberOrReason {
  const price = readNumberCell(cell, format, { decimals: format.decimals, currency: format.currency });
  if (typeof price === "number" || !format.roundsPrices) return price;
  // The price may have failed only because it has too many decimals. So read it again with more decimals, and round it.
  const exact = readNumberCell(cell, format, { decimals: shopPriceDecimalsMax, currency: format.currency });
  if (typeof exact === "string") return price;
  warn(finding.adjustedValue`The price is rounded to ${format.decimals} decimals.`);
  return Math.round(exact / 10 ** (shopPriceDecimalsMax - format.decimals));
}

export const untrackedStockWarning = finding.adjustedValue`The file does not count this stock: it gives no number of units. An existing item keeps its quantity, and a new one starts with 0.`;

const untrackedPattern = /^(?:in[ _]?stock|unlimited|infinite|∞|untracked|not tracked|unbegrenzt|illimité)$/i;
export const notStockedPattern = /^not stocked$/i;
const soldOutPattern = /^(?:out[ _]?of[ _]?stock|sold out)$/i;

/** Reads a row's quantity at each location. Besides numbers, it accepts words such as `sold out`. */
export function readStocks(
  cells: RowCells["locationCells"],
  format: RowFormat,
  warn: AddRowWarning,
): Pick<ItemFileRow, "quantityAtDefault" | "stocksElsewhere" | "locationsNotCarryingItem"> | Finding {
  const stocks = new Map<string, LocationQuantity>();
  const notCarrying = cells.filter(({ cell }) => notStockedPattern.test(cell)).map((at) => at.location);
  for (const { location, cell } of cells) {
    if (cell === "" || notStockedPattern.test(cell)) continue;
    if (!format.requiresNumbers && untrackedPattern.test(cell)) {
      warn(untrackedStockWarning);
      continue;
    }
    const quantity = readQuantity(cell, format, warn);
    if (typeof quantity === "string") {
      const where = location === defaultLocation ? "" : `at ${JSON.stringify(location)} `;
      return invalidNumberProblem("quantity", cell, where + quantity);
    }
    const key = foldName(cleanName(location));
    if (stocks.has(key))
      return finding.invalidValue`The row has two quantities for ${{ location }}. Delete one.`;
    stocks.set(key, { location: key === defaultLocation ? key : cleanName(location), quantity });
  }
  return {
    ...toRowStocks([...stocks.values()]),
    ...(notCarrying.length > 0 && { locationsNotCarryingItem: notCarrying }),
  };
}

function readQuantity(cell: string, format: RowFormat, warn: AddRowWarning): NumberOrReason {
  if (soldOutPattern.test(cell)) return 0;
  // An export may write -3 as `'-3`, so that spreadsheets do not run it as a formula.
  const unescaped = format.allowsNegativeStocks ? restoreFormulas(cell) : cell;
  const quantity = readNumberCell(unescaped, format, { decimals: 0, isSigned: format.allowsNegativeStocks });
  if (typeof quantity === "string" || quantity >= 0) return quantity;
  warn(finding.adjustedValue`A negative quantity is read as 0.`);
  return 0;
}

function readNumberCell(cell: string, format: RowFormat, rules: Omit<NumberFormat, "mark">): NumberOrReason {
  return readNumber(cell, { ...rules, mark: format.mark });
}

const invalidNumberProblem = (what: string, cell: string, why: string): Finding =>
  finding.invalidValue`The ${what} ${{ value: cell }} ${why}.`;
