/**
 * The histories of a forked folder use the same positions for different changes, so an origin does not identify a change
 * there, and a restore cannot carry over from all of them. This file keeps the rest from being lost unnoticed: each of
 * their shipments and refunds of a kept order is either in the restored market, or listed as not carried over.
 */
import { orderNumberOf } from "../../app/carried-changes.ts";
import { position } from "../../lib/units.ts";
import { classifyCommandsAfter } from "../../storage/archive/comparison/missing-sales.ts";
import { replayInMemory } from "../../storage/archive/reading/market-summary.ts";
import {
  type NewestState,
  readChangesAfter,
  withNewestState,
} from "../../storage/archive/reading/newest-state.ts";
import type { NamedHistory } from "../../storage/archive/reading/related-histories.ts";
import type { ArchivedMarket, ReplayedMarket } from "../../storage/archive/reading/replay.ts";
import { markOf } from "../../storage/archive/timelines/marks.ts";
import { findForkPosition } from "./fork.ts";
import type { HistoryReadOptions } from "./given-up-history.ts";
import {
  findLaterChanges,
  findRequestsBeyondDamage,
  type LaterChange,
  originalPosition,
  type UncarriedChange,
} from "./later-changes.ts";

/** Returns `listed`, followed by the other changes of `histories` that `restored` lacks. Call it after carrying over. */
export async function addChangesOfForkedFolders(
  options: HistoryReadOptions & { readonly archive: ArchivedMarket },
  restored: ReplayedMarket,
  histories: readonly NamedHistory[],
  listed: readonly UncarriedChange[],
): Promise<readonly UncarriedChange[]> {
  const keyOf = ({ order, atMs, kind }: UncarriedChange): string => `${order} ${atMs} ${kind}`;
  let all = listed;
  for (const history of histories.filter(({ id }) => !options.undo?.has(id))) {
    const known = new Set(all.map(keyOf));
    try {
      if (await hasNoOwnSales(history, options.archive)) continue;
      const compare = (end: NewestState): Promise<readonly UncarriedChange[]> => {
        if (end.problem !== undefined)
          options.warn(
            `${history.location} cannot be read to its end (${end.problem}), so its last shipments and refunds are unknown.`,
          );
        return findLacked(restored, history, end);
      };
      const small = await replayInMemory(history);
      const lacked = await (small ? compare(small) : withNewestState(history, options, compare));
      all = all.concat(lacked.filter((each) => !known.has(keyOf(each))));
    } catch (error) {
      options.warn(
        `${history.location} cannot be read (${(error as Error).message}), so its shipments and refunds are unknown.`,
      );
    }
  }
  return all;
}

/** Whether the log proves that `history` has no sales that `source` lacks. That saves a replay, and its disk space. */
async function hasNoOwnSales(history: ArchivedMarket, source: ArchivedMarket): Promise<boolean> {
  const marks = new Set(source.inventory.segments.map(markOf));
  const shared = history.inventory.segments.findLast((segment) => marks.has(markOf(segment)));
  return shared !== undefined && (await classifyCommandsAfter(history, shared.last)) === "harmless";
}

async function findLacked(
  restored: ReplayedMarket,
  history: NamedHistory,
  end: NewestState,
): Promise<readonly UncarriedChange[]> {
  const lacked =
    end.problem === undefined ? [] : [...(await findRequestsBeyondDamage(restored, history, end))];
  for (const later of await findLaterChanges(restored, end, await findForkPosition(restored, end))) {
    const { change, row } = later;
    if (!(await hasChange(restored, later)))
      lacked.push({
        order: orderNumberOf(change),
        atMs: row.at,
        kind: change.kind,
        reason: "other-timeline",
      });
  }
  return lacked.map((each) => ({ ...each, history: history.location }));
}

/** A carried change keeps its time, which tells it from another history's change with the same origin. */
async function hasChange(restored: ReplayedMarket, { change, origin, row }: LaterChange): Promise<boolean> {
  for await (const own of readChangesAfter(restored, position(0), { order: orderNumberOf(change) }))
    if (originalPosition(own) === origin && own.at === row.at) return true;
  return false;
}
