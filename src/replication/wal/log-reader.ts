/**
 * Reads a replica's log from its files for inspection. It changes nothing, and works even while the replica writes and
 * compacts the log.
 *
 * All segment files are opened first, so they remain readable if they are deleted meanwhile. They are then read twice,
 * following the chain of checksums. The first pass finds the entries that later leaders have overwritten, and the
 * second returns the others. Writes made between the passes are ignored.
 *
 * Invalid data simply ends the log. Only the replica's startup (recover.ts) distinguishes a torn tail from damage.
 */
import { systemErrorCode } from "../../lib/failure.ts";
import { logIndex } from "../../lib/units.ts";
import type { EntryId } from "../log/port.ts";
import type { Entry } from "../raft/message.ts";
import { type BaseRecord, readBase } from "./base-record.ts";
import { WalDamaged } from "./damage.ts";
import type { WalFile } from "./files.ts";
import { LogDirectory } from "./log-directory.ts";
import { entriesOf, type GroupPosition, type ScannedGroup, scanGroups } from "./scan.ts";
import { readSegmentHeader, segmentHeaderBytes, segmentName, type WalIdentity } from "./segment-format.ts";
import { listSegments } from "./segments.ts";

/**
 * The maximum number of attempts to open the segments, which a concurrent compaction may be deleting. After that, a
 * segment counts as missing.
 */
const openAttemptsMax = 20;

interface OpenedLogFiles {
  readonly base: BaseRecord;
  readonly segments: { readonly number: number; readonly file: WalFile }[];
}

type LogSuffix = OpenedLogFiles & { readonly skippedThrough: number };

/** Opens all segment files of the log. Returns `undefined` if a concurrent compaction has deleted one. */
async function tryOpenSegments(directory: LogDirectory): Promise<OpenedLogFiles | undefined> {
  const log: OpenedLogFiles = { base: await readBase(directory), segments: [] };
  const numbers = (await listSegments(directory)).filter((number) => number >= log.base.segment);
  if (numbers[0] !== log.base.segment) return undefined;
  try {
    for (const number of numbers)
      log.segments.push({ number, file: await directory.open(segmentName(number)) });
  } catch (error) {
    await closeLog(log);
    if (systemErrorCode(error) !== "ENOENT") throw error;
    return undefined;
  }
  return log;
}

async function openLog(directory: LogDirectory): Promise<OpenedLogFiles> {
  for (let i = 0; i < openAttemptsMax; i++) {
    const log = await tryOpenSegments(directory);
    if (log !== undefined) return log;
  }
  const { segment } = await readBase(directory);
  throw new WalDamaged(segmentName(segment), 0, "the segment is missing");
}

async function closeLog(log: OpenedLogFiles): Promise<void> {
  for (const { file } of log.segments) await file.close();
}

/**
 * Calls `each` with every valid group (batch of records) in the segments, in order, until it returns false or the chain
 * of checksums ends.
 */
async function scanAllGroups(
  log: OpenedLogFiles,
  identity: WalIdentity,
  each: (group: ScannedGroup) => boolean,
): Promise<void> {
  let wanted = true;
  let before: GroupPosition | undefined;
  for (const { number, file } of log.segments) {
    const header = new Uint8Array(segmentHeaderBytes);
    await file.pread(header, 0);
    const from = readSegmentHeader(header, identity, number);
    // Stop at a segment that is preallocated but unused. Also stop if there is a gap after the previous segment, which
    // means that the replica appended to that segment after it was read here.
    if (from === undefined) return;
    if (before !== undefined && (from.sequence !== before.sequence || from.chain !== before.chain)) return;
    const start = { ...from, offset: segmentHeaderBytes };
    before = await scanGroups(file, await file.size(), start, false, (group) => {
      wanted = each(group);
      return wanted;
    });
    if (!wanted) return;
  }
}

/** Returns the log without those leading segments that contain only entries before the index `from`. */
async function skipSegments(log: OpenedLogFiles, identity: WalIdentity, from: number): Promise<LogSuffix> {
  for (let i = log.segments.length - 1; i > 0 && from > log.base.index; i--) {
    const rest = { ...log, segments: log.segments.slice(i) };
    let first: number | undefined;
    await scanAllGroups(rest, identity, ({ firstIndex, entries, place }) => {
      if (entries > 0 && place.sequence >= log.base.sequence) first = firstIndex;
      return first === undefined;
    });
    if (first !== undefined && first <= from) return { ...rest, skippedThrough: first - 1 };
  }
  return { ...log, skippedThrough: log.base.index };
}

/**
 * For each group (one write to the log), returns the index of its last valid entry. An entry is valid unless a later
 * group has overwritten it. If a group has no valid entry, its value is below its first index.
 */
async function lastValidIndexPerGroup(log: LogSuffix, identity: WalIdentity): Promise<readonly number[]> {
  const groups: (readonly [first: number, last: number] | undefined)[] = [];
  let last = log.skippedThrough;
  await scanAllGroups(log, identity, ({ firstIndex, entries, place }) => {
    const counts = entries > 0 && place.sequence >= log.base.sequence;
    // If this group does not continue the previous one, the log was reset while it was being read. What follows belongs
    // to another log.
    if (counts && (firstIndex <= log.base.index || firstIndex > last + 1)) return false;
    if (counts) last = firstIndex + entries - 1;
    groups.push(counts ? [firstIndex, last] : undefined);
    return true;
  });
  let replacedFrom = Number.POSITIVE_INFINITY;
  const lasts = groups.toReversed().map((group) => {
    if (group === undefined) return 0;
    const valid = Math.min(group[1], replacedFrom - 1);
    replacedFrom = Math.min(replacedFrom, group[0]);
    return valid;
  });
  return lasts.reverse();
}

/**
 * Calls `each` with the entries of the log in the directory `path`, in order and starting at the index `from`, until it
 * returns false. An entry's payload is valid only during the call. Resolves to the last entry that was compacted away
 * (the log's base).
 */
export async function readLog(
  path: string,
  identity: WalIdentity,
  each: (entry: Entry) => boolean,
  from = 0,
): Promise<EntryId> {
  const whole = await openLog(new LogDirectory(path));
  try {
    const log = await skipSegments(whole, identity, from);
    const lasts = await lastValidIndexPerGroup(log, identity);
    let at = 0;
    await scanAllGroups(log, identity, (group) => {
      const last = lasts[at++];
      if (last === undefined) return false;
      const first = Math.max(from, group.firstIndex);
      if (last < first) return true;
      return entriesOf(group, logIndex(first), logIndex(last)).every(each);
    });
    return { index: log.base.index, term: log.base.term };
  } finally {
    await closeLog(whole);
  }
}
