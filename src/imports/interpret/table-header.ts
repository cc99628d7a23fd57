/** Maps the columns of a table of items, by the user's answers, a shop's format and the headings. */

import type { ItemRow } from "../../market/tables/rows.ts";
import type { DecimalMark } from "../cells/numbers.ts";
import { Finding } from "../findings/finding.ts";
import { addsToStock, changesOnlyStock, type Job } from "../findings/job.ts";
import { findNamedColumns, type NamedColumns } from "../map/column-answers.ts";
import { headingKey, normalizeHeading } from "../map/heading-key.ts";
import { findHeadings, type Headings } from "../map/heading-search.ts";
import { type Mapping, mapColumns, type Vocabulary } from "../map/mapping.ts";
import type { FoundTable, TableKind, TableOptions } from "../read/found-table.ts";
import { nameKey } from "./columns/exported-item.ts";
import type { ColumnField, ItemField, UserColumnMapping } from "./columns/item-fields.ts";
import {
  exportRecordHeadings,
  hasHeadingsOfOwnExport,
  inferQuantityMeaning,
  type QuantityMeaning,
} from "./columns/quantity-meaning.ts";
import { findRestrictions, type RestrictionColumn } from "./columns/restrictions.ts";
import { type LocationInImportFile, parseLocationHeading } from "./columns/store-columns.ts";
import { itemVocabulary } from "./item-vocabulary.ts";
import { columnFinder, recognizeShop, type ShopHeader } from "./shops/shop-header.ts";

/** What the request and the market say about how a file of items is read. */
export interface ItemFileOptions extends TableOptions {
  /** The id that marks this market's own exports. */
  readonly market?: string;
  /** The market's currency. */
  readonly currency: string;
  /** The columns that the user has chosen. The others are detected from the headings. */
  readonly userColumnMapping?: UserColumnMapping;
  /** Number of decimal places in the market's prices. */
  readonly decimals: number;
  /** Whether the market has other locations than `default`. */
  readonly hasLocations?: boolean;
  /** The names of the market's locations. */
  readonly locationNames?: readonly string[];
  /** Looks up the market's items that have these skus. */
  itemsWithSkus?(skus: readonly string[]): Promise<readonly Pick<ItemRow, "name" | "sku">[]>;
  /** The decimal mark, if the user specified it. Otherwise it is detected from the file's numbers. */
  readonly decimalMark?: DecimalMark;
  /** The location that the user gave for the file's quantities. */
  readonly location?: string;
  /**
   * Whether the import skips the rows whose item the market does not have. If so, a row with an unreadable cell is
   * still yielded as a row, because its error does not matter if its item turns out to be unknown.
   */
  readonly skipUnknown?: boolean;
}

type ItemMapping = Mapping<ColumnField>;

export interface TableHeader extends Headings {
  /** The headings, with "" for each column that the user wants ignored. */
  readonly readableHeadings: readonly string[];
  readonly vocabulary: Vocabulary<ColumnField>;
  readonly mapping: ItemMapping;
  /** The index of each column whose cells are values of the item. */
  readonly columns: ReadonlyMap<ItemField, number>;
  /** The columns such as `quantity @ north`. */
  readonly perLocationColumns: readonly (LocationInImportFile & { columnIndex: number; heading: string })[];
  readonly shop: ShopHeader | undefined;
  readonly restrictions: readonly RestrictionColumn[];
  /** The column in which a variant names its product's row. */
  readonly parentIndex: number | undefined;
  /** The column `Product ID` beside one such as `Product Code/SKU`. Bazaar 0.3 stored its cells as the skus. */
  readonly productIdIndex: number | undefined;
}

export type ItemTable = FoundTable<TableHeader>;

/** Staff do not edit these columns, so they may hide them. */
export const internalHeadings = ["as exported", ...exportRecordHeadings];

export const itemTableKind = (options: ItemFileOptions): TableKind<TableHeader> => ({
  findHeader(start, isSheet) {
    const { job, currency, userColumnMapping = new Map() } = options;
    const usual = itemVocabulary(job, currency);
    const meaningOf = (heading: string) =>
      usual.meaningOf(parseLocationHeading(heading) ? "quantity" : heading);
    const row = findHeadings(start, isSheet, { ...usual, meaningOf }, userColumnMapping, job, recognizeShop);
    return row instanceof Finding ? row : mapItemColumns(row, options);
  },
  score: ({ shop, mapping, perLocationColumns, headings }) =>
    shop ? 3 : Math.min(2, mapping.byField.size + perLocationColumns.length || Number(headings.length > 1)),
  internalHeadings,
});

/** `locationsAreBins` says that a column `Location` names shelves. It does so if the user has named another, or none. */
export function mapItemColumns(
  row: Headings,
  { job, currency, userColumnMapping = new Map() }: ItemFileOptions,
  locationsAreBins = userColumnMapping.has("location"),
): TableHeader | Finding {
  const vocabulary = itemVocabulary(job, currency, locationsAreBins);
  const answers = new Map(
    [...userColumnMapping].filter(([field]) => field === "ignore" || vocabulary.fields.all.includes(field)),
  );
  const named = findNamedColumns(answers, row.firstRow, vocabulary.fields);
  if (named instanceof Finding) return row.isKnown ? named.at(row.line) : named;
  const headings = row.headings.map((heading, i) => (named.ignored.has(i) ? "" : heading));
  const shop = findShop(headings, named, job);
  const locationColumns = headings.flatMap((heading, columnIndex) => {
    const name = shop?.format.locationHeading?.exec(heading)?.[1];
    const location = name ? { name } : parseLocationHeading(heading);
    return location ? { ...location, columnIndex, heading } : [];
  });
  const without = (indexes: ReadonlySet<number | undefined>) =>
    headings.map((one, i) => (indexes.has(i) ? "" : one));
  const locationIndexes = new Set(locationColumns.map(({ columnIndex }) => columnIndex));
  const others = { ...row, headings: without(locationIndexes) };
  const first = mapColumns(others, vocabulary, named, presetOf(shop));
  const standIn = shop ? undefined : standInForName(first, row, job);
  const mapping = standIn ? mapColumns(others, vocabulary, named, new Map([["name", standIn]])) : first;
  const columns = new Map<ItemField, number>();
  for (const [field, indexes] of mapping.byField) {
    const isOnlyChecked = changesOnlyStock(job) && (field === "description" || field === "unit");
    const lacksProduct = (field === "options" || field === "productTerms") && !mapping.byField.has("product");
    const index = field === "options" ? typedOptionsIndex(mapping, headings) : indexes[0];
    if (field !== "bin" && !isOnlyChecked && !lacksProduct && index !== undefined) columns.set(field, index);
  }
  const applied = shop?.format.appliedRestriction;
  const rivals = mapping.rivals.map(({ index }) => index);
  const used = new Set([...mapping.byField.values(), rivals, ...locationIndexes].flat());
  if (applied) used.add(shop.columnIndexOf(applied) ?? -1);
  const readsOnlyStock = changesOnlyStock(job) || shop?.format.listsOnlyStock;
  const indexOf = columnFinder(headings);
  const parents = shop || columns.has("product") ? [] : ["Parent", "Parent SKU", "Parent ID"].map(indexOf);
  const skuHeading = normalizeHeading(headings[columns.get("sku") ?? -1] ?? "");
  return {
    ...row,
    readableHeadings: headings,
    vocabulary,
    mapping,
    columns,
    perLocationColumns: named.byField.has("quantity") ? [] : locationColumns,
    shop,
    restrictions: readsOnlyStock ? [] : findRestrictions(without(used), answers),
    parentIndex: parents.find((index) => index !== undefined),
    productIdIndex: /. sku\b|\bsku ./.test(skuHeading) ? indexOf("Product ID") : undefined,
  };
}

/** Returns the shop that exported the file, unless its format would read other columns than the user has named. */
function findShop(
  headings: readonly string[],
  { byField }: NamedColumns<ColumnField>,
  job: Job,
): ShopHeader | undefined {
  const shop = addsToStock(job) && byField.has("quantity") ? undefined : recognizeShop(headings);
  const [nameIndex] = byField.get("name") ?? [];
  const hasShopNames = shop?.format.columns.name?.some((one) => shop.columnIndexOf(one) === nameIndex);
  return nameIndex === undefined || hasShopNames ? shop : undefined;
}

function presetOf(shop: ShopHeader | undefined): ReadonlyMap<ColumnField, readonly number[]> {
  // The format's reader groups the variants.
  const columns = shop ? { product: [], options: [], productTerms: [], ...shop.format.columns } : {};
  const preset = new Map<ColumnField, readonly number[]>();
  for (const [field, headings] of Object.entries(columns) as [ItemField, readonly string[]][]) {
    const indexes = [...new Set(headings.flatMap((heading) => shop?.columnIndexOf(heading) ?? []))];
    // The preferred heading comes first, but prices are rivals.
    if (headings.length === 0 || indexes.length > 0)
      preset.set(field, field === "price" ? indexes : indexes.slice(0, 1));
  }
  return preset;
}

const typedOptionsIndex = ({ byField }: ItemMapping, headings: readonly string[]): number | undefined =>
  byField.get("options")?.find((i) => headingKey(headings[i] ?? "") === "options");

/**
 * Two headings mean the name in a table that has no other column of names: `Product`, unless the table has Bazaar's
 * columns for a product's variants, and `Description`, if nothing else names the items of a delivery or a count.
 */
function standInForName(mapping: ItemMapping, row: Headings, job: Job): readonly number[] | undefined {
  const [{ byField, named }, optionsIndex] = [mapping, typedOptionsIndex(mapping, row.headings)];
  const hasPairs = optionsIndex !== undefined && (row.firstCells.get(optionsIndex) ?? "=").includes("=");
  if (byField.has("name") || named.byField.has("product") || hasPairs || byField.has("productTerms"))
    return undefined;
  const lacksItems = changesOnlyStock(job) && !byField.has("sku");
  return byField.get("product") ?? (lacksItems ? byField.get("description") : undefined);
}

export const quantityColumnIndexes = ({ columns, perLocationColumns }: TableHeader): number[] =>
  [columns.get("quantity") ?? [], perLocationColumns.map(({ columnIndex }) => columnIndex)].flat();

/** The columns that are read whatever the rows have. */
export const mappedIndexes = (header: TableHeader): number[] => [
  ...header.columns.values(),
  ...quantityColumnIndexes(header),
  ...(["bin", "options"] as const).flatMap((field) => header.mapping.byField.get(field) ?? []),
  ...header.restrictions.flatMap(({ sets, columnIndex }) => (sets.length > 0 ? columnIndex : [])),
  header.parentIndex ?? -1,
  ...exportRecordHeadings.map((heading) => header.headings.indexOf(heading)),
];

/** Returns a function that tells what the quantities at a location mean. */
export function quantityMeanings(header: TableHeader): (location: string) => QuantityMeaning {
  const { headings, columns, perLocationColumns, shop, mapping } = header;
  const meaningOf = (heading = ""): QuantityMeaning => inferQuantityMeaning(heading, headings);
  // `plan` adds a shop's committed units to its quantity, which gives the units on hand.
  const hasCommitted = shop?.format.committedHeadings?.some((one) => shop.columnIndexOf(one) !== undefined);
  const isSum = hasCommitted && !mapping.named.byField.has("quantity");
  const main = isSum ? "onHand" : meaningOf(headings[columns.get("quantity") ?? -1]);
  const byLocation = new Map(
    perLocationColumns.map(({ name, heading }) => [nameKey(name), meaningOf(/^(.*?)@/.exec(heading)?.[1])]),
  );
  return (location) => byLocation.get(nameKey(location)) ?? main;
}

/** Whether the file has the column `as exported`, in which Bazaar's own export records each item's values. */
export const isOwnExport = ({ columns }: TableHeader): boolean => columns.has("exported");

/** Whether a shop platform or Bazaar itself exported the file. */
export const isExport = ({ shop, headings }: TableHeader): boolean =>
  shop !== undefined || hasHeadingsOfOwnExport(headings);
