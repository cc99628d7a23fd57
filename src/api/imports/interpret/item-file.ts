/**
 * Reads an item import file, whether written by hand or exported by a shop platform. Each row becomes the values for
 * one item, or an error that names the cause. This module does not look at the market's existing items.
 *
 * The file is read in several passes: first for whatever depends on all rows, such as the decimal mark, then row by
 * row. The parsed rows are kept in memory only if the file has one row per item and location.
 */
import { setImmediate } from "node:timers/promises";
import { defaultLocation } from "../../../market/items/item-stock.ts";
import { foldName } from "../../../market/values/names.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import type { DecimalMark } from "../cells/numbers.ts";
import { Finding, finding, phrase } from "../findings/finding.ts";
import { isStockJob, unanswered } from "../findings/job.ts";
import { without } from "../findings/remedies.ts";
import { WarningCollector } from "../findings/warning-collector.ts";
import { dataRecords, type PausableIterable, visitRecords, yieldPoint } from "../read/data-records.ts";
import { type FoundTable, findTable, type TableOptions, unreadSheetWarnings } from "../read/found-table.ts";
import { hiddenColumnsQuestion, hiddenSheetQuestion } from "../read/hidden-parts.ts";
import type { TableRecord } from "../read/table-records.ts";
import { withOnlyDeliveryColumns } from "./columns/delivery-columns.ts";
import { nameKey } from "./columns/exported-item.ts";
import { normalizeHeading } from "./columns/heading-meaning.ts";
import type { ItemColumn } from "./columns/item-columns.ts";
import { inferQuantityMeaning, type QuantityMeaning } from "./columns/quantity-meaning.ts";
import { type UserColumnMapping, useColumn } from "./columns/user-column-mapping.ts";
import { YesNoColumnDetector } from "./columns/yes-no-columns.ts";
import { findDecimalMark } from "./decimal-mark.ts";
import { findFileQuestions } from "./file-questions.ts";
import { cellsByColumn, type FileRow, mergeLocationRows, readRows } from "./file-rows.ts";
import type { FileSources } from "./file-sources.ts";
import { GenericRowConverter } from "./generic-rows.ts";
import { deliveryHeaderProblem, headerProblem } from "./header-problem.ts";
import { toStoredName } from "./item-names.ts";
import { rowLimitProblem } from "./row-limit.ts";
import { ShopRowConverter } from "./shop-rows.ts";
import type { ShopFormat } from "./shops/shop-format.ts";
import { createRowLabeler, createRowSkipper } from "./stock-rows.ts";
import { itemTables, type TableHeader } from "./table-header.ts";

export interface ItemFileOptions extends TableOptions {
  /** The market's currency. */
  readonly currency: string;
  /** The columns that the user has chosen. The others are detected from the headings. */
  readonly namedColumns?: UserColumnMapping;
  /** Number of decimal places in the market's prices. */
  readonly decimals: number;
  /** Whether the market has other locations than `default`. */
  readonly hasLocations?: boolean;
  /**
   * Set if the market's rules version does not support shipping yet. The shipping column of a shop platform's export is
   * then ignored.
   */
  readonly lacksShipping?: boolean;
  /** The decimal mark, if the user specified it. Like `location`, it overrides automatic detection. */
  readonly decimalMark?: DecimalMark;
  readonly location?: string;
  readonly requireLocation?: boolean;

  /** Yields rows with invalid values too, because only the market knows whether they are skipped. */
  readonly skipUnknown?: boolean;
  /**
   * Maps the `nameKey` of a title in the file to the market's spelling of that title, where the two differ. The reader
   * uses the market's spelling, so that the rows match the existing items and products.
   */
  readonly formerTitles?: ReadonlyMap<string, string>;
}

export interface ItemFile {
  /** The shop system that exported the file, if one was recognised. */
  readonly shop: ShopFormat | undefined;
  readonly sources: FileSources | undefined;
  readonly table: FoundTable<TableHeader>;

  /** Maps each item field that the file supplies to its column's heading. */
  readonly columns: ReadonlyMap<ItemColumn, string>;
  /** The locations that have their own quantity column in the file. */
  readonly stores: TableHeader["stores"];
  /** Tells whether the file's quantities at a location are units on hand or available units. */
  readonly meaningAt: (location: string) => QuantityMeaning;
  /**
   * Whether the import may create the locations that the `location` column names. True only if those names are
   * certainly stock locations.
   */
  readonly addsLocations: boolean;
  /** The headings that were ignored. Valid only after all rows have been read. */
  ignoredColumns(): readonly string[];
  /**
   * The ignored headings of a generic table (not a shop platform's export). Any of them may be an option, such as a
   * size, that distinguishes variants.
   */
  readonly possibleOptions: readonly string[];
  /** Whether all quantities are 0 or 1, so that the column may really mean "in stock: no or yes". */
  readonly mayBeYesNo: boolean;
  /** Warnings about ignored data that the user may have meant to import. Complete only after all rows have been read. */
  readonly warnings: readonly Finding[];
  /** The unanswered questions about the table as a whole. Complete only after all rows have been read. */
  questions(): readonly Finding[];
  /** Collects warnings while the rows are read. */
  readonly notes: WarningCollector;
  /**
   * Set if the skus come from a column of internal ids, such as `Product ID`. Such skus are unreliable, because another
   * system may use the same ids for different items.
   */
  readonly hasMereIds: boolean;
  /**
   * Whether the quantities may be totals over all locations, as in a shop platform's product export when the user named
   * no location.
   */
  readonly mayHaveTotals: boolean;
  /** Yields the file's rows. They can be iterated only once. */
  rows(): PausableIterable<FileRow>;
}

/** Finds the table of items in a file. A delivery or count ignores all columns but those that say what is where. */
export async function findItemTable(
  bytes: Uint8Array,
  options: ItemFileOptions,
): Promise<FoundTable<TableHeader> | Finding> {
  const { currency, job } = options;
  const table = await findTable(bytes, itemTables(currency, namedColumnsOf(options), job), options);
  if (table instanceof Finding || !options.lacksShipping) return table;
  if (!table.header.shop || !table.header.columns.has("requiresShipping")) return table;
  const namedColumns = new Map(options.namedColumns).set("requiresShipping", "");
  return await findItemTable(bytes, { ...options, namedColumns });
}

/** The columns that the user has chosen, and those that the job turns off. */
export const namedColumnsOf = ({ job, namedColumns = new Map() }: ItemFileOptions): UserColumnMapping =>
  isStockJob(job) || job.kind === "receive" ? withOnlyDeliveryColumns(namedColumns) : namedColumns;

/** Opens a file whose columns are chosen by their headings alone. `openStockFile` opens those of deliveries and counts. */
export async function openItemFile(bytes: Uint8Array, options: ItemFileOptions): Promise<ItemFile | Finding> {
  const table = await findItemTable(bytes, options);
  if (table instanceof Finding) return table;
  const file = await readItemTable(table, options);
  if (file instanceof Finding) return file;
  const [questions, hidden] = [await findFileQuestions(table, options), file.questions];
  return Object.assign(file, { questions: () => [...unanswered(options.job, questions), ...hidden()] });
}

/** Prepares the rows of a table for reading, by the columns that its header has chosen. */
export async function readItemTable(
  table: FoundTable<TableHeader>,
  options: ItemFileOptions,
): Promise<ItemFile | Finding> {
  const { currency, decimals, job, hasLocations = false, skipUnknown = false } = options;
  const namedColumns = namedColumnsOf(options);
  const [isStock, isDelivery, changesStock] = [isStockJob(job), job.kind === "receive", job.kind !== "edit"];
  // The caller adds up the rows of an item, so each stands alone.
  const isTallied = isDelivery || (isStock && table.header.shop === undefined);
  const { bytes, encoding } = table;
  const records = (): PausableIterable<TableRecord> => {
    const all = dataRecords(bytes, encoding, table.header);
    return options.formerTitles?.size
      ? useMarketSpellingOfTitles(all, table.header, options.formerTitles)
      : all;
  };
  const tooLong = await rowLimitProblem(bytes, records(), table.header);
  if (tooLong !== undefined) return tooLong;
  const isLocationMeant =
    table.header.shop?.format.columns.location !== undefined || namedColumns.has("location");
  const mayBeShelves = table.header.columns.has("location") && !isLocationMeant && !hasLocations;
  const hasShelves =
    mayBeShelves &&
    (isTallied
      ? await namesOtherPlace(records(), table.header)
      : !(await hasRepeatedItems(records(), table.header)));
  const header = hasShelves ? dropLocationColumn(table.header, changesStock) : table.header;
  const wrong =
    headerProblem(header, currency, namedColumns) ??
    (isDelivery && !isStock ? deliveryHeaderProblem(header, namedColumns) : undefined) ??
    locationProblem(header, options);
  if (wrong !== undefined) return wrong.at(header.line).offering(header.headings);
  const mark = options.decimalMark ?? (await findDecimalMark(records(), header, options));
  if (typeof mark === "object") return mark;
  const { headings, stores, restrictions } = header;
  const survey = (...readers: readonly Pick<ShopRowConverter, "survey">[]): Promise<number> =>
    visitRecords(records(), ({ cells }) => {
      const own = cellsByColumn(cells, header).cells;
      for (const reader of readers) reader.survey(cells, own);
    });
  const yesNoColumns = new YesNoColumnDetector(headings, restrictions, header.shop !== undefined);
  const plainRows = new GenericRowConverter(header, isStock);
  if (header.shop === undefined) await survey(plainRows, yesNoColumns);
  const shop = header.shop ?? (isTallied ? undefined : plainRows.toShopFormat());
  const shopRows = shop && new ShopRowConverter(header, shop, namedColumns);
  if (shopRows !== undefined) await survey(shopRows, ...(header.shop ? [yesNoColumns] : []));
  if (shopRows !== undefined)
    await visitRecords(records(), ({ cells }) =>
      shopRows.addSource(cells, cellsByColumn(cells, header).cells),
    );
  const format = {
    ...{ currency, decimals, mark, location: options.location ?? defaultLocation },
    ...{
      hasNegativeStocks: !isTallied && !header.columns.has("exported"),
      requiresNumbers: isTallied,
      roundsPrices: shop?.format.roundsPrices === true,
    },
  };
  const notes = new WarningCollector();
  const read = readRows(records(), {
    header,
    format,
    reader: shopRows ?? plainRows,
    notes,
    skipUnknown,
    skip: isStock && !shop ? createRowSkipper(header, isDelivery) : undefined,
    label: changesStock && !header.columns.has("exported") ? createRowLabeler(header, options) : undefined,
  });
  const rows = header.columns.has("location") && !isTallied ? await mergeLocationRows(read) : read;
  const columns = new Map(Array.from(header.columns, ([column, i]) => [column, headings[i] ?? ""]));
  const used = new Set([
    ...header.columns.values(),
    ...(header.shop || columns.has("exported") ? [] : plainRows.layout.places),
    ...[...stores, ...restrictions.filter(({ read }) => read)].map(({ place }) => place),
  ]);
  const isIgnored = (place: number): boolean =>
    headings[place] !== "" && !used.has(place) && !shopRows?.columnIndexesRead.has(place);
  return {
    shop: shop?.format,
    sources: shopRows?.sources,
    table: { ...table, header },
    columns,
    stores,
    meaningAt: quantityMeaningByLocation(header, namedColumns),
    addsLocations: !isStock && (isLocationMeant || mayBeShelves),
    ignoredColumns: () => headings.filter((_, i) => isIgnored(i)),
    possibleOptions:
      header.shop || columns.has("exported") || namedColumns.has("options")
        ? []
        : headings.filter(
            (heading, i) =>
              isIgnored(i) && !plainRows.layout.places.includes(i) && !heading.endsWith("read-only"),
          ),
    mayBeYesNo: header.mayBeYesNo && header.shop === undefined,
    get warnings() {
      const unread = isDelivery || isStock ? [] : yesNoColumns.unread(isIgnored);
      const warning = finding.unreadColumn`These yes/no columns were not read: ${{ unread }}. If one says which items are for sale, name it "active", and write yes or no in it.`;
      // If the stock changes, `questions` names rival quantities, with their totals.
      const others = header.warnings.filter((warning) => !changesStock || warning !== header.quantityWarning);
      return [...unreadSheetWarnings(table), ...others, ...(unread.length > 0 ? [warning] : [])];
    },
    questions() {
      // Staff may well hide the column `as exported`, which is not meant for people.
      const places = [...used, ...(shopRows?.columnIndexesRead ?? [])].filter(
        (i) => i !== header.columns.get("exported"),
      );
      return unanswered(job, [hiddenSheetQuestion(table), hiddenColumnsQuestion(table, new Set(places))]);
    },
    notes,
    hasMereIds: !namedColumns.has("sku") && /product ?id/.test(normalizeHeading(columns.get("sku") ?? "")),
    mayHaveTotals:
      (shop ? !shop.format.isInventory : options.requireLocation === true && header.stores.length === 0) &&
      !columns.has("location") &&
      options.location === undefined,
    rows: () => rows,
  };
}

function* useMarketSpellingOfTitles(
  records: PausableIterable<TableRecord>,
  { columns, headings }: TableHeader,
  titles: ReadonlyMap<string, string>,
): PausableIterable<TableRecord> {
  const places = [
    columns.get("name"),
    columns.get("product"),
    headings.map(normalizeHeading).indexOf("parent"),
  ];
  const read = (cell: string, place: number): string =>
    (places.includes(place) && titles.get(nameKey(toStoredName(cell)))) || cell;
  for (const record of records)
    yield record === yieldPoint ? record : { ...record, cells: record.cells.map(read) };
}

function quantityMeaningByLocation(
  { headings, columns, stores, shop }: TableHeader,
  named: UserColumnMapping,
): ItemFile["meaningAt"] {
  const hasCommitted = shop?.format.committed?.some((heading) => shop.placeOf(heading) !== undefined);
  const main =
    hasCommitted && !named.has("quantity")
      ? "onHand"
      : inferQuantityMeaning(headings[columns.get("quantity") ?? -1] ?? "", headings);
  const byStore = new Map(
    stores.map(({ name, heading }) => [
      nameKey(name),
      inferQuantityMeaning(/^(.*?)@/.exec(heading)?.[1] ?? "", headings),
    ]),
  );
  return (location) => byStore.get(nameKey(location)) ?? main;
}

/** Whether some row has another location than `default`. Bazaar's count sheet of a market without locations has none. */
async function namesOtherPlace(
  records: PausableIterable<TableRecord>,
  { columns }: TableHeader,
): Promise<boolean> {
  for (const record of records)
    if (record === yieldPoint) await setImmediate();
    else if (record.cells[columns.get("location") ?? -1] !== defaultLocation) return true;
  return false;
}

/** Whether some item appears in several rows, which suggests that the file has one row per item and location. */
async function hasRepeatedItems(
  records: PausableIterable<TableRecord>,
  { columns }: TableHeader,
): Promise<boolean> {
  const places = (["sku", "name", "product", "options"] as const).flatMap(
    (column) => columns.get(column) ?? [],
  );
  const items = new Set<string>();
  let repeats = false;
  await visitRecords(records, ({ cells }) => {
    if (repeats || items.size > requestLimits.itemsMax) return;
    const item = foldName(places.map((place) => cells[place] ?? "").join("\n")).trim();
    repeats = items.has(item);
    if (item !== "") items.add(item);
  });
  return repeats;
}

/**
 * Drops the `Location` column, with a warning, because in many files it names a shelf and not a stock location.
 * Guessing wrong would be costly, since a market's locations can never be removed.
 */
function dropLocationColumn(header: TableHeader, changesStock: boolean): TableHeader {
  const columns = new Map(header.columns);
  const heading = header.headings[columns.get("location") ?? -1];
  columns.delete("location");
  // Units that are counted at a new location would come on top of those that the market has.
  const advice = changesStock
    ? ""
    : phrase` If it names stores and not shelves, add them with ${useColumn("location", heading)}.`;
  const warning = finding.unreadColumn`${{ heading }} was not read${changesStock ? " as the location" : ""}, because the market has no locations.${advice}`;
  return { ...header, columns, warnings: [...header.warnings, warning] };
}

function locationProblem(
  { columns, stores }: TableHeader,
  { location }: ItemFileOptions,
): Finding | undefined {
  if (columns.has("exported") && (location !== undefined || columns.has("location")))
    return finding.wrongOption`In an exported file, each location has its own column, such as "quantity @ north". Leave out ${location === undefined ? phrase`the column of locations with ${useColumn("location", "")}` : without("location")}, or delete the column "as exported".`;
  if (location === undefined || stores.length === 0 || columns.has("quantity")) return undefined;
  return finding.wrongOption`The file has a column for each location. Leave out ${without("location")}, or choose one column with ${useColumn("quantity")}.`;
}
