/**
 * Checks the column headings of an imported table before its rows are read. Each check returns a `Finding` that refuses
 * the file, or `undefined`. A file is refused if it lacks a needed column, or if a heading suggests another unit or
 * currency, as `Price (per 100)` does, or `Price USD` in a market that uses euros.
 */

import { isCurrency } from "../../../market/definition/currency.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { mayMeanCurrency } from "../cells/numbers.ts";
import { type Finding, finding, phrase } from "../findings/finding.ts";
import { jobRemedy } from "../findings/remedies.ts";
import { isStocktakeHeading } from "./columns/column-candidates.ts";
import {
  isBareArrivalHeading,
  isDeliveredHeading,
  isPlainQuantityHeading,
} from "./columns/delivery-columns.ts";
import { headingRemarks } from "./columns/heading-meaning.ts";
import { canonicalHeading, numberFields } from "./columns/item-fields.ts";
import { columnRemedy, type UserColumnMapping } from "./columns/user-column-mapping.ts";
import { isExport, isOwnExport, type TableHeader } from "./table-header.ts";

/** Currency codes that are also words, as in "price per cup". They mean a currency only if written in capitals. */
const ordinaryWordPattern = /^(?:ALL|CUP|GEL|KGS|MOP|PEN|STD|TOP)$/;

/** Returns the heading of the column that supplies a field, or `undefined` if no column does. */
function headingOfField(
  { columns, headings }: TableHeader,
  field: (typeof numberFields)[number],
): string | undefined {
  const columnIndex = columns.get(field);
  return columnIndex === undefined ? undefined : headings[columnIndex];
}

/**
 * Returns the first problem in the headings of an item file. `currency` is the code of the market's currency.
 * `userColumnMapping` has the fields for which the user has chosen a column.
 */
export function headerProblem(
  header: TableHeader,
  currency: string,
  userColumnMapping: UserColumnMapping | undefined,
): Finding | undefined {
  const { columns, headings, perLocationColumns, shop } = header;
  if (!columns.has("name") && !columns.has("sku") && !columns.has("product"))
    return finding.noItemColumn`No column has the items' names or skus. Name it "name" or "sku", or choose one of ${{ headings }} with ${columnRemedy("name")} or ${columnRemedy("sku")}.`;
  // Only Bazaar's own export has the column `as exported`. A stocktake heading, such as `Counted`, means a stock count.
  if (isOwnExport(header) && isStocktakeHeading(headingOfField(header, "quantity")))
    return finding.unclearHeading`The quantities in this file are a stocktake, but the column "as exported" would make the import treat them as edits of an export. Delete the column "as exported", and import the file with ${jobRemedy("count")}.`;
  if (perLocationColumns.length > requestLimits.locationsMax)
    return finding.tooLarge`The file has columns for ${perLocationColumns.length} locations, and a market can have ${requestLimits.locationsMax}. Delete some.`;
  // The `numberFields` are the fields that hold a number: the price, the quantity, and limits such as `maxPerOrder`.
  for (const column of numberFields) {
    const heading = headingOfField(header, column) ?? "";
    const theColumn = phrase`The column ${{ heading }}`;
    const isPrice = column === "price" || column === "priceMinor";
    const currencySign = currencyInHeading(heading, isPrice);
    const chooseAnother = phrase`Choose another with ${columnRemedy(column)}, or none with ${columnRemedy(column, "")}.`;
    if (currencySign !== undefined && !isPrice)
      return finding.unclearHeading`${theColumn} has amounts of money, not numbers of units. ${chooseAnother}`;
    if (currencySign !== undefined && !mayMeanCurrency(currencySign, currency))
      return finding.unclearHeading`${theColumn} is not in ${currency}, the market's currency. ${chooseAnother}`;
    // A *remark* is a text in brackets, such as `per 100` in `Price (per 100)`. It may change what the numbers mean.
    // Remarks are accepted in a standard heading of the exporting shop, and in a column that the user has chosen.
    const isStandardShopColumn = shop?.format.columns[column]?.some(
      (shopHeading) => shop.columnIndexOf(shopHeading) === columns.get(column),
    );
    if (isStandardShopColumn || userColumnMapping?.has(column)) continue;
    const unclear = headingRemarks(heading, column).find(
      (remark) => !isHarmlessRemark(remark, isPrice ? currency : undefined),
    );
    if (unclear === undefined) continue;
    const centsAdvice =
      column === "price"
        ? phrase` If they are in cents, name it "price cents", or use ${columnRemedy("priceMinor", heading)}.`
        : "";
    return finding.unclearHeading`${theColumn} says ${{ unclear }}, which may change what its numbers mean. If the numbers are per single unit, name it "${canonicalHeading(column)}", or use ${columnRemedy(column, heading)}.${centsAdvice}`;
  }
  return undefined;
}

/** Returns the first currency symbol or code in a heading. A lower-case code counts only in a price's heading. */
function currencyInHeading(heading: string, isPrice: boolean): string | undefined {
  const signs = heading.normalize("NFKC").match(/\p{Sc}|\b[A-Z]{3}\b/gu) ?? [];
  const words = isPrice ? heading.toUpperCase().split(/\P{L}/u) : [];
  const codes = words.filter((word) => !ordinaryWordPattern.test(word));
  return [...signs, ...codes].find((one) => isCurrency(one) || /\p{Sc}/u.test(one));
}

/**
 * Refuses a delivery whose quantity column is missing or ambiguous. It also refuses one whose quantities seem to be the
 * whole stock, because adding them would double the stock.
 */
export function deliveryHeaderProblem(
  header: TableHeader,
  userColumnMapping: UserColumnMapping,
): Finding | undefined {
  const { headings, perLocationColumns } = header;
  const quantityHeadings = [
    headingOfField(header, "quantity"),
    ...perLocationColumns.map(({ heading }) => heading),
  ].filter((heading) => heading !== undefined);
  const advice = phrase`Name the column of the delivered units "qty received". You can also choose it with ${columnRemedy("quantity")}.`;
  if (quantityHeadings.length === 0)
    return finding.missingColumn`None of ${{ headings }} was recognized as the quantity. ${advice}`;
  if (userColumnMapping.has("quantity")) return undefined;
  // An export, whether Bazaar's or a shop platform's, lists the whole stock.
  const listsWholeStock = isExport(header);
  // If a file has both `Received` and `Qty`, then `Received` may hold dates or check marks, and `Qty` the delivered
  // units. An export raises no such doubt, because its `Qty` is the whole stock.
  const receivedHeading = quantityHeadings.find(isBareArrivalHeading);
  const qtyHeadings = headings.filter(isPlainQuantityHeading);
  if (receivedHeading !== undefined && qtyHeadings.length > 0 && !listsWholeStock)
    return finding.unclearHeading`The column ${{ bare: receivedHeading }} beside ${{ rivals: qtyHeadings }} may have dates or ticks instead of the delivered units. If so, delete it. Otherwise choose it with ${columnRemedy("quantity", receivedHeading)}.`;
  // A heading such as `Qty Received` says that its units were delivered.
  if (quantityHeadings.some(isDeliveredHeading)) return undefined;
  // `Qty` may mean delivered units, except in an export. Any other heading, such as `Stock`, means the whole stock.
  const wholeStockHeadings = quantityHeadings.filter(
    (heading) => listsWholeStock || !isPlainQuantityHeading(heading),
  );
  if (wholeStockHeadings.length === 0) return undefined;
  return finding.unclearHeading`The file seems to have the whole stock under ${{ stocks: wholeStockHeadings }}, and a delivery would add it again. ${advice}`;
}

/** Words in a heading's bracketed remark that do not change the meaning of the column's numbers. */
const harmlessRemarkWords = new Set(
  [
    "net gross netto brutto excl excluding ex exkl exklusive inc incl including inkl inklusive with without mit ohne",
    "vat tax taxes gst mwst ust steuer ht ttc tva iva btw moms hors taxe avec sans",
    "in per pro par por each unit units piece pieces pc pcs item items st stk stück pièce pièces unidad unidades",
    "stock on hand lager auf available verfügbar optional required pflichtfeld",
  ].flatMap((words) => words.split(" ")),
);

/**
 * Whether a bracketed remark certainly does not change the meaning of the column's numbers, as in `(incl. 19% VAT)`.
 * Percentages are ignored. `currency` is given only for a price column, whose remark may name that currency.
 */
function isHarmlessRemark(remark: string, currency: string | undefined): boolean {
  const words = remark.replace(/\d+(?:[.,]\d+)?\s*%/g, " ").match(/[\p{L}\p{N}\p{M}]+|\p{Sc}/gu) ?? [];
  return words.every(
    (word) =>
      harmlessRemarkWords.has(word.toLowerCase()) ||
      (currency !== undefined && (mayMeanCurrency(word, currency) || word.toUpperCase() === currency)),
  );
}
