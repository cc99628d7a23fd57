/** Parses the texts of one row into the values of an item. */

import { defaultLocation } from "../../../market/items/item-stock.ts";
import { type TermName, termNames } from "../../../market/items/term-declarations.ts";
import { cleanName, foldName } from "../../../market/values/names.ts";
import { cellText, corruptedTextPattern, formulaProblem, uncomputedFormula } from "../../cells/cell-text.ts";
import { shortenText, toSingleLine } from "../../cells/fitted-text.ts";
import { restoreFormulas } from "../../cells/formula-text.ts";
import { type NumberFormat, readNumber } from "../../cells/numbers.ts";
import { readPairs } from "../../cells/pair-list.ts";
import { Finding, finding } from "../../findings/finding.ts";
import type { AddRowWarning } from "../../findings/finding-list.ts";
import { parseExportedCell } from "./exported-item.ts";
import { canonicalHeading, columnRemedy, type ItemField, numberFields } from "./item-fields.ts";
import {
  defaultFirst,
  type ItemFileRow,
  optionsLabel,
  type RowCells,
  type RowStock,
  variantName,
} from "./item-row.ts";

export interface RowFormat extends NumberFormat {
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

const pairFields = ["options", "productTerms", "uses"] as const;
const textFields = ["name", "sku", "description", "category", "product", "location", ...pairFields] as const;

export const untrackedStockWarning = finding.adjustedValue`The file does not count this stock: it gives no number of units. An existing item keeps its quantity, and a new one starts with 0.`;
const untrackedPattern = /^(?:in[ _]?stock|unlimited|infinite|∞|untracked|not tracked|unbegrenzt|illimité)$/i;
export const notStockedPattern = /^not stocked$/i;
const soldOutPattern = /^(?:out[ _]?of[ _]?stock|sold out)$/i;

/** Returns `undefined` if the row names no item. An invalid number or currency only sets `unreadableCell`. */
export function readItemRow(
  line: number,
  { cells, locationCells, deductedByShop, identity }: RowCells,
  format: RowFormat,
  warn: AddRowWarning,
): ItemFileRow | Finding | undefined {
  const { mark, currency } = format;
  const allCells = [...Object.values(cells), ...locationCells.map(({ cell }) => cell)];
  if (allCells.some((cell) => cell.includes(uncomputedFormula))) return formulaProblem("", uncomputedFormula);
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
  if (cells.currency && cells.currency.toUpperCase() !== currency)
    invalid = finding.invalidValue`The currency ${{ value: cells.currency.slice(0, 20) }} is not ${currency}, the market's currency.`;
  const numbers: Partial<Record<ItemField, number>> = {};
  for (const field of numberFields) {
    const cell = cells[field];
    if (!cell || field === "quantity") continue;
    const value = field === "price" ? readPrice(cell, format, warn) : readNumber(cell, { mark, decimals: 0 });
    if (typeof value === "number") numbers[field] = value;
    else invalid ??= finding.invalidValue`The ${canonicalHeading(field)} ${{ value: cell }} ${value}.`;
  }
  const own = { location, cell: cells.quantity ?? "", ...(deductedByShop && { deductedByShop }) };
  const stocks = readStocks([own, ...locationCells], allTexts.location !== undefined, format, warn);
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
    ...(isVariant && { product }),
    ...(optionPairs.length > 0 && { options: optionPairs }),
    ...(productTerms !== undefined && { productTerms: readPairs(productTerms) }),
    ...(uses !== undefined && { uses: readPairs(uses) }),
    ...(Object.keys(terms).length > 0 && { terms }),
    ...(cells.published && !terms.hidden && { isPublished: true }),
    ...(cells.restriction && { restriction: cells.restriction }),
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
  if (cell.length > (pairFields.some((one) => one === field) ? pairCharactersMax : textCharactersMax))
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
  namesLocation: boolean,
  { mark, allowsNegativeStocks: isSigned, requiresNumbers }: RowFormat,
  warn: AddRowWarning,
): Pick<ItemFileRow, "stocks" | "locationsNotCarryingItem"> | Finding {
  const stocks = new Map<string, RowStock>();
  const notCarrying: string[] = [];
  for (const { location, cell, ...deducted } of cells) {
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
      const stock = { location: key === defaultLocation ? key : cleanName(location), ...deducted };
      const unplaced = key === defaultLocation && !namesLocation && ({ lacksLocation: true } as const);
      stocks.set(key, { ...stock, quantity: Math.max(units, 0), ...unplaced });
    }
  }
  return {
    ...(stocks.size > 0 && { stocks: [...stocks.values()].sort(defaultFirst) }),
    ...(notCarrying.length > 0 && { locationsNotCarryingItem: notCarrying }),
  };
}
