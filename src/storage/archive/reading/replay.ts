/** Builds a market's state from an archive: a full copy, and then the log entries after it, applied as a replica does. */

import { apply, type Command, type Reply, restoreMarket, schema } from "../../../app/schema.ts";
import { formatHash, type Hash128 } from "../../../lib/hash128.ts";
import { isoTime } from "../../../lib/iso-time.ts";
import { logIndex, term } from "../../../lib/units.ts";
import { applyBatch, type Batch } from "../../../market/core/apply.ts";
import { type Market, marketState } from "../../../market/state/market.ts";
import type { RowChanges } from "../../../market/state/state.ts";
import { EntryError } from "../../../protocol/crash.ts";
import type { EntryId } from "../../../replication/log/port.ts";
import { BackupDamaged } from "../../backup/chunks.ts";
import { type CheckedBackup, checkBackup, fillStore } from "../../backup/restore.ts";
import { decodeLogEntry, loadRowsForEntries } from "../../store/entry-input.ts";
import type { Store } from "../../store/port.ts";
import { type ArchiveInventory, lastArchivedIndex } from "../maintenance/inventory.ts";
import { readSegments } from "../maintenance/read-segments.ts";
import { type FullCopy, openCopyAsFile } from "../objects/full-copy.ts";
import type { MarketObjects } from "../objects/objects.ts";
import { contiguousSegmentsAfter, type SegmentContents } from "../objects/segment.ts";
import type { Timeline } from "../timelines/timelines.ts";
import {
  type ClockError,
  clockErrorsIn,
  clockStepMsMin,
  correctedTime,
  findClockErrors,
  timesOf,
} from "./clock-errors.ts";

export interface ArchivedMarket {
  /** Set if this is one history of a forked folder. */
  readonly timeline?: Timeline;
  readonly objects: MarketObjects;
  readonly inventory: ArchiveInventory;
}

/** The reason given in messages when a market's archive folder cannot be replayed at all. */
export const noFullCopyReason = "it has no usable full copy";

export interface IntactCopy {
  readonly copy: FullCopy;
  readonly backup: CheckedBackup;
}

/** A market that was rebuilt in memory from an archive, together with the store that holds its rows. */
export interface ReplayedMarket {
  readonly market: Market;
  readonly store: Store;
  /** The last entry that was applied. */
  last: EntryId;
  /** The replayed state is known to include every change up to this time, in Unix milliseconds. */
  atMs: number;
}

/**
 * Finds the newest intact full copy that contains nothing after `untilMs`. `onDamage` is called for each damaged copy
 * that is skipped.
 */
export async function findIntactCopy(
  { objects, inventory }: ArchivedMarket,
  untilMs: number,
  onDamage: (message: string) => void,
): Promise<IntactCopy | undefined> {
  for (const copy of inventory.copies.filter(({ atMs }) => atMs <= untilMs).reverse()) {
    try {
      const backup = await checkBackup(openCopyAsFile(objects, copy));
      // Check the time inside the copied state too. `copy.atMs` comes from the clock of the host that wrote the copy,
      // which may have been behind the leader's.
      if (backup.state.counters.time <= untilMs) return { copy, backup };
    } catch (error) {
      if (!(error instanceof BackupDamaged)) throw error;
      onDamage(`The full copy of ${isoTime(copy.atMs)} in ${copy.folder} cannot be used. ${error.message}`);
    }
  }
  return undefined;
}

/**
 * Loads a full copy into an empty store, and applies the archived log entries up to the time `untilMs`, or to the
 * archive's end. If the replay had to stop earlier, `problem` in the result says why. Entries from a clock that was
 * ahead for a while count at their corrected times. Entries after `throughIndex` are left out.
 */
export async function replayArchive(
  { objects, inventory }: ArchivedMarket,
  { copy, backup }: IntactCopy,
  untilMs: number,
  store: Store,
  throughIndex = Number.POSITIVE_INFINITY,
): Promise<ReplayedMarket & { readonly problem?: string }> {
  const market = restoreMarket(await fillStore(openCopyAsFile(objects, copy), backup, undefined, store));
  const last = { index: logIndex(backup.contents.index), term: term(backup.contents.term) };
  const errors = await findClockErrors(objects, inventory.segments, [last.index, market.time || copy.atMs]);
  const replayed: ReplayedMarket = {
    market,
    store,
    last,
    atMs: correctedTime(errors, last.index, copy.atMs),
  };
  /**
   * Builds the result for a replay that cannot continue. It omits `problem` if everything up to `untilMs` has been
   * replayed.
   */
  const stopped = (problem: string): ReplayedMarket & { readonly problem?: string } =>
    replayed.atMs >= untilMs ? replayed : { ...replayed, problem };
  for await (const read of readSegments(objects, contiguousSegmentsAfter(inventory.segments, last.index))) {
    if ("damage" in read) return stopped(read.damage);
    const { atMs } = replayed;
    const entries = read.contents.entries.filter(({ index }) => index <= throughIndex);
    const contents = read.segment.last <= throughIndex ? read.contents : { entries, stateHash: undefined };
    const { isSound, cutAtMs, problem } = await applySegment(replayed, contents, untilMs, errors);
    if (problem !== undefined) return { ...replayed, problem };
    if (!isSound)
      return { ...replayed, atMs, problem: `the state after ${read.segment.key} does not match its hash` };
    // Stop as soon as the replay reaches `untilMs`. The next segment may have more entries with that same timestamp,
    // but it is not read, so that the restore does not depend on it.
    if (replayed.atMs === untilMs) return replayed;
    if (cutAtMs === undefined) continue;
    // If the log jumps over `untilMs`, the market was stopped or its clock was wrong. Claim only the last entry's time.
    return cutAtMs - replayed.atMs < clockStepMsMin ? { ...replayed, atMs: untilMs } : replayed;
  }
  const missing = replayed.last.index + 1;
  return missing > Math.min(throughIndex, lastArchivedIndex(inventory))
    ? replayed
    : stopped(`the archived log has a gap that begins at entry ${missing}`);
}

/**
 * Applies a segment's entries to `replayed`, up to the time `untilMs`. The segment's later entries are applied to a
 * throwaway copy of the market, so that the state hash at the segment's end can still be verified. `cutAtMs` is
 * the uncorrected time of the first of them.
 */
async function applySegment(
  replayed: ReplayedMarket,
  { entries, stateHash }: SegmentContents,
  untilMs: number,
  listedErrors: readonly ClockError[],
): Promise<{ readonly isSound: boolean; readonly cutAtMs?: number | undefined; readonly problem?: string }> {
  const decoded = entries
    .filter(({ index }) => index > replayed.last.index)
    .map(({ payload, ...id }) => ({
      id,
      batch: payload.length === 0 ? undefined : decodeLogEntry(payload, id.index),
    }));
  const known = await loadRowsForEntries(replayed, decoded);
  // A clock that was wrong only within this segment does not show in the archive's listing.
  const times = timesOf(entries).filter(([index]) => index > replayed.last.index);
  const errors = clockErrorsIn([[replayed.last.index, replayed.atMs], ...times], listedErrors);
  let beyond: Market | undefined;
  let cutAtMs: number | undefined;
  for (const { id, batch } of decoded) {
    if (batch === undefined) continue;
    const atMs = correctedTime(errors, id.index, batch.at);
    if (atMs > untilMs) cutAtMs ??= batch.at;
    if (atMs > untilMs) beyond ??= restoreMarket(marketState(replayed.market));
    let rows: RowChanges;
    try {
      ({ rows } = apply(beyond ?? replayed.market, batch, known));
    } catch (error) {
      if (beyond !== undefined) return { isSound: true, cutAtMs };
      replayed.atMs = Math.min(replayed.atMs, atMs - 1);
      // Applying the entry threw an error. That should not happen, because an entry is archived only after a replica
      // has applied it.
      const problem = `${new EntryError(id.index, batch.commands, error).message}. The version that wrote the archive can apply it`;
      return { isSound: false, problem };
    }
    known.remember(rows);
    if (beyond !== undefined) continue;
    replayed.store.append(id.index, id.term, rows);
    replayed.last = id;
    replayed.atMs = Math.max(replayed.atMs, atMs);
    // Wait for the store after every entry, because even a short entry may produce large rows.
    await replayed.store.waitForCapacity();
  }
  if (beyond === undefined) replayed.last = decoded.at(-1)?.id ?? replayed.last;
  const found = formatHash((beyond ?? replayed.market).stateHash.value());
  return { isSound: found === (stateHash ?? found), cutAtMs };
}

/**
 * Applies a batch of commands to the replayed market as its next log entry.
 *
 * `body` overrides the request-body hash that is stored with the reply. A replica would compute a different hash from
 * the same entry. So only a restore may pass `body`, because replicas never apply a restore's entries.
 */
export async function appendEntry(
  replayed: ReplayedMarket,
  batch: Batch<Command>,
  body?: Hash128,
): Promise<readonly Reply[]> {
  const known = await loadRowsForEntries(replayed, [{ batch }]);
  const withBody = body === undefined ? schema : { ...schema, bodyHash: () => body };
  const { rows, replies } = applyBatch(withBody, replayed.market, batch, known);
  replayed.last = { ...replayed.last, index: logIndex(replayed.last.index + 1) };
  replayed.store.append(replayed.last.index, replayed.last.term, rows);
  await replayed.store.waitForCapacity();
  return replies as readonly Reply[];
}
