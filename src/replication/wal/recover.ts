/**
 * Reads the write-ahead log at startup, and repairs what a crash may have left. A *group* is the data of one write.
 *
 * 1. Read everything and change nothing: `base.json`, then all segments that it refers to. Check every group's checksum
 *    and its place in the checksum chain. Invalid data is a *torn tail* only if nothing of the log follows it: no group
 *    with a later sequence number in the segment, and no data in a later segment. Everything else is `WalDamaged`.
 * 2. Cut a torn tail: overwrite it with zeros, so that it can never be mistaken for a part of the log. It may have
 *    contained an acknowledged group, and the replica must remember that even if it crashes now. So the cut is first
 *    recorded in a separate file, which remains until `clearCut`.
 * 3. Write and sync the last group again. The previous process may have died between its write and its sync, or
 *    *because* the sync failed. In the second case the page cache considers pages clean that never reached the disk.
 * 4. Delete segments that an interrupted compaction or reset has left behind.
 */
import { readBase } from "./base-record.ts";
import { readRecord, writeRecord } from "./checked-record.ts";
import { removeSegmentsBelow } from "./compactor.ts";
import { WalDamaged } from "./damage.ts";
import type { WalFile } from "./files.ts";
import type { LogDirectory } from "./log-directory.ts";
import { LogState } from "./log-state.ts";
import { scanGroups } from "./scan.ts";
import {
  checksumSeedOf,
  readSegmentHeader,
  segmentHeaderBytes,
  segmentName,
  type WalIdentity,
} from "./segment-format.ts";
import { inspectTail } from "./segment-tail.ts";
import { listSegments, writeZeros } from "./segments.ts";
import type { TailCut } from "./wal-types.ts";

export const tailCutFileName = "cut.json";

/**
 * Reads the log, cuts a torn tail, and makes the rest durable. If it throws `WalDamaged`, it has changed
 * nothing.
 */
export async function recoverLog(directory: LogDirectory, identity: WalIdentity): Promise<LogState> {
  const state = await scanLog(directory, identity);
  const { cut } = state;
  const earlier = (await readRecord(directory, tailCutFileName)) as TailCut | undefined;
  if (cut !== undefined) {
    await writeRecord(directory, tailCutFileName, cut);
    await directory.withFile(cut.segment, async (file) => {
      await writeZeros(file, cut.offset, cut.offset + cut.bytes);
      await file.fdatasync();
    });
  }
  await directory.withFile(segmentName(state.segment), (file) => rewriteLastGroup(file, state));
  await removeSegmentsBelow(directory, state.base.segment);
  state.cut ??= earlier;
  return state;
}

async function rewriteLastGroup(file: WalFile, state: LogState): Promise<void> {
  const bytes = new Uint8Array(state.place.offset - state.unsyncedFrom);
  await file.pread(bytes, state.unsyncedFrom);
  await file.pwrite(bytes, state.unsyncedFrom);
  await file.fdatasync();
}

/**
 * Where the log's valid data ends. `found` is the description of the damage to report if more log data turns up after
 * this point.
 */
interface LogEnd {
  readonly segment: string;
  readonly offset: number;
  readonly found: string;
}

async function scanLog(directory: LogDirectory, identity: WalIdentity): Promise<LogState> {
  const base = await readBase(directory);
  const numbers = (await listSegments(directory)).filter((number) => number >= base.segment);
  const state = new LogState(base);
  let stop: LogEnd | undefined;
  for (const [i, number] of numbers.entries()) {
    const expected = base.segment + i;
    if (number !== expected) throw new WalDamaged(segmentName(expected), 0, "the segment is missing");
    const before = stop;
    stop = await directory.withFile(segmentName(number), (file) =>
      scanSegment(file, state, identity, number, before),
    );
  }
  if (state.segment === 0) throw new WalDamaged(segmentName(base.segment), 0, "the segment is missing");
  if (state.place.sequence < base.sequence) {
    const { segment, place } = state;
    throw new WalDamaged(segmentName(segment), place.offset, "data that had been synced to disk is missing");
  }
  return state;
}

/**
 * Scans one segment into `state`. Returns where the log ends if it ends in this segment or an earlier one, or
 * `undefined` if the next segment may continue it.
 */
async function scanSegment(
  file: WalFile,
  state: LogState,
  identity: WalIdentity,
  number: number,
  before: LogEnd | undefined,
): Promise<LogEnd | undefined> {
  const name = segmentName(number);
  const size = await file.size();
  const header = new Uint8Array(segmentHeaderBytes);
  await file.pread(header, 0);
  const from = readSegmentHeader(header, identity, number);
  if (from === undefined) {
    if (state.segment === 0) throw new WalDamaged(name, 0, "the segment's header is invalid");
    return inspectTrailingData(file, state, identity, name, size, 0, before);
  }
  if (before !== undefined) throw new WalDamaged(before.segment, before.offset, before.found);
  const continues = from.sequence === state.place.sequence && from.chain === state.place.chain;
  if (state.segment > 0 && !continues) {
    throw new WalDamaged(
      segmentName(number - 1),
      state.place.offset,
      `${name} does not continue the segment before it`,
    );
  }
  state.segment = number;
  state.unsyncedFrom = 0;
  state.place = await scanGroups(file, size, { ...from, offset: segmentHeaderBytes }, false, (group) => {
    if (!state.add(group))
      throw new WalDamaged(name, group.place.offset, "log entries are missing before this position");
    return true;
  });
  return inspectTrailingData(file, state, identity, name, size, state.place.offset, undefined);
}

/** Check the data after the last valid group. Unless it is all zeros, it is a torn tail or damage. */
async function inspectTrailingData(
  file: WalFile,
  state: LogState,
  identity: WalIdentity,
  name: string,
  size: number,
  offset: number,
  before: LogEnd | undefined,
): Promise<LogEnd | undefined> {
  const rest = await inspectTail(file, size, offset, state.place.sequence, checksumSeedOf(identity));
  if (rest.usedTo === undefined) {
    return (
      before ??
      (offset > 0
        ? undefined
        : { segment: name, offset, found: "an empty segment, followed by more of the log" })
    );
  }
  const found = "invalid data, followed by more of the log";
  if (before !== undefined) throw new WalDamaged(before.segment, before.offset, before.found);
  if (rest.laterGroup !== undefined) throw new WalDamaged(name, offset, found);
  state.cut = { segment: name, offset, bytes: rest.usedTo - offset };
  return { segment: name, offset, found };
}
