/**
 * Stores the changes and replies of holds in their binary encoding, which takes a quarter of the bytes of JSON. They
 * are most of what a sale writes. For other commands, `journal.entries` and `answers.reply` stay JSON, for people
 * to query.
 */
import { schema } from "../../../app/schema.ts";
import { present } from "../../../lib/assert.ts";
import { ByteReader, ByteWriter } from "../../../lib/bytes.ts";
import type { Codec } from "../../../lib/codec.ts";
import type { JournalRow } from "../../../market/changes/change.ts";

export const journalEntries = present(schema.journalRow.fields?.entries, "a journal row's entries") as Codec<
  JournalRow["entries"]
>;

/** Whether a change or a reply is worth storing in binary. */
export const isAboutHold = (value: object): boolean => "hold" in value;

const scratchWriter = new ByteWriter();

export function toColumn<T>(codec: Codec<T>, value: T, isBinary: boolean): string | Buffer {
  if (!isBinary) return JSON.stringify(value);
  scratchWriter.reset();
  codec.write(scratchWriter, value);
  return Buffer.from(scratchWriter.peek());
}

export function fromColumn<T>(codec: Codec<T>, column: string | Uint8Array): T {
  if (typeof column === "string") return JSON.parse(column) as T;
  try {
    const reader = new ByteReader(column);
    const value = codec.read(reader);
    reader.end();
    return value;
  } catch (cause) {
    // Fail as damaged JSON does. During a state copy, a `DecodeError` would blame the other replica.
    throw new SyntaxError(`a binary column is malformed: ${String(cause)}`, { cause });
  }
}
