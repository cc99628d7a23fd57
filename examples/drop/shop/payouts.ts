/** Pays out refunds through Stripe (docs/build/payouts.md). Whatever needs a person appears in the back office's list. */
import type { BazaarClient } from "bazaar";
import { stripeProvider } from "bazaar/stripe";
import { positionFile } from "./position-file.ts";
import { settings } from "./settings.ts";
import { stripe } from "./stripe.ts";

export const provider = stripeProvider(stripe);

/** Refunds what buyers are owed after each change in the market. */
export const runPayouts = (market: BazaarClient): Promise<never> =>
  market.runPayouts(provider, {
    position: positionFile(`${settings.positionFile}.payouts`),
    // This shop has paid out since its first order, so every recorded refund is its own to make.
    start: 0,
    onPayout(number, { outcome, reason }) {
      if (outcome === "stopped")
        console.error(`check order ${number} by hand: its payouts have stopped (${reason})`);
    },
  });
