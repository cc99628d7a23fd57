/** Reads the change feed like a shop's program that knows neither corrections nor `paidElsewhere`. It must pay rightly. */
import { assertMatchesModel } from "./model-assertion.ts";
import type { Order } from "./model-order.ts";
import type { Payout } from "./model-till.ts";

interface FeedRefund {
  readonly number: number;
  readonly refundId?: number;
  readonly refundMinor: number;
  readonly reference?: string;
}

export interface FeedChange
  extends Partial<Record<"refund" | "reversal" | "returned" | "order", FeedRefund>> {
  readonly id: string;
  readonly kind: string;
}

/** Throws unless the whole feed has each refund and reversal of `orders` once, in order, and under an id of its own. */
export function checkFeed(orders: ReadonlyMap<number, Order>, changes: readonly FeedChange[]): void {
  const payments = changes.flatMap(({ id, kind, refund, reversal, returned, order }) => {
    const shown = kind === "order-cancelled" ? order : (refund ?? reversal ?? returned);
    // A refund of 0 without an id only wakes payout programs.
    if (shown === undefined || (refund?.refundMinor === 0 && refund.refundId === undefined)) return [];
    const amountMinor = refund?.reference === undefined ? shown.refundMinor : 0;
    const payout: Payout = [shown.refundId, reversal ? 0 - amountMinor : amountMinor];
    return { id, number: shown.number, payout };
  });
  assertMatchesModel(
    "the number of ids for the feed's refunds",
    new Set(payments.map(({ id }) => id)).size,
    payments.length,
  );
  const byOrder = Map.groupBy(payments, ({ number }) => number);
  for (const [number, { till }] of orders)
    assertMatchesModel(
      `the payouts of order ${number} in the feed`,
      byOrder.get(number)?.map(({ payout }) => payout) ?? [],
      till.payouts,
    );
}
