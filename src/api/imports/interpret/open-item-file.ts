/**
 * Opens an uploaded file of items: finds its table, checks the table as a whole, and returns an `ItemFile`, which
 * yields the parsed rows. A problem is returned or yielded as a `Finding`. For example:
 *
 *     Item   Price   Qty      `columns` maps the item fields `name`, `price` and `quantity` to these headings
 *     Mug    4.50    3        a row with the name `Mug`, the price 450 (in cents) and the quantity 3
 *     Bowl   abc     5        a `Finding` about the price in line 3
 *
 * The request's *job* says what the file is for. The jobs `receive` and `count` must first settle which column has the
 * quantity, so stock-file.ts calls `findItemTable` and `openFoundTable` itself. All other jobs use `openItemFile`.
 */

import { defaultLocation } from "../../../market/items/item-stock.ts";
import type { DecimalMark } from "../cells/numbers.ts";
import { Finding } from "../findings/finding.ts";
import { addsToStock, changesOnlyStock, isReceiveOrCount, unanswered } from "../findings/job.ts";
import { WarningCollector } from "../findings/warning-collector.ts";
import { dataRecords } from "../read/data-records.ts";
import { type FoundTable, findTable } from "../read/found-table.ts";
import type { TableRecord } from "../read/table-records.ts";
import { withOnlyDeliveryColumns } from "./columns/delivery-columns.ts";
import { nameKey } from "./columns/exported-item.ts";
import { normalizeHeading } from "./columns/heading-meaning.ts";
import type { UserColumnMapping } from "./columns/user-column-mapping.ts";
import { findDecimalMark } from "./decimal-mark.ts";
import { describeTable } from "./describe-table.ts";
import { findFileQuestions } from "./file-questions.ts";
import { type ReadContext, readRows } from "./file-rows.ts";
import { deliveryHeaderProblem, headerProblem } from "./header-problem.ts";
import { type ItemFile, type ItemFileOptions, withQuestions } from "./item-file.ts";
import { toStoredName } from "./item-names.ts";
import { dropLocationColumnIfShelves, redundantLocationProblem } from "./location-column.ts";
import { mergeLocationRows } from "./location-rows.ts";
import { type ConversionOptions, prepareRowConversion, type RowConversion } from "./row-conversion.ts";
import { rowLimitProblem } from "./row-limit.ts";
import { createNonItemDetector, createStockDetailsReader } from "./stock-rows.ts";
import { isOwnExport, itemTableKind, type TableHeader } from "./table-header.ts";

export async function openItemFile(bytes: Uint8Array, options: ItemFileOptions): Promise<ItemFile | Finding> {
  const table = await findItemTable(bytes, options);
  if (table instanceof Finding) return table;
  const file = await openFoundTable(table, options);
  if (file instanceof Finding) return file;
  return withQuestions(file, unanswered(options.job, await findFileQuestions(table, options)));
}

/** Finds the table of items in a file, and chooses the columns that the job reads. */
export function findItemTable(
  bytes: Uint8Array,
  options: ItemFileOptions,
): Promise<FoundTable<TableHeader> | Finding> {
  const { currency, job } = options;
  return findTable(bytes, itemTableKind(currency, userColumnMappingOf(options), job), options);
}

/** The columns that the user has chosen, and those that the job turns off. */
export function userColumnMappingOf({
  job,
  userColumnMapping = new Map(),
}: ItemFileOptions): UserColumnMapping {
  return changesOnlyStock(job) ? withOnlyDeliveryColumns(userColumnMapping) : userColumnMapping;
}

/** Checks a table as a whole, and returns the file with its rows ready to read. */
export async function openFoundTable(
  found: FoundTable<TableHeader>,
  given: ItemFileOptions,
): Promise<ItemFile | Finding> {
  const { job, correctedNames } = given;
  // A delivery or a count may have several rows for one item, which a later stage adds up. The exception is a count
  // from a shop platform, whose rows are grouped by that platform's rules.
  const addsUpRows = addsToStock(job) || (job.kind === "count" && found.header.shop === undefined);
  const options = { ...given, userColumnMapping: userColumnMappingOf(given), addsUpRows };
  // Each call starts a new pass over the file. A record is one row as a list of cells.
  const records = () => (correctedNames?.size ? withMarketNames(found, correctedNames) : dataRecords(found));

  const tooManyRowsProblem = await rowLimitProblem(found);
  if (tooManyRowsProblem !== undefined) return tooManyRowsProblem;
  // A column `Location` may name shelves instead of stock locations. The new `header` then leaves that column out.
  const { header, addsLocationsWithoutAsking } = await dropLocationColumnIfShelves(
    records(),
    found.header,
    options,
  );
  const problem =
    headerProblem(header, options.currency, options.userColumnMapping) ??
    (job.kind === "receive-without-questions"
      ? deliveryHeaderProblem(header, options.userColumnMapping)
      : undefined) ??
    redundantLocationProblem(header, options.location);
  if (problem !== undefined) return problem.at(header.line).withHeadingsToChoose(header.headings);
  const decimalMark = options.decimalMark ?? (await findDecimalMark(records(), header, options));
  if (decimalMark instanceof Finding) return decimalMark;

  const conversion = await prepareRowConversion(records, header, options);
  const rowWarnings = new WarningCollector();
  const rows = readRows(
    records(),
    createReadContext(header, conversion, rowWarnings, { ...options, decimalMark }),
  );
  // With a `location` column, an item may have a row for each location: `Mug, north, 3` and `Mug, south, 5`.
  const mergesRows = header.columns.has("location") && !addsUpRows;
  const fileRows = mergesRows ? await mergeLocationRows(rows) : rows;
  return {
    ...describeTable({ ...found, header }, conversion, options),
    addsLocationsWithoutAsking,
    rowWarnings,
    rows: fileRows,
  };
}

function createReadContext(
  header: TableHeader,
  { converter }: RowConversion,
  warnings: WarningCollector,
  options: ItemFileOptions & ConversionOptions & { readonly decimalMark: DecimalMark },
): ReadContext {
  const { currency, decimals, decimalMark, job, addsUpRows, skipUnknown = false } = options;
  // A plain delivery note or count sheet may have rows that are not items, such as `Total, 120` or a remark.
  const mayHaveTotals = isReceiveOrCount(job) && header.shop === undefined;
  // *Stock details* are further cells of a row in a delivery or a count, such as its shelf and its unit of measure.
  const needsStockDetails = job.kind !== "edit" && !isOwnExport(header);
  return {
    header,
    rowFormat: {
      currency,
      decimals,
      mark: decimalMark,
      location: options.location ?? defaultLocation,
      // Shops write an oversold item's stock as a negative number. If this is allowed, the number is read as 0.
      allowsNegativeStocks: !addsUpRows && !isOwnExport(header),
      // Words such as `In stock` cannot be added up, so they are an error.
      requiresNumbers: addsUpRows,
      roundsPrices: header.shop?.format.roundsPrices === true,
    },
    converter,
    warnings,
    skipUnknown,
    nonItemDetector: mayHaveTotals ? createNonItemDetector(header, addsToStock(job)) : undefined,
    stockDetailsReader: needsStockDetails ? createStockDetailsReader(header, options) : undefined,
  };
}

/**
 * Yields the records with the market's spelling of each corrected name. If the file says `Ceramic mug` for the market's
 * `Cermaic mug`, the row thus finds that item, instead of adding a second one.
 */
async function* withMarketNames(
  table: FoundTable<TableHeader>,
  correctedNames: ReadonlyMap<string, string>,
): AsyncIterable<TableRecord> {
  const { columns, headings } = table.header;
  // Under `Parent`, a variant may give the name of its product.
  const parentIndex = headings.map(normalizeHeading).indexOf("parent");
  const nameIndexes = [columns.get("name"), columns.get("product"), parentIndex];
  const respell = (cell: string, columnIndex: number): string =>
    (nameIndexes.includes(columnIndex) && correctedNames.get(nameKey(toStoredName(cell)))) || cell;
  for await (const record of dataRecords(table)) yield { ...record, cells: record.cells.map(respell) };
}
