/** Finds the fork of the restored state and another history. After it, equal positions may mean different changes. */
import { type Position, position } from "../../lib/units.ts";
import { readEntriesAfter } from "../../storage/archive/reading/later-entries.ts";
import { lastSharedPosition, readChangesAfter } from "../../storage/archive/reading/newest-state.ts";
import type { ArchivedMarket, ReplayedMarket } from "../../storage/archive/reading/replay.ts";

export interface Fork {
  /** The last change that both have. They may also share later commands that the feed does not show. */
  readonly position: Position;
  /** The other history's archived entries after this index are later than that change. */
  readonly index: number;
  /** The restored state's orders from this number on are later than that change. */
  readonly nextOrder: number;
}

/** The time of the change at this position, if there is one. */
export async function timeOfChange(of: ReplayedMarket, at: number): Promise<number | undefined> {
  const { value: row } = await readChangesAfter(of, position(Math.max(0, at - 1))).next();
  return row?.position === at ? row.at : undefined;
}

/** `end` is the newest state of `other`. Returns `undefined` if its log proves that it merely continues `moment`. */
export async function findFork(
  moment: ReplayedMarket,
  other: ArchivedMarket,
  end: ReplayedMarket,
): Promise<Fork | undefined> {
  const shared = position(
    await lastSharedPosition(end, async (at, atMs) => (await timeOfChange(moment, at)) === atMs),
  );
  const sharedMs = (await timeOfChange(moment, shared)) ?? 0;
  // A shared entry has the same index on both sides. The other log may be pruned, or begin with a restore.
  const { segments } = other.inventory;
  const first = segments.find(({ atMs, last }) => atMs >= sharedMs || last >= moment.last.index)?.first;
  const start = first === undefined ? end.last.index : first - 1;
  let index: number | undefined;
  let reachedMs: number | undefined;
  for await (const entry of readEntriesAfter(other, start)) {
    if ("missing" in entry) continue;
    if (entry.index > moment.last.index) break;
    if (entry.at === sharedMs) index ??= entry.index;
    reachedMs = entry.at;
  }
  const isContinued =
    reachedMs === moment.market.time &&
    moment.market.position <= end.market.position &&
    (await readChangesAfter(moment, shared).next()).done;
  if (isContinued) return undefined;
  const [nextOrder = moment.market.nextOrder] = (await summarizeAfter(moment, shared)).orders;
  return { position: shared, index: index ?? start, nextOrder };
}

/** Says what a restore cannot put right if the restored side has gone on after the fork. */
export async function forkWarnings(
  moment: ReplayedMarket,
  end: ReplayedMarket,
  { position: shared }: Fork,
  erasesByName: boolean,
): Promise<readonly string[]> {
  const [kept, lost] = [await summarizeAfter(moment, shared), await summarizeAfter(end, shared)];
  const twice = [...kept.orders].filter((number) => lost.orders.has(number));
  return [
    kept.kinds.size > 0 &&
      `The two histories forked after position ${shared}. Readers of the feed must read again after position ${shared}, even if they get no 410.`,
    twice.length > 0 &&
      `Order numbers that mean another order in dropped-orders.csv than in the restored market: ${twice.length}, from ${twice[0]} to ${twice.at(-1)}.`,
    !erasesByName &&
      lost.kinds.has("customer-erased") &&
      "The other history has erased customers. Their erasures are repeated only as far as its log is kept, and not for orders that only the restored market has. Erase those customers again.",
  ].filter((warning) => warning !== false);
}

/** The kinds of change that a history has after a position, and the numbers of the orders that it placed. */
export async function summarizeAfter(
  side: ReplayedMarket,
  after: Position,
): Promise<{ readonly kinds: ReadonlySet<string>; readonly orders: ReadonlySet<number> }> {
  const [kinds, orders] = [new Set<string>(), new Set<number>()];
  for await (const { changes } of readChangesAfter(side, after))
    for (const change of changes) {
      kinds.add(change.kind);
      if (change.kind === "order-placed") orders.add(change.order.number);
    }
  return { kinds, orders };
}
