/** Parses the texts of one row into the values of an item. */

import { defaultLocation } from "../../../market/items/item-stock.ts";
import { type TermName, termNames } from "../../../market/items/term-declarations.ts";
import { cleanName, foldName } from "../../../market/values/names.ts";
import { cellText, corruptedTextPattern, formulaProblem, uncomputedFormula } from "../../cells/cell-text.ts";
import { shortenText, toSingleLine } from "../../cells/fitted-text.ts";
import { restoreFormulas } from "../../cells/formula-text.ts";
import { type DecimalMark, readNumber } from "../../cells/numbers.ts";
import { readPairs } from "../../cells/pair-list.ts";
import { Finding, finding } from "../../findings/finding.ts";
import type { AddRowWarning } from "../../findings/warning-collector.ts";
import { parseExportedCell } from "./exported-item.ts";
import { canonicalHeading, type ItemField, numberFields } from "./item-fields.ts";
import {
  type ItemFileRow,
  type LocationQuantity,
  optionsLabel,
  type RowCells,
  toRowStocks,
  variantName,
} from "./item-row.ts";
import { columnRemedy } from "./user-column-mapping.ts";

export interface RowFormat {
  readonly currency: string;
  readonly decimals: number;
  readonly mark: DecimalMark;
  /** The location for rows that do not name one. */
  readonly location: string;
  /** Whether a negative quantity, as shops write it for an oversold item, is read as 0. */
  readonly allowsNegativeStocks: boolean;
  /** Whether a quantity such as `unlimited` is an error. */
  readonly requiresNumbers: boolean;
  readonly roundsPrices: boolean;
}

/** Far above what an item can have. These bound the size of lookups. */
export const textCharactersMax = 1_000;
const pairCharactersMax = 20_000;
/** The most decimals that shop platforms store for a price. */
export const shopPriceDecimals = 6;

const pairFields: readonly ItemField[] = ["options", "productTerms", "uses"];
const textFields = [
  "name",
  "sku",
  "description",
  "category",
  "product",
  "location",
  "options",
  "productTerms",
  "uses",
] as const;

export const untrackedStockWarning = finding.adjustedValue`The file does not count this stock: it gives no number of units. An existing item keeps its quantity, and a new one starts with 0.`;
const untrackedPattern = /^(?:in[ _]?stock|unlimited|infinite|∞|untracked|not tracked|unbegrenzt|illimité)$/i;
export const notStockedPattern = /^not stocked$/i;
const soldOutPattern = /^(?:out[ _]?of[ _]?stock|sold out)$/i;

/** Returns `undefined` if the row names no item. An invalid number or currency only sets `unreadableCell`. */
export function readItemRow(
  line: number,
  { cells, locationCells, unitsDeductedByShop: deducted, identity }: RowCells,
  format: RowFormat,
  warn: AddRowWarning,
): ItemFileRow | Finding | undefined {
  const isUncomputed = (cell: string): boolean => cell.includes(uncomputedFormula);
  if (Object.values(cells).some(isUncomputed) || locationCells.some(({ cell }) => isUncomputed(cell)))
    return formulaProblem("cell", uncomputedFormula);
  const allTexts: Partial<Record<(typeof textFields)[number], string>> = {};
  for (const field of textFields) {
    const text = cells[field] ? readText(field, cells[field], warn) : undefined;
    if (text instanceof Finding) return text;
    if (text !== undefined) allTexts[field] = text;
  }
  const { location = format.location, options, productTerms, uses, product, ...texts } = allTexts;
  const optionPairs = options === undefined ? [] : readPairs(options);
  // Without a name or options beside it, the product is the item's name.
  const isVariant = product !== undefined && (texts.name !== undefined || optionPairs.length > 0);
  if (product !== undefined) texts.name ??= variantName(product, optionsLabel(optionPairs));
  if (texts.name === undefined && texts.sku === undefined) return undefined;
  const exported = cells.exported ? parseExportedCell(cells.exported) : undefined;
  if (cells.exported && exported === undefined)
    return finding.damagedValue`This row's cell in the column "as exported" was edited, and cannot be read. Export again, or empty this cell if the row is a new item.`;

  let invalid: Finding | undefined;
  if (cells.currency && cells.currency.toUpperCase() !== format.currency)
    invalid = finding.invalidValue`The currency ${{ value: cells.currency.slice(0, 20) }} is not ${format.currency}, the market's currency.`;
  const numbers: Partial<Record<ItemField, number>> = {};
  for (const field of numberFields) {
    const cell = cells[field];
    if (!cell || field === "quantity") continue;
    const value =
      field === "price"
        ? readPrice(cell, format, warn)
        : readNumber(cell, { mark: format.mark, decimals: 0 });
    if (typeof value === "number") numbers[field] = value;
    else invalid ??= finding.invalidValue`The ${canonicalHeading(field)} ${{ value: cell }} ${value}.`;
  }
  const stocks = readStocks([{ location, cell: cells.quantity ?? "" }, ...locationCells], format, warn);
  if (stocks instanceof Finding) invalid ??= stocks;
  const { price, priceMinor = price } = numbers;
  if (price !== undefined && price !== priceMinor)
    invalid ??= finding.rivalColumns`The row has two different prices. Leave one column out with ${columnRemedy("price", "")} or ${columnRemedy("priceMinor", "")}, or delete it.`;
  const terms: Partial<Record<TermName, string>> = {};
  for (const term of termNames)
    if (cells[term]) terms[term] = numbers[term]?.toString() ?? cellText(cells[term]);
  return {
    line,
    ...texts,
    ...identity,
    ...(invalid && { unreadableCell: invalid.at(line) }),
    ...(priceMinor !== undefined && { priceMinor }),
    ...(!(stocks instanceof Finding) && stocks),
    ...("quantityAtDefault" in stocks && allTexts.location !== undefined && { isDefaultLocationNamed: true }),
    ...(deducted !== undefined && { unitsDeductedByShop: [{ location, quantity: deducted }] }),
    ...(isVariant && { product }),
    ...(optionPairs.length > 0 && { options: optionPairs }),
    ...(productTerms !== undefined && { productTerms: readPairs(productTerms) }),
    ...(uses !== undefined && { uses: readPairs(uses) }),
    ...(Object.keys(terms).length > 0 && { terms }),
    ...(cells.published && !terms.hidden && { isPublished: true }),
    ...(exported && { exported }),
  };
}

function readText(field: ItemField, wholeCell: string, warn: AddRowWarning): string | Finding {
  // These two identify nothing, so cutting them is harmless.
  const mayBeShortened = field === "description" || field === "category";
  const cell = mayBeShortened ? wholeCell.slice(0, textCharactersMax) : wholeCell;
  const heading = canonicalHeading(field);
  const problem = formulaProblem(heading, cell);
  if (problem !== undefined) return problem;
  if (cell.length > (pairFields.includes(field) ? pairCharactersMax : textCharactersMax))
    return finding.invalidValue`The ${heading} ${{ cell: cell.slice(0, 60) }}… has ${cell.length} characters, which is too long. Check whether a quotation mark is missing.`;
  if (toSingleLine(cell) !== cell)
    warn(finding.adjustedValue`Line breaks and tabs in the ${heading} are read as spaces.`);
  const text = cellText(cell).normalize("NFC");
  const kept = mayBeShortened ? shortenWithWarning(text, heading, warn) : text;
  if (!corruptedTextPattern.test(kept)) return kept;
  return finding.damagedValue`The ${heading} ${{ cell: cell.slice(0, 60) }} was damaged when the file was opened in a wrong encoding. Start again from the original.`;
}

export function shortenWithWarning(text: string, what: string, warn: AddRowWarning): string {
  const clean = cleanName(text);
  const short = shortenText(clean);
  if (short === clean) return text;
  warn(finding.adjustedValue`The ${what} is too long, and is shortened.`);
  return short;
}

function readPrice(cell: string, format: RowFormat, warn: AddRowWarning): number | string {
  const price = readNumber(cell, format);
  if (typeof price === "number" || !format.roundsPrices) return price;
  const exact = readNumber(cell, { ...format, decimals: shopPriceDecimals });
  if (typeof exact === "string") return price;
  warn(finding.adjustedValue`The price is rounded to ${format.decimals} decimals.`);
  return Math.round(exact / 10 ** (shopPriceDecimals - format.decimals));
}

function readStocks(
  cells: RowCells["locationCells"],
  { mark, allowsNegativeStocks: isSigned, requiresNumbers }: RowFormat,
  warn: AddRowWarning,
): Pick<ItemFileRow, "quantityAtDefault" | "stocksElsewhere" | "locationsNotCarryingItem"> | Finding {
  const stocks = new Map<string, LocationQuantity>();
  const notCarrying: string[] = [];
  for (const { location, cell } of cells) {
    if (notStockedPattern.test(cell)) notCarrying.push(location);
    else if (!requiresNumbers && untrackedPattern.test(cell)) warn(untrackedStockWarning);
    else if (cell !== "") {
      // An export may write -3 as `'-3`, so that spreadsheets do not run it as a formula.
      const units = soldOutPattern.test(cell)
        ? 0
        : readNumber(restoreFormulas(cell), { mark, decimals: 0, isSigned });
      const where = location === defaultLocation ? "" : `at ${JSON.stringify(location)} `;
      if (typeof units === "string")
        return finding.invalidValue`The quantity ${{ value: cell }} ${where + units}.`;
      if (units < 0) warn(finding.adjustedValue`A negative quantity is read as 0.`);
      const key = foldName(cleanName(location));
      if (stocks.has(key))
        return finding.invalidValue`The row has two quantities for ${{ location }}. Delete one.`;
      stocks.set(key, {
        location: key === defaultLocation ? key : cleanName(location),
        quantity: Math.max(units, 0),
      });
    }
  }
  return {
    ...toRowStocks([...stocks.values()]),
    ...(notCarrying.length > 0 && { locationsNotCarryingItem: notCarrying }),
  };
}
