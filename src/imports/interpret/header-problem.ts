/**
 * Checks the headings of an imported table before its rows are read. A heading may suggest another unit or currency, as
 * `Price (per 100)` does, or `Price USD` in a market that uses euros.
 */

import { isCurrency } from "../../market/definition/currency.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { mayMeanCurrency, ordinaryWordPattern } from "../cells/currency-signs.ts";
import { type Finding, finding, phrase } from "../findings/finding.ts";
import { changesOnlyStock } from "../findings/job.ts";
import { jobRemedy, without } from "../findings/remedies.ts";
import { remarkPattern } from "../map/heading-key.ts";
import { columnRemedy, findFieldByName, type ItemField, numberFields } from "./columns/item-fields.ts";
import { saysCounted } from "./columns/stock-headings.ts";
import { type ItemFileOptions, isOwnExport, type TableHeader } from "./table-header.ts";

const isPrice = (field: ItemField): boolean => field === "price" || field === "priceMinor";

function namesWrongCurrency(heading: string, field: ItemField, currency: string): boolean {
  const sign = currencyInHeading(heading, isPrice(field));
  return sign !== undefined && !(isPrice(field) && mayMeanCurrency(sign, currency));
}

/** The columns of numbers whose headings have a wrong currency, or a bracketed remark that is not known to be harmless. */
export function unclearNumberColumns(
  { columns, headings, shop }: TableHeader,
  currency: string,
): { field: ItemField; index: number }[] {
  return numberFields.flatMap((field) => {
    const index = columns.get(field) ?? -1;
    const heading = headings[index] ?? "";
    const isStandard = shop?.format.columns[field]?.some((one) => shop.columnIndexOf(one) === index);
    // A remark that is part of the field's name, as in `Price (in cents)`, is known.
    const remarks =
      findFieldByName(heading) === field ? [] : heading.normalize("NFKC").matchAll(remarkPattern);
    const hasRemark = [...remarks].some(
      ([, text = ""]) => !isHarmlessRemark(text, isPrice(field) && currency),
    );
    return namesWrongCurrency(heading, field, currency) || (hasRemark && !isStandard) ? { field, index } : [];
  });
}

/** Returns the first problem that remains when the columns are settled. */
export function headerProblem(
  header: TableHeader,
  { currency, location, job }: ItemFileOptions,
): Finding | undefined {
  const { columns, headings, perLocationColumns } = header;
  const headingOf = (field: ItemField): string => headings[columns.get(field) ?? -1] ?? "";
  if (isOwnExport(header) && saysCounted(headingOf("quantity")))
    return finding.unclearHeading`The quantities in this file are a stocktake, but the column "as exported" would make the import treat them as edits of an export. Delete the column "as exported", and import the file with ${jobRemedy("count")}.`;
  if (perLocationColumns.length > requestLimits.locationsMax)
    return finding.tooLarge`The file has columns for ${perLocationColumns.length} locations, and a market can have ${requestLimits.locationsMax}. Delete some.`;
  const field = numberFields.find((one) => namesWrongCurrency(headingOf(one), one, currency));
  if (field !== undefined)
    return finding.unclearHeading`The column ${{ heading: headingOf(field) }} ${isPrice(field) ? `is not in ${currency}, the market's currency` : "has amounts of money, not numbers of units"}. Choose another with ${columnRemedy(field)}${changesOnlyStock(job) ? "" : phrase`, or none with ${columnRemedy(field, "")}`}.`;
  if (isOwnExport(header) && (location !== undefined || columns.has("location")))
    return finding.wrongOption`In an exported file, each location has its own column, such as "quantity @ north". Leave out ${location === undefined ? phrase`the column of locations with ${columnRemedy("location", "")}` : without("location")}, or delete the column "as exported".`;
  if (location !== undefined && perLocationColumns.length > 0 && !columns.has("quantity"))
    return finding.wrongOption`The file has a column for each location. Leave out ${without("location")}, or choose one column with ${columnRemedy("quantity")}.`;
  return undefined;
}

/** Returns the first currency symbol or code in a heading. A lower-case code counts only in a price's heading. */
function currencyInHeading(heading: string, isPrice: boolean): string | undefined {
  const signs = heading.normalize("NFKC").match(/\p{Sc}|\b[A-Z]{3}\b/gu) ?? [];
  const words = isPrice ? heading.toUpperCase().split(/\P{L}/u) : [];
  const codes = words.filter((word) => !ordinaryWordPattern.test(word));
  return [...signs, ...codes].find((one) => isCurrency(one) || /\p{Sc}/u.test(one));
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
function isHarmlessRemark(remark: string, currency: string | false): boolean {
  const words = remark.replace(/\d+(?:[.,]\d+)?\s*%/g, " ").match(/[\p{L}\p{N}\p{M}]+|\p{Sc}/gu) ?? [];
  return words.every(
    (word) =>
      harmlessRemarkWords.has(word.toLowerCase()) ||
      (currency !== false && (mayMeanCurrency(word, currency) || word.toUpperCase() === currency)),
  );
}
