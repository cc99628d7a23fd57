/** Compares a replica's log with the end of its market's folder in the archive. This reads only keys and a few entries. */
import type { EntryId, LogEntry } from "../../../replication/log/port.ts";
import { type Inventory, lastArchivedIndex } from "../maintenance/inventory.ts";
import { listCopies } from "../objects/full-copy.ts";
import type { MarketObjects } from "../objects/objects.ts";
import { fingerprintOf, listSegments } from "../objects/segment.ts";

/**
 * Calls `each` with the log's entries from the index `from` on, until it returns false. A payload is valid only during the
 * call. Resolves to the log's base: the last entry that was compacted. A damaged log ends early, and a lost one is empty.
 */
export type ReadStoredLog = (from: number, each: (entry: LogEntry) => boolean) => Promise<EntryId>;

/**
 * - `contained`: the log has the archive's last entry, and therefore continues its history.
 * - `ahead`: the log ends before the archive.
 * - `forked`: they have different entries with the same index.
 * - `unknown`: the entry is compacted, or is empty and so cannot be compared, or the archive ends with a full copy.
 */
export type LogComparison = "contained" | "ahead" | "forked" | "unknown";

/** Lists the full copies and the last segment. A week has up to 600,000 segments, so the search begins at the index `near`. */
export async function listArchiveEnd(objects: MarketObjects, near: number): Promise<Inventory> {
  const copies = await listCopies(objects);
  for (let back = 256; ; back *= 16) {
    const segments = (await listSegments(objects, Math.max(0, near - back), true)).slice(-1);
    if (segments.length > 0 || back >= near) return { ...copies, segments };
  }
}

export async function compareLog(inventory: Inventory, readLog: ReadStoredLog): Promise<LogComparison> {
  const [segment, end] = [inventory.segments.at(-1), lastArchivedIndex(inventory)];
  let found: LogComparison | undefined;
  const base = await readLog(segment?.last ?? end, (entry) => {
    const isComparable = entry.index === segment?.last;
    if (isComparable && fingerprintOf(entry) !== segment.fingerprint) found = "forked";
    else if (entry.index >= end) found = isComparable && entry.payload.length > 0 ? "contained" : "unknown";
    return found === undefined;
  });
  return found ?? (base.index >= end ? "unknown" : "ahead");
}
