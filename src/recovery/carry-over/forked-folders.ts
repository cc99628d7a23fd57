/**
 * Lists the orders, shipments and refunds that a restored market lacks, from the histories whose changes a restore does not
 * repeat ("carry over"). A *history* is one sequence of changes. An *index* counts its log entries, a *position* its commands.
 *
 * For example, two copies of one market write the histories A and B to one archive folder, which has thus *forked*. They
 * agree up to position 100, and each has a different change 101. A position then identifies no change, so a restore of A
 * repeats nothing of B, and lists B's changes instead. A history's `timeline` is its path through a forked folder's files.
 */

import { isCarried as isOfCarriedKind, orderNumberOf } from "../../app/carried-changes.ts";
import { present } from "../../lib/assert.ts";
import { isoTime } from "../../lib/iso-time.ts";
import { type OrderNumber, type Position, position } from "../../lib/units.ts";
import { countUnits, unitsByLine } from "../../market/changes/order-units.ts";
import { grandTotal, refundedTotal } from "../../market/money/order-amounts.ts";
import type { Restoration } from "../../protocol/restoration.ts";
import { findRequestsAfter, positionAfterEntry } from "../../storage/archive/comparison/missing-changes.ts";
import { lastCommonIndex } from "../../storage/archive/comparison/shared-history.ts";
import {
  inspectNewestState,
  type NewestState,
  readChangesAfter,
} from "../../storage/archive/reading/newest-state.ts";
import type { NamedHistory } from "../../storage/archive/reading/related-histories.ts";
import type { ArchivedMarket, ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import type { LaterChange, UncarriedChange } from "../plan/later-history.ts";
import { findForkPosition } from "./fork.ts";
import type { HistoryReadOptions, ServedHistory } from "./given-up-history.ts";
import {
  findLaterChanges,
  findRequestsBeyondDamage,
  orderSurvivesRestore,
  originOf,
} from "./later-changes.ts";

/** Bounds the memory for one history's orders, so that a load test in a copy cannot make a restore fail. */
const listedOrdersMax = 100_000;

export interface ForkComparisonOptions extends HistoryReadOptions {
  /** The archived history that is restored, called the *source*: A in the example. */
  readonly archive: ArchivedMarket;
  /** The history that served real customers last, if that was not the source. Its changes were carried over. */
  readonly served?: ServedHistory | undefined;
  /** The histories to compare, like B. If the source is a host's own database or log, some may be of unforked folders. */
  readonly forked?: readonly NamedHistory[];
}

/**
 * Call this after everything has been carried over to `restored`. `restorations` are the restores that led to the source.
 * `uncarried` is `alreadyListed` plus the missing changes. `forkIndexes[B]` is the last log index that B shares with A.
 */
export async function compareForkedHistories(
  options: ForkComparisonOptions,
  restored: ReplayedMarket,
  restorations: readonly Restoration[],
  alreadyListed: readonly UncarriedChange[],
): Promise<{ readonly uncarried: readonly UncarriedChange[]; readonly forkIndexes: Record<string, number> }> {
  const { archive: source, served, forked: histories = [], undo: excludedIds, onWarning } = options;
  // A `served` that was read from a host's database or log has no `timeline`, so prefer its archived form.
  const servedToCompare = histories.find(({ id }) => id === served?.archived?.id) ?? served;
  const keyOf = ({ order, atMs, kind }: UncarriedChange): string => `${order} ${atMs} ${kind}`;
  const forkIndexes: Record<string, number> = {};
  let uncarried = alreadyListed;
  for (const history of histories.filter(({ id }) => !excludedIds.has(id))) {
    const { id, location } = history;
    try {
      const forkIndex = await lastSharedIndex(history, source);
      if (forkIndex > 0) {
        forkIndexes[id] = forkIndex;
        if ((await findRequestsAfter(history, forkIndex)) === "none") continue;
      }
      // Orders up to this index need no listing: the source or `served` has them too, or an earlier restore `accepted`
      // their loss. If that restore has listed later orders too, they are listed a second time.
      const handledIndex = Math.max(
        forkIndex,
        await lastSharedIndex(history, servedToCompare),
        ...restorations.map(({ accepted }) => accepted?.[id] ?? 0),
      );
      const missing = await inspectNewestState(history, options, (newest) => {
        const { problem } = newest;
        if (problem !== undefined) onWarning({ kind: "timeline-damaged", location, problem });
        return findMissingChanges(restored, history, newest, handledIndex);
      });
      if (missing.length >= listedOrdersMax)
        onWarning({ kind: "too-many-orders", location, listed: listedOrdersMax });
      const known = new Set(uncarried.map(keyOf));
      uncarried = uncarried.concat(missing.filter((each) => !known.has(keyOf(each))));
    } catch (error) {
      onWarning({ kind: "timeline-unreadable", location, problem: (error as Error).message });
    }
  }
  return { uncarried, forkIndexes };
}

/** Returns 0 if the histories share no log entry, or if one of them is not in a forked folder. */
const lastSharedIndex = async (a: ArchivedMarket, b: ArchivedMarket | undefined): Promise<number> =>
  a.timeline && b?.timeline ? await lastCommonIndex(a.timeline, b.timeline) : 0;

/** Lists what `restored` lacks of `history`, whose last readable state is `newest`. */
async function findMissingChanges(
  restored: ReplayedMarket,
  history: NamedHistory,
  newest: NewestState,
  handledIndex: number,
): Promise<readonly UncarriedChange[]> {
  const forkPosition = await findForkPosition(restored, newest);
  // Compare with the finished `restored` market, so that a change that was carried over does not count as missing.
  const states = { atRestorePoint: restored, newest, forkPosition };
  const isDamaged = newest.problem !== undefined;
  const requestsBeyondDamage = isDamaged ? await findRequestsBeyondDamage(history, states) : [];
  const changesOfKeptOrders: UncarriedChange[] = [];
  for (const later of await findLaterChanges(states)) {
    if (await hasChange(restored, later)) continue;
    const { change, row } = later;
    changesOfKeptOrders.push({
      order: orderNumberOf(change),
      atMs: row.at,
      kind: change.kind,
      reason: "other-timeline",
    });
  }
  const handledPosition = Math.max(forkPosition, await positionAfterEntry(history, newest, handledIndex));
  const droppedOrders = await findDroppedOrders(restored, newest, position(handledPosition));
  const missing = [...requestsBeyondDamage, ...changesOfKeptOrders, ...droppedOrders];
  return missing.map((each) => ({ ...each, history: history.location }));
}

/** Lists the orders of `newest` that `restored` lacks, if their last change is after `handled`. Each shows that change. */
async function findDroppedOrders(restored: ReplayedMarket, newest: NewestState, handled: Position) {
  const lastChanges = new Map<OrderNumber, Pick<UncarriedChange, "atMs" | "kind">>();
  for await (const { at: atMs, changes } of readChangesAfter(newest, handled))
    for (const change of changes) {
      if (change.kind === "order-placed") lastChanges.set(change.order.number, { atMs, kind: change.kind });
      else if (isOfCarriedKind(change)) lastChanges.set(orderNumberOf(change), { atMs, kind: change.kind });
    }
  const found: UncarriedChange[] = [];
  for (const [order, last] of lastChanges) {
    const orderState = present((await newest.store.ordersNumbered([order]))[0], "an order of the feed");
    if (await orderSurvivesRestore(restored, orderState)) continue;
    const lines = unitsByLine(orderState).map(({ fulfilled, returned }, line) => {
      const { name, quantity } = present(orderState.order.lines[line], "a line of the order");
      return { name, quantity, shipped: countUnits([...fulfilled, ...returned]) };
    });
    const reason = lines.some(({ shipped }) => shipped > 0) ? "dropped-shipped" : "dropped";
    const amounts = { totalMinor: grandTotal(orderState.order), refundedMinor: refundedTotal(orderState) };
    found.push({
      order,
      ...last,
      reason,
      dropped: { placedAt: isoTime(orderState.order.at), ...amounts, lines },
    });
    if (found.length === listedOrdersMax) break;
  }
  return found;
}

/** A carried change keeps its time and its `origin`, the position at which it first happened. Only both together identify it. */
async function hasChange(restored: ReplayedMarket, { change, origin, row }: LaterChange): Promise<boolean> {
  for await (const restoredRow of readChangesAfter(restored, position(0), { order: orderNumberOf(change) }))
    if (originOf(restoredRow) === origin && restoredRow.at === row.at) return true;
  return false;
}
