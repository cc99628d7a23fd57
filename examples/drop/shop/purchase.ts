/**
 * Finds what the buyer has yet to pay for the exchanges of a purchase (an order and its exchanges).
 *
 * The shop treats the rarer cases of such a price difference as follows:
 * - While a bank debit is under way, the original order's metadata shows it as pending, and the buyer cannot pay again.
 *   If the debit fails, the shop again mails the buyer a link to pay.
 * - If the difference is below Stripe's minimum, the shop prints `not collected`, and sends no payment link.
 * - If staff say that the difference was paid outside Stripe, they also collect any rest of it.
 */
import type { BazaarClient, Order, Purchase } from "bazaar";
import type Stripe from "stripe";
import { isPermanentError, stripe } from "./stripe.ts";

/** The texts that note a bank debit for an exchange in the original order's metadata, until its money arrives. */
export const debitNotes = {
  pending: "pending for an exchange",
  failed: "failed for an exchange",
} as const;

/**
 * Classifies the payment of a completed Checkout session as paid, failed or pending. A bank debit is pending for days.
 */
export function paymentState({ status }: Stripe.PaymentIntent): "paid" | keyof typeof debitNotes {
  if (status === "succeeded") return "paid";
  return status === "requires_payment_method" || status === "canceled" ? "failed" : "pending";
}

export interface Difference {
  readonly first: Order;
  /** What has not arrived of the price differences of exchanges. */
  readonly unpaidMinor: number;
  /** The same, not counting payments that are already pending. */
  readonly dueMinor: number;
}

export async function loadOrder(market: BazaarClient, number: number): Promise<Order | undefined> {
  const found = await market.orderByNumber(number);
  return found.kind === "found" ? found.order : undefined;
}

export async function loadPurchase(market: BazaarClient, number: number): Promise<Purchase> {
  const found = await market.purchase(number);
  if (found.kind !== "found") throw new Error(`The market has no order ${number}.`);
  return found.purchase;
}

/**
 * Staff may have corrected the order's reference since a payment named it. This knows only the first and the current
 * one, so settle by hand if a difference was paid between two corrections.
 */
export const hasOrHadReference = (order: Order, id: string | undefined): boolean =>
  id !== undefined && (id === order.reference || id === order.originalReference);

const sum = (amounts: readonly number[]): number => amounts.reduce((a, b) => a + b, 0);

/** Sums the noted bank debits that are still under way. Buyers can set metadata too, so Stripe must confirm each. */
async function sumPendingDebits({ metadata = {} }: Order): Promise<number> {
  let pendingMinor = 0;
  for (const id of Object.keys(metadata).filter((key) => metadata[key] === debitNotes.pending)) {
    const payment = await stripe.paymentIntents.retrieve(id).catch((error: unknown) => {
      if (!isPermanentError(error)) throw error;
    });
    if (payment && paymentState(payment) === "pending") pendingMinor += payment.amount;
  }
  return pendingMinor;
}

/** Returns what the shop's link should collect for the exchanges of an order's purchase, or `undefined` if staff must. */
export async function loadDifference(market: BazaarClient, number: number): Promise<Difference | undefined> {
  const found = await market.purchase(number);
  if (found.kind !== "found") return undefined;
  const { orders, balance, payments } = found.purchase;
  const first = await loadOrder(market, orders[0] ?? number);
  // A payment for the difference finds its purchase by the first reference.
  if (first?.reference === undefined || balance.unverified) return undefined;
  // The buyer also owes what was refunded by mistake, but the shop asks for no more than the exchanges cost.
  const differences = sum(
    payments.slice(1).map((one) => (one.paid === "unpaid" ? (one.unpaidMinor ?? 0) : 0)),
  );
  const unpaidMinor = Math.min(balance.owedBy === "buyer" ? (balance.amountMinor ?? 0) : 0, differences);
  return { first, unpaidMinor, dueMinor: Math.max(0, unpaidMinor - (await sumPendingDebits(first))) };
}
