/**
 * Payments through Stripe Checkout. Each ends as one order or one refund. Nothing is stored here: the session names its
 * hold, and the order names its payment. So every function may run again, in any order, in any process.
 */
import type { BazaarClient, Hold } from "bazaar";
import Stripe from "stripe";
import { settings } from "./settings.ts";

/** `cancelled`: its order was cancelled since, and changes.ts refunds it. */
export type Outcome = "unpaid" | "pending" | "failed" | "ordered" | "cancelled" | "refunded";

/** Stripe's shortest session has 30 minutes, so it outlasts the hold. One more allows for a clock that is behind. */
const sessionSeconds = 31 * 60;

/** A bank debit takes days. The market must allow such a hold, with `--longest-hold`. */
const debitSeconds = 13 * 86_400;

const { protocol, hostname, port } = settings.stripeUrl;
const stripe = new Stripe(settings.stripeKey, {
  protocol: protocol === "http:" ? "http" : "https",
  host: hostname,
  ...(port !== "" && { port }),
  telemetry: false,
});

/** Returns the address of the page on which the buyer pays for this hold. */
export async function startCheckout(hold: Hold): Promise<string | null> {
  const session = await stripe.checkout.sessions.create({
    mode: "payment",
    line_items: hold.lines.map(({ name, quantity, priceMinor }) => ({
      quantity,
      price_data: { currency: hold.currency.toLowerCase(), unit_amount: priceMinor, product_data: { name } },
    })),
    // The amount that is paid must be the hold's total, in the market's currency.
    adaptive_pricing: { enabled: false },
    metadata: { hold: hold.id, version: hold.version ?? 1 },
    expires_at: Math.floor(Date.now() / 1_000) + sessionSeconds,
    success_url: `${settings.shopUrl}/return?session={CHECKOUT_SESSION_ID}`,
    cancel_url: settings.shopUrl,
  });
  return session.url;
}

/** Handles a callback. Returns `false` if it is not signed by Stripe, and throws if Stripe must repeat it. */
export async function receiveCallback(
  market: BazaarClient,
  body: Buffer,
  signature: string,
): Promise<boolean> {
  let event: Stripe.Event;
  try {
    event = stripe.webhooks.constructEvent(body, signature, settings.webhookSecret);
  } catch {
    return false;
  }
  switch (event.type) {
    case "checkout.session.completed":
    case "checkout.session.async_payment_succeeded":
    case "checkout.session.async_payment_failed":
      await settle(market, event.data.object.id);
      break;
    case "refund.failed":
      console.error(
        `refund ${event.data.object.payment_intent} by hand: ${event.data.object.failure_reason}`,
      );
      break;
    default:
  }
  return true;
}

/** Acts on the present state of a session. That in a callback may be days old. */
export async function settle(market: BazaarClient, sessionId: string): Promise<Outcome> {
  const session = await stripe.checkout.sessions.retrieve(sessionId, { expand: ["payment_intent"] });
  const payment = session.payment_intent as Stripe.PaymentIntent | null;
  const { hold, version } = session.metadata ?? {};
  // A session without a hold belongs to another program that uses the same Stripe account.
  if (hold === undefined || payment === null || session.status !== "complete") return "unpaid";

  if (session.payment_status === "paid") {
    const paid = { reference: payment.id, totalMinor: session.amount_total ?? 0, version: Number(version) };
    const settled = await market.settlePayment(hold, paid);
    if (settled.outcome === "ordered") return settled.order.status === "cancelled" ? "cancelled" : "ordered";
    await refund(payment.id, settled.cause);
    return "refunded";
  }
  if (payment.status === "requires_payment_method" || payment.status === "canceled") {
    await market.releaseHold(hold);
    return "failed";
  }
  // If this is refused, the payment will be a late one.
  await market.extendHold(hold, debitSeconds, `await-${payment.id}`);
  return "pending";
}

/**
 * Refunds a whole payment, which Stripe does only once. An idempotency key would protect less: Stripe may forget it
 * after a day, and until then repeats its first answer, even an error.
 */
export async function refund(payment: string, cause: string): Promise<void> {
  try {
    await stripe.refunds.create({ payment_intent: payment });
    console.log(`refunded ${payment}: ${cause}`);
  } catch (error) {
    if (!(error instanceof Stripe.errors.StripeInvalidRequestError)) throw error;
    // Repeating would not help, as with a payment that is disputed.
    if (error.code !== "charge_already_refunded")
      console.error(`refund ${payment} by hand: ${error.message}`);
  }
}
