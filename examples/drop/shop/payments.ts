/**
 * Settles payments made through Stripe Checkout. Each payment ends as exactly one order or one refund. This module
 * stores nothing: the Stripe session records its hold, and the order records its payment. So every function is safe to
 * run again, in any sequence and in any process.
 */
import { type Adjustment, type BazaarClient, isRefused, type Order, type Payment } from "bazaar";
import type Stripe from "stripe";
import { vatPercent } from "./checkout.ts";
import { expireSessions, forgetSession } from "./open-sessions.ts";
import { provider } from "./payouts.ts";
import { debitNotes, hasOrHadReference, loadPurchase, paymentState } from "./purchase.ts";
import {
  listRefunds,
  type RefundOutcome,
  refund,
  refundOutcome,
  reportRefund,
  sumRefundAmounts,
} from "./refunds.ts";
import { settings } from "./settings.ts";
import { stripe } from "./stripe.ts";

/**
 * The result of settling a payment. `cancelled`: the payment bought an order that was later cancelled, and payouts.ts
 * refunds it. `gone`: no order was placed, and nothing was charged.
 */
export type PaymentOutcome =
  "unpaid" | "pending" | "failed" | "ordered" | "cancelled" | "gone" | RefundOutcome;

type Session = Stripe.Checkout.Session;

/** How long a hold is extended for a bank debit, which takes days. The market's `--longest-hold` must allow this. */
const bankDebitHoldSeconds = 13 * 86_400;

/**
 * Handles a webhook from Stripe. Returns `false` if the signature is invalid. Throws on failure, so that Stripe sends
 * it again.
 */
export async function handleStripeCallback(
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
      await settleSession(market, event.data.object.id);
      break;
    case "refund.created":
    case "refund.updated":
    case "refund.failed": {
      const made = await stripe.refunds.retrieve(event.data.object.id);
      reportRefund(made, made.id);
      // The payout program would notice this too, but up to a minute later.
      for (const { number } of (await market.orders({ reference: `${made.payment_intent}` })).orders)
        await market.payOut(number, provider);
      break;
    }
    default:
  }
  return true;
}

/**
 * Settles a Checkout session. It fetches the session's current state from Stripe, because a webhook's copy may be days
 * old.
 */
export async function settleSession(market: BazaarClient, sessionId: string): Promise<PaymentOutcome> {
  const session = await stripe.checkout.sessions.retrieve(sessionId, { expand: ["payment_intent"] });
  const payment = session.payment_intent as Stripe.PaymentIntent | null;
  const { hold, differenceOf } = session.metadata ?? {};
  if (session.status !== "complete") return "unpaid";
  forgetSession(session);
  if (differenceOf !== undefined && payment !== null)
    return await recordExchangePayment(market, differenceOf, payment);
  // The session may belong to another program that uses the same Stripe account.
  if (hold === undefined) return "unpaid";

  // An order that costs nothing has no PaymentIntent.
  if (session.payment_status === "paid" || session.payment_status === "no_payment_required")
    return await orderOrRefund(market, hold, paymentOf(session, payment?.id ?? session.id));
  if (payment === null) return "unpaid";
  if (paymentState(payment) === "failed") {
    await market.releaseHold(hold);
    return "failed";
  }
  // If the market refuses to extend the hold, the debit will be handled as a late payment when its money arrives.
  await market.extendHold(hold, bankDebitHoldSeconds, `await-${payment.id}`);
  return "pending";
}

function paymentOf(session: Session, reference: string): Required<Payment> {
  const totalMinor = session.amount_subtotal ?? 0;
  const grandTotalMinor = session.amount_total ?? 0;
  const shipping = session.total_details?.amount_shipping ?? 0;
  const discount = session.total_details?.amount_discount ?? 0;
  const addedTax = grandTotalMinor - (totalMinor + shipping - discount);
  // If Stripe Tax has computed the tax, its figure counts.
  const vat = Math.round((grandTotalMinor * vatPercent) / (100 + vatPercent));
  const includedTax = session.automatic_tax.enabled
    ? (session.total_details?.amount_tax ?? 0) - addedTax
    : vat;
  const adjustments: Adjustment[] = [
    { kind: "shipping", amountMinor: shipping },
    { kind: "discount", amountMinor: -discount },
    { kind: "tax", amountMinor: addedTax },
    { kind: "tax", amountMinor: includedTax, label: "VAT", included: true, of: "order" },
  ];
  return {
    reference,
    version: Number(session.metadata?.version),
    totalMinor,
    adjustments: adjustments.filter(({ amountMinor }) => amountMinor !== 0),
    grandTotalMinor,
    metadata: { address: formatShippingAddress(session) },
  };
}

/** Formats the shipping address as one line, within the market's length limit for a metadata value. */
function formatShippingAddress(session: Session): string {
  const { name, address: to } = session.collected_information?.shipping_details ?? {};
  const parts = [name, to?.line1, to?.line2, to?.postal_code, to?.city, to?.state, to?.country];
  return (
    parts
      .filter(Boolean)
      .join(", ")
      .replace(/\p{Cc}/gu, " ")
      .slice(0, 500)
      .toWellFormed() || "unknown"
  );
}

/**
 * Finds the order that a payment bought. The results are checked again, because the market's `reference` filter also
 * matches the references of holds, which buyers can choose.
 */
async function findOrderByPayment(market: BazaarClient, reference: string): Promise<Order | undefined> {
  const { orders } = await market.orders({ reference });
  const named = orders.filter((order) => hasOrHadReference(order, reference) && order.exchange === undefined);
  // If staff have entered the payment on a second order, the oldest is the one that it bought.
  return named.findLast((order) => order.reference === reference) ?? named.at(-1);
}

async function orderOrRefund(
  market: BazaarClient,
  hold: string,
  paid: Required<Payment>,
): Promise<PaymentOutcome> {
  const { reference, grandTotalMinor } = paid;
  // Look for earlier refunds, because a session stays `paid` after one. They may have been made in Stripe's dashboard,
  // or before the market was restored from a backup.
  const earlier = grandTotalMinor === 0 ? [] : await listRefunds(reference);
  if (earlier[0] !== undefined && (await findOrderByPayment(market, reference)) === undefined) {
    if (sumRefundAmounts(earlier) >= grandTotalMinor) return refundOutcome(earlier[0]);
    console.error(
      `settle payment ${reference} by hand: the buyer has no order for it, but only part of the money was refunded`,
    );
    return "refund-failed";
  }
  const key = `refund-${reference}-0-${grandTotalMinor}`;
  // If this throws, for example because the adjustments do not add up, nothing is refunded, and Stripe calls again.
  const settled = await market.settlePayment(hold, paid);
  if (settled.outcome === "ordered") return settled.order.status === "cancelled" ? "cancelled" : "ordered";
  return grandTotalMinor === 0 ? "gone" : await refund(reference, grandTotalMinor, key, settled.cause);
}

/** Records the price difference that a buyer has paid for an exchange, or notes a bank debit that has not arrived. */
async function recordExchangePayment(
  market: BazaarClient,
  reference: string,
  payment: Stripe.PaymentIntent,
): Promise<PaymentOutcome> {
  const { id } = payment;
  const state = paymentState(payment);
  const first = await findOrderByPayment(market, reference);
  if (first === undefined) throw notRecorded(id, `no order has the reference ${reference}`);
  if (state === "paid") await addPayment(market, first.number, payment);
  const note = state === "paid" ? undefined : debitNotes[state];
  if (first.metadata?.[id] !== note) {
    if (state === "pending") expireSessions(reference);
    const noted = await market.changeOrder(
      first.number,
      { metadata: { [id]: note ?? null } },
      `${state}-${id}`,
    );
    if (noted.kind === "refused") throw notRecorded(id, noted.message);
  }
  return state === "paid" ? "ordered" : state;
}

const notRecorded = (payment: string, why: string): Error =>
  new Error(`settle payment ${payment} by hand, because it could not be recorded: ${why}`);

/** Adds a payment to an order's purchase. What the buyer no longer owed of it is refunded by the payout program. */
async function addPayment(
  market: BazaarClient,
  number: number,
  payment: Stripe.PaymentIntent,
): Promise<void> {
  const { id, amount_received: amountMinor, metadata } = payment;
  const before = await loadPurchase(market, number);
  if (before.movements.some(({ reference }) => reference === id)) return;
  expireSessions(metadata.differenceOf ?? "");
  const movement = { amountMinor, method: "provider", reference: id, overpaid: true } as const;
  const recorded = await market.recordMovement(before.orders.at(-1) ?? number, movement);
  // Stripe may deliver a callback twice at once.
  if (isRefused(recorded, "movement-refused") && recorded.obstacle === "payment-recorded") return;
  if (recorded.kind === "refused") throw notRecorded(id, recorded.message);
  // Stripe has confirmed that this payment is for this purchase, so nobody needs to look at an excess.
  const { balance, version } = await loadPurchase(market, number);
  if (balance.stop === "overpaid" && before.balance.stop === undefined)
    await market.resumePurchase(number, { version });
}
