/**
 * Opens an uploaded file of items: finds its table, checks the table as a whole, and returns an `ItemFile`, which
 * yields the parsed rows. A problem is returned or yielded as a `Finding`. For example:
 *
 *     Item   Price   Qty      `columns` maps the item fields `name`, `price` and `quantity` to these headings
 *     Mug    4.50    3        a row with the name `Mug`, the price 450 (in cents) and the quantity 3
 *     Bowl   abc     5        a `Finding` about the price in line 3
 */

import { defaultLocation } from "../../market/items/item-stock.ts";
import type { DecimalMark } from "../cells/numbers.ts";
import { Finding } from "../findings/finding.ts";
import { addsToStock, baseKindOf, changesOnlyStock, isReceiveOrCount, unanswered } from "../findings/job.ts";
import { WarningCollector } from "../findings/warning-collector.ts";
import { columnQuestion } from "../map/column-question.ts";
import { headingsQuestion } from "../map/heading-search.ts";
import { confirmDoubts } from "../map/mapping.ts";
import { dataRecords } from "../read/data-records.ts";
import { type FoundTable, findTable } from "../read/found-table.ts";
import { hiddenRowsQuestion } from "../read/hidden-parts.ts";
import { findColumnDoubts, firstLocationsDoubt, optionDoubts } from "./column-doubts.ts";
import { numberFields } from "./columns/item-fields.ts";
import { findDecimalMark } from "./decimal-mark.ts";
import { describeItemColumns, describeTable } from "./describe-table.ts";
import { type ReadContext, readRows } from "./file-rows.ts";
import { headerProblem } from "./header-problem.ts";
import type { ItemFile, ItemFileOptions } from "./item-file.ts";
import { mergeLocationRows } from "./location-rows.ts";
import { otherJobQuestion } from "./other-job-question.ts";
import { type ConversionOptions, prepareRowConversion, type RowConversion } from "./row-conversion.ts";
import { rowLimitProblem } from "./row-limit.ts";
import { mergedUnitsProblem, withStoredNumbers } from "./sheet-numbers.ts";
import { createNonItemDetector, createStockDetailsReader } from "./stock-rows.ts";
import {
  isOwnExport,
  itemTableKind,
  mapItemColumns,
  productIdIndexOf,
  type TableHeader,
} from "./table-header.ts";
import { unitsQuestion } from "./units-question.ts";

/** Returns the file with its rows ready to read, or the refusal or the questions that prevent reading them. */
export async function openItemFile(bytes: Uint8Array, given: ItemFileOptions): Promise<ItemFile | Finding[]> {
  const { job, currency, userColumnMapping = new Map() } = given;
  const table = await findItemTable(bytes, { ...given, userColumnMapping });
  if (table instanceof Finding) return [table];
  const { header } = table;
  const tooManyRows = await rowLimitProblem(table);
  if (tooManyRows !== undefined) return [tooManyRows];

  const kind = baseKindOf(job);
  const questions = unanswered(job, [
    hiddenRowsQuestion(table),
    otherJobQuestion(kind === "track" ? "edit" : kind, table, currency),
  ]);
  const doubts = await findColumnDoubts(table, given);
  const aboutColumns = columnQuestion(table, await describeItemColumns(table, doubts));
  const readsNumbers = aboutColumns !== undefined || numberFields.some((field) => header.columns.has(field));
  const unsettled = [aboutColumns ?? [], headingsQuestion(header, job, readsNumbers)].flat();
  if (unsettled.length > 0) return [...unsettled, ...questions];
  const problem = headerProblem(header, currency, given.location);
  if (problem !== undefined) return [problem.at(header.line).withHeadingsToChoose(header.headings)];
  const merged = mergedUnitsProblem(table);
  if (merged !== undefined) return [merged];
  if (kind !== "edit") questions.push(...unanswered(job, [await unitsQuestion(table, given)]));

  // Each call starts a new pass over the file. A record is one row as a list of cells.
  const records = () => (header.isSheet ? withStoredNumbers(dataRecords(table), header) : dataRecords(table));
  const decimalMark = given.decimalMark ?? (await findDecimalMark(records(), header, given));
  if (decimalMark instanceof Finding) return [decimalMark];
  // A later stage adds up an item's rows in a delivery or a count, except in a shop's export, which groups them itself.
  const addsUpRows = addsToStock(job) || (job.kind === "count" && header.shop === undefined);
  const options = { ...given, userColumnMapping, addsUpRows, decimalMark };
  const conversion = await prepareRowConversion(records, header, options);
  const rowWarnings = new WarningCollector();
  const rows = readRows(records(), createReadContext(header, conversion, rowWarnings, options));
  // With a `location` column, an item may have a row for each location: `Mug, north, 3` and `Mug, south, 5`.
  const mergesRows = header.columns.has("location") && !addsUpRows;
  return {
    ...describeTable(table, conversion, options, questions),
    columnTable: await describeItemColumns(table, [], conversion.columnIndexesRead()),
    rowWarnings,
    rows: mergesRows ? await mergeLocationRows(rows) : rows,
  };
}

/** Asks about the columns that may tell variants apart. Call it if a row would change an item that only a name finds. */
export async function optionColumnsQuestion({ table }: ItemFile): Promise<Finding | undefined> {
  const doubts = await confirmDoubts(table, table.header.mapping, optionDoubts(table.header));
  return columnQuestion(table, await describeItemColumns(table, doubts));
}

async function findItemTable(
  bytes: Uint8Array,
  options: ItemFileOptions & Pick<ConversionOptions, "userColumnMapping">,
): Promise<FoundTable<TableHeader> | Finding> {
  const table = await findTable(bytes, itemTableKind(options), options);
  if (table instanceof Finding || !changesOnlyStock(options.job)) return table;
  // A delivery or a count adds no locations. So in a market that has none, its column `Location` names bins.
  const [namesPlaces] = await confirmDoubts(
    table,
    table.header.mapping,
    firstLocationsDoubt(table.header, options),
  );
  const header = namesPlaces ? mapItemColumns(table.header, options, true) : table.header;
  return header instanceof Finding ? header : { ...table, header };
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
    productIdIndex: productIdIndexOf(header),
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
