/**
 * A record on disk which says that the log is behind: every other log has compacted the entries that it
 * lacks, and the store is copying a snapshot instead. It is written before the copy begins, because
 * afterwards the store may be ahead of the log. Without this record, a start would take that for a lost log.
 */
import { readRecord, removeRecord, writeRecord } from "../wal/checked-record.ts";
import { WalDamaged } from "../wal/damage.ts";
import type { LogDirectory } from "../wal/log-directory.ts";

const markFileName = "behind.json";

export async function markBehind(directory: LogDirectory, through: number): Promise<void> {
  await writeRecord(directory, markFileName, { through });
}

/**
 * Reads the mark: the index up to which the log lacks entries, or `undefined` if there is no mark. Throws `WalDamaged`
 * if it cannot be read.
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
