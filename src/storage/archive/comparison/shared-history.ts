/** Finds a fork: the log index up to which an archived history agrees with a stored log, or with another history. */
import { present } from "../../../lib/assert.ts";
import type { LogEntry } from "../../../replication/log/port.ts";
import { listArchiveInventory } from "../maintenance/inventory.ts";
import { getIfPresent, type MarketObjects } from "../objects/objects.ts";
import { decodeSegment, entryFingerprint, listSegments, type Segment } from "../objects/segment.ts";
import { readEntriesAfter } from "../reading/later-entries.ts";
import { hasSegment, indexOfMark } from "../timelines/marks.ts";
import type { Timeline } from "../timelines/timelines.ts";
import type { ReadStoredLog } from "./compare-log.ts";

export interface SharedHistory {
  /** The last index at which the log is proven to have the archived entry, or 0. */
  readonly sharedThrough: number;
  /** The last segment that the log is proven to have. */
  readonly lastShared: Segment | undefined;
  /** The first segment that the log is proven to lack. */
  readonly firstLacked: Segment | undefined;
}

async function readEntry(readLog: ReadStoredLog, index: number): Promise<LogEntry | undefined> {
  let found: LogEntry | undefined;
  await readLog(index, (entry) => {
    if (entry.index === index) found = { ...entry, payload: Uint8Array.from(entry.payload) };
    return false;
  });
  return found;
}

/** `objects` must have one history. Histories that have forked never agree again, so this is a binary search. */
async function findSharedHistory(objects: MarketObjects, readLog: ReadStoredLog): Promise<SharedHistory> {
  const base = await readLog(0, () => false);
  const segments = await listSegments(objects, base.index + 1);
  let [low, high] = [0, segments.length];
  for (let probe = high - 1; low < high; probe = Math.floor((low + high) / 2)) {
    if (await hasSegment(present(segments[probe], "a segment"), (index) => readEntry(readLog, index)))
      low = probe + 1;
    else high = probe;
  }
  const [lastShared, firstLacked] = [segments[low - 1], segments[low]];
  let sharedThrough = lastShared?.last ?? 0;
  const bytes = firstLacked && (await getIfPresent(objects, firstLacked.key));
  const contents = bytes && (await decodeSegment(firstLacked, bytes).catch(() => undefined));
  if (firstLacked !== undefined && contents !== undefined)
    await readLog(firstLacked.first, (entry) => {
      const archived = contents.entries[entry.index - firstLacked.first];
      if (archived === undefined || entryFingerprint(archived) !== entryFingerprint(entry)) return false;
      if (entry.payload.length > 0) sharedThrough = Math.max(sharedThrough, entry.index);
      return true;
    });
  return { sharedThrough, lastShared, firstLacked };
}

/** Finds the history that agrees longest with one of the logs. Neither list may be empty. */
export async function closestToLogs<History extends { readonly objects: MarketObjects }>(
  histories: readonly History[],
  logs: readonly { readonly readLog: ReadStoredLog }[],
): Promise<SharedHistory & { readonly history: History }> {
  const all = [];
  for (const history of histories)
    for (const { readLog } of logs)
      all.push({ history, ...(await findSharedHistory(history.objects, readLog)) });
  const lacks = ({ firstLacked }: SharedHistory): number => (firstLacked === undefined ? 0 : 1);
  return present(
    all.sort((a, b) => b.sharedThrough - a.sharedThrough || lacks(a) - lacks(b))[0],
    "a history",
  );
}

/** The last index at which two timelines are known to agree, or 0. They may fork within a segment. */
export async function lastCommonIndex(a: Timeline, b: Timeline): Promise<number> {
  let common = 0;
  for (const mark of a.marks) if (b.marks.has(mark)) common = Math.max(common, indexOfMark(mark));
  const read = async ({ objects }: Timeline) =>
    readEntriesAfter({ objects, inventory: await listArchiveInventory(objects) }, common);
  const others = await read(b);
  for await (const entry of await read(a)) {
    const { value: other } = await others.next();
    if ("missing" in entry) continue;
    if (entry.index !== other?.index || entry.at !== other.at) break;
    common = entry.index;
  }
  return common;
}
