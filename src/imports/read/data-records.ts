/** Iterates over the rows below a table's heading row, with pauses, so that a large file does not block the server. */

import { setImmediate } from "node:timers/promises";
import { readSheetCell } from "../cells/sheet-cell.ts";
import { readRecords, type TableRecord } from "../cells/table-records.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { importLimits } from "../findings/limits.ts";
import type { FoundTable } from "./found-table.ts";
import { type HeadingRow, repeatsHeadings } from "./heading-row.ts";
import { decodeText } from "./text-encoding.ts";

/** The pauses are measured in characters, because rows may be empty or huge. */
const charactersBetweenYields = 8 * 1024;

/** Yields the records with trimmed cells. Skips blank rows, repeated headings and `omittedLines`. */
export async function* dataRecords({ bytes, encoding, header }: FoundTable): AsyncIterable<TableRecord> {
  const { separator, line, headings, omittedLines } = header;
  let characters = 0;
  for (const record of readRecords(decodeText(bytes, encoding), separator)) {
    for (const cell of record.cells) characters += cell.length + 1;
    if (characters >= charactersBetweenYields) {
      characters = 0;
      await setImmediate();
    }
    if (record.line <= line || omittedLines?.has(record.line)) continue;
    const sheetCells = header.isSheet ? record.cells.map(readSheetCell) : undefined;
    const cells = (sheetCells?.map(({ text }) => text) ?? record.cells).map(trimCell);
    if (!record.isUnclosed && (isBlank(cells) || repeatsHeadings(cells, headings))) continue;
    yield { ...record, cells, ...(sheetCells && { values: sheetCells.map(({ value }) => value) }) };
  }
}

/** Exports that write codes as `="00423"` write a missing code as `=""`, which a spreadsheet shows as an empty cell. */
export function trimCell(cell: string): string {
  const trimmed = cell.trim();
  return trimmed === '=""' ? "" : trimmed;
}

/** Tables that are copied from chats and documents come between Markdown's code fences. */
const isBlank = (cells: readonly string[]): boolean => cells.every((cell) => cell === "" || cell === "```");

/** Returns a finding for the user if the record does not end, or has more cells than headings. */
export function recordProblem(
  { cells, isUnclosed, isTooLong }: TableRecord,
  { headings, isSheet }: HeadingRow,
): Finding | undefined {
  if (isTooLong)
    return finding.tooLarge`The row is longer than ${importLimits.rowCharacters / 2 ** 20} MiB. Shorten its longest cell, or close a quotation mark that is still open.`;
  if (isUnclosed)
    return finding.malformedRow`A quotation mark in this row is never closed. Add the closing mark, or write it twice if it is part of the cell's text.`;
  if (isSheet || !cells.some((cell, i) => i >= headings.length && cell !== "")) return undefined;
  return finding.malformedRow`The row has more cells than there are column names. Put quotation marks around values that contain the separator, such as decimal commas.`;
}
