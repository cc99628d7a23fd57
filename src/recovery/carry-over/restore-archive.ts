/** Replays an archived history to the restore point, and then carries over from the histories that are given up. */

import { endImport, mayMakeOffers } from "../../app/reserved-stock.ts";
import { restoreMarket } from "../../app/schema.ts";
import { CommandFailure, exitCodes } from "../../lib/command-line/command-failure.ts";
import { isoTime } from "../../lib/iso-time.ts";
import { counters, marketState } from "../../market/state/market.ts";
import { newOrderNumber } from "../../market/state/order-numbers.ts";
import type { Restoration } from "../../protocol/restoration.ts";
import { lastArchivedIndex } from "../../storage/archive/maintenance/inventory.ts";
import type { Segment } from "../../storage/archive/objects/segment.ts";
import { clockStepMsMin } from "../../storage/archive/reading/clock-errors.ts";
import { noUsableCopyFailure } from "../../storage/archive/reading/newest-state.ts";
import {
  accountedForPositionRanges,
  maxPerKey,
  rangesContain,
} from "../../storage/archive/reading/position-ranges.ts";
import type { RelatedHistory } from "../../storage/archive/reading/related-histories.ts";
import {
  findIntactCopy,
  type IntactCopy,
  type ReplayedMarket,
  replayArchive,
} from "../../storage/archive/reading/replay.ts";
import type { FilledStoreState } from "../../storage/backup/restored-replicas.ts";
import { newRestoration, restoredAtMs, restoredState } from "../../storage/backup/restored-state.ts";
import type { Store } from "../../storage/store/port.ts";
import { refuseShippedRequests } from "./carried-requests.ts";
import { type CarryOverSummary, carryOverChanges, summarizeCarryOver } from "./carry.ts";
import { keepPaymentsShared } from "./dropped-payments.ts";
import { repeatErasures } from "./erasures.ts";
import { type ComparedHistories, compareForkedHistories } from "./forked-folders.ts";
import {
  type GivenUpHistory,
  type Protections,
  readEarlierHistory,
  readRelatedHistory,
  readServedHistory,
} from "./given-up-history.ts";
import { mergeAccessCommands } from "./merge-access.ts";
import { applyProtectingCommands, applyRestoreCommand, applyRestoreCommands } from "./protecting-commands.ts";
import { commandsToSkipUsedNumbers } from "./used-numbers.ts";
import { type WriteOffResult, writeOffParcels } from "./write-off-parcels.ts";

export const untilNewest = Number.POSITIVE_INFINITY;

export interface ArchiveRestoreOptions extends ComparedHistories {
  /** The time to restore to, in Unix milliseconds, or `untilNewest`. */
  readonly untilMs: number;
  readonly related?: readonly RelatedHistory[];
  /** Whether `archive` was made only for this restore, so that its end says nothing about the market's archive. */
  readonly isTemporary?: boolean | undefined;
  /**
   * Losses that the archived market's operator has already accepted (shipping/accepted.ts). For each other market, it
   * gives the log index up to which that market's sales may be lost.
   */
  readonly accepted?: Readonly<Record<string, number>>;
}

const restoreFailure = (message: string, ...advice: string[]): CommandFailure =>
  new CommandFailure(exitCodes.verification, message, advice);

/** Finds the full copy from which the restore starts. Throws `CommandFailure` if no usable copy is old enough. */
export async function findStartingCopy({
  archive,
  untilMs,
  warn,
}: ArchiveRestoreOptions): Promise<IntactCopy> {
  const found = await findIntactCopy(archive, untilMs, warn);
  if (found !== undefined) return found;
  const next = archive.inventory.copies.find(({ atMs }) => atMs > untilMs);
  if (next === undefined) throw noUsableCopyFailure();
  throw restoreFailure(
    `This market's archive does not reach back to ${isoTime(untilMs)}.`,
    `The earliest time that can be restored from this market's folder is --until ${isoTime(next.atMs)}. If a restore created this market, the folder of the market before it may have earlier times.`,
  );
}

/**
 * Replays the archive up to the requested time. Throws `CommandFailure` if the archive has a gap or is damaged before
 * that time.
 */
export async function replayToRestorePoint(
  { archive, untilMs, warn }: ArchiveRestoreOptions,
  copy: IntactCopy,
  store: Store,
): Promise<ReplayedMarket> {
  const { problem, ...replayed } = await replayArchive(archive, copy, untilMs, store);
  const showsClockSetBack = ({ first, atMs }: Segment): boolean =>
    first > replayed.last.index && atMs > 0 && atMs <= untilMs - clockStepMsMin / 2;
  if (problem === undefined && archive.inventory.segments.some(showsClockSetBack))
    warn(
      `The market's clock passed ${isoTime(untilMs)}, and was then set back. The restore ends where it first passed that time, and drops all later changes, even those that show an earlier time.`,
    );
  if (problem === undefined) return replayed;
  const next = archive.inventory.copies.find(
    ({ index, atMs }) => index > replayed.last.index && atMs > untilMs,
  );
  throw restoreFailure(
    `The archive cannot be restored beyond ${isoTime(replayed.atMs)}: ${problem}.`,
    `To accept the loss of later changes, restore it with --until ${isoTime(replayed.atMs)}.`,
    ...(next === undefined ? [] : [`The next moment that can be restored is --until ${isoTime(next.atMs)}.`]),
  );
}

export interface ArchiveRestoreResult extends FilledStoreState {
  readonly atMs: number;
  /**
   * The kinds of commands that the restore added to preserve effects from after the restore point. Such commands erase
   * customers or skip used order numbers, for example.
   */
  readonly kept: readonly string[];
  readonly carried: CarryOverSummary;
  readonly writtenOff: WriteOffResult;
  /** Whether the archives of the source market and of all related markets (related-histories.ts) could be read to the end. */
  readonly isComplete: boolean;
}

/** Fills an empty store with the initial state of the restored market. */
export async function fillFromArchive(
  restore: ArchiveRestoreOptions,
  copy: IntactCopy,
  store: Store,
): Promise<ArchiveRestoreResult> {
  const moment = await replayToRestorePoint(restore, copy, store);
  const { histories, access, erasures, accepted, isComplete } = await readGivenUpHistories(
    restore,
    copy,
    moment,
  );
  const commands = [
    ...commandsToSkipUsedNumbers(
      moment.market,
      histories.map(({ used }) => used),
      restore.warn,
    ),
    ...access,
    ...histories.flatMap((history) => history.commands),
  ];
  const { restorations } = copy.backup.origin;
  const due = withoutKnownChanges(histories, restorations, moment.market.position);
  const restoration = newRestoration(counters(moment.market));
  const state = restoredState(marketState(moment.market), restoration);
  await store.flush();
  await (await store.beginCopy()).install(moment.last.index, moment.last.term, state);
  const restored = { ...moment, market: restoreMarket(state) };
  // End any unfinished item import first. It locks the stock, and its new items must get their ids before the next step
  // skips the ids that the given-up histories had used.
  if (histories.length > 0) await applyRestoreCommands(restored, endImport(restored.market));
  await applyProtectingCommands(restored, commands);
  const erased = await repeatErasures(restored, erasures);
  const { carried, writtenOff } = await carryOverHistories(restored, due, restore.undo ?? new Set());
  const compared = await compareForkedHistories(restore, restored, restorations, carried.uncarried);
  return {
    state: marketState(restored.market),
    base: restored.last,
    restoration: {
      ...restoration,
      nextOrder: newOrderNumber(restored.market),
      // With the index of its fork, even a host without a database can tell which of a timeline's changes it lacks.
      accepted: maxPerKey([accepted, compared.forkIndexes]),
      carriedThrough: maxPerKey(histories.map(({ ranges }) => ranges)),
    },
    atMs: moment.atMs,
    kept: [...commands, ...erased].map(({ kind }) => kind),
    carried: { ...carried, uncarried: compared.uncarried },
    writtenOff,
    isComplete,
  };
}

/** Removes what the market has at `position`, what an earlier restore has handled, and what the operator has left out. */
function withoutKnownChanges(
  histories: readonly GivenUpHistory[],
  restorations: readonly Restoration[],
  position: number,
): readonly GivenUpHistory[] {
  const known = accountedForPositionRanges(restorations, position);
  const carried = maxPerKey(restorations.map(({ carriedThrough = {} }) => carriedThrough));
  const leftOut = new Set(histories.flatMap((history) => history.leftOut ?? []));
  return histories.map(({ changes, parcels, payments, ...history }) => {
    // If `served` has forked from the restored state, the two may have different changes at the same later positions.
    // There, only `carried` proves a change known.
    const isDue = ({ origin }: { readonly origin: number }): boolean =>
      !rangesContain(history.isAfterFork?.(origin) ? carried : known, origin) && !leftOut.has(origin);
    return {
      ...history,
      changes: changes.filter(isDue),
      parcels: parcels.filter(isDue),
      payments: payments.filter(isDue),
    };
  });
}

/**
 * Carries over shipments, refunds and other order changes from the given-up histories to the restored market. Skips
 * the kinds of change and the orders that `undo` lists. Its market ids have already taken effect through `leftOut`.
 */
async function carryOverHistories(
  restored: ReplayedMarket,
  histories: readonly GivenUpHistory[],
  undo: ReadonlySet<string>,
): Promise<Pick<ArchiveRestoreResult, "carried" | "writtenOff">> {
  const later = histories.flatMap(({ changes }) => changes);
  const byOrigin = new Map(
    histories.flatMap((history) => history.parcels).map((each) => [each.origin, each]),
  );
  const parcels = [...byOrigin.values()].filter(
    ({ order, isCancelled }) => !isCancelled && !undo.has("fulfillments") && !undo.has(`${order}`),
  );
  const abandonedHolds = histories.flatMap((history) => history.abandonedHolds);
  const beyondDamage = histories.flatMap((history) => history.beyondDamage ?? []);
  // Writing off the shipped units of dropped orders may require freeing reserved units first. Pause offers meanwhile,
  // so that waiting lists do not take those units. The market makes any postponed offers when it starts.
  const pausesOffers = later.length + parcels.length > 0 && mayMakeOffers(restored.market);
  if (pausesOffers) await applyRestoreCommand(restored, { kind: "set-offers", isPaused: true });
  const outcomes = await carryOverChanges(restored, later, undo);
  // Write off the shipped units of dropped orders only now, after later cancellations were repeated. A dropped order
  // may have bought units that such a cancellation frees.
  const writtenOff = await writeOffParcels(restored, { parcels, abandonedHolds }, outcomes);
  if (pausesOffers) await applyRestoreCommand(restored, { kind: "set-offers", isPaused: false });
  await refuseShippedRequests(restored, parcels);
  await keepPaymentsShared(
    restored,
    histories.flatMap(({ payments }) => payments),
  );
  const { counts, uncarried } = summarizeCarryOver(outcomes);
  return {
    carried: { counts, uncarried: [...uncarried, ...writtenOff.uncarried, ...beyondDamage] },
    writtenOff,
  };
}

/**
 * Reads every history that the restore gives up: the source's own after the restore point, those that served customers,
 * and the other related ones. In the result, `accepted` says up to which log index each is given up (see `Restoration`).
 */
async function readGivenUpHistories(
  restore: ArchiveRestoreOptions,
  copy: IntactCopy,
  moment: ReplayedMarket,
) {
  const { archive, untilMs, related = [], served, servedEarlier, isTemporary } = restore;
  const { cluster, restorations } = copy.backup.origin;
  // open-choice.ts sets `servedEarlier` only on a way back, or if `served` is an undecided history. What `served` had
  // given up then stays given up. Otherwise those histories would refuse the next start.
  const inherited = served && servedEarlier ? served.restorations.map((each) => each.accepted ?? {}) : [];
  const accepted = {
    ...maxPerKey([restore.accepted ?? {}, ...inherited]),
    [archive.timeline?.id ?? cluster]: isTemporary ? 0 : lastArchivedIndex(archive.inventory),
    ...(served?.archived && { [served.archived.id]: served.archived.lastIndex }),
  };
  // `dropped` and `onNewest` write the files of dropped orders, which describe one history: `served`, or else the source.
  const { dropped: _, onNewest: _onNewest, ...unlisted } = restore;
  const source = { ...archive, restorations, continuesSource: true };
  // The source's tail is its part after the restore point. If `served` continues the source, it includes that tail.
  const readsTail = untilMs !== untilNewest && !served?.continuesSource;
  const tail = readsTail ? await readServedHistory(served ? unlisted : restore, moment, source) : undefined;
  const servedLast = served && (await readServedHistory(restore, moment, served));
  // The shipments of these histories are carried over only if they are also in `related`, which omits forked folders.
  const earlier: Protections[] = [];
  for (const history of servedEarlier ?? []) earlier.push(await readEarlierHistory(restore, moment, history));
  const read: (GivenUpHistory | undefined)[] = [tail, servedLast].filter((history) => history !== undefined);
  const wasReadToEnd = (history?: GivenUpHistory): boolean =>
    history !== undefined && history.beyondDamage === undefined;
  for (const other of related) {
    const history = await readRelatedHistory(restore, moment, other);
    read.push(history);
    // A related market was created by an earlier restore. If that happened after the restore point, the operator has
    // implicitly chosen to drop all its sales, so record their loss as accepted.
    if (wasReadToEnd(history) && other.restorations.some((each) => restoredAtMs(each) > untilMs))
      accepted[other.id] = lastArchivedIndex(other.inventory);
  }
  return {
    histories: read.filter((history) => history !== undefined),
    access: mergeAccessCommands(tail, servedLast, earlier, restore.warn),
    // `tail` has not forked, so its `commands` repeat its erasures without a search by name.
    erasures: [servedLast, ...earlier].flatMap((history) => history?.erasures ?? []),
    accepted,
    isComplete: read.every(wasReadToEnd),
  };
}
