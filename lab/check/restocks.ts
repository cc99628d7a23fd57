/**
 * Prepares the history of a market that restocks items automatically for the checkers. The header declares the restock
 * rule: with `"rules":{"restock":{"when":0,"to":100}}`, an item that has `when` units or fewer may be filled up to `to`
 * at any time. No client requests a restock, so restocks are missing even from a complete history.
 *
 * An item whose stock can never have fallen to `when` is checked exactly, as without the rule. For other items,
 * restocks are inferred from the orders if possible. Inferred restocks have times but no positions, so only the
 * linearizability search can use them. If they cannot be inferred, the item is checked as in an incomplete history.
 */
import {
  availableUnitsDelta,
  type HistoryHeader,
  type InitialItem,
  isWrite,
  type MarketLimits,
  type Operation,
  type Recording,
  splitIntoItemShares,
} from "./history.ts";

/** A server's automatic restock rule: an item that has `when` units or fewer is eventually filled up to `to`. */
export interface RestockRule {
  readonly when: number;
  readonly to: number;
}

interface RestockingHeader extends HistoryHeader {
  readonly rules?: MarketLimits & { readonly restock?: RestockRule };
}

export const restockRuleOf = ({ rules }: RestockingHeader): RestockRule | undefined => rules?.restock;

/** Validates the header's restock rule. Returns an error message, or `undefined` if the rule is valid or absent. */
export function findRestockRuleError({ rules: { restock } = {} }: RestockingHeader): string | undefined {
  if (restock === undefined) return undefined;
  const { when, to } = { ...restock };
  const isRule = Number.isSafeInteger(when) && Number.isSafeInteger(to) && when >= 0 && to > when;
  return isRule
    ? undefined
    : `"restock" needs the non-negative integers "when" and "to", and "to" must be larger`;
}

/**
 * Returns two versions of a history, without the restock rule in their header: one for the checker that uses log
 * positions, and one for the linearizability search.
 */
export function accountForRestocks(history: Recording) {
  const { operations } = history;
  const { rules: { restock, ...rules } = {}, initial = [], ...claims }: RestockingHeader = history.header;
  if (restock === undefined)
    return { byPosition: history, searched: history, unexplained: [], restocked: [] };
  const last = operations.reduce((time, { start, end }) => Math.max(time, end ?? start), 0);
  const market = operations.reduce((highest, { client }) => Math.max(highest, client), 0) + 1;
  const possible = operations.filter((one) => isWrite(one) && !isRefused(one));
  const shares = possible.flatMap((write) => splitIntoItemShares(write).map(({ item }) => ({ item, write })));
  const byItem = Map.groupBy(shares, ({ item }) => item);
  /** Items that may have been restocked. The checker that uses log positions cannot predict their exact stock. */
  const restocked: string[] = [];
  /**
   * Items whose restocks could not be inferred, so that the linearizability search cannot check their values exactly.
   */
  const unexplained: string[] = [];
  const inferred: Operation[] = [];
  for (const beginning of initial) {
    const { item, quantity } = beginning;
    const writes = (byItem.get(item) ?? []).map(({ write }) => write);
    const least = writes.reduce(
      (units, write) => units + Math.min(0, stockDeltaForItem(item, write)),
      quantity,
    );
    if (least > restock.when) continue;
    restocked.push(item);
    // The rule restocks when the stock falls to `when`. Restock times can be inferred only if `when` is 0, because
    // otherwise a restock may come before or after the next order.
    if (restock.when > 0 || !writes.every(isPurchase)) unexplained.push(item);
    else {
      for (const [start, end = last] of soldOutIntervals(beginning, writes, restock.to))
        inferred.push({
          client: market,
          op: "change",
          item,
          delta: restock.to,
          start,
          end,
          status: 200,
          reason: "a restock, inferred from the orders",
        });
    }
  }
  const without = (names: readonly string[]): HistoryHeader => {
    return { ...claims, rules, initial: initial.filter(({ item }) => !names.includes(item)) };
  };
  return {
    byPosition: { header: without(restocked), operations },
    searched: {
      header: { ...without(unexplained), positions: false as const },
      operations: [...operations, ...inferred],
    },
    unexplained,
    restocked,
  };
}

const isRefused = ({ status }: Operation): boolean => status !== null && status >= 400 && status < 500;

const isPurchase = ({ op, side, status }: Operation): boolean =>
  op === "order" && side === "buy" && status === 200;

function stockDeltaForItem(item: string, write: Operation): number {
  return splitIntoItemShares(write).reduce(
    (units, share) => units + (share.item === item ? availableUnitsDelta(write, share) : 0),
    0,
  );
}

/**
 * Yields each interval in which the item was sold out and a restock may have happened: from the start of the purchase
 * that took the last unit to the end of the next purchase, if any. If the stock goes below zero, no restock is
 * inferred, so that the linearizability search detects the overselling.
 */
function* soldOutIntervals(
  { item, quantity }: InitialItem,
  purchases: readonly Operation[],
  to: number,
): Generator<readonly [start: number, end: number | undefined], void> {
  // Retries of one purchase share its order number, so each number is counted once.
  const byNumber = Map.groupBy(purchases, ({ number = 0 }) => number);
  let [left, since] = [quantity, 0];
  for (const [, answers] of [...byNumber].sort(([a], [b]) => a - b)) {
    const first = answers.reduce((a, b) => (b.start < a.start ? b : a));
    if (left === 0) yield [since, Math.max(since, first.end ?? 0)];
    left = (left === 0 ? to : left) + stockDeltaForItem(item, first);
    since = first.start;
  }
  if (left === 0) yield [since, undefined];
}
