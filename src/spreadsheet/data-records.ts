/** The records below a table's column names. */
import type { TableHeader } from "./table-header.ts";
import { readRecords, type TableRecord } from "./table-records.ts";
import { decodeText, type TextEncoding } from "./text-encoding.ts";

/** Records that are read at once. */
const recordsPerTurn = 500;

export function* dataRecords(
  bytes: Uint8Array,
  encoding: TextEncoding,
  { separator, line, headings }: TableHeader,
): Generator<TableRecord, void> {
  for (const record of readRecords(decodeText(bytes, encoding), separator)) {
    if (record.line <= line) continue;
    const cells = record.cells.map((cell) => cell.trim());
    // Pages that were pasted together repeat the column names.
    if (!record.isUnclosed && (isBlank(cells) || headings.every((heading, i) => heading === cells[i])))
      continue;
    yield { ...record, cells };
  }
}

/** Also the end of a block of code, in which chats and documents show tables. */
function isBlank(cells: readonly string[]): boolean {
  return cells.every((cell) => cell === "" || cell === "```");
}

/** Pauses between parts of a large file. Returns the number of records. */
export async function visitRecords<Record>(
  records: Iterable<Record>,
  pause: () => Promise<void>,
  visit: (record: Record) => void,
): Promise<number> {
  let count = 0;
  for (const record of records) {
    visit(record);
    if (++count % recordsPerTurn === 0) await pause();
  }
  return count;
}
