/** Counts the sales of an archived market that the local data lacks. Shipments, refunds and open holds count as sales. */
import { type JournalChange, schema } from "../../../app/schema.ts";
import { formatHash } from "../../../lib/hash128.ts";
import { position } from "../../../lib/units.ts";
import { positionBeforeRestore } from "../../../market/changes/actor.ts";
import type { ChangeRow } from "../../../market/changes/change.ts";
import type { PositionRanges } from "../../../protocol/restoration.ts";
import { ArchiveFailure } from "../objects/objects.ts";
import { isFromRestore, isIrreversible } from "../reading/irreversible.ts";
import { readEntriesAfter } from "../reading/later-entries.ts";
import {
  lastSharedPosition,
  type NewestState,
  readChangesAfter,
  replayInMemory,
  withScratchStore,
} from "../reading/newest-state.ts";
import { rangesContain } from "../reading/position-ranges.ts";
import { type ArchivedMarket, findIntactCopy, noFullCopyReason, replayArchive } from "../reading/replay.ts";
import type { HasChange } from "./local-history.ts";

export interface SalesCount {
  readonly orders: number;
  readonly holds: number;
  /** The number of shipments, refunds, returns, cancellations and refused payments. */
  readonly others: number;
  /** The time of the last sale, in Unix milliseconds. */
  readonly untilMs: number;
}

export interface MissingSales extends SalesCount {
  /** Why the archive could not be replayed to its end, in which case more sales may be missing. */
  readonly problem: string | undefined;
}

export const hasSales = ({ orders, holds, others }: SalesCount): boolean => orders + holds + others > 0;

export interface KnownChanges {
  readonly has: HasChange;
  /**
   * A restore may have copied a change from another market into the archived one. This tells whether the local data has
   * the original of such a copy.
   */
  readonly hasOriginal: HasChange;
  /**
   * The changes to orders that earlier restores have already copied into the local data, or undone at the operator's
   * request.
   */
  readonly carried: PositionRanges;
  /** Log entries up to this index are ignored, because the operator has accepted their loss. */
  readonly acceptedIndex: number;
  /** The local log is known to have the entries up to this index, whatever `has` says. */
  readonly sharedIndex?: number;
}

export interface ArchiveDifference extends MissingSales {
  /** Whether the local data lacks any archived change at all, including changes that are not sales. */
  readonly lacksChanges: boolean;
  /** The time of the first such change that no restore has added. */
  readonly firstLackedMs: number | undefined;
  /** The last log index and the last position that were replayed. */
  readonly end: { readonly index: number; readonly position: number };
}

/**
 * Scans the archived commands after a given log index and time, without replaying them. Returns:
 * - `selling` if at least one of them may be a sale;
 * - `unreadable` if no readable command may be a sale, but some entries could not be read;
 * - `harmless` otherwise.
 */
export async function classifyCommandsAfter(
  archive: ArchivedMarket,
  index: number,
  sinceMs = 0,
): Promise<"harmless" | "selling" | "unreadable"> {
  let isWhole = true;
  for await (const entry of readEntriesAfter(archive, index)) {
    if ("missing" in entry) isWhole = false;
    else if (entry.at > sinceMs) {
      const changes = entry.commands.flatMap((command) => schema.kindOf(command).changes);
      if (changes.some(({ name }) => isIrreversible({ kind: name }))) return "selling";
    }
  }
  return isWhole ? "harmless" : "unreadable";
}

/**
 * Counts the archived sales that the local data lacks, by replaying the archived log. A small archive is replayed in
 * memory, and a larger one in the temporary directory that `scratch` returns. Throws `ArchiveFailure` if nothing can be
 * replayed.
 */
export async function findMissingSales(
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

/** Counts the sales in the feed of `end` after the last change that is `known`. */
async function countMissingChanges(
  archive: ArchivedMarket,
  end: NewestState,
  known: KnownChanges,
): Promise<ArchiveDifference> {
  const { last, market, problem } = end;
  const shared = Math.max(
    await lastSharedPosition(end, known.has),
    await positionAfterEntry(archive, end, known.sharedIndex ?? 0),
  );
  const after = position(Math.max(shared, await positionAfterEntry(archive, end, known.acceptedIndex)));
  const found = { orders: 0, others: 0, untilMs: 0, lacksChanges: false };
  let firstLackedMs: number | undefined;
  const openHolds = new Set<string>();
  for await (const row of readChangesAfter(end, after)) {
    found.lacksChanges = true;
    if (!isFromRestore(row)) firstLackedMs ??= row.at;
    for (const change of row.changes) {
      if (change.kind === "hold-ended") openHolds.delete(formatHash(change.hold.hold));
      if (change.kind === "hold-made") openHolds.add(formatHash(change.hold.hold));
      else if (change.kind === "order-placed") found.orders++;
      else if (isIrreversible(change) && !isKnownAtOtherPosition(row, known)) found.others++;
      else continue;
      found.untilMs = Math.max(found.untilMs, row.at);
    }
  }
  const reached = { index: last.index, position: market.position };
  return { ...found, holds: openHolds.size, firstLackedMs, end: reached, problem };
}

/**
 * Whether the local data already has this archived change under another position. That happens because a restore
 * repeats changes at new positions.
 */
function isKnownAtOtherPosition(
  row: ChangeRow<JournalChange>,
  { hasOriginal, carried }: KnownChanges,
): boolean {
  const original = positionBeforeRestore(row);
  if (original === undefined) return isFromRestore(row) || rangesContain(carried, row.position);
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
