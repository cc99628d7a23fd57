/**
 * Checks the texts and the price in an imported row, and finds which of them differ from those of an existing item.
 *
 * A row of Bazaar's own export has the property `exported`, which holds the item's values at the time of the export.
 * A cell that the user has not edited since then is never applied. For example, if the export had the price 5, and the
 * market now has 6, a cell with 5 leaves the price at 6.
 */

import type { ItemRow } from "../../market/tables/rows.ts";
import {
  nameProblem,
  newNameProblem,
  newTextProblem,
  skuProblem,
  textProblem,
} from "../../market/values/names.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { isCorruptedCode, isDateConvertedFrom, mayBeConvertedFrom } from "../cells/spoiled-codes.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { byInterface } from "../findings/remedies.ts";
import { comparableText, type TextField } from "../interpret/columns/exported-item.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import { columnRemedy } from "../interpret/columns/user-column-mapping.ts";

/** Maps each text of an item, as the market calls it, to its field in an imported row. */
const rowFields = { name: "name", title: "description", topic: "category", sku: "sku" } as const;

/**
 * Returns the new text of each field that the row changes, or the first error. `columns` are the row's fields for which
 * the file has a column.
 */
export function changedTexts(
  row: ItemFileRow,
  item: ItemRow,
  columns: ReadonlySet<string>,
): Partial<Record<TextField, string>> | Finding {
  const { exported } = row;
  const texts: Partial<Record<TextField, string>> = {};
  for (const field of ["name", "title", "topic", "sku"] as const) {
    // Only Bazaar's own export renames an item. Other files may simply spell the name differently.
    if (field === "name" && exported === undefined) continue;
    const text = row[rowFields[field]];
    const current = item[field];
    if (text === undefined) {
      // An empty cell normally leaves the field alone. It is an error if the export had the item's current text in
      // that cell, because the user must then have deleted the text.
      const isCellEmptied =
        columns.has(rowFields[field]) && current !== undefined && exported?.had(field, current);
      if (!isCellEmptied) continue;
      return finding.invalidValue`The ${field} of ${{ item: item.name }} cannot be removed, only replaced. Fill in its empty cell.`;
    }
    const isCellUnedited = exported?.had(field, text);
    if (isCellUnedited || (current !== undefined && isSameText(text, current))) continue;
    const problem = replacementProblem(field, text, row, item) ?? textFieldProblem(field, text);
    if (problem !== undefined) return problem;
    texts[field] = textToStore(field, text);
  }
  return texts;
}

/** Whether a cell means the `stored` text, even if a spreadsheet has converted it, as from `007` to `7`. */
export const isSameText = (cell: string, stored: string): boolean =>
  comparableText(cell) === comparableText(stored) || mayBeConvertedFrom(cell, stored);

const textToStore = (field: TextField, text: string): string =>
  field === "sku" ? text : comparableText(text);

/** Refuses a new `text` that a spreadsheet has damaged, or that may be a supplier's sku instead of the shop's. */
function replacementProblem(
  field: TextField,
  text: string,
  row: ItemFileRow,
  item: ItemRow,
): Finding | undefined {
  const current = item[field];
  if (field === "sku" && isCorruptedCode(text)) return corruptedSkuProblem(text);
  if (current === undefined) return undefined;
  if (isDateConvertedFrom(text, current))
    return finding.damagedValue`The ${field} ${{ text }} was changed by a spreadsheet, which took it for a date. Format the column as text, and enter the ${field === "sku" ? "codes" : "texts"} again.`;
  // Normally only Bazaar's own export may replace a sku. But Bazaar 0.3 stored the cell under `Product ID` as the sku
  // by mistake, and any file may replace a sku that equals that cell.
  const mayReplaceSku = row.exported !== undefined || current === row.productIdCell;
  if (field !== "sku" || mayReplaceSku) return undefined;
  return finding.skuConflict`${{ name: item.name }} has the sku ${{ sku: current }}, not ${{ text }}. If the skus are not yours, leave their column out with ${columnRemedy("sku", "")}. To replace a sku, export the items and edit it there.`;
}

export const corruptedSkuProblem = (text: string): Finding =>
  finding.damagedValue`The sku ${{ text }} was shortened by a spreadsheet, which took it for a number. Format the column as text, and enter the codes again.`;

/** Refuses a text that the market would not store in this field. */
export function textFieldProblem(field: TextField, text: string | undefined): Finding | undefined {
  if (text === undefined) return undefined;
  const value = textToStore(field, text);
  const reason = reasonToRefuse(field, value);
  if (reason === undefined) return undefined;
  if (field === "sku" || field === "name") return finding.invalidValue`The ${field} ${{ value }} ${reason}.`;
  return finding.invalidValue`The ${field} ${{ value }} ${reason}. Correct it, or leave the column out with ${columnRemedy(rowFields[field], "")}.`;
}

function reasonToRefuse(field: TextField, value: string): string | undefined {
  if (field === "sku") return skuProblem(value);
  if (field === "name") return nameProblem(value) ?? newNameProblem(value);
  return textProblem(value) ?? newTextProblem(value);
}

export const priceLimitProblem = ({ priceMinor = 0 }: ItemFileRow): Finding | undefined =>
  priceMinor > requestLimits.priceMinorMax ? finding.invalidValue`The price is too high.` : undefined;

/**
 * Returns the item's new price in minor units, such as cents, or undefined if the price stays. Returns an error if the
 * price is too high, or seems to be in the wrong unit. `decimals` is the currency's number of decimal places.
 */
export function changedPrice(
  row: ItemFileRow,
  item: ItemRow,
  decimals: number,
): number | undefined | Finding {
  const { priceMinor, exported } = row;
  const problem = priceLimitProblem(row);
  if (problem !== undefined) return problem;
  if (priceMinor === undefined || priceMinor === item.priceMinor || priceMinor === exported?.priceMinor)
    return undefined;
  // A price that rises or falls by exactly this factor probably confuses cents with whole amounts.
  const factor = 10 ** decimals;
  for (const oldPrice of [item.priceMinor, exported?.priceMinor ?? 0])
    if (oldPrice > 0 && (priceMinor === oldPrice * factor || priceMinor * factor === oldPrice))
      return priceUnitProblem(item, priceMinor > oldPrice, factor);
  return priceMinor;
}

const priceUnitProblem = ({ name }: ItemRow, isHigher: boolean, factor: number): Finding =>
  finding.priceUnit`The price of ${{ name }} would be exactly ${isHigher ? `${factor} times` : `1/${factor} of`} what it was. If the column is in ${isHigher ? "cents" : "whole amounts, not cents"}, use ${columnRemedy(isHigher ? "priceMinor" : "price")}. If the price is right, change it by itself ${byInterface("with PATCH", "on the item's page")}, and leave it out here.`;
