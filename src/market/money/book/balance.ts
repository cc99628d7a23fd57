/** Says who owes whom, and who may pay. Replies, lists, reports and the back office show this, and compute nothing else. */
import type { OrderNumber } from "../../../lib/units.ts";
import type { Stop } from "../../tables/book-change.ts";
import { stops } from "../../tables/book-change.ts";
import type { OrderState } from "../../tables/rows.ts";
import { uncollectedAmount } from "../order-payment.ts";
import { type Book, heldByProvider } from "./book.ts";
import { total } from "./movements.ts";

export const debtors = ["buyer", "shop", "nobody"] as const;

/** Amounts are positive, or else undefined. */
export interface Balance {
  readonly owedBy: (typeof debtors)[number];
  readonly amountMinor: number | undefined;
  readonly stop: Stop | undefined;
  readonly unverified: true | undefined;
  /** What staff may pay outside the provider now. */
  readonly byHandMinor: number | undefined;
  /** What the provider can refund of the shop's debt. */
  readonly byProviderMinor: number | undefined;
  readonly pendingMinor: number | undefined;
}

/** Under any other stop, the sum itself is in doubt. */
const allowsPayingByHand = (stop: Stop | undefined): boolean => stop === "failed" || stop === "overpaid";

export function balanceOf(book: Book): Balance {
  const { debtMinor, stop, standing, isReadable } = book;
  const unverified = (stop && !allowsPayingByHand(stop)) || undefined;
  const dueMinor = unverified ? 0 : Math.max(0, -debtMinor);
  const byProviderMinor = isReadable ? Math.min(dueMinor, Math.max(0, heldByProvider(book))) : 0;
  return {
    owedBy: debtMinor === 0 ? "nobody" : debtMinor > 0 ? "buyer" : "shop",
    amountMinor: Math.abs(debtMinor) || undefined,
    stop,
    unverified,
    // Without a stop, a program may be paying the provider's part at this moment.
    byHandMinor: (stop ? dueMinor : dueMinor - byProviderMinor) || undefined,
    byProviderMinor: byProviderMinor || undefined,
    pendingMinor: -total(standing.filter(({ state }) => state === "pending")) || undefined,
  };
}

export const needReasons = [
  ...stops,
  "shortfall",
  "exceeds-payments",
  "unconfirmed",
  "transferring",
] as const;

export interface Need {
  readonly reason: (typeof needReasons)[number];
  readonly amountMinor: number;
}

/** Why the purchase is listed as unsettled. Undefined if nothing is stopped, owed or pending. */
export function needOf({
  stop,
  owedBy,
  amountMinor = 0,
  byHandMinor,
  pendingMinor,
}: Balance): Need | undefined {
  if (stop !== undefined) return { reason: stop, amountMinor };
  if (byHandMinor !== undefined) return { reason: "exceeds-payments", amountMinor: byHandMinor };
  if (owedBy !== "nobody") return { reason: owedBy === "buyer" ? "shortfall" : "unconfirmed", amountMinor };
  return pendingMinor === undefined ? undefined : { reason: "transferring", amountMinor: pendingMinor };
}

/**
 * Spreads the buyer's debt over the orders that are not recorded as fully paid, newest first, because refunds are set
 * off against the oldest charge. The map omits orders with nothing unpaid. Any rest of the debt was refunded in excess.
 */
export function unpaidByOrder(
  states: readonly OrderState[],
  { owedBy, amountMinor = 0, unverified }: Balance,
): ReadonlyMap<OrderNumber, number | "unknown"> {
  const unpaid = new Map<OrderNumber, number | "unknown">();
  let restMinor = owedBy === "buyer" ? amountMinor : 0;
  for (const state of states.toReversed()) {
    const shareMinor = Math.min(restMinor, uncollectedAmount(state));
    if (unverified && uncollectedAmount(state) > 0) unpaid.set(state.order.number, "unknown");
    else if (shareMinor > 0) unpaid.set(state.order.number, shareMinor);
    restMinor -= Math.max(0, shareMinor);
  }
  return unpaid;
}
