/** Converts the sheets of an .xlsx workbook to CSV. This can take seconds, so it runs in a worker thread. */

import { quoteCsvCell, writeSheetCell } from "../../cells/sheet-cell.ts";
import { readRecords, type TableRecord } from "../../cells/table-records.ts";
import { saveAsCsvAdvice } from "../../findings/remedies.ts";
import { type MergedRange, withMergedCells } from "./merged-cells.ts";
import { type StoredCell, shownCell } from "./shown-cell.ts";
import { openArchive, WorkbookRefusal, type XmlVisitor } from "./workbook-archive.ts";
import {
  elementValueVisitor,
  isTrue,
  readWorkbookContents,
  type SheetTab,
  type WorkbookContents,
} from "./workbook-contents.ts";
import { workbookLimits } from "./workbook-limits.ts";

export interface SheetText extends SheetTab {
  /** The sheet's text in UTF-8. Its lines are the sheet's rows. All sheets share one buffer. */
  readonly bytes: Uint8Array<ArrayBuffer>;
  /** The rows with content that a filter or the user has hidden. The thread's heap limit bounds their number. */
  readonly hiddenLines: ReadonlySet<number>;
  /** The hidden columns with content, as indexes from 0. */
  readonly hiddenColumns: ReadonlySet<number>;
  /** For each column with a cell that is merged over several rows: the last line that repeats such a cell. */
  readonly mergedColumns: ReadonlyMap<number, number>;
}

/** Returns every sheet as CSV, or a sentence that tells the user why the workbook cannot be read. */
export async function readSheetTexts(bytes: Uint8Array): Promise<readonly SheetText[] | { problem: string }> {
  try {
    const readPart = await openArchive(bytes);
    const contents = await readWorkbookContents(readPart);
    const writer = new SheetWriter();
    const sheets: SheetText[] = [];
    for (const [path, tab] of contents.sheets) {
      const hidden = { hiddenLines: new Set<number>(), hiddenColumns: new Set<number>() };
      const ranges: MergedRange[] = [];
      if (!(await readPart(path, sheetCellVisitor(contents, writer, hidden, ranges))))
        throw new Error(`${path} is missing`);
      const mergedColumns = ranges.length > 0 ? mergeCells(writer, ranges) : new Map();
      sheets.push({ ...tab, bytes: writer.endSheet(), ...hidden, mergedColumns });
    }
    return sheets;
  } catch (error) {
    if (error instanceof WorkbookRefusal) return { problem: `${error.message} ${saveAsCsvAdvice}` };
    const cause = (error instanceof Error ? error.message : String(error)).slice(0, 200);
    return { problem: `The workbook cannot be read (${cause}). ${saveAsCsvAdvice}` };
  }
}

/** Writes the current sheet again with its merged cells, and returns its `mergedColumns`. */
function mergeCells(writer: SheetWriter, ranges: readonly MergedRange[]): Map<number, number> {
  const mergedColumns = new Map<number, number>();
  const rows = writer.takeRows();
  for (const { line, cells } of withMergedCells(rows, ranges, (at, index) => mergedColumns.set(index, at)))
    for (const [columnIndex, text = ""] of cells.entries()) writer.write(line, columnIndex + 1, text);
  return mergedColumns;
}

/** Gives 1 for `A`, and 27 for `AA`. */
const columnNumber = (letters: string): number =>
  [...letters].reduce((sum, letter) => sum * 26 + letter.charCodeAt(0) - "A".charCodeAt(0) + 1, 0);

/** Parses a range such as `B2:C4`. */
function parseRange(reference: string): MergedRange[] {
  const [, left, top, right = "", bottom] = /^([A-Z]{1,3})(\d+):([A-Z]{1,3})(\d+)$/.exec(reference) ?? [];
  const columns = { left: columnNumber(left ?? "") - 1, right: columnNumber(right) - 1 };
  return left === undefined ? [] : [{ top: Number(top), bottom: Number(bottom), ...columns }];
}

/**
 * Returns a visitor for a sheet's XML, which passes each cell to `writer`, and notes the hidden rows and columns and the
 * merged ranges. In that XML, `c` is a cell, `f` its formula, `t` its type, `s` its style, and `ht` a row's height. `r`
 * is a position such as `B7`. A row or cell without a position follows the previous one.
 */
function sheetCellVisitor(
  contents: WorkbookContents,
  writer: SheetWriter,
  { hiddenLines, hiddenColumns }: Record<"hiddenLines" | "hiddenColumns", Set<number>>,
  mergedRanges: MergedRange[],
): XmlVisitor {
  let [row, column] = [0, 0];
  let isRowHidden = false;
  const isColumnHidden = new Uint8Array(workbookLimits.columns);
  let cell: StoredCell = { type: "n", style: 0, isFormula: false };
  const values = elementValueVisitor("c", (value) => {
    const text = writeSheetCell(shownCell(value.trim(), cell, contents));
    writer.write(row, column, text);
    if (isRowHidden && text !== "") hiddenLines.add(row);
    if (isColumnHidden[column - 1] && text !== "") hiddenColumns.add(column - 1);
  });
  return {
    ...values,
    open(name, attribute) {
      values.open(name, attribute);
      if (name === "row") {
        [row, column] = [Number(attribute("r") ?? row + 1), 0];
        isRowHidden = isTrue(attribute("hidden")) || Number(attribute("ht")) === 0;
      }
      if (name === "col" && (isTrue(attribute("hidden")) || Number(attribute("width")) === 0))
        isColumnHidden.fill(1, Number(attribute("min")) - 1, Number(attribute("max")));
      if (name === "mergeCell") mergedRanges.push(...parseRange(attribute("ref") ?? ""));
      if (name === "f") cell.isFormula = true;
      if (name !== "c") return;
      const [, letters = "", digits = row] = /^([A-Z]+)(\d+)$/.exec(attribute("r") ?? "") ?? [];
      row = Number(digits);
      column = letters === "" ? column + 1 : columnNumber(letters);
      cell = { type: attribute("t") ?? "n", style: Number(attribute("s") ?? 0), isFormula: false };
    },
  };
}

/** Writes the CSV text of all sheets into one buffer, one sheet after another. */
class SheetWriter {
  /** Allocated at its maximum size, but only the memory pages that are written become resident. */
  readonly #buffer = Buffer.alloc(workbookLimits.textBytes);
  #length = 0;
  #cellsInEarlierSheets = 0;
  /** The current sheet: its offset in the buffer, the position of its last written cell, and its widest row. */
  #sheet = { start: 0, row: 1, column: 0, width: 0 };

  /** Appends one cell to the sheet's CSV text. `row` and `column` count from 1. */
  write(row: number, column: number, text: string): void {
    if (text === "") return;
    const sheet = this.#sheet;
    const { cells, columns } = workbookLimits;
    sheet.width = Math.max(sheet.width, column);
    const fitsLimits = this.#cellsInEarlierSheets + row * sheet.width <= cells && column <= columns;
    if (!fitsLimits)
      throw new WorkbookRefusal(
        `The workbook's sheets span more than ${cells} cells or ${columns} columns. Delete any stray cells far below or to the right of the table.`,
      );
    if (row > sheet.row) sheet.column = 0;
    if (row < sheet.row || column <= sheet.column)
      throw new Error(`the cells of row ${row} are out of order`);
    this.#append(
      "\n".repeat(row - sheet.row) + ",".repeat(column - (sheet.column || 1)) + quoteCsvCell(text),
    );
    sheet.row = row;
    sheet.column = column;
  }

  /** Empties the current sheet, and returns the rows that it had. */
  takeRows(): Iterable<TableRecord> {
    const { start } = this.#sheet;
    const text = this.#buffer.toString("utf8", start, this.#length);
    this.#length = start;
    this.#sheet = { start, row: 1, column: 0, width: 0 };
    return readRecords([`${text}\n`], ",");
  }

  endSheet(): Uint8Array<ArrayBuffer> {
    const { start, row, width } = this.#sheet;
    if (width > 0) this.#append("\n");
    this.#cellsInEarlierSheets += row * width;
    this.#sheet = { start: this.#length, row: 1, column: 0, width: 0 };
    return this.#buffer.subarray(start, this.#length);
  }

  #append(text: string): void {
    if (this.#length + Buffer.byteLength(text) > this.#buffer.length)
      throw new WorkbookRefusal(
        `The workbook has more than ${this.#buffer.length / 2 ** 20} MiB of text. Split it.`,
      );
    this.#length += this.#buffer.write(text, this.#length);
  }
}
