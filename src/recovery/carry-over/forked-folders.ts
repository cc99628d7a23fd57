/**
 * The histories of a forked folder use the same positions for different changes, so an origin does not identify a change
 * there, and a restore cannot carry over from all of them. This file keeps the rest from being lost unnoticed: each of
 * their orders, shipments and refunds is either in the restored market, or listed for the operator.
 */
import { isCarried, orderNumberOf } from "../../app/carried-changes.ts";
import { present } from "../../lib/assert.ts";
import { isoTime } from "../../lib/iso-time.ts";
import { type OrderNumber, type Position, position } from "../../lib/units.ts";
import { countUnits, unitsByLine } from "../../market/changes/order-units.ts";
import { grandTotal, refundedTotal } from "../../market/money/order-amounts.ts";
import type { Restoration } from "../../protocol/restoration.ts";
import { classifyCommandsAfter, positionAfterEntry } from "../../storage/archive/comparison/missing-sales.ts";
import { lastCommonIndex } from "../../storage/archive/comparison/shared-history.ts";
import {
  inspectNewestState,
  type NewestState,
  readChangesAfter,
} from "../../storage/archive/reading/newest-state.ts";
import type { NamedHistory } from "../../storage/archive/reading/related-histories.ts";
import type { ArchivedMarket, ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import { findForkPosition } from "./fork.ts";
import type { HistoryReadOptions, ServedHistory } from "./given-up-history.ts";
import {
  findLaterChanges,
  findRequestsBeyondDamage,
  type LaterChange,
  orderSurvivesRestore,
  originalPosition,
  type UncarriedChange,
} from "./later-changes.ts";

/** Bounds the memory for one history's orders, so that a load test in a copy cannot make a restore fail. */
const listedOrdersMax = 100_000;

export interface ComparedHistories extends HistoryReadOptions {
  /** The source of the restore. */
  readonly archive: ArchivedMarket;
  readonly served?: ServedHistory | undefined;
  /** The related histories that are compared with the restored market, to list what it lacks. */
  readonly forked?: readonly NamedHistory[];
}

/**
 * Call this after carrying over. `restorations` are the source's. In the result, `uncarried` is `listed`, followed by
 * what else `restored` lacks. `forkIndexes` has, by id, the last log index that each timeline shares with the source.
 */
export async function compareForkedHistories(
  options: ComparedHistories,
  restored: ReplayedMarket,
  restorations: readonly Restoration[],
  listed: readonly UncarriedChange[],
): Promise<{ readonly uncarried: readonly UncarriedChange[]; readonly forkIndexes: Record<string, number> }> {
  const { archive, served, forked = [], undo, warn } = options;
  const servedTimeline = forked.find(({ id }) => id === served?.archived?.id) ?? served;
  const keyOf = ({ order, atMs, kind }: UncarriedChange): string => `${order} ${atMs} ${kind}`;
  const forkIndexes: Record<string, number> = {};
  let uncarried = listed;
  for (const history of forked.filter(({ id }) => !undo?.has(id))) {
    const { id, location } = history;
    try {
      const forkIndex = await findForkIndex(history, archive);
      if (forkIndex > 0) {
        forkIndexes[id] = forkIndex;
        // A history without sales of its own needs no replay, and no disk space.
        if ((await classifyCommandsAfter(history, forkIndex)) === "harmless") continue;
      }
      // Up to this index, the history's orders have been dealt with, by this restore or by an earlier one.
      // It is a lower bound, so an order may be listed again.
      const handledIndex = Math.max(
        forkIndex,
        await findForkIndex(history, servedTimeline),
        ...restorations.map(({ accepted }) => accepted?.[id] ?? 0),
      );
      const lacked = await inspectNewestState(history, options, (end) => {
        if (end.problem !== undefined)
          warn(
            `${location} cannot be read to its end (${end.problem}), so its last orders, shipments and refunds are unknown.`,
          );
        return findLacked(restored, history, end, handledIndex);
      });
      if (lacked.length >= listedOrdersMax)
        warn(
          `At most ${listedOrdersMax} orders of ${location} are listed. If it served customers, count all stock.`,
        );
      const known = new Set(uncarried.map(keyOf));
      uncarried = uncarried.concat(lacked.filter((each) => !known.has(keyOf(each))));
    } catch (error) {
      warn(
        `${location} cannot be read (${(error as Error).message}), so its orders, shipments and refunds are unknown.`,
      );
    }
  }
  return { uncarried, forkIndexes };
}

const findForkIndex = async (a: ArchivedMarket, b: ArchivedMarket | undefined): Promise<number> =>
  a.timeline && b?.timeline ? await lastCommonIndex(a.timeline, b.timeline) : 0;

async function findLacked(
  restored: ReplayedMarket,
  history: NamedHistory,
  end: NewestState,
  handledIndex: number,
): Promise<readonly UncarriedChange[]> {
  const forkPosition = await findForkPosition(restored, end);
  const lacked =
    end.problem === undefined ? [] : [...(await findRequestsBeyondDamage(restored, history, end))];
  for (const later of await findLaterChanges(restored, end, forkPosition)) {
    const { change, row } = later;
    if (!(await hasChange(restored, later)))
      lacked.push({
        order: orderNumberOf(change),
        atMs: row.at,
        kind: change.kind,
        reason: "other-timeline",
      });
  }
  const handled = Math.max(forkPosition, await positionAfterEntry(history, end, handledIndex));
  const dropped = await findDroppedOrders(restored, end, position(handled));
  return [...lacked, ...dropped].map((each) => ({ ...each, history: history.location }));
}

/** Lists each order that `end` placed or changed after the position `after`, and that `restored` lacks, by its last change. */
async function findDroppedOrders(
  restored: ReplayedMarket,
  end: NewestState,
  after: Position,
): Promise<readonly UncarriedChange[]> {
  const lastChanges = new Map<OrderNumber, Pick<UncarriedChange, "atMs" | "kind">>();
  for await (const { at: atMs, changes } of readChangesAfter(end, after))
    for (const change of changes) {
      if (change.kind === "order-placed") lastChanges.set(change.order.number, { atMs, kind: change.kind });
      else if (isCarried(change)) lastChanges.set(orderNumberOf(change), { atMs, kind: change.kind });
    }
  const found: UncarriedChange[] = [];
  for (const [order, last] of lastChanges) {
    const state = present((await end.store.ordersNumbered([order]))[0], "an order of the feed");
    if (await orderSurvivesRestore(restored, state)) continue;
    const lines = unitsByLine(state).map(({ fulfilled, returned }, line) => {
      const { name, quantity } = present(state.order.lines[line], "a line of the order");
      return { name, quantity, shipped: countUnits([...fulfilled, ...returned]) };
    });
    const reason = lines.some(({ shipped }) => shipped > 0) ? "dropped-shipped" : "dropped";
    const amounts = { totalMinor: grandTotal(state.order), refundedMinor: refundedTotal(state) };
    found.push({ order, ...last, reason, dropped: { placedAt: isoTime(state.order.at), ...amounts, lines } });
    if (found.length === listedOrdersMax) break;
  }
  return found;
}

/** A carried change keeps its time, which tells it from another history's change with the same origin. */
async function hasChange(restored: ReplayedMarket, { change, origin, row }: LaterChange): Promise<boolean> {
  for await (const own of readChangesAfter(restored, position(0), { order: orderNumberOf(change) }))
    if (originalPosition(own) === origin && own.at === row.at) return true;
  return false;
}
