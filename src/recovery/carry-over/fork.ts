/**
 * Finds the *fork*: the last change that a restored state shares with a *given-up* history, one that the restored market
 * does not continue. For example, A and B agree up to position 100, and then each records a change 101 of its own. If A is
 * restored to position 120, the fork with B is at 100. The times of the changes tell the two 101s apart.
 * The *feed* lists changes by *position*, which counts commands. The log lists entries by *index*.
 */

import { type Position, position } from "../../lib/units.ts";
import type { Restoration } from "../../protocol/restoration.ts";
import { readEntriesAfter } from "../../storage/archive/reading/later-entries.ts";
import {
  lastSharedPosition,
  readChangesAfter,
  timeOfChange,
} from "../../storage/archive/reading/newest-state.ts";
import type { ArchivedMarket, ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import type { RestoreWarning } from "../plan/restore-warning.ts";

/** `restorations` are the restores that led to the history, oldest first. */
export type ArchivedHistory = ArchivedMarket & { readonly restorations: readonly Restoration[] };

export interface ComparedStates<Newest = ReplayedMarket> {
  /** The state that is restored. */
  readonly atRestorePoint: ReplayedMarket;
  /** The last readable state of the given-up history. */
  readonly newest: Newest;
  readonly forkPosition: Position;
}

export interface Fork {
  /** Both histories have the commands up to this one. They may also share later ones that the feed does not show. */
  readonly position: Position;
  /** The given-up history's archived entries after this index come after the fork. */
  readonly index: number;
  /** The restored state's orders from this number on were placed after the fork. */
  readonly nextOrder: number;
}

/** The position of the last change that both histories have, which is known to be at most `positionMax`. */
export async function findForkPosition(
  atRestorePoint: ReplayedMarket,
  newest: ReplayedMarket,
  positionMax = Number.POSITIVE_INFINITY,
): Promise<Position> {
  const isShared = async (candidate: Position, atMs: number): Promise<boolean> =>
    candidate <= positionMax && (await timeOfChange(atRestorePoint, candidate)) === atMs;
  return position(await lastSharedPosition(newest, isShared));
}

/** `newest` is the newest state of `givenUp`. Returns `undefined` if that history merely continues `atRestorePoint`. */
export async function findFork(
  givenUp: ArchivedHistory,
  atRestorePoint: ReplayedMarket,
  newest: ReplayedMarket,
): Promise<Fork | undefined> {
  const forkPosition = await findForkPosition(atRestorePoint, newest);
  const forkMs = (await timeOfChange(atRestorePoint, forkPosition)) ?? 0;
  const restoredIndex = atRestorePoint.last.index;
  const { forkIndex, lastEntryMs } = await locateForkInLog(givenUp, newest, forkMs, restoredIndex);
  // The given-up history includes the restore point if it has the same time there, and has reached at least that position.
  const includesRestorePoint =
    lastEntryMs === atRestorePoint.market.time && atRestorePoint.market.position <= newest.market.position;
  const { kinds, orders } = await summarizeAfter(atRestorePoint, forkPosition);
  const hasOwnChanges = kinds.size > 0;
  if (includesRestorePoint && !hasOwnChanges) return undefined;
  const [firstOwnOrder] = orders;
  const nextOrder = firstOwnOrder ?? atRestorePoint.market.nextOrder;
  // The feed does not show a new webhook, for example. Such commands are shared as far as the restore that began `givenUp`
  // kept them, or else if its log does not contradict that.
  const restoration = givenUp.restorations.find(({ backupPosition }) => backupPosition >= forkPosition);
  const sharedMax =
    restoration?.backupPosition ?? (lastEntryMs === undefined ? newest.market.position : forkPosition);
  const ends = [
    await lastBeforeNextChange(atRestorePoint, forkPosition),
    await lastBeforeNextChange(newest, forkPosition),
  ];
  return { position: position(Math.min(sharedMax, ...ends)), index: forkIndex, nextOrder };
}

async function lastBeforeNextChange(state: ReplayedMarket, after: Position): Promise<number> {
  const { value: next } = await readChangesAfter(state, after).next();
  return next === undefined ? state.market.position : next.position - 1;
}

/**
 * The feed has no log indexes, so this finds the fork's entry in the given-up log by its time, `forkMs`. It also returns
 * `lastEntryMs`, the time of that log's last readable entry up to `restoredIndex`, the index of the restore point.
 */
async function locateForkInLog(
  givenUp: ArchivedMarket,
  newest: ReplayedMarket,
  forkMs: number,
  restoredIndex: number,
): Promise<{ readonly forkIndex: number; readonly lastEntryMs: number | undefined }> {
  // Both results are needed, so start at the first segment that reaches the fork's time or the restore point's index.
  const { segments } = givenUp.inventory;
  const firstIndex = segments.find(({ atMs, last }) => atMs >= forkMs || last >= restoredIndex)?.first;
  const searchAfterIndex = firstIndex === undefined ? newest.last.index : firstIndex - 1;
  let forkIndex: number | undefined;
  let lastEntryMs: number | undefined;
  for await (const entry of readEntriesAfter(givenUp, searchAfterIndex)) {
    if ("missing" in entry) continue;
    if (entry.index > restoredIndex) break;
    if (entry.at === forkMs) forkIndex ??= entry.index;
    lastEntryMs = entry.at;
  }
  // The log may begin after the fork, because it was pruned, or because a restore created its market.
  return { forkIndex: forkIndex ?? searchAfterIndex, lastEntryMs };
}

/** Lists what a restore cannot put right after a fork. */
export async function forkWarnings(states: ComparedStates): Promise<RestoreWarning[]> {
  const kept = await summarizeAfter(states.atRestorePoint, states.forkPosition);
  const lost = await summarizeAfter(states.newest, states.forkPosition);
  const numbers = [...kept.orders].filter((number) => lost.orders.has(number));
  const warnings: RestoreWarning[] = [];
  if (kept.kinds.size > 0) warnings.push({ kind: "feed-forked", position: states.forkPosition });
  if (numbers.length > 0) warnings.push({ kind: "order-numbers-reused", numbers });
  return warnings;
}

/** The kinds of change that a state has after a position, and the numbers of the orders that it placed, oldest first. */
type ChangeSummary = { readonly kinds: ReadonlySet<string>; readonly orders: ReadonlySet<number> };

export async function summarizeAfter(state: ReplayedMarket, after: Position): Promise<ChangeSummary> {
  const [kinds, orders] = [new Set<string>(), new Set<number>()];
  for await (const { changes } of readChangesAfter(state, after))
    for (const change of changes) {
      kinds.add(change.kind);
      if (change.kind === "order-placed") orders.add(change.order.number);
    }
  return { kinds, orders };
}
