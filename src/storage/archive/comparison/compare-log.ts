/**
 * Compares a replica's log with the end of its market's folder in the archive. This reads only object keys and a few
 * log entries.
 */
import type { EntryId, LogEntry } from "../../../replication/log/port.ts";
import { type ArchiveInventory, lastArchivedIndex } from "../maintenance/inventory.ts";
import { listCopies } from "../objects/full-copy.ts";
import type { MarketObjects } from "../objects/objects.ts";
import { entryFingerprint, listSegments } from "../objects/segment.ts";

/**
 * Calls `each` with the log's entries, starting at index `from`, until `each` returns false. An entry's payload is
 * valid only during that call. Resolves to the log's base: the last entry that was compacted. A damaged log ends early,
 * and a lost log is empty.
 */
export type ReadStoredLog = (from: number, each: (entry: LogEntry) => boolean) => Promise<EntryId>;

/**
 * How a replica's log relates to the archive:
 * - `contained`: the log has the archive's last entry, and therefore continues its history.
 * - `ahead`: the archive is ahead: the log ends before the archive's last entry.
 * - `forked`: the log and the archive have different entries at the same index.
 * - `unknown`: the two cannot be compared, because the log has compacted that entry, the entry is empty, or the archive
 *   ends with a full copy.
 */
export type LogComparison = "contained" | "ahead" | "forked" | "unknown";

/**
 * Lists the archive's full copies and its last log segment. A week of archive has up to 600,000 segments, so the search
 * for the last one begins near the log index `near`.
 */
export async function listArchiveEnd(objects: MarketObjects, near: number): Promise<ArchiveInventory> {
  const copies = await listCopies(objects);
  for (let back = 256; ; back *= 16) {
    const segments = (await listSegments(objects, Math.max(0, near - back), true)).slice(-1);
    if (segments.length > 0 || back >= near) return { ...copies, segments };
  }
}

export async function compareLogWithArchive(
  inventory: ArchiveInventory,
  readLog: ReadStoredLog,
): Promise<LogComparison> {
  const [segment, end] = [inventory.segments.at(-1), lastArchivedIndex(inventory)];
  let found: LogComparison | undefined;
  const base = await readLog(segment?.last ?? end, (entry) => {
    const isComparable = entry.index === segment?.last;
    if (isComparable && entryFingerprint(entry) !== segment.fingerprint) found = "forked";
    else if (entry.index >= end) found = isComparable && entry.payload.length > 0 ? "contained" : "unknown";
    return found === undefined;
  });
  return found ?? (base.index >= end ? "unknown" : "ahead");
}
