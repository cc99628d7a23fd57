/** Reads a table of order numbers and tracking texts. Each row is checked alone: `match` compares it with the orders. */

import { setImmediate } from "node:timers/promises";
import type { OrderNumber } from "../../../lib/units.ts";
import { Finding, finding } from "../../findings/finding.ts";
import { WarningCollector } from "../../findings/finding-list.ts";
import { type Job, unanswered } from "../../findings/job.ts";
import { importLimits } from "../../findings/limits.ts";
import { type ColumnAnswers, findNamedColumns } from "../../map/column-answers.ts";
import { columnQuestion, describeColumns } from "../../map/column-question.ts";
import { headingKey } from "../../map/heading-key.ts";
import { findHeadings, type Headings, headingsQuestion } from "../../map/heading-search.ts";
import { confirmDoubts, mapColumns, rivalDoubts } from "../../map/mapping.ts";
import { dataRecords } from "../../read/data-records.ts";
import { findTable, type TableKind, unreadSheetWarnings } from "../../read/found-table.ts";
import { hiddenColumnsQuestion, hiddenRowsQuestion, hiddenSheetQuestion } from "../../read/hidden-parts.ts";
import { findStatusColumns, type ParcelField, parcelFields, parcelVocabulary } from "./parcel-columns.ts";
import { type ParcelRow, readParcelRow } from "./parcel-row.ts";

export const parcelRowsMax = 10_000;
const tooManyRowsProblem = finding.tooLarge`The table has more than ${parcelRowsMax} rows. Split it, and keep each order's rows together.`;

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
  /** The reply's fields `sheet`, `encoding`, `columns`, `ignoredColumns` and `columnTable`. */
  readonly howRead: object;
}

const parcelTables = (job: Job, answers: ColumnAnswers<ParcelField>): TableKind<Headings> => ({
  findHeader: (start, isSheet) => findHeadings(start, isSheet, parcelVocabulary, answers, job),
  score: ({ isKnown, headings }) => {
    const fields = headings.map((heading) => parcelVocabulary.meaningOf(heading)?.field);
    if (fields.includes("order") && fields.includes("tracking")) return 3;
    return isKnown ? 2 : Number(headings.length > 1);
  },
});

/** Names the columns of one kind for the reply: `status`, `status 2` and so on. */
const numberedField = (name: string, index: number): string => (index === 0 ? name : `${name} ${index + 1}`);

/** Parses a CSV or Excel file, or returns the refusal or the questions that prevent it. */
export async function readParcelFile(
  file: Uint8Array,
  job: Job,
  answers: ColumnAnswers<ParcelField> = new Map(),
  chosen: { readonly encoding?: string; readonly sheet?: string } = {},
): Promise<ParcelFile | Finding[]> {
  const found = await findTable(file, parcelTables(job, answers), { ...chosen, job });
  if (found instanceof Finding) return [found];
  const { encoding, header, sheet } = found;
  const named = findNamedColumns(answers, header.headings, parcelFields);
  if (named instanceof Finding) return [named.at(header.line)];
  const headings = header.headings.map((heading, i) => (named.ignored.has(i) ? "" : heading));
  const mapping = mapColumns({ ...header, headings }, parcelVocabulary, named);
  const columns = new Map(Array.from(mapping.byField, ([field, [index = -1]]) => [field, index]));
  const statuses = findStatusColumns(headings);
  const doubts = await confirmDoubts(found, mapping, rivalDoubts(mapping));
  const statusMeanings = new Map(statuses.map(({ columnIndex }) => [columnIndex, "status"]));
  const columnTable = await describeColumns(found, parcelVocabulary, mapping, doubts, statusMeanings);
  const unsettled = [columnQuestion(found, columnTable) ?? [], headingsQuestion(header, job, true)].flat();
  if (unsettled.length > 0) return unsettled;
  // These columns have headings such as `SKU`, `Item`, `Product name` or `Item SKU`.
  const itemColumns = headings.flatMap((heading, columnIndex) =>
    /^(?:item|product)?(?:sku|item|product)(?:name)?$/.test(headingKey(heading)) ? columnIndex : [],
  );
  const rowWarnings = new WarningCollector();
  const problems: Finding[] = [];
  const parsedRows: ParcelRow[] = [];
  let recordCount = 0;
  for await (const record of dataRecords(found)) {
    if (++recordCount > parcelRowsMax) return [tooManyRowsProblem];
    if (recordCount % importLimits.rowsPerBatch === 0) await setImmediate();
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
  const indexesRead = new Set(indexByField.values());
  const fileWarnings = unreadSheetWarnings(found);
  // A file that names items may mean partial parcels. Without `line` and `quantity`, each row ships its whole order.
  const item = headings[itemColumns[0] ?? -1];
  if (item !== undefined && !columns.has("line") && !columns.has("quantity"))
    fileWarnings.push(
      finding.unreadColumn`${{ item }} was not read, so each parcel has all that its order has left. To ship less, give line and quantity.`,
    );
  const readsHiddenRows = parsedRows.some(({ fileLine }) => sheet?.hiddenLines.has(fileLine));
  const hiddenRows = readsHiddenRows ? hiddenRowsQuestion(found) : undefined;
  return {
    rows,
    problems,
    rowWarnings,
    skipped: recordCount - rows.length,
    allRowsByOrder: Map.groupBy(parsedRows, ({ order }) => order),
    fileWarnings,
    questions: unanswered(job, [
      hiddenRows,
      hiddenSheetQuestion(found),
      hiddenColumnsQuestion(found, indexesRead),
    ]),
    howRead: {
      sheet: sheet?.name,
      encoding,
      columns: Object.fromEntries([...indexByField].map(([field, i]) => [field, headings[i] || `${i + 1}`])),
      ignoredColumns: header.headings.filter((heading, i) => heading !== "" && !indexesRead.has(i)),
      columnTable,
    },
  };
}
