/**
 * Reads an imported table of order numbers and tracking texts, as a spreadsheet or a program for shipping labels saves
 * it. A row such as `#17, DHL 0034` says that a parcel of order 17 is shipped. Each row is checked alone here. The
 * next stage, `match`, compares the rows with the market's orders. A `Finding` is an error, a question or a warning.
 *
 * A *label* is a parcel's shipping label, which bears its tracking text. A row's `fileLine` is its line number in the
 * file. The column `line` means an *order line*: one item of an order, with its quantity.
 */

import { setImmediate } from "node:timers/promises";
import { type OrderNumber, orderNumber } from "../../../../lib/units.ts";
import { requestLimits } from "../../../../market/values/request-limits.ts";
import { integerIn, quantity, text } from "../../../http/schemas/fields.ts";
import { object, optional, readValue } from "../../../http/schemas/reader.ts";
import { cellText, formulaProblem } from "../../cells/cell-text.ts";
import { readInteger } from "../../cells/numbers.ts";
import { isCorruptedCode } from "../../cells/spoiled-codes.ts";
import { displayFormatOf } from "../../cells/workbook-cells.ts";
import { saysNoPattern } from "../../cells/yes-no.ts";
import { Finding, finding, phrase } from "../../findings/finding.ts";
import { type Job, unanswered } from "../../findings/job.ts";
import { WarningCollector } from "../../findings/warning-collector.ts";
import { dataRecords, recordProblem } from "../../read/data-records.ts";
import { findTable, type TableKind, unreadSheetWarnings } from "../../read/found-table.ts";
import { findHeadingRow, type HeadingRow } from "../../read/heading-row.ts";
import { hiddenColumnsQuestion, hiddenRowsQuestion, hiddenSheetQuestion } from "../../read/hidden-parts.ts";
import type { TableRecord } from "../../read/table-records.ts";
import { headingKey } from "../columns/heading-meaning.ts";
import { YesNoColumnDetector } from "../columns/yes-no-columns.ts";
import {
  candidateColumns,
  chooseParcelColumns,
  findStatusColumns,
  type ParcelField,
  readOrderNumber,
  type StatusColumn,
  voidWords,
} from "./parcel-columns.ts";

export const parcelRowsMax = 10_000;

export interface ParcelRow {
  readonly fileLine: number;
  readonly order: OrderNumber;
  readonly tracking: string;
  readonly location?: string;
  /** The cell under `parts` in Bazaar's export for labels. It says from which locations the units are picked. */
  readonly parts?: string;
  /** `line` is the index of an order line. A row without this field covers all of the order's unshipped units. */
  readonly lineAndQuantity?: { readonly line: number; readonly quantity: number };
  /** The item names and skus in the row, for checking that `lineAndQuantity.line` is the intended line. */
  readonly items?: readonly string[];
  /** The quantity of a row that names no order line. It must agree with the order's unshipped units. */
  readonly statedQuantity?: number;
  /** Whether a status column says that the parcel is not shipped, as for a canceled label. */
  readonly isStopped: boolean;
}

export interface ParcelFile {
  /** The rows of the parcels that are shipped. */
  readonly rows: readonly ParcelRow[];
  /** All rows with a tracking text, including those of voided labels, keyed by order number. */
  readonly allRowsByOrder: ReadonlyMap<OrderNumber, readonly ParcelRow[]>;
  readonly problems: readonly Finding[];
  readonly questions: readonly Finding[];
  /** The number of the table's rows that are not in `rows`. */
  readonly skipped: number;
  /** The warnings about the whole file. `rowWarnings` has the warnings about single rows. */
  readonly fileWarnings: readonly Finding[];
  readonly rowWarnings: WarningCollector;
  /** The reply's fields `sheet`, `encoding`, `columns` and `ignoredColumns`. */
  readonly howRead: object;
}

interface ParcelTable {
  readonly header: HeadingRow;
  readonly columns: ReadonlyMap<ParcelField, number>;
  /** The columns that may say that a parcel is not shipped, for example because its label was voided. */
  readonly statuses: readonly StatusColumn[];
  /** The indexes of the columns with an item's name or sku. */
  readonly itemColumns: readonly number[];
  readonly rowWarnings: WarningCollector;
}

const hasOrderAndTracking = (headings: readonly string[]): boolean =>
  candidateColumns("order", headings).length > 0 && candidateColumns("tracking", headings).length > 0;

/** Tells `findTable` how to recognize a table of parcels. The heading row must name an order and a tracking column. */
const parcelTables: TableKind<HeadingRow> = {
  findHeader: (start, isSheet) =>
    findHeadingRow(start, isSheet, (headings) => (hasOrderAndTracking(headings) ? 1 : 0)) ??
    finding.missingColumn`No row has the column names "order" and "tracking". Put them above the order numbers and the tracking texts.`,
  // Ranks a workbook's sheets. Each sheet with both columns gets 2, which `TableKind` defines as an ordinary table.
  score: () => 2,
  // If several sheets tie, the first is read with a warning, and the user need not choose.
  needsOneSheet: false,
};

const rowsBetweenYields = 256;

const rowTextsSchema = object("a row", { tracking: text, location: optional(text) });
const rowUnitsSchema = object("a row", { line: integerIn(0, requestLimits.linesPerOrder - 1), quantity });

/** Matches what people, programs and look-up formulas write if there is no label. */
const noLabelPattern = new RegExp(
  `${saysNoPattern.source}|^(?:[-–—?.\\s]+|n/?a|nan|null|none|undefined|tb[ad]|pending|ausstehend|open|offen|missing|not found|error|${voidWords})$`,
  "i",
);

/** Matches a spreadsheet's error value, such as `#REF!` or `#WERT!`, also within other text, as in `DHL #N/A`. */
const errorInTrackingPattern = /#N\/A|#\p{L}+[!?]/iu;

/** Parses a row, or returns a finding. Returns `undefined` if the row has no tracking text. */
function readRow(record: TableRecord, table: ParcelTable): ParcelRow | Finding | undefined {
  const { line: fileLine, cells } = record;
  const { header, columns, statuses, rowWarnings } = table;
  const rawCell = (field: ParcelField): string => {
    const columnIndex = columns.get(field);
    return columnIndex === undefined ? "" : (cells[columnIndex] ?? "");
  };
  const cell = (field: ParcelField): string => cellText(rawCell(field)).trim();
  const tracking = cell("tracking");
  const malformed = recordProblem(record, header);
  if (malformed !== undefined) return malformed;
  if (tracking === "") return undefined;
  if (noLabelPattern.test(tracking)) {
    rowWarnings.add(
      fileLine,
      finding.skippedRow`The row is skipped, because ${{ tracking }} is no tracking text. To ship a parcel without a number, write "untracked".`,
    );
    return undefined;
  }
  const [formulaError] = [...columns.values(), ...statuses.map(({ columnIndex }) => columnIndex)].flatMap(
    (columnIndex) => formulaProblem(header.headings[columnIndex] ?? "", cells[columnIndex] ?? "") ?? [],
  );
  if (formulaError !== undefined) return formulaError;
  if (errorInTrackingPattern.test(tracking))
    return finding.damagedValue`The tracking text ${{ tracking }} has a spreadsheet's error value. Fix the formula in that cell.`;
  const order = readOrderNumber(rawCell("order"));
  if (order === undefined)
    return finding.invalidValue`${{ value: cell("order") }} is not an order number. Write it as 17 or #17.`;
  if (isCorruptedCode(tracking) || displayFormatOf(rawCell("tracking")) === "date")
    return finding.damagedValue`A spreadsheet has turned the tracking text into the number or date ${{ tracking }}. Format the column as text, and paste it again.`;
  const texts = readValue(rowTextsSchema, {
    tracking,
    ...(cell("location") && { location: cell("location") }),
  });
  // `readValue` returns an HTTP error, which has a `status`, if the value does not fit the schema.
  if ("status" in texts) return finding.invalidValue`${texts.message}`;
  const row = {
    fileLine,
    order: orderNumber(order),
    ...texts.value,
    isStopped: isStoppedByStatus(record, table),
  };
  if (row.isStopped) return row;
  const coversWholeOrder = cell("line") === "" && cell("quantity") === "";
  if (coversWholeOrder) return row;
  const [orderLine, quantity] = [readInteger(cell("line")), readInteger(cell("quantity"))];
  if (cell("line") === "" && quantity !== undefined) return { ...row, statedQuantity: quantity };
  if (orderLine === undefined || quantity === undefined)
    return finding.invalidValue`To ship a part of an order, give both line and quantity as integers. To ship all of it, leave both out.`;
  const units = readValue(rowUnitsSchema, { line: orderLine, quantity });
  const items = table.itemColumns.map((i) => cellText(cells[i] ?? "").trim()).filter((item) => item !== "");
  return "status" in units
    ? finding.invalidValue`${units.message}`
    : { ...row, lineAndQuantity: units.value, parts: cell("parts"), items };
}

/** Returns whether a status cell stops the row's parcel. Adds a warning if one does, or if a status is unknown. */
function isStoppedByStatus(
  { line: fileLine, cells }: TableRecord,
  { header, statuses, rowWarnings }: ParcelTable,
): boolean {
  // A column's pattern `stops` matches cells such as "voided", and `harmless` cells such as "shipped".
  const rowStatuses = statuses.map((rule) => ({ ...rule, cell: cellText(cells[rule.columnIndex] ?? "") }));
  const stoppingStatus = rowStatuses.find(({ stops, cell }) => stops.test(cell));
  const reportedStatus =
    stoppingStatus ?? rowStatuses.find(({ harmless, cell }) => cell !== "" && !harmless.test(cell));
  if (reportedStatus === undefined) return false;
  const cause = phrase`${{ heading: header.headings[reportedStatus.columnIndex] }} is ${{ cell: reportedStatus.cell }}`;
  rowWarnings.add(
    fileLine,
    stoppingStatus
      ? finding.skippedRow`The parcel is skipped, because ${cause}. If it was recorded before, undo that on the order's page.`
      : finding.unknownStatus`${cause}, which is not understood. Check that the parcel really leaves.`,
  );
  return stoppingStatus !== undefined;
}

/** Names the columns of one kind for the reply: `status`, `status 2` and so on. */
const numberedField = (name: string, index: number): string => (index === 0 ? name : `${name} ${index + 1}`);

/** Parses a CSV or Excel file. `lastOrder` looks up the number of the market's newest order. */
export async function readParcelFile(
  file: Uint8Array,
  job: Job,
  lastOrder: () => Promise<number>,
): Promise<ParcelFile | Finding> {
  const found = await findTable(file, parcelTables, { job });
  if (found instanceof Finding) return found;
  const { encoding, header, sheet } = found;
  const { headings } = header;
  const statuses = findStatusColumns(headings);
  // The detector finds the columns that have only yes and no. If such a column is not read, the user gets a warning,
  // because the column may say which parcels leave.
  const yesNoColumns = new YesNoColumnDetector(headings, statuses, { isWrittenByProgram: true });
  const records: TableRecord[] = [];
  for await (const record of dataRecords(found)) {
    if (records.length === parcelRowsMax)
      return finding.tooLarge`The table has more than ${parcelRowsMax} rows. Split it, and keep each order's rows together.`;
    records.push(record);
    yesNoColumns.prescan(record.cells);
  }
  const columns = await chooseParcelColumns(
    headings,
    records.map(({ cells }) => cells),
    lastOrder,
  );
  if (columns instanceof Finding) return columns.at(header.line);
  // These columns have headings such as `SKU`, `Item`, `Product name` or `Item SKU`.
  const itemColumns = headings.flatMap((heading, columnIndex) =>
    /^(?:item|product)?(?:sku|item|product)(?:name)?$/.test(headingKey(heading)) ? columnIndex : [],
  );
  const rowWarnings = new WarningCollector();
  const problems: Finding[] = [];
  const parsedRows: ParcelRow[] = [];
  for (const [i, record] of records.entries()) {
    if ((i + 1) % rowsBetweenYields === 0) await setImmediate();
    const row = readRow(record, { header, columns, statuses, itemColumns, rowWarnings });
    if (row instanceof Finding) problems.push(row.at(record.line));
    else if (row !== undefined) parsedRows.push(row);
  }
  // A program may list a label twice: when it was bought, and when it was voided. Both rows are then skipped.
  const parcels = Map.groupBy(parsedRows, ({ order, tracking }) => `${order} ${tracking}`);
  const rows = [...parcels.values()].filter((parcel) => !parcel.some(({ isStopped }) => isStopped)).flat();
  // The columns that were read, keyed by the names under which the reply lists them.
  const indexByField = new Map<string, number>([
    ...columns,
    ...statuses.map(({ columnIndex }, i) => [numberedField("status", i), columnIndex] as const),
    // Item names and skus serve only to check a row's order line, so they count as read only beside a column `line`.
    ...(columns.has("line") ? itemColumns : []).map((index, i) => [numberedField("item", i), index] as const),
  ]);
  const isIgnored = (columnIndex: number): boolean =>
    headings[columnIndex] !== "" && ![...indexByField.values()].includes(columnIndex);
  // Bazaar's own export of orders to ship has yes/no columns, which need no warning.
  const ignoredYesNo = yesNoColumns.unread(
    (i) => isIgnored(i) && !/^metadata|^(?:fullyrefunded|unpaid)$/.test(headingKey(headings[i] ?? "")),
  );
  const fileWarnings = unreadSheetWarnings(found);
  if (ignoredYesNo.length > 0)
    fileWarnings.push(
      finding.unreadColumn`These yes/no columns were not read: ${{ unread: ignoredYesNo }}. If one says which parcels leave, name it "shipped".`,
    );
  // A file that names items may mean partial parcels. Without `line` and `quantity`, each row ships its whole order.
  const [firstItemColumn] = itemColumns;
  const item = firstItemColumn === undefined ? undefined : headings[firstItemColumn];
  if (item !== undefined && !columns.has("line") && !columns.has("quantity"))
    fileWarnings.push(
      finding.unreadColumn`${{ item }} was not read, so each parcel has all that its order has left. To ship less, give line and quantity.`,
    );
  return {
    rows,
    problems,
    rowWarnings,
    skipped: records.length - rows.length,
    allRowsByOrder: Map.groupBy(parsedRows, ({ order }) => order),
    fileWarnings,
    questions: unanswered(job, [
      parsedRows.some(({ fileLine }) => sheet?.hiddenLines.has(fileLine))
        ? hiddenRowsQuestion(job, found)
        : undefined,
      hiddenSheetQuestion(found),
      hiddenColumnsQuestion(found, indexByField.values()),
    ]),
    howRead: {
      sheet: sheet?.name,
      encoding: encoding.label,
      columns: Object.fromEntries(Array.from(indexByField, ([field, i]) => [field, headings[i]])),
      ignoredColumns: headings.filter((_, columnIndex) => isIgnored(columnIndex)),
    },
  };
}
