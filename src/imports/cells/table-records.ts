/**
 * Splits CSV text into records and cells, chunk by chunk. It follows RFC 4180, and also accepts common deviations:
 * every kind of line ending, spaces before a quote, and quotes inside unquoted cells, such as `5" pipe`.
 *
 * The library `csv-parse` is not used. It is slower, and miscounts lines if a quoted cell contains a CRLF. If it is
 * told to accept `5" pipe`, it also keeps the quotation marks of `"pipe" `, whose closing mark a space follows.
 */

import { importLimits } from "../findings/limits.ts";
import type { CellValue } from "./sheet-cell.ts";

export interface TableRecord {
  /** The line on which the record begins, from 1. */
  readonly line: number;
  readonly cells: readonly string[];
  /** For a workbook's row, the numbers and dates behind its cells' texts, by column index. */
  readonly values?: readonly (CellValue | undefined)[];
  /** Set if the record has an unclosed quotation mark. The rest of the file would be a single cell, and is not read. */
  readonly isUnclosed?: true;
  /** Set with `isUnclosed` if the record has not ended within `importLimits.rowCharacters`. */
  readonly isTooLong?: true;
}

const [quote, lineFeed, carriageReturn, space] = [0x22, 0x0a, 0x0d, 0x20];

interface ParsedRecord {
  readonly cells: string[];
  /** Where the next record begins. */
  readonly end: number;
  /** How many lines the record spans. A quoted cell may contain line breaks. */
  readonly lines: number;
}

/**
 * Parses the CSV record that begins at `start`. Returns `undefined` if the record continues beyond `text`. `isLast`
 * says that `text` reaches the end of the file.
 */
function parseRecord(
  text: string,
  start: number,
  separator: number,
  isLast: boolean,
): ParsedRecord | undefined {
  const cells: string[] = [];
  let lines = 1;
  for (let at = start; ; at++) {
    let open = at;
    while (text.charCodeAt(open) === space) open++;
    let cell = "";
    if (text.charCodeAt(open) === quote) {
      at = open + 1;
      for (;;) {
        const close = text.indexOf('"', at);
        const mayBeDoubledInNextChunk = close + 1 === text.length && !isLast;
        if (close < 0 || mayBeDoubledInNextChunk) return undefined;
        cell += text.slice(at, close);
        at = close + 1;
        if (text.charCodeAt(at) !== quote) break;
        cell += '"';
        at++;
      }
      lines += cell.match(/\r\n|\r|\n/g)?.length ?? 0;
    }
    const unquotedStart = at;
    for (; at < text.length; at++) {
      const code = text.charCodeAt(at);
      if (code === separator || code === lineFeed || code === carriageReturn) break;
    }
    cells.push(cell + text.slice(unquotedStart, at));
    if (text.charCodeAt(at) === separator) continue;
    if (at === text.length) return isLast ? { cells, end: at, lines } : undefined;
    if (text.charCodeAt(at) === lineFeed) return { cells, end: at + 1, lines };
    // The record ends with a carriage return, whose line feed may be in the next chunk.
    if (at + 1 === text.length && !isLast) return undefined;
    return { cells, end: text.charCodeAt(at + 1) === lineFeed ? at + 2 : at + 1, lines };
  }
}

/** Yields the records of CSV text that arrives in chunks. An empty line is a record with one empty cell. */
export function* readRecords(chunks: Iterable<string>, separator: string): Generator<TableRecord, void> {
  const separatorCode = separator.charCodeAt(0);
  let text = "";
  let line = 1;
  let start = 0;
  const takeRecords = function* (isLast: boolean): Generator<TableRecord, void> {
    while (start < text.length) {
      const parsed = parseRecord(text, start, separatorCode, isLast);
      if (parsed === undefined) return;
      yield { line, cells: parsed.cells };
      line += parsed.lines;
      start = parsed.end;
    }
  };
  let unfinishedLength = 0;
  for (const chunk of chunks) {
    text = text.slice(start) + chunk;
    start = 0;
    // Wait until an unfinished record has doubled in length, so that a long one is not parsed again for every chunk.
    if (text.length < Math.min(2 * unfinishedLength, importLimits.rowCharacters)) continue;
    yield* takeRecords(false);
    unfinishedLength = text.length - start;
    if (unfinishedLength <= importLimits.rowCharacters) continue;
    yield { line, cells: [], isUnclosed: true, isTooLong: true };
    return;
  }
  yield* takeRecords(true);
  if (start < text.length) yield { line, cells: [], isUnclosed: true };
}
