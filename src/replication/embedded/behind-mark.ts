/**
 * The "behind" mark is a file which records that this replica lacks log entries that all other replicas have compacted,
 * so its store is copying a snapshot instead. The file is written before the copy begins, because afterwards the store
 * may be ahead of the log. Without the mark, the next startup would conclude that the log was lost.
 */
import { readRecord, removeRecord, writeRecord } from "../wal/checked-record.ts";
import { WalDamaged } from "../wal/damage.ts";
import type { LogDirectory } from "../wal/log-directory.ts";

const markFileName = "behind.json";

export async function markBehind(directory: LogDirectory, through: number): Promise<void> {
  await writeRecord(directory, markFileName, { through });
}

/**
 * Reads `behind.json`. Returns the index up to which this replica's log lacks entries, or `undefined` if the file does
 * not exist. Throws `WalDamaged` if the file is invalid.
 */
export async function readBehindMark(directory: LogDirectory): Promise<number | undefined> {
  const record = (await readRecord(directory, markFileName)) as { readonly through: unknown } | undefined;
  if (record === undefined) return undefined;
  if (typeof record.through !== "number")
    throw new WalDamaged(markFileName, 0, "it does not contain a valid number");
  return record.through;
}

export async function clearBehindMark(directory: LogDirectory): Promise<void> {
  if ((await readBehindMark(directory)) !== undefined) await removeRecord(directory, markFileName);
}
