/**
 * Finds the refunds that a payment by staff pays whole. Such a payment is recorded on its refund, and not as a movement
 * beside it. The order then shows it as paid, and the feed withdraws it. Otherwise a program that goes by the feed's
 * refunds could pay it again, once an exchange has brought money to the provider.
 */
import { standingRefunds } from "./money-needs.ts";
import type { Api, Order } from "./office.ts";
import { originalOf, refundRows } from "./refund-preview.ts";

/** A refund or an exchange's negative difference, with the request that marks it as paid elsewhere. */
interface WholeRefund {
  /** When it was first granted. */
  readonly at: string;
  readonly amountMinor: number;
  readonly path: string;
  readonly body: object;
}

function unmarkedRefunds(order: Order, { payments = [] }: Api["Purchase"]): readonly WholeRefund[] {
  const [{ number }, rows] = [order, refundRows(order)];
  const differences = payments
    .filter((each) => each.order === number && each.amountMinor < 0 && each.paid !== "elsewhere")
    .map(({ amountMinor }) => ({
      at: order.at,
      amountMinor: -amountMinor,
      path: `orders/${number}/payment`,
      body: { paid: "elsewhere" },
    }));
  const refunds = standingRefunds(order)
    .filter(({ paidElsewhere }) => !paidElsewhere)
    .map((row) => ({
      at: originalOf(rows, row).at ?? order.at,
      amountMinor: row.refundMinor,
      path: `orders/${number}/refunds/correct`,
      body: { refundId: row.refundId, paidElsewhere: true },
    }));
  return [...differences, ...refunds];
}

/** The unmarked refunds, newest first. The provider's confirmed total is taken to have paid the oldest, which are left out. */
function openRefunds(purchase: Api["Purchase"], orders: readonly Order[]): readonly WholeRefund[] {
  let paidMinor = purchase.providerRefundedMinor ?? 0;
  return orders
    .flatMap((order) => unmarkedRefunds(order, purchase))
    .sort((a, b) => Date.parse(a.at) - Date.parse(b.at))
    .filter(({ amountMinor }) => {
      const isOpen = paidMinor <= 0;
      paidMinor -= amountMinor;
      return isOpen;
    })
    .reverse();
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
  const refunds = openRefunds(purchase, orders);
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
