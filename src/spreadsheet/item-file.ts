/**
 * Reads a file of items as people and shops save it. Every row becomes the values that it gives, or a problem that names
 * the cause. Nothing here knows the market's items.
 *
 * The file is read several times: first for what depends on all rows, such as the decimal mark, then row by row. Only
 * files with a row for each location are kept in memory as rows.
 */
import { defaultLocation } from "../market/item-stock.ts";
import { foldName } from "../market/names.ts";
import { requestLimits } from "../market/request-limits.ts";
import { listHeadings } from "./column-choice.ts";
import { dataRecords, visitRecords } from "./data-records.ts";
import { findDecimalMark } from "./decimal-mark.ts";
import { FileNotes } from "./file-notes.ts";
import type { FileProblem } from "./file-problem.ts";
import { findTable, type TableOptions } from "./found-table.ts";
import { headerProblem } from "./header-problem.ts";
import { foldHeading } from "./heading-meaning.ts";
import type { ColumnCells, ItemColumn } from "./item-columns.ts";
import { type ItemFileRow, type RowCells, type RowFormat, readItemRow } from "./item-row.ts";
import { LocationRows } from "./location-rows.ts";
import { columnFlag } from "./named-columns.ts";
import type { DecimalMark } from "./numbers.ts";
import type { ShopFormat } from "./shops/shop-format.ts";
import { ShopRows } from "./shops/shop-rows.ts";
import type { TableHeader } from "./table-header.ts";
import type { TableRecord } from "./table-records.ts";
import { accentedExample } from "./text-encoding.ts";

export interface ItemFileOptions extends TableOptions {
  /** Of the market. */
  readonly decimals: number;
  /** Whether the market has other locations than `default`. */
  readonly hasLocations?: boolean;
  /** What the user said about the file. */
  readonly decimalMark?: DecimalMark;
  readonly location?: string;
}

/** A row that is no item. The file's notes say why. */
export interface SkippedRow {
  readonly line: number;
  readonly isSkipped: true;
}

export type FileRow = ItemFileRow | SkippedRow | FileProblem;

export interface ItemFile {
  /** The system whose file it is. */
  readonly shop: ShopFormat | undefined;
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
  /** They can be read once. */
  rows(): Iterable<FileRow>;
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
  const records = (): Iterable<TableRecord> => dataRecords(bytes, encoding, table.header);
  const isLocationMeant =
    table.header.shop?.format.columns.location !== undefined || namedColumns.has("location");
  const mayBeShelves = table.header.columns.has("location") && !isLocationMeant && !hasLocations;
  const header =
    mayBeShelves && !(await repeatsItems(records(), table.header, pause))
      ? withoutShelves(table.header)
      : table.header;
  const wrong = headerProblem(header, currency, namedColumns) ?? locationProblem(header, options);
  if (wrong !== undefined) return wrong;
  const mark = options.decimalMark ?? (await findDecimalMark(records(), header, options, pause));
  if (typeof mark === "object") return mark;
  const { shop, headings, stores } = header;
  const shopRows = shop && new ShopRows(header, shop, namedColumns);
  if (shopRows !== undefined)
    await visitRecords(records(), pause, ({ cells }) => shopRows.survey(cells, cellsOf(cells, header).cells));
  const format = {
    ...{ currency, decimals, mark, location: options.location ?? defaultLocation },
    ...{ hasNegativeStocks: shop !== undefined, roundsPrices: shop?.format.roundsPrices === true },
  };
  const notes = new FileNotes();
  const read = readRows(records(), { header, format, shopRows, notes });
  const rows = header.columns.has("location") ? await joinLocations(read, pause) : read;
  const columns = new Map(Array.from(header.columns, ([column, i]) => [column, headings[i] ?? ""]));
  const used = new Set([...header.columns.values(), ...stores.map(({ place }) => place)]);
  const unread = sheet?.others.length ? [`These sheets were not read: ${listHeadings(sheet.others)}.`] : [];
  return {
    shop: shop?.format,
    sheet: sheet?.name,
    encoding: encoding.label,
    example: encoding.isAssumed ? accentedExample(bytes) : undefined,
    columns,
    stores,
    addsLocations: isLocationMeant || mayBeShelves,
    ignoredColumns: () =>
      headings.filter((heading, i) => heading !== "" && !used.has(i) && !shopRows?.placesRead.has(i)),
    mayBeYesNo: header.mayBeYesNo && shop === undefined,
    doubts: [...unread, ...header.doubts],
    notes,
    hasMereIds: !namedColumns.has("sku") && /product ?id/.test(foldHeading(columns.get("sku") ?? "")),
    rows: () => rows,
  };
}

async function repeatsItems(
  records: Iterable<TableRecord>,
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

function cellsOf(record: readonly string[], { columns, stores }: TableHeader): RowCells {
  const cells: ColumnCells = {};
  for (const [column, place] of columns) cells[column] = record[place] ?? "";
  return { cells, stores: stores.map(({ name, place }) => ({ location: name, cell: record[place] ?? "" })) };
}

interface Reading {
  readonly header: TableHeader;
  readonly format: RowFormat;
  readonly shopRows: ShopRows | undefined;
  readonly notes: FileNotes;
}

const totalNames = /^(?:grand )?(?:total|totals|sum|summe|gesamt|gesamtsumme|somme|suma|totale|totaal)s?:?$/i;

function* readRows(records: Iterable<TableRecord>, reading: Reading): Generator<FileRow, void> {
  const sums = { priceMinor: 0, quantity: 0 };
  for (const record of records) {
    const { line } = record;
    const row = readRecord(record, reading);
    if (row === undefined) continue;
    if (typeof row === "string" || "isSkipped" in row) {
      yield typeof row === "string" ? { line, problem: row } : row;
      continue;
    }
    const { name = "", sku = "", priceMinor, quantity = row.stocks?.[0]?.quantity } = row;
    const isSum = quantity === sums.quantity || priceMinor === sums.priceMinor;
    if (totalNames.test(name + sku) && isSum) {
      yield {
        line,
        problem: `${JSON.stringify(name + sku)} is the sum of the rows above, not an item. Delete this row.`,
      };
      continue;
    }
    sums.priceMinor += priceMinor ?? 0;
    sums.quantity += quantity ?? 0;
    yield row;
  }
}

/** Returns what is wrong, as sentences; `undefined` for a row that says nothing. */
function readRecord(
  { line, cells, isUnclosed }: TableRecord,
  { header, format, shopRows, notes }: Reading,
): ItemFileRow | SkippedRow | string | undefined {
  if (isUnclosed)
    return "A quotation mark that begins here has no end. Close it, or double it if it is part of a text.";
  if (cells.some((cell, i) => i >= header.headings.length && cell !== ""))
    return "The row has more cells than there are column names. Put quotation marks around values that contain the separator, such as decimal commas.";
  const note = (sentence: string): void => notes.add(line, sentence);
  const given = cellsOf(cells, header);
  const own = shopRows?.read(cells, given, note) ?? given;
  if (typeof own === "string") {
    note(`The row is skipped, because ${own}.`);
    return { line, isSkipped: true };
  }
  const row = readItemRow(line, own, format, note);
  if (row !== undefined || !cells.some((cell) => /\d/.test(cell))) return row;
  return "The row has neither a name nor a sku. Add one, or delete the row.";
}

async function joinLocations(
  rows: Iterable<FileRow>,
  pause: () => Promise<void>,
): Promise<readonly FileRow[]> {
  const items = new LocationRows();
  const others: FileRow[] = [];
  const { itemsMax } = requestLimits;
  const isFull = (): boolean => items.rows.length + others.length > itemsMax;
  await visitRecords(rows, pause, (row) => {
    if (isFull()) return;
    const other = "problem" in row || "isSkipped" in row ? row : items.add(row);
    if (other !== undefined) others.push(other);
  });
  if (isFull()) return [{ problem: `The file has more than ${itemsMax} items or problems. Split it.` }];
  return [...others, ...items.rows];
}
