/**
 * Reads a file of items as people and shops save it. Every row becomes the values that it gives, or a problem that names
 * the cause. Nothing here knows the market's items.
 *
 * The file is read several times: first for what depends on all rows, such as the decimal mark, then row by row. Only
 * files with a row for each location are kept in memory as rows.
 */
import { defaultLocation } from "../../market/items/item-stock.ts";
import { foldName } from "../../market/values/names.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { FileNotes } from "./cells/file-notes.ts";
import { type FileProblem, offeredHeadings } from "./cells/file-problem.ts";
import type { DecimalMark } from "./cells/numbers.ts";
import type { TableRecord } from "./cells/table-records.ts";
import { accentedExample } from "./cells/text-encoding.ts";
import { listHeadings } from "./columns/column-choice.ts";
import { foldHeading } from "./columns/heading-meaning.ts";
import type { ItemColumn } from "./columns/item-columns.ts";
import { columnFlag } from "./columns/named-columns.ts";
import { dataRecords, type InTurns, visitRecords } from "./data-records.ts";
import { findDecimalMark } from "./decimal-mark.ts";
import { cellsOf, type FileRow, joinLocations, readRows } from "./file-rows.ts";
import type { FileSources } from "./file-sources.ts";
import { findTable, type TableOptions } from "./found-table.ts";
import { headerProblem } from "./header-problem.ts";
import { PlainRows } from "./plain-rows.ts";
import { ShopRows } from "./shop-rows.ts";
import type { ShopFormat } from "./shops/shop-format.ts";
import type { TableHeader } from "./table-header.ts";

export interface ItemFileOptions extends TableOptions {
  /** Of the market. */
  readonly decimals: number;
  /** Whether the market has other locations than `default`. */
  readonly hasLocations?: boolean;
  /** What the user said about the file. */
  readonly decimalMark?: DecimalMark;
  readonly location?: string;
}

export interface ItemFile {
  /** The system whose file it is. */
  readonly shop: ShopFormat | undefined;
  readonly sources: FileSources | undefined;
  readonly sheet: string | undefined;
  readonly encoding: string;
  /** Only if the encoding was assumed: a word by which a person sees whether that was right. */
  readonly example: string | undefined;
  /** The heading of each column that the file has. */
  readonly columns: ReadonlyMap<ItemColumn, string>;
  /** The locations that have a column of their own. */
  readonly stores: TableHeader["stores"];
  /** Whether the names in the column `location` are certainly meant as locations, also if the market lacks them. */
  readonly addsLocations: boolean;
  /** Known when the rows have been read. */
  ignoredColumns(): readonly string[];
  /** The quantities may mean no and yes. */
  readonly mayBeYesNo: boolean;
  /** Warnings about what was not read, although it may be meant. */
  readonly doubts: readonly string[];
  /** Filled while the rows are read. */
  readonly notes: FileNotes;
  /** The skus are under a heading such as `Product ID`. Another system may have given the same ids to other items. */
  readonly hasMereIds: boolean;
  /** It is a shop's file of products, and nobody has said at which location its units are. */
  readonly mayHaveTotals: boolean;
  /** They can be read once. */
  rows(): InTurns<FileRow>;
}

/** `pause` is awaited between parts of the file, so that a large one does not keep the process from other work. */
export async function openItemFile(
  file: Uint8Array,
  options: ItemFileOptions,
  pause: () => Promise<void>,
): Promise<ItemFile | FileProblem> {
  const table = await findTable(file, options, pause);
  if ("problem" in table) return table;
  const { bytes, encoding, sheet } = table;
  const { currency, decimals, namedColumns = new Map(), hasLocations = false } = options;
  const records = (): InTurns<TableRecord> => dataRecords(bytes, encoding, table.header);
  const isLocationMeant =
    table.header.shop?.format.columns.location !== undefined || namedColumns.has("location");
  const mayBeShelves = table.header.columns.has("location") && !isLocationMeant && !hasLocations;
  const header =
    mayBeShelves && !(await repeatsItems(records(), table.header, pause))
      ? withoutShelves(table.header)
      : table.header;
  const wrong = headerProblem(header, currency, namedColumns) ?? locationProblem(header, options);
  if (wrong !== undefined) return { ...wrong, headings: offeredHeadings(header.headings) };
  const mark = options.decimalMark ?? (await findDecimalMark(records(), header, options, pause));
  if (typeof mark === "object") return mark;
  const { headings, stores, restrictions } = header;
  const survey = (reader: PlainRows | ShopRows): Promise<number> =>
    visitRecords(records(), pause, ({ cells }) => reader.survey(cells, cellsOf(cells, header).cells));
  const plainRows = new PlainRows(header);
  if (header.shop === undefined) await survey(plainRows);
  const shop = header.shop ?? plainRows.asShop();
  const shopRows = shop && new ShopRows(header, shop, namedColumns);
  if (shopRows !== undefined) await survey(shopRows);
  if (shopRows !== undefined)
    await visitRecords(records(), pause, ({ cells }) =>
      shopRows.addSource(cells, cellsOf(cells, header).cells),
    );
  const format = {
    ...{ currency, decimals, mark, location: options.location ?? defaultLocation },
    ...{
      hasNegativeStocks: !header.columns.has("exported"),
      roundsPrices: shop?.format.roundsPrices === true,
    },
  };
  const notes = new FileNotes();
  const read = readRows(records(), { header, format, reader: shopRows ?? plainRows, notes });
  const rows = header.columns.has("location") ? await joinLocations(read, pause) : read;
  const columns = new Map(Array.from(header.columns, ([column, i]) => [column, headings[i] ?? ""]));
  const used = new Set([
    ...header.columns.values(),
    ...[...stores, ...restrictions.filter(({ read }) => read)].map(({ place }) => place),
  ]);
  const unread = sheet?.others.length ? [`These sheets were not read: ${listHeadings(sheet.others)}.`] : [];
  return {
    shop: shop?.format,
    sources: shopRows?.sources,
    sheet: sheet?.name,
    encoding: encoding.label,
    example: encoding.isAssumed ? accentedExample(bytes) : undefined,
    columns,
    stores,
    addsLocations: isLocationMeant || mayBeShelves,
    ignoredColumns: () =>
      headings.filter((heading, i) => heading !== "" && !used.has(i) && !shopRows?.placesRead.has(i)),
    mayBeYesNo: header.mayBeYesNo && header.shop === undefined,
    doubts: [...unread, ...header.doubts],
    notes,
    hasMereIds: !namedColumns.has("sku") && /product ?id/.test(foldHeading(columns.get("sku") ?? "")),
    mayHaveTotals:
      shop !== undefined &&
      !shop.format.isInventory &&
      !columns.has("location") &&
      options.location === undefined,
    rows: () => rows,
  };
}

/** Whether an item has several rows, which suggests that there is one for each location. */
async function repeatsItems(
  records: InTurns<TableRecord>,
  { columns }: TableHeader,
  pause: () => Promise<void>,
): Promise<boolean> {
  const places = (["sku", "name", "product", "options"] as const).flatMap(
    (column) => columns.get(column) ?? [],
  );
  const items = new Set<string>();
  let repeats = false;
  await visitRecords(records, pause, ({ cells }) => {
    if (repeats || items.size > requestLimits.itemsMax) return;
    const item = foldName(places.map((place) => cells[place] ?? "").join("\n")).trim();
    repeats = items.has(item);
    if (item !== "") items.add(item);
  });
  return repeats;
}

/** In many lists, `Location` is the shelf. Locations can never be removed, so none is added on a guess. */
function withoutShelves(header: TableHeader): TableHeader {
  const columns = new Map(header.columns);
  const heading = header.headings[columns.get("location") ?? -1];
  columns.delete("location");
  const doubt = `${JSON.stringify(heading)} was not read, because the market has no locations. To add those that it names, say ${columnFlag("location", heading)}.`;
  return { ...header, columns, doubts: [...header.doubts, doubt] };
}

function locationProblem(
  { line, columns, stores }: TableHeader,
  { location }: ItemFileOptions,
): FileProblem | undefined {
  if (columns.has("exported") && (location !== undefined || columns.has("location")))
    return {
      line,
      problem: `In an exported file, each location has its own column, such as "quantity @ north". Leave out ${location === undefined ? `the column of locations with ${columnFlag("location", "")}` : "--location"}, or delete the column "as exported".`,
    };
  if (location === undefined || stores.length === 0 || columns.has("quantity")) return undefined;
  return {
    line,
    problem: `The file has a column for each location. Leave out --location, or choose one column with ${columnFlag("quantity")}.`,
  };
}
