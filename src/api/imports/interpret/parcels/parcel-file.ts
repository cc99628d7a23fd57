/**
 * Reads an imported table of order numbers and tracking texts, as a spreadsheet or a program for shipping labels saves
 * it. A row such as `#17, DHL 0034` says that a parcel of order 17 is shipped. Each row is checked alone here. The
 * next stage, `match`, compares the rows with the market's orders. A `Finding` is an error, a question or a warning.
 *
 * A *label* is a parcel's shipping label, which bears its tracking text. The column `line` means an *order line*: one
 * item of an order, with its quantity.
 */

import { setImmediate } from "node:timers/promises";
import type { OrderNumber } from "../../../../lib/units.ts";
import { Finding, finding } from "../../findings/finding.ts";
import { type Job, unanswered } from "../../findings/job.ts";
import { WarningCollector } from "../../findings/warning-collector.ts";
import { dataRecords } from "../../read/data-records.ts";
import { findTable, type TableKind, unreadSheetWarnings } from "../../read/found-table.ts";
import { findHeadingRow, type HeadingRow } from "../../read/heading-row.ts";
import { hiddenColumnsQuestion, hiddenRowsQuestion, hiddenSheetQuestion } from "../../read/hidden-parts.ts";
import type { TableRecord } from "../../read/table-records.ts";
import { headingKey } from "../columns/heading-meaning.ts";
import { YesNoColumnDetector } from "../columns/yes-no-columns.ts";
import { candidateColumns, chooseParcelColumns, findStatusColumns } from "./parcel-columns.ts";
import { type ParcelRow, readParcelRow } from "./parcel-row.ts";

export const parcelRowsMax = 10_000;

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
    const row = readParcelRow(record, { header, columns, statuses, itemColumns, rowWarnings });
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
      encoding,
      columns: Object.fromEntries(Array.from(indexByField, ([field, i]) => [field, headings[i]])),
      ignoredColumns: headings.filter((_, columnIndex) => isIgnored(columnIndex)),
    },
  };
}
