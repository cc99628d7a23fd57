/**
 * Finds the columns of a table of items that could change the result if they were read otherwise. Each test is exact,
 * and decides nothing: the user answers all doubts in the one question about columns.
 */

import { defaultLocation } from "../../market/items/item-stock.ts";
import { exceedsNameLength, foldName } from "../../market/values/names.ts";
import { cellText, saysNoPattern, saysYesPattern } from "../cells/cell-text.ts";
import { readInteger } from "../cells/numbers.ts";
import { addsToStock, changesOnlyStock, replacesStock } from "../findings/job.ts";
import { importLimits } from "../findings/limits.ts";
import { headingKey } from "../map/heading-key.ts";
import { confirmDoubts, type Doubt, isSettled, rivalDoubts } from "../map/mapping.ts";
import { dataRecords } from "../read/data-records.ts";
import type { ColumnField } from "./columns/item-fields.ts";
import {
  exportRecordHeadings,
  inferQuantityMeaning,
  readOnlyStockHeadings,
} from "./columns/quantity-meaning.ts";
import {
  asksIfInStock,
  isCodeHeading,
  isLineAmountHeading,
  isNumberingHeading,
  isPackagingHeading,
  isPriceHeading,
  isSingleUnit,
  isSiteHeading,
  saysCounted,
  saysDelivered,
  saysPacks,
} from "./columns/stock-headings.ts";
import { unclearNumberColumns } from "./header-problem.ts";
import { hasTypedOptions, parseTyped } from "./shops/option-columns.ts";
import {
  type ItemFileOptions,
  type ItemTable,
  isExport,
  quantityColumnIndexes,
  type TableHeader,
} from "./table-header.ts";

export type ItemDoubt = Doubt<ColumnField>;
type Cells = readonly string[];

/** A longer cell is no number, and no name of a location. */
const testedCharactersMax = 200;
/** Bounds the search for skus. */
const searchedColumnsMax = 100;

const textAt = (cells: Cells, index: number): string =>
  cellText((cells[index] ?? "").slice(0, testedCharactersMax));

function unmappedIndexes(header: TableHeader): number[] {
  const { mapping, parentIndex, productIdIndex, headings } = header;
  const read = new Set(
    [...mapping.byField.values(), quantityColumnIndexes(header), parentIndex, productIdIndex].flat(),
  );
  return [...headings.keys()].filter(
    (i) => !read.has(i) && !exportRecordHeadings.includes(headings[i] ?? ""),
  );
}

/** The columns of an export are known, also those that are not read. */
const unknownIndexes = (header: TableHeader): number[] => (isExport(header) ? [] : unmappedIndexes(header));

const isKnownHeading = (heading: string, { vocabulary }: TableHeader): boolean =>
  [vocabulary.meaningOf, isPriceHeading, isNumberingHeading, isCodeHeading].some((test) => test(heading));

/** The filled columns of unknown meaning, such as `Flavour`. Two rows `Tea` that differ there are different items. */
export function optionDoubts(header: TableHeader): ItemDoubt[] {
  const { headings, restrictions } = header;
  return unknownIndexes(header)
    .filter((i) => !isKnownHeading(headings[i] ?? "", header) && !isLineAmountHeading(headings[i] ?? ""))
    .filter((i) => !restrictions.some(({ columnIndex }) => columnIndex === i))
    .map((index) => ({ index, field: "options", reason: "variants", when: [(cells) => !!cells[index]] }));
}

export async function findColumnDoubts(table: ItemTable, options: ItemFileOptions): Promise<ItemDoubt[]> {
  const { header } = table;
  const { mapping } = header;
  const { job, currency } = options;
  const isStockJob = job.kind !== "edit";
  const possible = [
    ...rivalDoubts(mapping).filter(({ field }) => field !== "quantity" || !isStockJob),
    ...priceDoubts(header),
    ...(changesOnlyStock(job) ? unitDoubts(header) : []),
    ...(isStockJob ? quantityDoubts(header, options) : []),
    ...unclearNumberColumns(header, currency).map((one): ItemDoubt => ({ ...one, reason: "heading" })),
    ...(isExport(header)
      ? []
      : [...cellDoubts(header), ...typedOptionDoubts(header), ...locationDoubts(header, options)]),
    ...(isExport(header) || changesOnlyStock(job) ? [] : productDoubts(header)),
  ];
  return await withSkuDoubts(await confirmDoubts(table, mapping, possible), table, options);
}

/** A filled `Sale price` may hold discounts, so it must not win merely because `Regular price` is empty. */
const priceDoubts = ({ mapping, headings }: TableHeader): ItemDoubt[] =>
  mapping.rivals
    .filter(({ field, first }) => field === "price" && headingKey(headings[first] ?? "") === "saleprice")
    .map(({ field, index }) => ({ index, field, reason: "rival" }));

/** Beside the names, and without options, `Product` may as well have categories or descriptions. */
function productDoubts({ columns, mapping: { byField } }: TableHeader): ItemDoubt[] {
  const index = columns.get("product");
  if (index === undefined || !columns.has("name") || byField.has("options") || byField.has("productTerms"))
    return [];
  return [{ index, field: "product", reason: "products", when: [(cells) => !!cells[index]] }];
}

/** In a delivery or a count: each further column that may have the units, if its numbers differ from those read. */
function quantityDoubts(header: TableHeader, { job }: ItemFileOptions): ItemDoubt[] {
  const { headings, columns, perLocationColumns, vocabulary } = header;
  const readIndexes = quantityColumnIndexes(header);
  const [first = -1] = readIndexes;
  const valueAt = (cells: Cells, i: number): number | string => {
    const text = textAt(cells, i);
    // In a count, a blank leaves the stock alone.
    return text === "" ? (addsToStock(job) ? 0 : "") : (readInteger(text) ?? text);
  };
  const meansAvailable = (i: number): boolean =>
    inferQuantityMeaning(headings[i] ?? "", headings) === "available";
  // Staff who have renamed an export's `quantity` to `on hand` have typed their count there.
  const mayBeUncounted = job.kind === "count" && /^quantity/.test(headingKey(headings[first] ?? ""));
  const doubts = unmappedIndexes(header).flatMap((index): ItemDoubt | [] => {
    const heading = headings[index] ?? "";
    const meaning = vocabulary.meaningOf(heading);
    const differs = (cells: Cells): boolean =>
      readIndexes.length !== 1 || valueAt(cells, index) !== valueAt(cells, first);
    // Staff may have added a column to an export, or typed their count under `on hand read-only`.
    const isQuantity = isExport(header)
      ? saysCounted(heading) ||
        saysDelivered(heading) ||
        (heading === readOnlyStockHeadings[1] && mayBeUncounted)
      : meaning?.field === "quantity";
    // Equal numbers give different stocks if only one of them includes the held units.
    const meansOtherUnits = replacesStock(job) && meansAvailable(index) !== meansAvailable(first);
    if (isQuantity)
      return { index, field: "quantity", reason: "rival", when: meansOtherUnits ? [] : [differs] };
    if (isKnownHeading(heading, header) || isExport(header)) return [];
    const isInteger = (cells: Cells): boolean => {
      const [, unit] = /^-?\d[\d.,' ]{0,8}(\p{L}*)\.?$/u.exec(textAt(cells, index)) ?? [];
      return unit !== undefined && (isSingleUnit(unit) || saysPacks(unit));
    };
    // Under `Amount`, which may mean units or money, `24.00` is money too.
    const fraction = isLineAmountHeading(heading) ? /\d[.,]\d\d?$/ : /\d[.,](?:[1-9]\d?|0[1-9])$/;
    const isFraction = (cells: Cells): boolean => fraction.test(textAt(cells, index));
    return { index, field: "quantity", reason: "numbers", when: [isInteger, differs], unless: isFraction };
  });
  // Beside `quantity @ north`, only a plain `quantity` is certain to be the stock at `default`.
  const index = (perLocationColumns.length > 0 ? columns.get("quantity") : undefined) ?? -1;
  const isCertain = index < 0 || headingKey(headings[index] ?? "") === "quantity";
  return isCertain ? doubts : [...doubts, { index, field: "quantity", reason: "rival" }];
}

/** Any word may be a unit under a heading such as `Pack`, or under a blank one. Elsewhere only one such as `Carton` is. */
const unitDoubts = (header: TableHeader): ItemDoubt[] =>
  unknownIndexes(header).flatMap((index): ItemDoubt | [] => {
    const heading = header.headings[index] ?? "";
    const takesAnyWord = heading === "" ? header.isKnown : isPackagingHeading(heading);
    const isUnit = (text: string): boolean =>
      takesAnyWord ? /\p{L}/u.test(text) && !isSingleUnit(text) : !text.includes(" ") && saysPacks(text);
    if (isKnownHeading(heading, header)) return [];
    return { index, field: "unit", reason: "units", when: [(cells) => isUnit(textAt(cells, index))] };
  });

/** `In stock` may have yes and no, and `Uses` may say in words what an item is good for. */
function cellDoubts({ columns, headings }: TableHeader): ItemDoubt[] {
  return [...columns].flatMap(([field, index]): ItemDoubt | [] => {
    const doubt = { index, field, reason: "cells" } as const;
    const matches = (pattern: RegExp) => (cells: Cells) => pattern.test(textAt(cells, index));
    if (field === "uses" || field === "options")
      return { ...doubt, when: [matches(/./)], unless: matches(/=/) };
    if (field !== "quantity" || !asksIfInStock(headings[index] ?? "")) return [];
    const saysYesOrNo = (cells: Cells): boolean =>
      matches(saysYesPattern)(cells) || (matches(saysNoPattern)(cells) && matches(/^\D/)(cells));
    return { ...doubt, when: [saysYesOrNo], unless: matches(/[2-9]|[1-9]\d/) };
  });
}

/** A row whose options are not read would be taken for the item of its name. */
const typedOptionDoubts = ({ mapping, columns, headings }: TableHeader): ItemDoubt[] =>
  (columns.has("product") ? [] : (mapping.byField.get("options") ?? []))
    .filter((index) => hasTypedOptions(headings[index] ?? ""))
    .map((index) => ({
      index,
      field: "options",
      reason: "cells",
      when: [(cells) => !!cells[index] && parseTyped(cells[index]).length === 0],
    }));

/** In a market without locations, the column `Location` may name its first ones, or shelves. */
export function firstLocationsDoubt({ columns, shop }: TableHeader, options: ItemFileOptions): ItemDoubt[] {
  const index = columns.get("location");
  if (index === undefined || options.hasLocations || shop?.format.columns.location) return [];
  const namesPlace = (cells: Cells): boolean =>
    !["", defaultLocation].includes(foldName(textAt(cells, index)));
  return [{ index, field: "location", reason: "locations", when: [namesPlace] }];
}

/** Without a column of locations, the units of several locations would be put at one. */
function locationDoubts(header: TableHeader, options: ItemFileOptions): ItemDoubt[] {
  const { columns, mapping, headings } = header;
  if (columns.has("location")) return firstLocationsDoubt(header, options);
  const { job, hasLocations, location, locationNames = [] } = options;
  if (!hasLocations && !replacesStock(job)) return [];
  const names = new Set(locationNames.filter((name) => name !== defaultLocation).map(foldName));
  const isPlaceOpen = hasLocations === true && location === undefined;
  return [...unknownIndexes(header), ...(mapping.byField.get("bin") ?? [])].map((index) => {
    const isSite = isSiteHeading(headings[index] ?? "") && job.kind !== "edit";
    let firstSite: string | undefined;
    const namesLocation = (cells: Cells): boolean => {
      const cell = foldName(textAt(cells, index));
      if (cell === "" || cell === foldName(location ?? "")) return false;
      firstSite ??= cell;
      // A single site is harmless if it is certain where the units go.
      return names.has(cell) || (isSite && (cell !== firstSite || isPlaceOpen));
    };
    return { index, field: "location", reason: "locations", when: [namesLocation] };
  });
}

/**
 * Adds the columns that have one of the market's skus in a row whose own sku is missing or unknown. That doubt replaces
 * any other about the column.
 */
export async function withSkuDoubts(
  doubts: ItemDoubt[],
  table: ItemTable,
  { job, itemsWithSkus }: ItemFileOptions,
): Promise<ItemDoubt[]> {
  const { header } = table;
  // An edit would add an item whose name is the sku of another.
  const texts = job.kind === "edit" && !isExport(header) ? (["name", "description"] as const) : [];
  const searched = [...unknownIndexes(header), ...texts.flatMap((field) => header.columns.get(field) ?? [])]
    .filter((index) => !isSettled(header.mapping.named, { index, field: "sku" }))
    .slice(0, searchedColumnsMax);
  if (itemsWithSkus === undefined || searched.length === 0) return doubts;
  const [skuIndex = -1, nameIndex = -1] = [header.columns.get("sku"), header.columns.get("name")];
  const [found, doubted] = [new Set<number>(), new Set(doubts.map(({ index }) => index))];
  const search = async (rows: readonly Cells[]): Promise<void> => {
    const namesBySku = async (some: readonly Cells[], indexes: readonly number[]) => {
      const cells = new Set(some.flatMap((row) => indexes.map((i) => textAt(row, i))));
      const skus = [...cells].filter((cell) => cell !== "" && !exceedsNameLength(cell));
      return new Map((skus.length > 0 ? await itemsWithSkus(skus) : []).map(({ sku, name }) => [sku, name]));
    };
    const own = await namesBySku(rows, [skuIndex]);
    const unmatched = rows.filter((row) => !own.has(textAt(row, skuIndex)));
    const others = await namesBySku(unmatched, searched);
    for (const row of unmatched)
      for (const index of searched) {
        const name = others.get(textAt(row, index));
        if (name === undefined) continue;
        // A row that has this item's name finds the item anyway, so it raises no doubt by itself.
        if (doubted.has(index) || foldName(name) !== foldName(textAt(row, nameIndex))) found.add(index);
      }
  };
  const batch: Cells[] = [];
  let rowsLeft: number = importLimits.rowsSearchedForSkus;
  for await (const { cells } of dataRecords(table)) {
    if (batch.push(cells) === importLimits.rowsPerBatch) await search(batch.splice(0));
    if (--rowsLeft === 0) break;
  }
  await search(batch);
  const aboutSkus = Array.from(found, (index): ItemDoubt => ({ index, field: "sku", reason: "skus" }));
  return [...doubts.filter(({ index }) => !found.has(index)), ...aboutSkus];
}
