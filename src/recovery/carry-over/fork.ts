/** Finds the fork of the restored state and another history. After the fork, equal positions may mean different changes. */
import { type Position, position } from "../../lib/units.ts";
import { readEntriesAfter } from "../../storage/archive/reading/later-entries.ts";
import { lastSharedPosition, readChangesAfter } from "../../storage/archive/reading/newest-state.ts";
import type { ArchivedMarket, ReplayedMarket } from "../../storage/archive/reading/replay.ts";

export interface Fork {
  /** The last change that both histories have. They may also share later commands that the feed does not show. */
  readonly position: Position;
  /** The other history's archived entries after this index come after the fork. */
  readonly index: number;
  /** The restored state's orders from this number on were placed after the fork. */
  readonly nextOrder: number;
}

/** The time of the change at this position, if there is one. */
async function timeOfChange(history: ReplayedMarket, at: number): Promise<number | undefined> {
  const { value: row } = await readChangesAfter(history, position(Math.max(0, at - 1))).next();
  return row?.position === at ? row.at : undefined;
}

/** The position of the last change that both histories have, which is known to be at most `most`. */
export async function findForkPosition(
  moment: ReplayedMarket,
  end: ReplayedMarket,
  most = Number.POSITIVE_INFINITY,
): Promise<Position> {
  const isShared = async (at: Position, atMs: number): Promise<boolean> =>
    at <= most && (await timeOfChange(moment, at)) === atMs;
  return position(await lastSharedPosition(end, isShared));
}

/** `end` is the newest state of `other`. Returns `undefined` if `other` merely continues `moment`, without a fork. */
export async function findFork(
  moment: ReplayedMarket,
  other: ArchivedMarket,
  end: ReplayedMarket,
): Promise<Fork | undefined> {
  const forkPosition = await findForkPosition(moment, end);
  const forkMs = (await timeOfChange(moment, forkPosition)) ?? 0;
  // The feed has no log indexes, so find the fork's entry in the other log by its time. That entry is absent if the log
  // is pruned or begins with a restore; the index at which the search began then stands in for it.
  const { segments } = other.inventory;
  const first = segments.find(({ atMs, last }) => atMs >= forkMs || last >= moment.last.index)?.first;
  const searchAfterIndex = first === undefined ? end.last.index : first - 1;
  let index: number | undefined;
  let otherTimeAtRestoreIndex: number | undefined;
  for await (const entry of readEntriesAfter(other, searchAfterIndex)) {
    if ("missing" in entry) continue;
    if (entry.index > moment.last.index) break;
    if (entry.at === forkMs) index ??= entry.index;
    otherTimeAtRestoreIndex = entry.at;
  }
  // An entry that both histories have has the same index and time in both.
  const passesRestorePoint =
    otherTimeAtRestoreIndex === moment.market.time && moment.market.position <= end.market.position;
  const { kinds, orders } = await summarizeAfter(moment, forkPosition);
  if (passesRestorePoint && kinds.size === 0) return undefined;
  const [nextOrder = moment.market.nextOrder] = orders;
  return { position: forkPosition, index: index ?? searchAfterIndex, nextOrder };
}

/** Warns of what a restore cannot put right after a fork. `erasesByName` says whether it applies erasures.ts. */
export async function forkWarnings(
  moment: ReplayedMarket,
  end: ReplayedMarket,
  { position: forkPosition }: Fork,
  erasesByName: boolean,
): Promise<readonly string[]> {
  const [kept, lost] = [await summarizeAfter(moment, forkPosition), await summarizeAfter(end, forkPosition)];
  const reusedNumbers = [...kept.orders].filter((number) => lost.orders.has(number));
  return [
    kept.kinds.size > 0 &&
      `The two histories forked after position ${forkPosition}. Readers of the feed must read again after position ${forkPosition}, even if they get no 410.`,
    reusedNumbers.length > 0 &&
      `Order numbers that mean another order in dropped-orders.csv than in the restored market: ${reusedNumbers.length}, from ${reusedNumbers[0]} to ${reusedNumbers.at(-1)}.`,
    !erasesByName &&
      lost.kinds.has("customer-erased") &&
      "The other history has erased customers. Their erasures are repeated only as far as its log is kept, and not for orders that only the restored market has. Erase those customers again.",
  ].filter((warning) => warning !== false);
}

/** The kinds of change that a history has after a position, and the numbers of the orders that it placed. */
export async function summarizeAfter(
  history: ReplayedMarket,
  after: Position,
): Promise<{ readonly kinds: ReadonlySet<string>; readonly orders: ReadonlySet<number> }> {
  const [kinds, orders] = [new Set<string>(), new Set<number>()];
  for await (const { changes } of readChangesAfter(history, after))
    for (const change of changes) {
      kinds.add(change.kind);
      if (change.kind === "order-placed") orders.add(change.order.number);
    }
  return { kinds, orders };
}
