/** Finds the row of headings in a table, which may have a title above it, unknown headings, or no headings at all. */

import { readRecords } from "../cells/table-records.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { type Job, unanswered } from "../findings/job.ts";
import { trimCell } from "../read/data-records.ts";
import { findHeadingRow, type HeadingRow, repeatsHeadings } from "../read/heading-row.ts";
import { type ColumnAnswers, findHeadingIndexes } from "./column-answers.ts";
import type { Vocabulary } from "./mapping.ts";

export interface Headings extends HeadingRow {
  /** Whether the row was found by its known headings. Otherwise it may be the first row of data. */
  readonly isKnown: boolean;
  /** The headings, or else the first row of data. The user can name a column by its cell in this row. */
  readonly firstRow: readonly string[];
  /** The filled cells above the headings, such as `Delivery note 17`. */
  readonly titles: readonly string[];
  /** The first filled cell of each column, by index, as far as the first rows have one. */
  readonly firstCells: ReadonlyMap<number, string>;
}

/** A row with known headings outscores any row without. */
const knownScore = 1e6;
const firstRowCount = 100;

/** Returns the row that names the most fields, or else the first row with the most texts. */
export function findHeadings<Field extends string>(
  start: string,
  isSheet: boolean,
  { meaningOf }: Vocabulary<Field>,
  answers: ColumnAnswers<Field>,
  job: Job,
  recognizeShop?: (cells: readonly string[]) => object | undefined,
): Headings | Finding {
  const saysNone = job.answers.get("headings") === "none";
  // Without headings, the user may name a column by its first cell.
  const namedHeadings = [...answers.values()].flat().filter((column) => !saysNone && !/^\d+$/.test(column));
  const score = (cells: readonly string[]): number => {
    if (recognizeShop?.(cells)) return Number.POSITIVE_INFINITY;
    const filled = cells.filter(Boolean);
    const fields = new Set(filled.flatMap((cell) => meaningOf(cell)?.field ?? []));
    const known =
      fields.size + namedHeadings.filter((one) => findHeadingIndexes(one, cells).length > 0).length;
    // One known word also occurs in a title such as `Stock`, and in a row such as `A,350,in stock`.
    const isHeadings =
      known > 1 || (known === 1 && filled.length > 1 && !filled.some((cell) => /^[\d.,]+$/.test(cell)));
    if (isHeadings) return known * knownScore;
    // A cell with a semicolon or a tab suggests that the row was split at the wrong separator.
    const whole = filled.filter((cell) => !/[;\t]/.test(cell));
    return whole.filter((cell) => /\p{L}/u.test(cell)).length + Math.min(whole.length, 2);
  };
  const row = findHeadingRow(start, isSheet, score);
  if (row === undefined) return finding.unreadableFile`The file has no table.`;
  const isKnown =
    score(row.headings) >= knownScore || (row.headings.length === 1 && row.headings.some(meaningOf));
  const hasNone = !isKnown && saysNone;
  const line = hasNone ? 0 : row.line;
  const [titles, firstCells] = [[] as string[], new Map<number, string>()];
  for (const record of readRecords([start], row.separator)) {
    if (record.line > line + firstRowCount) break;
    if (record.line < line) titles.push(...record.cells.filter(Boolean));
    if (record.line <= line || (!hasNone && repeatsHeadings(record.cells, row.headings))) continue;
    for (const [i, cell] of record.cells.entries())
      if (!firstCells.has(i) && trimCell(cell)) firstCells.set(i, cell);
  }
  const headings = hasNone ? row.headings.map(() => "") : row.headings;
  return { ...row, headings, firstRow: row.headings, line, isKnown, titles, firstCells };
}

/**
 * Asks whether a row of unknown headings is a row of data. It cannot be one if the job reads numbers, and
 * neither it nor a row above it has a digit.
 */
export function headingsQuestion(row: Headings, job: Job, readsNumbers: boolean): Finding[] {
  const { isKnown, line, headings, titles } = row;
  if (isKnown || (readsNumbers && ![...titles, ...headings].some((cell) => /\d/.test(cell)))) return [];
  const labels = { yes: "It has the headings", none: "The file has no headings" };
  const question = finding.whichHeadings`No heading is known. Does this line have the headings: ${{ headings }}?`;
  return unanswered(job, [question.at(line).asking("headings", labels)]);
}
