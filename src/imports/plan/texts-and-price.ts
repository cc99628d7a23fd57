/**
 * Checks the texts and the price in a row, and finds which of them differ from those of its item, if it has one.
 * A cell of Bazaar's own export that the user has not edited is never applied, so that it undoes no later change.
 */

import type { ItemRow } from "../../market/tables/rows.ts";
import { newNameProblem, skuProblem, submittedTextProblem, textProblem } from "../../market/values/names.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { isCorruptedCode, isDateConvertedFrom, mayBeConvertedFrom } from "../cells/spoiled-codes.ts";
import { type Finding, finding, phrase } from "../findings/finding.ts";
import { byInterface } from "../findings/remedies.ts";
import { comparableText, type TextField } from "../interpret/columns/exported-item.ts";
import { columnRemedy } from "../interpret/columns/item-fields.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import { normalizeHeading } from "../map/heading-key.ts";
import { isCalled, isSameName, type RowMatch } from "../match/row-match.ts";
import type { PlanContext } from "./plan-context.ts";

/** Maps each text of an item, as the market calls it, to its field in a row. */
const rowFields = { name: "name", title: "description", topic: "category", sku: "sku" } as const;

/** Whether a cell means the `stored` text, even if a spreadsheet has converted it, as from `007` to `7`. */
const isSameText = (cell: string, stored: string): boolean =>
  comparableText(cell) === comparableText(stored) || mayBeConvertedFrom(cell, stored);

export function changedTexts(
  row: ItemFileRow,
  item: ItemRow | undefined,
  columns: ItemFile["columns"],
): Partial<Record<TextField, string>> | Finding {
  const { exported } = row;
  const texts: Partial<Record<TextField, string>> = {};
  for (const field of ["name", "title", "topic", "sku"] as const) {
    // Only Bazaar's own export renames an item. Other files may simply spell the name differently.
    if (field === "name" && item && !exported) continue;
    const [text, current] = [row[rowFields[field]], item?.[field]];
    if (text === undefined) {
      if (!columns.has(rowFields[field]) || current === undefined || !exported?.had(field, current)) continue;
      return finding.invalidValue`The ${field} of ${{ item: item?.name }} cannot be removed, only replaced. Fill in its empty cell.`;
    }
    if (exported?.had(field, text) || (current !== undefined && isSameText(text, current))) continue;
    if (current !== undefined && isDateConvertedFrom(text, current))
      return finding.damagedValue`The ${field} ${{ text }} was changed by a spreadsheet, which took it for a date. Format the column as text, and enter the ${field === "sku" ? "codes" : "texts"} again.`;
    const value = field === "sku" ? text : comparableText(text);
    const problem = (field === "sku" && newSkuProblem(row, item)) || invalidTextProblem(field, value);
    if (problem !== undefined) return problem;
    texts[field] = value;
  }
  return texts;
}

/** Refuses a sku that a spreadsheet has damaged, or that may be a supplier's sku instead of the item's. */
export function newSkuProblem(row: ItemFileRow, item: ItemRow | undefined): Finding | undefined {
  const [text, sku] = [row.sku, item?.sku];
  if (text === undefined || (sku !== undefined && isSameText(text, sku))) return undefined;
  if (isCorruptedCode(text))
    return finding.damagedValue`The sku ${{ text }} was shortened by a spreadsheet, which took it for a number. Format the column as text, and enter the codes again.`;
  // Bazaar 0.3 stored the cell under `Product ID` as the sku. Any file may replace such a sku.
  if (sku === undefined || row.exported || sku === row.productIdCell) return undefined;
  return finding.skuConflict`${{ name: item?.name }} has the sku ${{ sku }}, not ${{ text }}. If the skus are not yours, leave their column out with ${columnRemedy("sku", "")}. To replace a sku, export the items and edit it there.`;
}

function invalidTextProblem(field: TextField, value: string): Finding | undefined {
  if (field === "sku" || field === "name") {
    const reason = field === "sku" ? skuProblem(value) : (textProblem(value) ?? newNameProblem(value));
    return reason === undefined ? undefined : finding.invalidValue`The ${field} ${{ value }} ${reason}.`;
  }
  const reason = submittedTextProblem(value);
  if (reason === undefined) return undefined;
  return finding.invalidValue`The ${field} ${{ value }} ${reason}. Correct it, or leave the column out with ${columnRemedy(rowFields[field], "")}.`;
}

/** Doubts a row that has its item's sku, but another name. The sku may be mistyped, reused, or another system's id. */
export function otherNameFinding(row: ItemFileRow, item: ItemRow, file: ItemFile): Finding | undefined {
  const { sku, exported, nameWithoutSku: name = row.name } = row;
  if (!name || !sku || !item.sku || name === item.name || exported) return undefined;
  if ([name, row.name, row.product].some((text) => text && isCalled(item, text))) return undefined;
  if ([item.title, item.sku].some((text) => isSameName(text, name))) return undefined;
  if (isSameText(name.toUpperCase(), item.name.toUpperCase())) return undefined;
  const mismatch = phrase`${{ sku }} belongs to ${{ item: item.name }}, but the row calls it ${{ name }}.`;
  const isDetected = !file.table.header.mapping.named.byField.has("sku");
  return isDetected && /product ?id/.test(normalizeHeading(file.columns.get("sku") ?? ""))
    ? finding.skuConflict`The id ${mismatch} If the id column contains your skus, confirm that with ${columnRemedy("sku")}. Otherwise add ${columnRemedy("sku", "")} to match items by name.`
    : finding.uncertainMatch`The sku ${mismatch} Is the row about that item? If not, give it the sku of its own item. If all skus are right, match by sku alone with ${columnRemedy("name", "")}.`;
}

/** Returns the new price in minor units, such as cents, or undefined if the price stays. */
export function changedPrice(
  { row, item }: RowMatch,
  { decimals, file }: PlanContext,
): number | undefined | Finding {
  const { priceMinor, exported } = row;
  const oldPrices = [item?.priceMinor, exported?.priceMinor];
  if (priceMinor === undefined || oldPrices.includes(priceMinor)) return undefined;
  if (priceMinor > requestLimits.priceMinorMax) return finding.invalidValue`The price is too high.`;
  // A price that rises or falls by exactly this factor probably confuses cents with whole amounts.
  const factor = 10 ** decimals;
  const old = oldPrices.find((one) => one && (priceMinor === one * factor || priceMinor * factor === one));
  if (old === undefined) return priceMinor;
  const isHigher = priceMinor > old;
  const [meant, read] = isHigher ? (["priceMinor", "price"] as const) : (["price", "priceMinor"] as const);
  // A column that the user has chosen would otherwise be read as both.
  const isChosen = file.table.header.mapping.named.byField.get(read)?.length;
  return finding.priceUnit`The price of ${{ name: item?.name }} would be exactly ${isHigher ? `${factor} times` : `1/${factor} of`} what it was. If the column is in ${isHigher ? "cents" : "whole amounts, not cents"}, use ${columnRemedy(meant)}${isChosen ? phrase` with ${columnRemedy(read, "")}` : ""}. If the price is right, change it by itself ${byInterface("with PATCH", "on the item's page")}, and leave it out here.`;
}
