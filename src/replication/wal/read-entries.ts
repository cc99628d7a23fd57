/**
 * Reads log entries from the segment files: at startup, and whenever entries are needed that are no longer in memory.
 */
import { type LogIndex, logIndex } from "../../lib/units.ts";
import { logLimits } from "../raft/log-limits.ts";
import type { Entry } from "../raft/message.ts";
import { WalDamaged } from "./damage.ts";
import type { EntryIndex, IndexPoint } from "./entry-index.ts";
import type { LogDirectory } from "./log-directory.ts";
import { entriesOf, scanGroups } from "./scan.ts";
import { segmentName } from "./segment-format.ts";

/**
 * Reads entries starting at the index `from`: as many as fit into `maxBytes` of payload, but at least one. Returns an
 * empty list if that entry is not on disk yet, and `undefined` if it was compacted, even during this call. Entries that
 * were overwritten during the call are not returned.
 */
export async function readEntries(
  directory: LogDirectory,
  index: EntryIndex,
  from: LogIndex,
  maxBytes: number,
): Promise<readonly Entry[] | undefined> {
  while (from >= index.firstIndex) {
    const truncations = index.truncations;
    const entries = await readEntriesOnce(directory, index, from, maxBytes).catch((error: unknown) => {
      // If a compaction has removed the entry `from` during this read, the error is expected. Rethrow it otherwise.
      if (from >= index.firstIndex) throw error;
      return [];
    });
    const compacted = entries.length === 0 && from < index.firstIndex;
    if (index.truncations === truncations && !compacted) return entries;
  }
  return undefined;
}

async function readEntriesOnce(
  directory: LogDirectory,
  index: EntryIndex,
  from: LogIndex,
  maxBytes: number,
): Promise<Entry[]> {
  const entries: Entry[] = [];
  let room = maxBytes;
  let next = from;
  while (next <= index.lastReadableIndex && (room > 0 || entries.length === 0)) {
    const range = index.find(next);
    if (range === undefined) break;
    const more = await readFromPoint(directory, range.point, next, range.last, room);
    for (const entry of more) {
      if (entry.payload.length > room && entries.length > 0) return entries;
      entries.push(entry);
      room -= entry.payload.length;
    }
    next = logIndex(from + entries.length);
  }
  return entries;
}

/** Reads the newest entries of the log, as many as fit into `maxBytes` of memory, including each entry's overhead. */
export async function readTail(
  directory: LogDirectory,
  index: EntryIndex,
  maxBytes: number,
): Promise<readonly Entry[]> {
  const ranges: (readonly Entry[])[] = [];
  let room = maxBytes;
  for (let number = index.pointCount - 1; number >= 0 && room >= 0; number--) {
    const range = index.rangeAtPoint(number);
    if (range === undefined) break;
    const { point, last } = range;
    const entries = await readFromPoint(directory, point, point.first, last, Number.POSITIVE_INFINITY);
    let keep = entries.length;
    while (keep > 0 && room >= 0) {
      room -= (entries[keep - 1]?.payload.length ?? 0) + logLimits.entryOverheadBytes;
      if (room >= 0) keep--;
    }
    ranges.push(entries.slice(keep));
  }
  return ranges.reverse().flat();
}

/**
 * Reads the entries with indexes `from` to `last`, scanning forward from `point`, a known place in a segment file.
 * Stops early once their payloads exceed `enough` bytes.
 */
async function readFromPoint(
  directory: LogDirectory,
  point: IndexPoint,
  from: LogIndex,
  last: LogIndex,
  enough: number,
): Promise<Entry[]> {
  const entries: Entry[] = [];
  let bytes = 0;
  const name = segmentName(point.segment);
  const end = await directory.withFile(name, async (file) =>
    scanGroups(file, await file.size(), point.place, true, (group) => {
      if (group.firstIndex + group.entries <= from) return true;
      for (const entry of entriesOf(group, from, last)) {
        entries.push(entry);
        bytes += entry.payload.length;
      }
      return bytes <= enough && from + entries.length <= last;
    }),
  );
  if (entries[0]?.index !== from || (bytes <= enough && entries.length !== last - from + 1)) {
    throw new WalDamaged(
      name,
      end.offset,
      `entries up to ${last} were valid earlier, but can no longer be read`,
    );
  }
  return entries;
}
