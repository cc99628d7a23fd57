/**
 * Pays out refunds with the client's `payOut` (docs/payouts.md). Whatever needs a person appears as a note on the
 * purchase's orders, until the market and Stripe agree again.
 */
import type { BazaarClient, Payout } from "bazaar";
import { formatMoney } from "./currency.ts";
import { loadOrders, loadPayments } from "./purchase.ts";
import { isDisputed, refund } from "./refunds.ts";
import { stripe } from "./stripe.ts";

/** The `note` by which the shop recognizes its own changes in the feed. */
export const payoutChangeNote = "compared with Stripe";

const remedies =
  "Refund it in Stripe's dashboard. Or pay it in another way, and correct the refund to paid elsewhere.";

function noteFor({ outcome, amountMinor }: Payout, currency: string): string | null {
  const amount = formatMoney(amountMinor, currency);
  return {
    settled: null,
    unknown: null,
    failed: `The buyer is owed ${amount}, because a transfer failed. ${remedies}`,
    refused: `The buyer is owed ${amount}, but Stripe refused it or the payment is disputed. Check the payment first. ${remedies}`,
    shortfall: `Stripe holds ${amount} too little: more was refunded than is recorded here, or an exchange is not paid yet. If the buyer may keep it, record a refund.`,
  }[outcome];
}

async function payAndNote(market: BazaarClient, number: number, event: string): Promise<Payout> {
  const payout = await market.payOut(number, {
    payments: async () => await loadPayments(await loadOrders(market, number)),
    async refund(payment, amountMinor, key) {
      if (!(await isDisputed(payment))) await refund(payment, amountMinor, key, `order ${number} ${event}`);
    },
    acknowledge: (id) => stripe.refunds.update(id, { metadata: { acknowledged: "yes" } }),
  });
  if (payout.outcome === "unknown") return payout;
  for (const order of await loadOrders(market, number)) {
    const note = noteFor(payout, order.currency);
    if (note === (order.metadata?.payout ?? null)) continue;
    const noted = await market.changeOrder(order.number, {
      metadata: { payout: note },
      note: payoutChangeNote,
    });
    if (noted.kind === "refused")
      console.error(`check order ${order.number} by hand: ${note ?? "It is settled."} ${noted.message}`);
  }
  return payout;
}

let previous: Promise<unknown> = Promise.resolve();

/** Refunds what the buyer is owed for an order's purchase. Calls take turns, so that no old note replaces a newer one. */
export function payOut(market: BazaarClient, number: number, event: string): Promise<Payout> {
  const payout = previous.then(() => payAndNote(market, number, event));
  previous = payout.catch(() => undefined);
  return payout;
}
