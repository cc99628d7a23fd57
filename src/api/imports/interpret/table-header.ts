/** Finds the heading row of a table of items, and decides what its columns mean. */

import { Finding, finding } from "../findings/finding.ts";
import { isStockJob, type Job } from "../findings/job.ts";
import type { TableKind } from "../read/found-table.ts";
import { findHeadingRow, type HeadingRow, repeatsHeadings } from "../read/heading-row.ts";
import { readRecords } from "../read/table-records.ts";
import { type ColumnChoice, chooseColumns, findBareOptionColumn } from "./columns/column-choice.ts";
import { isDeliveredHeading, meaningsInDelivery } from "./columns/delivery-columns.ts";
import { createHeadingRecognizer } from "./columns/heading-meaning.ts";
import type { ItemColumn } from "./columns/item-columns.ts";
import { inferQuantityMeaning } from "./columns/quantity-meaning.ts";
import { findRestrictions, type RestrictionColumn } from "./columns/restrictions.ts";
import { isBarcodeHeading, meaningsInStockFile } from "./columns/stock-headings.ts";
import { type LocationInImportFile, parseLocationHeading } from "./columns/store-columns.ts";
import { findHeadingIndexes, type UserColumnMapping, useColumn } from "./columns/user-column-mapping.ts";
import { recognizeShop, type ShopHeader } from "./shops/shop-header.ts";

export interface TableHeader extends ColumnChoice, HeadingRow {
  /** The quantity columns of single locations, such as `on hand @ north`. `place` is the column's index. */
  readonly stores: readonly (LocationInImportFile & { readonly place: number; readonly heading: string })[];
  /** The filled cells above the headings. */
  readonly titles: readonly string[];
  readonly shop: ShopHeader | undefined;
  readonly restrictions: readonly RestrictionColumn[];
  /**
   * The heading that the user chose with `--column options=HEADING`. Set only if that column has bare values, such as
   * `XL` instead of `size=XL`. An empty string means that the user turned the options column off.
   */
  readonly namedOption: string | undefined;
}

/** The indexes of the columns whose quantities are read. */
export const quantityPlaces = ({ columns, stores }: TableHeader): number[] =>
  [columns.get("quantity") ?? [], stores.map(({ place }) => place)].flat();

export const isExport = ({ shop, headings }: TableHeader): boolean =>
  shop !== undefined || inferQuantityMeaning("quantity", headings) === "exported";

/** This many rows are examined to decide whether a column holds quantities or yes/no values. */
const sampleRowCount = 500;

/**
 * Finds the heading row: the first row that matches a shop platform's format, or else the row that names the most item
 * fields. `start` is the beginning of the file's text, and must include that row. `currency` is the market's currency.
 */
function findHeader(
  start: string,
  currency: string,
  named: UserColumnMapping,
  isSheet: boolean,
  job: Job,
): TableHeader | Finding {
  // Both are true for `job=receive`. A request with only `delivery` is a delivery, but may edit the items too.
  const isDelivery = job.kind === "receive";
  const changesOnlyStock = isStockJob(job);
  const meaningOf = createHeadingRecognizer(currency);
  const adjust = changesOnlyStock ? meaningsInStockFile : isDelivery ? meaningsInDelivery : undefined;
  const meaningsOf = (headings: readonly string[]) =>
    adjust?.(headings, headings.map(meaningOf), named) ?? headings.map(meaningOf);
  let widest: readonly string[] = [];
  const best = findHeadingRow(start, isSheet, (headings) => {
    if (headings.length > widest.length) widest = headings;
    const found = new Set(meaningsOf(headings).flatMap((meaning) => meaning?.column ?? []));
    for (const [column, heading] of named)
      if (findHeadingIndexes(heading, headings).length > 0) found.add(column);
    const stores = headings.some((heading) => parseLocationHeading(heading) !== undefined) ? 1 : 0;
    return recognizeShop(headings) === undefined ? found.size + stores : Number.POSITIVE_INFINITY;
  });
  if (best === undefined)
    return finding.missingColumn`No row has column names. The first row should have names such as name, sku, price and quantity, one in each cell. If the file uses other headings, map them to fields, as in ${useColumn("name")}.`.offering(
      widest,
    );
  const { separator, line, headings } = best;
  const rows: (readonly string[])[] = [];
  const above: (readonly string[])[] = [];
  for (const row of readRecords([start], separator))
    if (row.line < line) above.push(row.cells);
    else if (
      row.line > line &&
      !repeatsHeadings(row.cells, headings) &&
      rows.push(row.cells) === sampleRowCount
    )
      break;
  // Staff may add a column such as `Received` to a shop platform's export. The platform's format would read its own
  // quantities instead, so such a file is read as a plain table.
  const hasDeliveredColumn = isDelivery && (named.has("quantity") || headings.some(isDeliveredHeading));
  const shop = hasDeliveredColumn ? undefined : detectShopFormat(headings, named);
  // If the user named a quantity column, the per-location quantity columns are ignored. So they are beside a column
  // of delivered units, unless the job can ask which to read.
  const stores =
    named.has("quantity") || (hasDeliveredColumn && !changesOnlyStock)
      ? []
      : findLocationColumns(headings, shop);
  const meanings = meaningsOf(headings);
  for (const { place } of stores) meanings[place] = undefined;
  const optionPlace = shop ? undefined : findBareOptionColumn({ headings, meanings, rows }, named);
  const namedOption = named.get("options") === "" ? "" : headings[optionPlace ?? -1];
  const others = new Map(named);
  if (optionPlace !== undefined) {
    others.delete("options");
    meanings[optionPlace] = undefined;
  }
  const known = shop && knownColumnIndexes(shop, named);
  let choice = chooseColumns({ headings, meanings, rows }, others, known);
  if (choice instanceof Finding && changesOnlyStock) {
    // A barcode beside an item number is only a label, which must not name another item.
    const rest = meanings.map((meaning, i) => (isBarcodeHeading(headings[i] ?? "") ? undefined : meaning));
    choice = chooseColumns({ headings, meanings: rest, rows }, others, known);
  }
  if (choice instanceof Finding) return choice.at(line).offering(headings);
  const applied = shop?.format.applies?.flatMap((heading) => shop.placeOf(heading) ?? []) ?? [];
  const used = [...applied, ...choice.columns.values(), ...stores.map(({ place }) => place)];
  const restrictions =
    isDelivery || changesOnlyStock || shop?.format.isInventory ? [] : findRestrictions(headings, used, named);
  return {
    ...best,
    ...choice,
    titles: above.flat().filter(Boolean),
    stores,
    shop,
    restrictions,
    namedOption,
  };
}

/**
 * Describes tables of items. A shop platform's export scores 3, and a table with several known columns 2. Category lists
 * and instructions score less.
 */
export const itemTables = (currency: string, named: UserColumnMapping, job: Job): TableKind<TableHeader> => ({
  findHeader: (start, isSheet) => findHeader(start, currency, named, isSheet, job),
  score: ({ shop, columns, stores }) => (shop === undefined ? Math.min(2, columns.size + stores.length) : 3),
  needsOneSheet: true,
  // Without this column, an export's unedited values would undo the changes that were made since.
  internalHeading: "as exported",
});

/**
 * Recognises a shop platform's format by its headings. If the user chose a different name column, the file is read as a
 * generic table instead, because variant names are built from the platform's own name column.
 */
function detectShopFormat(headings: readonly string[], named: UserColumnMapping): ShopHeader | undefined {
  const shop = recognizeShop(headings);
  const [place] = findHeadingIndexes(named.get("name") ?? "", headings);
  return place === undefined || shop?.format.columns.name?.some((own) => shop.placeOf(own) === place)
    ? shop
    : undefined;
}

function findLocationColumns(
  headings: readonly string[],
  shop: ShopHeader | undefined,
): TableHeader["stores"] {
  return headings.flatMap((heading, place) => {
    const name = shop?.format.storeOf?.(heading);
    const store = name ? { name } : parseLocationHeading(heading);
    return store === undefined ? [] : [{ ...store, place, heading }];
  });
}

function knownColumnIndexes(
  { format, placeOf }: ShopHeader,
  named: UserColumnMapping,
): ReadonlyMap<ItemColumn, readonly number[]> {
  const known = new Map<ItemColumn, readonly number[]>();
  for (const [column, headings] of Object.entries(format.columns) as [ItemColumn, readonly string[]][]) {
    const places = headings.flatMap((heading) => placeOf(heading) ?? []);
    if (named.has(column) || (places.length === 0 && headings.length > 0)) continue;
    known.set(column, column === "price" ? places : places.slice(0, 1));
  }
  return known;
}
