/**
 * Opens an uploaded file of items: finds its table, settles its columns, surveys its rows in one pass, and returns an
 * `ItemFile`, which yields the parsed rows.
 */

import { requestLimits } from "../../market/values/request-limits.ts";
import type { DecimalMark } from "../cells/numbers.ts";
import { Finding, finding } from "../findings/finding.ts";
import { WarningCollector } from "../findings/finding-list.ts";
import { addsToStock, baseKindOf, changesOnlyStock, unanswered } from "../findings/job.ts";
import { type ColumnTable, columnQuestion, describeColumns } from "../map/column-question.ts";
import { normalizeHeading } from "../map/heading-key.ts";
import { headingsQuestion } from "../map/heading-search.ts";
import { confirmDoubts } from "../map/mapping.ts";
import { type FoundTable, findTable } from "../read/found-table.ts";
import { hiddenColumnsQuestion, hiddenRowsQuestion, hiddenSheetQuestion } from "../read/hidden-parts.ts";
import {
  findColumnDoubts,
  firstLocationsDoubt,
  type ItemDoubt,
  optionDoubts,
  withSkuDoubts,
} from "./column-doubts.ts";
import { type ItemField, numberFields } from "./columns/item-fields.ts";
import type { QuantityMeaning } from "./columns/quantity-meaning.ts";
import { type FileRow, readRows } from "./file-rows.ts";
import { headerProblem } from "./header-problem.ts";
import type { FileSources } from "./item-source.ts";
import { mergeLocationRows } from "./location-rows.ts";
import { itemRecords, mergedUnitsProblem, surveyDecimalMarks } from "./number-columns.ts";
import { otherJobQuestion } from "./other-job-question.ts";
import { createRowConverter, type RowConverter } from "./row-converter.ts";
import type { ShopFormat } from "./shops/shop-format.ts";
import {
  type ItemFileOptions,
  type ItemTable,
  internalHeadings,
  itemTableKind,
  mapItemColumns,
  mappedIndexes,
  quantityMeanings,
  type TableHeader,
} from "./table-header.ts";
import { unitsQuestion } from "./units-question.ts";

/** An uploaded table of items whose columns are settled. */
export interface ItemFile {
  readonly table: FoundTable<TableHeader>;
  /** The format of the shop that exported the file, if any. */
  readonly shop: ShopFormat | undefined;
  /** Tells which of the shop's items have a row in the file. */
  readonly sources: FileSources;
  /** Maps each item field that the file supplies to its column's heading. */
  readonly columns: ReadonlyMap<ItemField, string>;
  /** The stock locations that have their own quantity column in the file, such as `north` for `quantity @ north`. */
  readonly perLocationColumns: TableHeader["perLocationColumns"];
  /** Tells whether the file's quantities at a location are units on hand or available units. */
  readonly quantityMeaningAt: (location: string) => QuantityMeaning;
  /** The headings that were ignored. Complete only after all rows have been read. */
  ignoredColumns(): readonly string[];
  /** Every column, with its first cells and what it is read as. */
  readonly columnTable: ColumnTable;
  /** The unanswered questions about the table as a whole. Complete only after all rows have been read. */
  questions(changesPrices: boolean): readonly Finding[];
  /** Collects the warnings about single rows. */
  readonly rowWarnings: WarningCollector;
  /** The parsed rows. They can be iterated only once. */
  readonly rows: AsyncIterable<FileRow> | Iterable<FileRow>;
}

/** Returns the file with its rows ready to read, or the refusal or the questions that prevent reading them. */
export async function openItemFile(
  bytes: Uint8Array,
  options: ItemFileOptions,
): Promise<ItemFile | Finding[]> {
  const { job, currency } = options;
  const table = await findItemTable(bytes, options);
  if (table instanceof Finding) return [table];
  const { header } = table;
  const { shop, columns, headings } = header;
  const kind = baseKindOf(job);
  const questions = [hiddenRowsQuestion(table)];
  const otherJob = (changesPrices: boolean) =>
    otherJobQuestion(kind === "track" ? "edit" : kind, table, currency, changesPrices);
  const aboutColumns = columnQuestion(table, await describe(table, await findColumnDoubts(table, options)));
  const readsNumbers = aboutColumns !== undefined || numberFields.some((field) => columns.has(field));
  const unsettled = [aboutColumns ?? [], headingsQuestion(header, job, readsNumbers)].flat();
  if (unsettled.length > 0) return [...unsettled, ...unanswered(job, [...questions, otherJob(false)])];
  const problem =
    headerProblem(header, options)?.at(header.line).withHeadingsToChoose(headings) ??
    mergedUnitsProblem(table);
  if (problem !== undefined) return [problem];

  // `plan` adds up an item's rows in a delivery or a count, except in a shop's export, which groups them itself.
  const addsUpRows = addsToStock(job) || (job.kind === "count" && !shop);
  const converter = createRowConverter(header, job, addsUpRows);
  const mark = await surveyRows(table, converter, options);
  if (mark instanceof Finding) return [mark];
  if (converter.needsRescan()) for await (const record of itemRecords(table)) converter.rescan(record);
  if (kind !== "edit") questions.push(await unitsQuestion(table, options));
  const rowWarnings = new WarningCollector();
  const rows = readRows(table, converter, rowWarnings, { ...options, mark, addsUpRows });
  const indexesRead = (): number[] => [...mappedIndexes(header), ...converter.indexesRead];
  const mustBeVisible = (i: number): boolean => !internalHeadings.includes(headings[i] ?? "");
  const hiddenColumns = () => hiddenColumnsQuestion(table, indexesRead().filter(mustBeVisible));
  return {
    table,
    shop: shop?.format,
    sources: converter.sources,
    columns: new Map(
      Array.from([...columns, ...countedColumn(header)], ([field, i]) => [field, headings[i] || `${i + 1}`]),
    ),
    perLocationColumns: header.perLocationColumns,
    quantityMeaningAt: quantityMeanings(header),
    ignoredColumns() {
      const read = new Set(indexesRead());
      return headings.filter((heading, i) => heading !== "" && !read.has(i));
    },
    columnTable: await describe(table, [], indexesRead()),
    questions: (changesPrices) =>
      unanswered(job, [otherJob(changesPrices), ...questions, hiddenSheetQuestion(table), hiddenColumns()]),
    rowWarnings,
    rows: columns.has("location") && !addsUpRows ? await mergeLocationRows(rows) : rows,
  };
}

/** Asks about the columns that may tell variants apart. Call it if the plan `reliesOnNames`. */
export async function optionColumnsQuestion(
  { table }: ItemFile,
  options: ItemFileOptions,
): Promise<Finding | undefined> {
  const doubts = await confirmDoubts(table, table.header.mapping, optionDoubts(table.header));
  if (doubts.length === 0) return undefined;
  return columnQuestion(table, await describe(table, await withSkuDoubts(doubts, table, options)));
}

/** Asks for the column of names, if one may be among the ignored ones. Call it if no row has an item. */
export function nameColumnQuestion(file: ItemFile): Finding | undefined {
  const { byField, named } = file.table.header.mapping;
  if (byField.has("name") || byField.has("product") || named.byField.has("name")) return undefined;
  return file.ignoredColumns().length > 0
    ? columnQuestion(file.table, { ...file.columnTable, missing: ["name"] })
    : undefined;
}

async function findItemTable(bytes: Uint8Array, options: ItemFileOptions): Promise<ItemTable | Finding> {
  const table = await findTable(bytes, itemTableKind(options), options);
  if (table instanceof Finding || !changesOnlyStock(options.job)) return table;
  // A delivery or a count adds no locations. So in a market that has none, its column `Location` names bins.
  const possible = firstLocationsDoubt(table.header, options);
  const [namesBins] = await confirmDoubts(table, table.header.mapping, possible);
  const header = namesBins ? mapItemColumns(table.header, options, true) : table.header;
  return header instanceof Finding ? header : { ...table, header };
}

/** Shows all rows to the converter, and returns the decimal mark. The limit of items bounds the converter's memory. */
async function surveyRows(
  table: ItemTable,
  converter: RowConverter,
  options: ItemFileOptions,
): Promise<DecimalMark | Finding> {
  const [{ columns }, { itemsMax }] = [table.header, requestLimits];
  const marks = options.decimalMark ? undefined : surveyDecimalMarks(table.header, options);
  // With a column of locations, an item may have a row for each.
  const keyIndexes = (["sku", "name", "product"] as const).flatMap((field) => columns.get(field) ?? []);
  const items = new Set<string>();
  let count = 0;
  for await (const record of itemRecords(table)) {
    count = columns.has("location")
      ? items.add(keyIndexes.map((i) => record.cells[i]).join("\n")).size
      : count + 1;
    if (count > itemsMax)
      return finding.tooLarge`The file has more than ${itemsMax} rows, which is the maximum number of items in a market. Delete the rows that you do not need, or split the file if many of them are not items.`;
    marks?.add(record);
    converter.scan(record);
  }
  if (count === 0) return finding.unreadableFile`There are no rows below the column names.`;
  return options.decimalMark ?? marks?.result() ?? ".";
}

/** The column of quantities that a reply names, if a shop's format prefers it to the mapped one. */
function countedColumn({ shop, mapping, firstCells }: TableHeader): (readonly ["quantity", number])[] {
  const headings = mapping.named.byField.has("quantity") ? [] : (shop?.format.countedHeadings ?? []);
  const index = headings.map((one) => shop?.columnIndexOf(one) ?? -1).find((i) => firstCells.has(i));
  return index === undefined ? [] : [["quantity", index]];
}

function describe(table: ItemTable, doubts: ItemDoubt[], alsoRead: number[] = []): Promise<ColumnTable> {
  const { vocabulary, mapping, perLocationColumns, restrictions, shop, headings } = table.header;
  const otherMeanings = new Map(
    alsoRead.map((i) => [i, shop?.format.name ?? normalizeHeading(headings[i] ?? "")]),
  );
  for (const { columnIndex, sets } of restrictions)
    if (sets.length > 0) otherMeanings.set(columnIndex, "status");
  for (const { columnIndex, name } of perLocationColumns)
    otherMeanings.set(columnIndex, `quantity @ ${name.slice(0, 100)}`);
  const byField = new Map(mapping.byField);
  for (const [field, index] of countedColumn(table.header)) byField.set(field, [index]);
  return describeColumns(table, vocabulary, { ...mapping, byField }, doubts, otherMeanings);
}
