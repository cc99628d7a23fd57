/**
 * Gives each row of a merged cell the cell's text. A workbook stores that text only in the top left cell, and lists the
 * merged ranges after all rows.
 */
import type { TableRecord } from "../../cells/table-records.ts";

/** Rows count from 1, and columns from 0. All four bounds belong to the range. */
export type MergedRange = Readonly<Record<"top" | "bottom" | "left" | "right", number>>;

/**
 * Yields a sheet's rows as its author sees them. The text of a range is in the range's first column. Whatever is still
 * stored in the cells that a range covers is dropped. A row with no content of its own stays empty, because it only
 * makes the row above it taller. `onRepeat` is called for each cell that repeats the text of an earlier row.
 */
export function* withMergedCells(
  rows: Iterable<TableRecord>,
  ranges: readonly MergedRange[],
  onRepeat: (line: number, columnIndex: number) => void,
): Generator<TableRecord, void> {
  const waiting = ranges.toSorted((a, b) => b.top - a.top);
  let open: (MergedRange & { readonly text: string })[] = [];
  for (const { line, cells: stored } of rows) {
    open = open.filter(({ bottom }) => bottom >= line);
    for (let range = waiting.at(-1); range && range.top <= line; range = waiting.at(-1)) {
      open.push({ ...range, text: stored[range.left] ?? "" });
      waiting.pop();
    }
    const cells = [...stored];
    for (const { top, left, right } of open) cells.fill("", top === line ? left + 1 : left, right + 1);
    const hasOwnContent = cells.some((cell) => cell !== "");
    for (const { top, left, text } of hasOwnContent ? open : []) {
      if (top === line || text === "") continue;
      cells[left] = text;
      onRepeat(line, left);
    }
    yield { line, cells };
  }
}
