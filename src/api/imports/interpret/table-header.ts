/**
 * Finds the heading row of an imported table of items, and decides what each column holds. The result is a
 * `TableHeader`, which all later passes over the rows use. For example:
 *
 *     Spring range                         `titles`
 *     Item   Price   quantity @ north      the heading row
 *     Mug    4.50    3
 *
 * Here `columns` maps the item field `name` to column 0, and `price` to column 1. Column 2 holds the stock at one
 * location, so it is listed in `perLocationColumns`.
 *
 * Three things can assign a column to a field. The user's own choice (`userColumnMapping`) comes first. Next comes the
 * known format of a *shop*, such as Shopify, if that shop exported the file. Last comes the *meaning* of a heading,
 * which is the field that its words suggest, as `Item` suggests `name`.
 */

import { Finding } from "../findings/finding.ts";
import { changesOnlyStock, isReceiveOrCount, type Job } from "../findings/job.ts";
import { trimCell } from "../read/data-records.ts";
import type { TableKind } from "../read/found-table.ts";
import { type HeadingRow, repeatsHeadings } from "../read/heading-row.ts";
import { readRecords } from "../read/table-records.ts";
import type { TableSample } from "./columns/column-candidates.ts";
import {
  type ColumnChoice,
  chooseColumns,
  findBareOptionColumn,
  type ShopColumns,
} from "./columns/column-choice.ts";
import { isDeliveredHeading } from "./columns/delivery-columns.ts";
import { hasHeadingsOfOwnExport } from "./columns/quantity-meaning.ts";
import { findRestrictions, type RestrictionColumn } from "./columns/restrictions.ts";
import { isBarcodeHeading } from "./columns/stock-headings.ts";
import { type LocationInImportFile, parseLocationHeading } from "./columns/store-columns.ts";
import type { UserColumnMapping } from "./columns/user-column-mapping.ts";
import { createMeaningsReader, findBestHeadingRow, type HeaderRequest } from "./item-heading-row.ts";
import { findShop, restrictionsHandledBy, shopColumnIndexes } from "./shops/shop-columns.ts";
import type { ShopHeader } from "./shops/shop-header.ts";

type PerLocationColumn = LocationInImportFile & { readonly columnIndex: number; readonly heading: string };

export interface TableHeader extends ColumnChoice, HeadingRow {
  /** The quantity columns of single locations, such as `on hand @ north`. */
  readonly perLocationColumns: readonly PerLocationColumn[];
  /** The filled cells above the headings, such as `Delivery note 17`. */
  readonly titles: readonly string[];
  /** Set if the file is the export of a known shop platform. */
  readonly shop: ShopHeader | undefined;
  /** The columns that restrict the sale of an item, such as `Status` with the value `draft`. */
  readonly restrictions: readonly RestrictionColumn[];
  /** The heading of a column with bare values such as `XL`, if the user chose it with `--column options=HEADING`. */
  readonly bareOptionHeading: string | undefined;
  /** Whether the user has chosen no column for options (`--column options=`), or one without a heading. */
  readonly areOptionsTurnedOff: boolean;
}

/**
 * Tells `findTable` how to recognize a table of items. Of a workbook's sheets, `findTable` reads the one with the best
 * `score`. A shop's export scores 3, and a table with several known columns scores 2. A sheet with fewer known columns,
 * such as a list of categories, scores less.
 */
export const itemTableKind = (
  currency: string,
  userColumnMapping: UserColumnMapping,
  job: Job,
): TableKind<TableHeader> => ({
  findHeader: (firstText, isSheet) => findHeader(firstText, isSheet, { currency, userColumnMapping, job }),
  score: ({ shop, columns, perLocationColumns }) =>
    shop === undefined ? Math.min(2, columns.size + perLocationColumns.length) : 3,
  // If several sheets have the best score, the user must choose one.
  needsOneSheet: true,
  // Bazaar's export keeps each item's original values in this column, which must be read even if it is hidden.
  internalHeading: "as exported",
});

/** `firstText` is the beginning of the file's text. `isSheet` says that it was converted from a workbook's sheet. */
function findHeader(firstText: string, isSheet: boolean, request: HeaderRequest): TableHeader | Finding {
  const { userColumnMapping, job } = request;
  const meaningsOf = createMeaningsReader(request);
  const headingRow = findBestHeadingRow(firstText, isSheet, meaningsOf, userColumnMapping);
  if (headingRow instanceof Finding) return headingRow;
  const { line, headings } = headingRow;
  const { above, rows } = sampleRows(firstText, headingRow);
  const shop = findShop(headings, request);
  const perLocationColumns = findPerLocationColumns(headings, shop, request);
  const perLocationIndexes = perLocationColumns.map(({ columnIndex }) => columnIndex);

  const sample = { headings, meanings: meaningsOf(headings), rows };
  // The field `options` holds pairs such as `size=XL`. A column with a bare `XL` is read like a column `Size` instead.
  const bareOptionIndex = shop ? undefined : findBareOptionColumn(sample, userColumnMapping);
  const bareOptionHeading = bareOptionIndex === undefined ? undefined : headings[bareOptionIndex];
  const fieldMapping = new Map(userColumnMapping);
  if (bareOptionIndex !== undefined) fieldMapping.delete("options");
  const readSeparately = [...perLocationIndexes, bareOptionIndex];
  const shopColumns = shop && shopColumnIndexes(shop, userColumnMapping);
  const choice = chooseFields(withoutMeanings(sample, readSeparately), fieldMapping, shopColumns, job);
  if (choice instanceof Finding) return choice.at(line).withHeadingsToChoose(headings);

  // Of the columns that are still unused, some may restrict the sale. That matters only if the file edits items.
  const usedIndexes = [...restrictionsHandledBy(shop), ...choice.columns.values(), ...perLocationIndexes];
  const readsOnlyStock = changesOnlyStock(job) || shop?.format.listsOnlyStock;
  return {
    ...headingRow,
    ...choice,
    titles: above.flat().filter(Boolean),
    perLocationColumns,
    shop,
    restrictions: readsOnlyStock ? [] : findRestrictions(headings, usedIndexes, userColumnMapping),
    bareOptionHeading,
    areOptionsTurnedOff: (bareOptionHeading ?? userColumnMapping.get("options")) === "",
  };
}

/** Returns a copy of the sample in which these columns' headings name no field. */
const withoutMeanings = (sample: TableSample, indexes: readonly (number | undefined)[]): TableSample => ({
  ...sample,
  meanings: sample.meanings.map((meaning, i) => (indexes.includes(i) ? undefined : meaning)),
});

/**
 * Assigns the columns to item fields. If both `Barcode` and `Item No` could be the sku, the user must normally choose.
 * The jobs `receive` and `count` take `Item No` without asking, because they search every such column for the item.
 */
function chooseFields(
  sample: TableSample,
  userColumnMapping: UserColumnMapping,
  shopColumns: ShopColumns | undefined,
  job: Job,
): ColumnChoice | Finding {
  const choice = chooseColumns(sample, userColumnMapping, shopColumns);
  if (!(choice instanceof Finding) || !isReceiveOrCount(job)) return choice;
  const barcodeIndexes = sample.headings.flatMap((heading, i) => (isBarcodeHeading(heading) ? i : []));
  return chooseColumns(withoutMeanings(sample, barcodeIndexes), userColumnMapping, shopColumns);
}

/** This many rows are examined to decide whether a column holds quantities or yes/no values. */
const sampleRowCount = 500;

/** Returns the rows above the headings, and the first `sampleRowCount` rows below them. */
function sampleRows(firstText: string, { separator, line, headings }: HeadingRow) {
  const above: (readonly string[])[] = [];
  const rows: (readonly string[])[] = [];
  for (const row of readRecords([firstText], separator)) {
    if (row.line < line) above.push(row.cells);
    else if (row.line > line && !repeatsHeadings(row.cells, headings)) rows.push(row.cells.map(trimCell));
    if (rows.length === sampleRowCount) break;
  }
  return { above, rows };
}

/** Returns the columns such as `quantity @ north`, or none if another column supplies the quantity. */
function findPerLocationColumns(
  headings: readonly string[],
  shop: ShopHeader | undefined,
  { userColumnMapping, job }: HeaderRequest,
): PerLocationColumn[] {
  if (userColumnMapping.has("quantity")) return [];
  // A delivery may also have a column such as `Received`. If the user cannot be asked which to read, `Received` wins.
  if (job.kind === "receive-without-questions" && headings.some(isDeliveredHeading)) return [];
  return headings.flatMap((heading, columnIndex) => {
    const name = shop?.format.locationOfHeading?.(heading);
    const location = name ? { name } : parseLocationHeading(heading);
    return location === undefined ? [] : [{ ...location, columnIndex, heading }];
  });
}

/** The indexes of the columns whose quantities are read. */
export const quantityColumnIndexes = ({ columns, perLocationColumns }: TableHeader): number[] =>
  [columns.get("quantity") ?? [], perLocationColumns.map(({ columnIndex }) => columnIndex)].flat();

/** Whether the file has the column `as exported`, in which Bazaar's own export records each item's values. */
export const isOwnExport = ({ columns }: TableHeader): boolean => columns.has("exported");

/** Whether a shop platform or Bazaar itself exported the file. */
export const isExport = ({ shop, headings }: TableHeader): boolean =>
  shop !== undefined || hasHeadingsOfOwnExport(headings);
