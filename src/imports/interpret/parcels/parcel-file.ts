/** Reads a table of order numbers and tracking texts. Each row is checked alone: `match` compares it with the orders. */

import { setImmediate } from "node:timers/promises";
import type { OrderNumber } from "../../../lib/units.ts";
import { Finding, finding } from "../../findings/finding.ts";
import { WarningCollector } from "../../findings/finding-list.ts";
import { type Job, unanswered } from "../../findings/job.ts";
import { importLimits } from "../../findings/limits.ts";
import { RowQuestions } from "../../findings/row-questions.ts";
import { type ColumnAnswers, findNamedColumns } from "../../map/column-answers.ts";
import { columnQuestion, describeColumns } from "../../map/column-question.ts";
import { headingKey } from "../../map/heading-key.ts";
import { findHeadings, type Headings, headingsQuestion } from "../../map/heading-search.ts";
import { confirmDoubts, type Doubt, mapColumns, rivalDoubts } from "../../map/mapping.ts";
import { dataRecords } from "../../read/data-records.ts";
import { type FoundTable, findTable, type TableKind, unreadSheetWarnings } from "../../read/found-table.ts";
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
  /** These stop the whole table. */
  readonly questions: readonly Finding[];
  /** Collects the questions that stop only their own parcels. */
  readonly rowQuestions: RowQuestions;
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
  const named = findNamedColumns(answers, header.firstRow, parcelFields);
  if (named instanceof Finding) return [named.at(header.line)];
  const headings = header.headings.map((heading, i) => (named.ignored.has(i) ? "" : heading));
  const mapping = mapColumns({ ...header, headings }, parcelVocabulary, named);
  const columns = new Map(Array.from(mapping.byField, ([field, [index = -1]]) => [field, index]));
  columns.delete("status");
  const statuses = findStatusColumns(headings, mapping.byField.get("status"));
  // These columns have headings such as `SKU`, `Item`, `Product name` or `Item SKU`.
  const itemColumns = headings.flatMap((heading, columnIndex) =>
    /^(?:item|product)?(?:sku|item|product)(?:name)?$/.test(headingKey(heading)) ? columnIndex : [],
  );
  const indexesRead = new Set([
    ...columns.values(),
    ...statuses.map(({ columnIndex }) => columnIndex),
    ...itemColumns,
  ]);
  const unreadColumns = [...headings.keys()].filter((i) => !indexesRead.has(i) && !named.ignored.has(i));
  const possible = [
    ...rivalDoubts(mapping),
    ...(await voidDoubts(found, columns, indexesRead, unreadColumns)),
  ];
  const doubts = await confirmDoubts(found, mapping, possible);
  const otherMeanings = new Map(itemColumns.map((index) => [index, "item"]));
  for (const { columnIndex } of statuses) otherMeanings.set(columnIndex, "status");
  const columnTable = await describeColumns(found, parcelVocabulary, mapping, doubts, otherMeanings);
  const unsettled = [columnQuestion(found, columnTable) ?? [], headingsQuestion(header, job, true)].flat();
  if (unsettled.length > 0) return unsettled;
  const [rowWarnings, questions] = [new WarningCollector(), new RowQuestions(job.answers)];
  const table = { header, columns, statuses, itemColumns, unreadColumns, rowWarnings, questions };
  const problems: Finding[] = [];
  const parsedRows: ParcelRow[] = [];
  let recordCount = 0;
  for await (const record of dataRecords(found)) {
    if (++recordCount > parcelRowsMax) return [tooManyRowsProblem];
    if (recordCount % importLimits.rowsPerBatch === 0) await setImmediate();
    const row = readParcelRow(record, table);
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
    ...itemColumns.map((index, i) => [numberedField("item", i), index] as const),
  ]);
  const readsHiddenRows = parsedRows.some(({ fileLine }) => sheet?.hiddenLines.has(fileLine));
  const hiddenRows = readsHiddenRows ? hiddenRowsQuestion(found) : undefined;
  return {
    rows,
    problems,
    rowWarnings,
    rowQuestions: questions,
    skipped: recordCount - rows.length,
    allRowsByOrder: Map.groupBy(parsedRows, ({ order }) => order),
    fileWarnings: unreadSheetWarnings(found),
    questions: unanswered(job, [
      hiddenRows,
      hiddenSheetQuestion(found),
      hiddenColumnsQuestion(found, indexesRead),
      ...questions.take(),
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

/** A label that is listed twice, with equal cells in all columns that are `read`, may have been bought and then voided. */
async function voidDoubts(
  table: FoundTable,
  columns: ReadonlyMap<ParcelField, number>,
  read: ReadonlySet<number>,
  unread: readonly number[],
): Promise<Doubt<ParcelField>[]> {
  const [rowByKey, differing] = [new Map<string, readonly string[]>(), new Set<number>()];
  let rowsLeft = columns.has("order") ? parcelRowsMax : 0;
  for await (const { cells } of dataRecords(table)) {
    if (rowsLeft-- === 0) break;
    if (!cells[columns.get("tracking") ?? -1]) continue;
    const key = JSON.stringify(Array.from(read, (i) => cells[i]));
    const earlier = rowByKey.get(key) ?? cells;
    rowByKey.set(key, cells);
    for (const i of unread) if ((cells[i] ?? "") !== (earlier[i] ?? "")) differing.add(i);
  }
  return Array.from(differing, (index) => ({ index, field: "status", reason: "differs" }));
}
