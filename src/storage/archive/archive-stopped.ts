/** Writes to the archive on behalf of a market that is not running. `bazaar recover` does that. */

import type { LogEntry } from "../../replication/log/port.ts";
import type { MarketOrigin } from "../backup/metadata.ts";
import type { ReadStoredLog } from "./comparison/compare-log.ts";
import { closestToLogs } from "./comparison/shared-history.ts";
import { type MaintenanceOptions, writeFullCopy } from "./maintenance/maintain-archive.ts";
import { writeCurrentMetadata } from "./objects/current-metadata.ts";
import { openArchive, restoreRetries } from "./objects/location.ts";
import { type MarketObjects, objectsInFolder } from "./objects/objects.ts";
import { targetSegmentBytes, writeSegment } from "./shipping/write-segment.ts";
import { markOf, recordFork } from "./timelines/marks.ts";
import { listTimelines } from "./timelines/timelines.ts";

const openFolder = (location: string, cluster: string): MarketObjects =>
  objectsInFolder(openArchive(location, process.env, restoreRetries), `${cluster}/`);

/**
 * Archives what a stopped log has and the archive lacks, which may fork the folder. All entries must be committed.
 * Returns the end of the log's history as `ID@INDEX`, if it has a segment.
 */
export async function archiveLogTail(
  location: string,
  cluster: string,
  readLog: ReadStoredLog,
): Promise<string | undefined> {
  const objects = openFolder(location, cluster);
  const timelines = await listTimelines(objects, true);
  const shared = await closestToLogs<{ objects: MarketObjects }>(
    timelines.length > 0 ? timelines : [{ objects }],
    [{ readLog }],
  );
  const isForked = timelines.length > 0 || shared.firstLacked !== undefined;
  for (let previous = shared.lastShared; ;) {
    const entries: LogEntry[] = [];
    let room = targetSegmentBytes;
    await readLog((previous?.last ?? 0) + 1, (entry) => {
      entries.push({ ...entry, payload: Uint8Array.from(entry.payload) });
      room -= entry.payload.length;
      return room > 0;
    });
    if (room > 0 && (entries.at(-1)?.index ?? 0) <= shared.sharedThrough)
      return previous && `${isForked ? markOf(previous) : cluster}@${previous.last}`;
    if (isForked && previous === shared.lastShared) await recordFork(objects);
    previous = await writeSegment(objects, { entries, stateHash: undefined }, previous, isForked);
  }
}

/** Writes a new market's metadata and first full copy, and reads both back. Empty hosts can then rebuild it. */
export async function seedArchive(
  location: string,
  origin: MarketOrigin,
  takeBackup: MaintenanceOptions["takeBackup"],
): Promise<void> {
  const objects = openFolder(location, origin.cluster);
  await writeCurrentMetadata(objects, origin);
  await writeFullCopy(objects, takeBackup);
}
