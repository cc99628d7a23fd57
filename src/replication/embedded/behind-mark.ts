/**
 * Reads and writes `behind.json`. That file records that this replica fell so far behind that it must copy a snapshot:
 * the other replicas have already compacted the log entries that it lacks.
 *
 * After the copy, the store may be ahead of the log, and a restart would conclude that the log was lost. The file
 * prevents that, so it is written before the copy begins.
 */
import { readRecord, removeRecord, writeRecord } from "../wal/checked-record.ts";
import { WalDamaged } from "../wal/damage.ts";
import type { LogDirectory } from "../wal/log-directory.ts";

const markFileName = "behind.json";

export async function writeBehindMark(directory: LogDirectory, through: number): Promise<void> {
  await writeRecord(directory, markFileName, { through });
}

/**
 * Reads `behind.json`, which exists while this replica must catch up from a snapshot. Returns the index up to which its
 * log lacks entries, or `undefined` if the file does not exist. Throws `WalDamaged` if the file is invalid.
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
