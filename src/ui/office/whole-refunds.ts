/**
 * Finds the refunds that a payment by staff pays whole. Such a payment is recorded on its refund, and not as a movement
 * beside it. The order then shows it as paid, and the feed withdraws it. Otherwise a program that goes by the feed's
 * refunds could pay it again, once an exchange has brought money to the provider.
 */
import { standingRefunds } from "./money-needs.ts";
import type { Api, Order } from "./office.ts";

/** A refund or an exchange's negative difference, with the request that marks it as paid elsewhere. */
export interface WholeRefund {
  readonly order: Order;
  readonly amountMinor: number;
  readonly route: "payment" | "refunds/correct";
  readonly body: object;
}

function unmarkedRefunds(order: Order, { payments = [] }: Api["Purchase"]): readonly WholeRefund[] {
  const differences = payments
    .filter((each) => each.order === order.number && each.amountMinor < 0 && each.paid !== "elsewhere")
    .map(
      ({ amountMinor }): WholeRefund => ({
        order,
        amountMinor: -amountMinor,
        route: "payment",
        body: { paid: "elsewhere" },
      }),
    );
  const refunds = standingRefunds(order)
    .filter(({ paidElsewhere }) => !paidElsewhere)
    .map(
      ({ refundId, refundMinor }): WholeRefund => ({
        order,
        amountMinor: refundMinor,
        route: "refunds/correct",
        body: { refundId, paidElsewhere: true },
      }),
    );
  return [...differences, ...refunds];
}

/**
 * Returns refunds that add up to exactly this amount, or none. It prefers newer ones, because the provider has most
 * likely paid the older ones. It does not try every combination.
 */
export function refundsOfAmount(
  amountMinor: number,
  purchase: Api["Purchase"],
  orders: readonly Order[],
): readonly WholeRefund[] {
  const refunds = orders.flatMap((order) => unmarkedRefunds(order, purchase)).reverse();
  for (const start of refunds.keys()) {
    const chosen: WholeRefund[] = [];
    let restMinor = amountMinor;
    for (const refund of refunds.slice(start)) {
      if (refund.amountMinor > restMinor) continue;
      chosen.push(refund);
      restMinor -= refund.amountMinor;
    }
    if (restMinor === 0) return chosen;
  }
  return [];
}
