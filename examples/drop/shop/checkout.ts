/** Opens and expires the pages of Stripe Checkout. Each session names the hold or the order for which it collects. */
import type { Hold, Order } from "bazaar";
import type Stripe from "stripe";
import { stripeCurrency } from "./currency.ts";
import { settings } from "./settings.ts";
import { isFinal, stripe } from "./stripe.ts";

/** Stripe's shortest session has 30 minutes, so it outlasts the hold. One more allows for a clock that is behind. */
const sessionSeconds = 31 * 60;

const shippingMinor = 490;
const freeShippingFromMinor = 20_000;

async function open(details: Stripe.Checkout.SessionCreateParams): Promise<string> {
  const session = await stripe.checkout.sessions.create({
    mode: "payment",
    // The amounts must be in the market's currency.
    adaptive_pricing: { enabled: false },
    expires_at: Math.floor(Date.now() / 1_000) + sessionSeconds,
    success_url: `${settings.shopUrl}/return?session={CHECKOUT_SESSION_ID}`,
    cancel_url: settings.shopUrl,
    ...details,
  });
  return session.url ?? settings.shopUrl;
}

/** Returns the address of the page on which the buyer pays for this hold. */
export async function startCheckout(hold: Hold): Promise<string> {
  const currency = stripeCurrency(hold.currency);
  const amount = hold.totalMinor < freeShippingFromMinor ? shippingMinor : 0;
  return await open({
    line_items: hold.lines.map(({ name, quantity, priceMinor }) => ({
      quantity,
      price_data: { currency, unit_amount: priceMinor, product_data: { name } },
    })),
    shipping_options: [
      {
        shipping_rate_data: {
          type: "fixed_amount",
          display_name: "Parcel",
          fixed_amount: { amount, currency },
        },
      },
    ],
    shipping_address_collection: { allowed_countries: ["AT", "BE", "DE", "FR", "NL"] },
    allow_promotion_codes: true,
    metadata: { hold: hold.id, version: hold.version ?? 1 },
  });
}

/** The same for what an exchange costs. `first` is the order with which the purchase began. */
export async function startDifference(first: Order, amount: number): Promise<string> {
  const name = `Exchange for order ${first.number}`;
  // After a restore, a number may belong to another order. A reference does not.
  const metadata = { differenceOf: first.reference ?? "" };
  return await open({
    line_items: [
      {
        quantity: 1,
        price_data: { currency: stripeCurrency(first.currency), unit_amount: amount, product_data: { name } },
      },
    ],
    metadata,
    payment_intent_data: { metadata },
  });
}

/** Closes the pages of holds that have ended. A payment that was faster is settled as a late one. */
export async function expireSessions(holds: readonly string[]): Promise<void> {
  if (holds.length === 0) return;
  const sessions = await stripe.checkout.sessions
    .list({ status: "open", limit: 100 })
    .autoPagingToArray({ limit: 10_000 });
  for (const { id, metadata } of sessions) {
    if (!holds.includes(metadata?.hold ?? "")) continue;
    await stripe.checkout.sessions.expire(id).catch((error: unknown) => {
      if (!isFinal(error)) throw error;
    });
  }
}
