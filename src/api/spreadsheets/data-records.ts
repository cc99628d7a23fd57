/** The records below a table's column names. */

import { readRecords, type TableRecord } from "./cells/table-records.ts";
import { decodeText, type TextEncoding } from "./cells/text-encoding.ts";
import type { TableHeader } from "./table-header.ts";

/** The reader yields to the event loop after this many characters. It does not count rows, which may be empty or huge. */
const charactersPerTurn = 32 * 1024;

/** A marker between records or rows, at which the consumer should yield to the event loop. */
export const endOfTurn = Symbol("end of turn");

export type PausableIterable<Element> = Iterable<Element | typeof endOfTurn>;

export function* dataRecords(
  bytes: Uint8Array,
  encoding: TextEncoding,
  { separator, line, headings }: TableHeader,
): PausableIterable<TableRecord> {
  let characters = 0;
  for (const record of readRecords(decodeText(bytes, encoding), separator)) {
    for (const cell of record.cells) characters += cell.length + 1;
    if (characters >= charactersPerTurn) {
      characters = 0;
      yield endOfTurn;
    }
    if (record.line <= line) continue;
    const cells = record.cells.map((cell) => cell.trim());
    // Pages that were pasted together repeat the column names.
    if (!record.isUnclosed && (isBlank(cells) || headings.every((heading, i) => heading === cells[i])))
      continue;
    yield { ...record, cells };
  }
}

/** A code fence also counts as blank, because chats and documents show tables in code blocks. */
function isBlank(cells: readonly string[]): boolean {
  return cells.every((cell) => cell === "" || cell === "```");
}

/** Pauses between parts of a large file. Returns the number of records. */
export async function visitRecords<Record>(
  records: PausableIterable<Record>,
  pause: () => Promise<void>,
  visit: (record: Record) => void,
): Promise<number> {
  let count = 0;
  for (const record of records) {
    if (record === endOfTurn) await pause();
    else {
      visit(record);
      count++;
    }
  }
  return count;
}
