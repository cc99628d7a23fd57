/** Finds the row of column names, which may stand below a title, and what separates the cells. */

import { type FileProblem, offeredHeadings } from "./cells/file-problem.ts";
import { readRecords } from "./cells/table-records.ts";
import { type ColumnChoice, chooseColumns, namedOptionIndex } from "./columns/column-choice.ts";
import { headingMeanings } from "./columns/heading-meaning.ts";
import type { ItemColumn } from "./columns/item-columns.ts";
import { columnFlag, headingIndexesOf, type NamedColumns } from "./columns/named-columns.ts";
import { findRestrictions, type Restriction } from "./columns/restrictions.ts";
import { type FileLocation, storeOf } from "./columns/store-columns.ts";
import { recognizeShop, type ShopHeader } from "./shops/shop-header.ts";

export interface TableHeader extends ColumnChoice {
  readonly separator: string;
  /** The line of the column names. */
  readonly line: number;
  /** All column names, as they are written. */
  readonly headings: readonly string[];
  /** The columns that have the quantities of one location. */
  readonly stores: readonly (FileLocation & { readonly place: number; readonly heading: string })[];
  readonly shop: ShopHeader | undefined;
  readonly restrictions: readonly Restriction[];
  /** The heading that the user has named as `options`, if it has the values of one option. Empty: the user has named none. */
  readonly namedOption: string | undefined;
}

/** The possible separators. If several would do, the first is preferred. */
const separators = [",", ";", "\t", "|"] as const;

/** The header is searched for in this many records, which leaves room for a title and notes above the table. */
const headerSearchRecords = 50;

/** This many rows are examined to decide whether a column holds quantities or yes/no values. */
const sampleRows = 500;

/**
 * The header is the first row that has the headings of a shop's format, or else names the most columns. `start`: the
 * beginning of the file's text, with at least its header. `currency`: the market's currency. `known`: the separator, if
 * it is certain.
 */
export function findHeader(
  start: string,
  currency: string,
  named: NamedColumns,
  known?: string,
): TableHeader | FileProblem {
  const meaningOf = headingMeanings(currency);
  // Excel reads the separator from such a line, and some programs write one.
  const told = known ?? /^\s*"?sep=(.)"?\s*(?:\r|\n|$)/i.exec(start)?.[1];
  let best: Pick<TableHeader, "separator" | "line" | "headings"> | undefined;
  let most = 0;
  let widest: readonly string[] = [];
  for (const separator of told === undefined ? separators : [told]) {
    let left = headerSearchRecords;
    for (const { line, cells } of readRecords([start], separator)) {
      const headings = cells.map((cell) => cell.trim());
      const found = new Set(headings.flatMap((heading) => meaningOf(heading)?.column ?? []));
      for (const [column, heading] of named)
        if (headingIndexesOf(heading, headings).length > 0) found.add(column);
      const stores = headings.some((heading) => storeOf(heading) !== undefined) ? 1 : 0;
      const count = recognizeShop(headings) === undefined ? found.size + stores : Number.POSITIVE_INFINITY;
      if (count > most) [best, most] = [{ separator, line, headings }, count];
      if (headings.length > widest.length) widest = headings;
      if (--left === 0) break;
    }
  }
  if (best === undefined)
    return {
      problem: `No row has column names. The first row should have names such as name, sku, price and quantity, one in each cell. If it has others, say which is which, as in ${columnFlag("name")}.`,
      headings: offeredHeadings(widest),
    };
  const { separator, line, headings } = best;
  const rows: (readonly string[])[] = [];
  for (const row of readRecords([start], separator))
    if (row.line > line && rows.push(row.cells) === sampleRows) break;
  const shop = shopOf(headings, named);
  // A named column of quantities replaces those of the stores.
  const stores = named.has("quantity") ? [] : storeColumns(headings, shop);
  const meanings = headings.map(meaningOf);
  for (const { place } of stores) meanings[place] = undefined;
  const optionPlace = shop ? undefined : namedOptionIndex({ headings, meanings, rows }, named);
  const namedOption = named.get("options") === "" ? "" : headings[optionPlace ?? -1];
  const others = new Map(named);
  if (optionPlace !== undefined) {
    others.delete("options");
    meanings[optionPlace] = undefined;
  }
  const choice = chooseColumns({ headings, meanings, rows }, others, shop && knownColumnIndexes(shop, named));
  if (typeof choice === "string") return { line, problem: choice, headings: offeredHeadings(headings) };
  const applied = shop?.format.applies?.flatMap((heading) => shop.placeOf(heading) ?? []) ?? [];
  const used = [...applied, ...choice.columns.values(), ...stores.map(({ place }) => place)];
  const restrictions = shop?.format.isInventory ? [] : findRestrictions(headings, used, named);
  return { ...best, ...choice, stores, shop, restrictions, namedOption };
}

/**
 * Recognises a shop's format. If the user chose another name column, the file is read as a plain table, because variant
 * names depend on the shop's column.
 */
function shopOf(headings: readonly string[], named: NamedColumns): ShopHeader | undefined {
  const shop = recognizeShop(headings);
  const [place] = headingIndexesOf(named.get("name") ?? "", headings);
  return place === undefined || shop?.format.columns.name?.some((own) => shop.placeOf(own) === place)
    ? shop
    : undefined;
}

function storeColumns(headings: readonly string[], shop: ShopHeader | undefined): TableHeader["stores"] {
  return headings.flatMap((heading, place) => {
    const name = shop?.format.storeOf?.(heading);
    const store = name ? { name } : storeOf(heading);
    return store === undefined ? [] : [{ ...store, place, heading }];
  });
}

function knownColumnIndexes(
  { format, placeOf }: ShopHeader,
  named: NamedColumns,
): ReadonlyMap<ItemColumn, readonly number[]> {
  const known = new Map<ItemColumn, readonly number[]>();
  for (const [column, headings] of Object.entries(format.columns) as [ItemColumn, readonly string[]][]) {
    const places = headings.flatMap((heading) => placeOf(heading) ?? []);
    if (named.has(column) || (places.length === 0 && headings.length > 0)) continue;
    known.set(column, column === "price" ? places : places.slice(0, 1));
  }
  return known;
}
