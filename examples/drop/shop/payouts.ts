/** Pays out refunds through Stripe (docs/build/payouts.md). Whatever needs a person appears in the back office's list. */
import type { BazaarClient, PaymentProvider, Payout } from "bazaar";
import { positionFile } from "./position-file.ts";
import { reportRefund } from "./refunds.ts";
import { settings } from "./settings.ts";
import { stripe } from "./stripe.ts";
import { stripeProvider } from "./stripe-provider.ts";

const position = positionFile(`${settings.positionFile}.payouts`);

function loggingProvider(market: BazaarClient): PaymentProvider {
  const provider = stripeProvider(stripe, market);
  return {
    ...provider,
    async refund(payment, amountMinor, key) {
      const made = await provider.refund(payment, amountMinor, key);
      if (made instanceof Error)
        console.error(`check ${payment} by hand, because its refund was refused: ${made.message}`);
      else if (made !== "key-in-use") reportRefund(made, made.id);
      return made;
    },
  };
}

/** Refunds what the buyer is owed for an order's purchase. Call it when something has changed at Stripe. */
export const payOut = (market: BazaarClient, number: number): Promise<Payout> =>
  market.payOut(number, loggingProvider(market));

/** Refunds what buyers are owed after each change in the market. */
export const runPayouts = (market: BazaarClient): Promise<never> =>
  market.runPayouts(loggingProvider(market), {
    position,
    // This shop has paid out since its first order, so every recorded refund is its own to make.
    start: 0,
    onPayout(number, { outcome, reason }) {
      // An unpaid or pending difference is ordinary. Like a shortfall it is listed for staff, but raises no alert.
      if (outcome === "unknown" && reason !== "underpaid")
        console.error(`check order ${number} by hand: the shop cannot tell what is due (${reason})`);
    },
  });
