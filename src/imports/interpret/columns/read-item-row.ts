/** Parses one row of an imported item file. item-row.ts explains the fields of the row before and after parsing. */

import { type TermName, termNames } from "../../../market/items/term-declarations.ts";
import { cellText, formulaProblem, uncomputedFormula } from "../../cells/cell-text.ts";
import { readPairs } from "../../cells/pair-list.ts";
import { Finding, finding } from "../../findings/finding.ts";
import type { AddRowWarning } from "../../findings/warning-collector.ts";
import { parseExportedCell } from "./exported-item.ts";
import type { FieldTexts } from "./item-fields.ts";
import { type ItemFileRow, optionsLabel, type RowCells, variantName } from "./item-row.ts";
import { type RowFormat, type RowNumbers, readPricesAndLimits, readStocks } from "./row-numbers.ts";
import { readTexts } from "./row-texts.ts";
import { columnRemedy } from "./user-column-mapping.ts";

/**
 * Returns a finding if the row's texts or its cell `as exported` are unusable. Returns `undefined` if the row has
 * neither a name nor a sku. An invalid number or currency only sets the returned row's `unreadableCell`. The reason is
 * that this error does not matter if the row matches no item, and the user has chosen to skip such rows.
 */
export function readItemRow(
  line: number,
  row: RowCells,
  format: RowFormat,
  warn: AddRowWarning,
): ItemFileRow | Finding | undefined {
  const { cells, locationCells, unitsDeductedByShop: deducted } = row;
  const hasUncomputedFormula =
    Object.values(cells).some((cell) => cell.includes(uncomputedFormula)) ||
    locationCells.some(({ cell }) => cell.includes(uncomputedFormula));
  if (hasUncomputedFormula) return formulaProblem("cell", uncomputedFormula);

  const rowTexts = readTexts(cells, warn);
  if (rowTexts instanceof Finding) return rowTexts;
  const { location = format.location, options, productTerms, uses, product, ...texts } = rowTexts;
  const optionPairs = options === undefined ? [] : readPairs(options);
  // A row with a product is a variant if it also has a name or options. Otherwise the product cell is the item's name.
  const isVariant = product !== undefined && (texts.name !== undefined || optionPairs.length > 0);
  if (product !== undefined) texts.name ??= variantName(product, optionsLabel(optionPairs));
  if (texts.name === undefined && texts.sku === undefined) return undefined;

  const numbers = readPricesAndLimits(cells, format, warn);
  const priceMinor = numbers.priceMinor ?? numbers.price;
  const quantityCells = [{ location, cell: cells.quantity ?? "" }, ...locationCells];
  const stocksOrProblem = readStocks(quantityCells, format, warn);
  const stocks = stocksOrProblem instanceof Finding ? {} : stocksOrProblem;
  // Units go to `default` if the row names no location. Later checks doubt that, unless the row itself says `default`.
  const isDefaultLocationNamed = stocks.quantityAtDefault !== undefined && rowTexts.location !== undefined;
  const invalid =
    otherCurrencyProblem(cells.currency, format) ??
    numbers.invalid ??
    (stocksOrProblem instanceof Finding ? stocksOrProblem : twoPricesProblem(numbers));

  const terms = readSaleTerms(cells, numbers);
  const exported = parseExportedCell(cells.exported ?? "");
  if (cells.exported && exported === undefined)
    return finding.damagedValue`This row's cell in the column "as exported" was edited, and cannot be read. Export again, or empty this cell if the row is a new item.`;
  return {
    line,
    ...texts,
    ...row.identity,
    ...(invalid !== undefined && { unreadableCell: invalid.at(line) }),
    ...(priceMinor !== undefined && { priceMinor }),
    ...stocks,
    ...(isDefaultLocationNamed && { isDefaultLocationNamed: true }),
    ...(deducted !== undefined && { unitsDeductedByShop: [{ location, quantity: deducted }] }),
    ...(isVariant && { product }),
    ...(optionPairs.length > 0 && { options: optionPairs }),
    ...(productTerms !== undefined && { productTerms: readPairs(productTerms) }),
    ...(uses !== undefined && { uses: readPairs(uses) }),
    ...(Object.keys(terms).length > 0 && { terms }),
    ...(cells.published && !terms.hidden && { isPublished: true }),
    ...(exported !== undefined && { exported }),
  };
}

function otherCurrencyProblem(cell: string | undefined, format: RowFormat): Finding | undefined {
  if (!cell || cell.toUpperCase() === format.currency) return undefined;
  return finding.invalidValue`The currency ${{ value: cell.slice(0, 20) }} is not ${format.currency}, the market's currency.`;
}

/** A file may have both the columns `price` (2.50) and `priceMinor` (250). Each was parsed to minor units. */
function twoPricesProblem({ price, priceMinor }: RowNumbers): Finding | undefined {
  if (price === undefined || priceMinor === undefined || price === priceMinor) return undefined;
  return finding.rivalColumns`The row has two different prices. Leave one column out with ${columnRemedy("price", "")} or ${columnRemedy("priceMinor", "")}, or delete it.`;
}

/** Returns the terms of sale, such as limits and sale dates, as texts. A valid limit is written in plain digits. */
function readSaleTerms(cells: FieldTexts, numbers: RowNumbers): Partial<Record<TermName, string>> {
  const terms: Partial<Record<TermName, string>> = {};
  for (const term of termNames) {
    const cell = numbers[term]?.toString() ?? cells[term];
    if (cell) terms[term] = cellText(cell);
  }
  return terms;
}
