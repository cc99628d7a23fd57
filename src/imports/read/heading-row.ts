/** Finds an imported table's heading row, which may come after a title, and the character that separates its cells. */
import { readRecords } from "../cells/table-records.ts";

export interface HeadingRow {
  readonly separator: string;
  /** The line number of the heading row. */
  readonly line: number;
  /** All column names, as they are written. */
  readonly headings: readonly string[];
  /** Whether the table is a workbook's sheet. Unlike in a CSV file, a stray separator cannot shift cells there. */
  readonly isSheet: boolean;
  /** The line numbers of rows to skip, such as the hidden rows of a sheet. */
  readonly omittedLines?: ReadonlySet<number>;
}

/** Whether the row repeats the headings, as it does if several pages were pasted together. */
export const repeatsHeadings = (cells: readonly string[], headings: readonly string[]): boolean =>
  headings.every((heading, i) => heading === cells[i]?.trim());

/** The possible cell separators. If several fit a file equally well, the first in this list is chosen. */
const cellSeparators = [",", ";", "\t", "|"] as const;

/** How many records to search for the header. A title and notes may come before the table. */
const headerSearchRowsMax = 50;

/**
 * Returns the first row with the highest `score` above 0. `start` is the beginning of the file's text, and must include
 * that row.
 */
export function findHeadingRow(
  start: string,
  isSheet: boolean,
  score: (headings: readonly string[]) => number,
): HeadingRow | undefined {
  // Some programs begin a file with a line such as `sep=;`, from which Excel reads the separator.
  const declaredSeparator = isSheet ? "," : /^\s*"?sep=(.)"?\s*(?:\r|\n|$)/i.exec(start)?.[1];
  let best: HeadingRow | undefined;
  let bestScore = 0;
  for (const separator of declaredSeparator === undefined ? cellSeparators : [declaredSeparator]) {
    let rowsLeft = headerSearchRowsMax;
    for (const { line, cells } of readRecords([start], separator)) {
      const headings = cells.map((cell) => cell.trim());
      const rowScore = score(headings);
      if (rowScore > bestScore) [best, bestScore] = [{ separator, line, headings, isSheet }, rowScore];
      if (--rowsLeft === 0) break;
    }
  }
  return best;
}
