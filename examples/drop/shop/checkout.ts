/**
 * Creates Stripe Checkout sessions (payment pages). Each session's metadata names the hold or order that it pays for.
 */
import type { Hold, Order } from "bazaar";
import type Stripe from "stripe";
import { stripeCurrency } from "./currency.ts";
import { rememberSession } from "./open-sessions.ts";
import { settings } from "./settings.ts";
import { isPermanentError, stripe } from "./stripe.ts";

/**
 * Stripe's minimum session lifetime is 30 minutes, longer than the hold. One extra minute allows for a slow local
 * clock.
 */
const sessionSeconds = 31 * 60;

const shippingMinor = 490;
const freeShippingThresholdMinor = 20_000;
/** The VAT that the prices and the postage include. */
export const vatPercent = 19;

/**
 * Creates a Checkout session, and returns its URL. Returns `undefined` if the amount is below Stripe's minimum charge,
 * which depends on the account's currency and on exchange rates.
 */
async function createCheckoutSession(
  details: Stripe.Checkout.SessionCreateParams,
): Promise<string | undefined> {
  try {
    const session = await stripe.checkout.sessions.create({
      mode: "payment",
      // Keep Stripe from converting prices, because the amounts must be in the market's currency.
      adaptive_pricing: { enabled: false },
      expires_at: Math.floor(Date.now() / 1_000) + sessionSeconds,
      success_url: `${settings.shopUrl}/return?session={CHECKOUT_SESSION_ID}`,
      cancel_url: settings.shopUrl,
      ...details,
    });
    rememberSession(session);
    return session.url ?? settings.shopUrl;
  } catch (error) {
    if (isPermanentError(error) && error.code === "amount_too_small") return undefined;
    throw error;
  }
}

/**
 * Returns the URL of the page on which the buyer pays for this hold, or `undefined` if the amount is below Stripe's
 * minimum.
 */
export async function startCheckout(hold: Hold): Promise<string | undefined> {
  const currency = stripeCurrency(hold.currency);
  const amount = hold.totalMinor < freeShippingThresholdMinor ? shippingMinor : 0;
  return await createCheckoutSession({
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
    metadata: { hold: hold.id, version: hold.version },
  });
}

/**
 * Returns the URL of the page on which the buyer pays the price difference of an exchange. `first` is the original
 * order, before any exchanges.
 */
export async function startExchangeCheckout(first: Order, amount: number): Promise<string | undefined> {
  const name = `Exchange for order ${first.number}`;
  // Identify the order by its reference, because after a restore from backup its number may belong to another order.
  const metadata = { differenceOf: first.reference ?? "" };
  return await createCheckoutSession({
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
