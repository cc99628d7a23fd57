/** Looks up rows of the journal by their positions. */
import type { DatabaseSync } from "node:sqlite";
import { schema } from "../../../app/schema.ts";
import type { JournalRow } from "../../../market/changes/change.ts";
import { decodeRecord, type EncodedRecord, readRecordsAt } from "./record-blocks.ts";

export const decodeJournalRow = (record: EncodedRecord): JournalRow =>
  decodeRecord(schema.journalRow, record);

export function readJournalRow(database: DatabaseSync, position: number): JournalRow | undefined {
  const [record] = readRecordsAt(database, "journal", [position]);
  return record && decodeJournalRow(record);
}
