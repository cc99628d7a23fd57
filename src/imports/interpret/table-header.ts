/**
 * Maps the columns of a table of items. For example:
 *
 *     Spring range                         `titles`
 *     Item   Price   quantity @ north      the heading row
 *     Mug    4.50    3
 *
 * Here `columns` has the field `name` in column 0, and `price` in column 1. Column 2 holds the stock at one location,
 * so it is listed in `perLocationColumns`.
 */

import { Finding } from "../findings/finding.ts";
import { addsToStock, changesOnlyStock, type Job } from "../findings/job.ts";
import { findHeadingIndexes, findNamedColumns, type NamedColumns } from "../map/column-answers.ts";
import { headingKey, normalizeHeading } from "../map/heading-key.ts";
import { findHeadings, type Headings } from "../map/heading-search.ts";
import { type Mapping, mapColumns, type Vocabulary } from "../map/mapping.ts";
import type { TableKind } from "../read/found-table.ts";
import type { ItemField } from "./columns/item-fields.ts";
import { itemVocabulary } from "./columns/item-vocabulary.ts";
import { hasHeadingsOfOwnExport } from "./columns/quantity-meaning.ts";
import { findRestrictions, type RestrictionColumn } from "./columns/restrictions.ts";
import { type LocationInImportFile, parseLocationHeading } from "./columns/store-columns.ts";
import type { ColumnField, UserColumnMapping } from "./columns/user-column-mapping.ts";
import { recognizeShop, type ShopHeader } from "./shops/shop-header.ts";

type PerLocationColumn = LocationInImportFile & { readonly columnIndex: number; readonly heading: string };

export interface TableHeader extends Headings {
  /** The headings, with "" for each column that the user wants ignored. */
  readonly readableHeadings: readonly string[];
  readonly vocabulary: Vocabulary<ColumnField>;
  readonly mapping: Mapping<ColumnField>;
  /** The index of each column whose cells are values of the item. */
  readonly columns: ReadonlyMap<ItemField, number>;
  readonly perLocationColumns: readonly PerLocationColumn[];
  /** Set if the file is the export of a known shop platform. */
  readonly shop: ShopHeader | undefined;
  /** The columns that restrict the sale of an item, such as `Status` with the value `draft`. */
  readonly restrictions: readonly RestrictionColumn[];
}

export interface HeaderRequest {
  /** The market's currency. */
  readonly currency: string;
  readonly userColumnMapping: UserColumnMapping;
  readonly job: Job;
}

export const itemTableKind = (request: HeaderRequest): TableKind<TableHeader> => ({
  findHeader(start, isSheet) {
    const { job, currency, userColumnMapping } = request;
    const { meaningOf, ...rest } = itemVocabulary(job, currency);
    const vocabulary = {
      ...rest,
      meaningOf: (one: string) => meaningOf(parseLocationHeading(one) ? "quantity" : one),
    };
    const row = findHeadings(
      start,
      isSheet,
      vocabulary,
      userColumnMapping,
      job,
      (cells) => !!recognizeShop(cells),
    );
    return row instanceof Finding ? row : mapItemColumns(row, request);
  },
  score({ shop, mapping, perLocationColumns, headings }) {
    const known = mapping.byField.size + perLocationColumns.length;
    return shop ? 3 : Math.min(2, known || Number(headings.length > 1));
  },
  internalHeading: "as exported",
});

/** `locationsAreBins` says that a column `Location` names shelves. It does so if the user has named another, or none. */
export function mapItemColumns(
  row: Headings,
  { job, currency, userColumnMapping }: HeaderRequest,
  locationsAreBins = userColumnMapping.has("location"),
): TableHeader | Finding {
  const vocabulary = itemVocabulary(job, currency, locationsAreBins);
  const answers = new Map(
    [...userColumnMapping].filter(([field]) => field === "ignore" || vocabulary.fields.all.includes(field)),
  );
  // The answer `quantity=Shipped` names a column too. `@` stands for the columns of single locations.
  const answered = job.answers.get("quantity");
  if (answered && answered !== "@" && !answers.has("quantity") && !namesShopQuantity(answered, row.headings))
    answers.set("quantity", [answered]);
  const named = findNamedColumns(answers, row.headings, vocabulary.fields);
  if (named instanceof Finding) return row.isKnown ? named.at(row.line) : named;
  const headings = row.headings.map((heading, i) => (named.ignored.has(i) ? "" : heading));
  const shop = findShop(headings, named, job);

  const preset = shop ? shopColumnIndexes(shop) : new Map<ColumnField, readonly number[]>();
  const locationColumns = findPerLocationColumns(headings, shop);
  const locationIndexes = new Set(locationColumns.map(({ columnIndex }) => columnIndex));
  const others = { ...row, headings: headings.map((heading, i) => (locationIndexes.has(i) ? "" : heading)) };
  const standIn = shop ? undefined : standInForName(mapColumns(others, vocabulary, named, preset), row, job);
  const mapping = mapColumns(others, vocabulary, named, standIn ? new Map([["name", standIn]]) : preset);
  const columns = valueColumns(mapping, headings, job);
  const perLocationColumns = named.byField.has("quantity") ? [] : locationColumns;
  const usedIndexes = [
    ...(shop?.format.handledRestrictionHeadings ?? []).flatMap((one) => shop?.columnIndexOf(one) ?? []),
    ...[...mapping.byField.values()].flat(),
    ...mapping.rivals.map(({ index }) => index),
    ...perLocationColumns.map(({ columnIndex }) => columnIndex),
  ];
  const readsOnlyStock = changesOnlyStock(job) || shop?.format.listsOnlyStock;
  const restrictions = readsOnlyStock ? [] : findRestrictions(headings, usedIndexes, answers);
  return {
    ...row,
    readableHeadings: headings,
    vocabulary,
    mapping,
    columns,
    perLocationColumns,
    shop,
    restrictions,
  };
}

/** Whether the shop's format reads its quantity from this column. A named column would lose the format's formula. */
function namesShopQuantity(heading: string, headings: readonly string[]): boolean {
  const shop = recognizeShop(headings);
  const [index] = (shop && shopColumnIndexes(shop).get("quantity")) ?? [];
  return index !== undefined && index === findHeadingIndexes(heading, headings)[0];
}

/** Returns the shop that exported the file, unless its format would read other columns than the user has named. */
function findShop(
  headings: readonly string[],
  { byField }: NamedColumns<ColumnField>,
  job: Job,
): ShopHeader | undefined {
  if (addsToStock(job) && byField.has("quantity")) return undefined;
  const shop = recognizeShop(headings);
  const [nameIndex] = byField.get("name") ?? [];
  // The format builds the names of variants from its own column of names.
  const hasShopNames = shop?.format.columns.name?.some((one) => shop.columnIndexOf(one) === nameIndex);
  return nameIndex === undefined || hasShopNames ? shop : undefined;
}

function shopColumnIndexes({
  format,
  columnIndexOf,
}: ShopHeader): ReadonlyMap<ColumnField, readonly number[]> {
  // The format's reader groups the variants.
  const preset = new Map<ColumnField, readonly number[]>([
    ["product", []],
    ["options", []],
    ["productTerms", []],
  ]);
  for (const [field, headings] of Object.entries(format.columns) as [ItemField, readonly string[]][]) {
    const indexes = [...new Set(headings.flatMap((heading) => columnIndexOf(heading) ?? []))];
    // A format turns a field off by listing no headings. It lists the preferred one first, but prices are rivals.
    if (headings.length === 0 || indexes.length > 0)
      preset.set(field, field === "price" ? indexes : indexes.slice(0, 1));
  }
  return preset;
}

const typedOptionsIndex = (
  { byField }: Mapping<ColumnField>,
  headings: readonly string[],
): number | undefined => byField.get("options")?.find((i) => headingKey(headings[i] ?? "") === "options");

/**
 * Two headings mean the name in a table that has no other column of names: `Product`, unless the table has Bazaar's
 * columns for a product's variants, and `Description`, if nothing else names the items of a delivery or a count.
 */
function standInForName(mapping: Mapping<ColumnField>, { headings, firstCells }: Headings, job: Job) {
  const { byField, named } = mapping;
  if (byField.has("name") || named.byField.has("product")) return undefined;
  const optionsIndex = typedOptionsIndex(mapping, headings);
  const hasPairs = optionsIndex !== undefined && (firstCells.get(optionsIndex) ?? "=").includes("=");
  if (hasPairs || byField.has("productTerms")) return undefined;
  const lacksItems = changesOnlyStock(job) && !byField.has("sku");
  return byField.get("product") ?? (lacksItems ? byField.get("description") : undefined);
}

function valueColumns(
  mapping: Mapping<ColumnField>,
  headings: readonly string[],
  job: Job,
): TableHeader["columns"] {
  const columns = new Map<ItemField, number>();
  for (const [field, [first]] of mapping.byField) {
    const isOnlyChecked = changesOnlyStock(job) && (field === "description" || field === "unit");
    const hasProducts = mapping.byField.has("product");
    if (
      field === "bin" ||
      isOnlyChecked ||
      (!hasProducts && (field === "options" || field === "productTerms"))
    )
      continue;
    const index = field === "options" ? typedOptionsIndex(mapping, headings) : first;
    if (index !== undefined) columns.set(field, index);
  }
  return columns;
}

const findPerLocationColumns = (
  headings: readonly string[],
  shop: ShopHeader | undefined,
): PerLocationColumn[] =>
  headings.flatMap((heading, columnIndex) => {
    const name = shop?.format.locationOfHeading?.(heading);
    const location = name ? { name } : parseLocationHeading(heading);
    return location === undefined ? [] : [{ ...location, columnIndex, heading }];
  });

/** The indexes of the columns whose quantities are read. */
export const quantityColumnIndexes = ({ columns, perLocationColumns }: TableHeader): number[] =>
  [columns.get("quantity") ?? [], perLocationColumns.map(({ columnIndex }) => columnIndex)].flat();

/** The column `Product ID`, if the skus are under a heading such as `Product Code/SKU`. It may have an item's sku. */
export function productIdIndexOf({ headings, columns }: TableHeader): number | undefined {
  const words = headings.map(normalizeHeading);
  const index = words.findIndex((one) => /^product ?id$/.test(one));
  return index >= 0 && /. sku\b|\bsku ./.test(words[columns.get("sku") ?? -1] ?? "") ? index : undefined;
}

/** Whether the file has the column `as exported`, in which Bazaar's own export records each item's values. */
export const isOwnExport = ({ columns }: TableHeader): boolean => columns.has("exported");

/** Whether a shop platform or Bazaar itself exported the file. */
export const isExport = ({ shop, headings }: TableHeader): boolean =>
  shop !== undefined || hasHeadingsOfOwnExport(headings);
