/**
 * Counts the changes of an archived market that the local data lacks. Whatever a client or an operator has asked for counts.
 * What a market does by itself, such as expiring a hold, does not, because the local market does that too.
 */
import { type JournalChange, schema } from "../../../app/schema.ts";
import { position } from "../../../lib/units.ts";
import { positionBeforeRestore } from "../../../market/changes/actor.ts";
import type { ChangeRow } from "../../../market/changes/change.ts";
import type { PositionRanges } from "../../../protocol/restoration.ts";
import { ArchiveFailure } from "../objects/objects.ts";
import { isFromRestore, isRequest } from "../reading/irreversible.ts";
import { readEntriesAfter } from "../reading/later-entries.ts";
import {
  lastSharedPosition,
  type NewestState,
  readChangesAfter,
  replayInMemory,
  timeOfChange,
  withScratchStore,
} from "../reading/newest-state.ts";
import { rangesContain } from "../reading/position-ranges.ts";
import { type ArchivedMarket, findIntactCopy, noFullCopyReason, replayArchive } from "../reading/replay.ts";
import type { HasChange } from "./local-history.ts";

export interface MissingChanges {
  readonly orders: number;
  readonly others: number;
  /** The time of the last one, in Unix milliseconds. */
  readonly untilMs: number;
  /** Why the archive could not be replayed to its end, in which case more changes may be missing. */
  readonly problem: string | undefined;
}

export const hasChanges = ({ orders, others }: MissingChanges): boolean => orders + others > 0;

export interface KnownChanges {
  readonly has: HasChange;
  /**
   * A restore may have copied a change from another market into the archived one. This tells whether the local data has
   * the original of such a copy.
   */
  readonly hasOriginal: HasChange;
  /** The changes that earlier restores have already copied into the local data, or undone at the operator's request. */
  readonly carried: PositionRanges;
  /** Log entries up to this index are ignored, because the operator has accepted their loss. */
  readonly acceptedIndex: number;
  /** The local log is known to have the entries up to this index, whatever `has` says. */
  readonly sharedIndex?: number;
  /** `has` knows only the feed. A request that the feed never shows is missing if it follows this position. */
  readonly sharedAtMostThrough: number;
}

export interface ArchiveDifference extends MissingChanges {
  /** Whether the archived feed has any row that the local data lacks, even one that does not count as missing. */
  readonly isForked: boolean;
  /** The last log index and the last position that were replayed. */
  readonly end: { readonly index: number; readonly position: number };
}

/** Searches the archived log after an index and a time, without a replay. "unreadable": the readable part has no request. */
export async function findRequestsAfter(
  archive: ArchivedMarket,
  index: number,
  sinceMs = 0,
): Promise<"none" | "found" | "unreadable"> {
  let isWhole = true;
  for await (const entry of readEntriesAfter(archive, index)) {
    if ("missing" in entry) isWhole = false;
    else if (entry.at > sinceMs && entry.commands.some(isRequest)) return "found";
  }
  return isWhole ? "none" : "unreadable";
}

/**
 * Counts the archived changes that the local data lacks, by replaying the archived log. A small archive is replayed in
 * memory, and a larger one in the temporary directory that `scratch` returns. Throws `ArchiveFailure` if nothing can be
 * replayed.
 */
export async function findMissingChanges(
  archive: ArchivedMarket,
  known: KnownChanges,
  scratch: (() => string) | undefined,
): Promise<ArchiveDifference> {
  const small = await replayInMemory(archive);
  if (small !== undefined) return await countMissingChanges(archive, small, known);
  if (scratch === undefined)
    throw new ArchiveFailure(
      "the archive folder is either damaged, or too large to check while the market runs. To compare the archive with the market's data, stop all hosts and start the market again",
    );
  const directory = scratch();
  const copy = await findIntactCopy(archive, Number.POSITIVE_INFINITY, () => {});
  if (copy === undefined) throw new ArchiveFailure(noFullCopyReason);
  const full = Promise.withResolvers<never>();
  const onFull = (): void =>
    full.reject(new ArchiveFailure(`there is not enough disk space to replay the archive in ${directory}`));
  // Avoid an unhandled rejection if the disk fills up before `Promise.race` awaits this promise.
  full.promise.catch(() => {});
  return await withScratchStore({ scratch: directory, onFull }, (store) =>
    Promise.race([
      replayArchive(archive, copy, Number.POSITIVE_INFINITY, store).then((end) =>
        countMissingChanges(archive, end, known),
      ),
      full.promise,
    ]),
  );
}

/** Counts what `end` has after the last change that is `known`. */
async function countMissingChanges(
  archive: ArchivedMarket,
  end: NewestState,
  known: KnownChanges,
): Promise<ArchiveDifference> {
  const { last, market, problem } = end;
  const knownIndex = Math.max(known.sharedIndex ?? 0, known.acceptedIndex);
  const lastSharedChange = await lastSharedPosition(end, known.has);
  const after = position(Math.max(lastSharedChange, await positionAfterEntry(archive, end, knownIndex)));
  const sharedMs = (await timeOfChange(end, lastSharedChange)) ?? 0;
  const sharedSegment = archive.inventory.segments.findLast(({ atMs }) => atMs > 0 && atMs < sharedMs);
  const log = await locateRequests(archive, end, Math.max(knownIndex, sharedSegment?.last ?? 0));
  const outsideFeed = log.outsideFeed.filter(
    (each) => each.position > Math.max(after, known.sharedAtMostThrough),
  );
  const found = {
    orders: 0,
    others: outsideFeed.length,
    untilMs: outsideFeed.at(-1)?.at ?? 0,
    isForked: false,
  };
  for await (const row of readChangesAfter(end, after)) {
    found.isForked = true;
    if (row.position > log.noneAfter || isKnownRepetition(row, known)) continue;
    found[row.changes.some(({ kind }) => kind === "order-placed") ? "orders" : "others"]++;
    found.untilMs = Math.max(found.untilMs, row.at);
  }
  return { ...found, end: { index: last.index, position: market.position }, problem };
}

/**
 * Reads the log from `index` to `end`. No request follows the position `noneAfter`. `outsideFeed` are the requests that
 * the feed never shows, such as the removal of a webhook. Positions are counted back from `end`, so only up to a gap.
 */
async function locateRequests(archive: ArchivedMarket, end: NewestState, index: number) {
  let requests: { readonly offset: number; readonly at: number }[] = [];
  let [commands, lastRequest, reached] = [0, 0, index];
  for await (const entry of readEntriesAfter(archive, index)) {
    if (reached >= end.last.index) break;
    if ("missing" in entry) {
      [requests, lastRequest] = [[], commands];
      continue;
    }
    if (entry.index > end.last.index) break;
    for (const command of entry.commands) {
      commands++;
      if (!isRequest(command)) continue;
      lastRequest = commands;
      if (schema.kindOf(command).changes.length === 0) requests.push({ offset: commands, at: entry.at });
    }
    reached = entry.index;
  }
  const start = end.market.position - commands;
  const outsideFeed = requests.map(({ offset, at }) => ({ position: start + offset, at }));
  return { noneAfter: start + lastRequest, outsideFeed };
}

/** Whether a restore has added this row, and the local data has what it repeats. A row without an original counts as known. */
function isKnownRepetition(row: ChangeRow<JournalChange>, { hasOriginal, carried }: KnownChanges): boolean {
  const original = positionBeforeRestore(row);
  if (original === undefined) return isFromRestore(row);
  return rangesContain(carried, original) || hasOriginal(original, row.at);
}

/**
 * The market's position just after the log entry with this index was applied. Returns 0 if a gap in the archived log
 * makes it unknown.
 */
export async function positionAfterEntry(
  archive: ArchivedMarket,
  end: NewestState,
  index: number,
): Promise<number> {
  if (index === 0) return 0;
  let [found, reached]: [number, number] = [end.market.position, index];
  for await (const entry of readEntriesAfter(archive, index)) {
    if (reached >= end.last.index) break;
    if ("missing" in entry) return 0;
    found -= entry.commands.length;
    reached = entry.index;
  }
  return found;
}
