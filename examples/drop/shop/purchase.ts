/**
 * Reconciles the money of a purchase: an original order, plus any orders for which it was exchanged. The market's
 * records say how much the shop may keep, and Stripe's say how much it has received. Refunding only the difference pays
 * each refund once, however often the same change is handled.
 */
import type { BazaarClient, Order } from "bazaar";
import type Stripe from "stripe";
import { listRefunds, refund, sumRefundAmounts } from "./refunds.ts";
import { isPermanentError, stripe } from "./stripe.ts";

/** The texts that record the state of an exchange's payment in the original order's metadata. */
export const exchangePaymentNotes = {
  pending: "pending for an exchange",
  paid: "paid for an exchange",
  failed: "failed for an exchange",
} as const;

/**
 * Classifies the payment of a completed Checkout session as paid, failed or pending. A bank debit is pending for days.
 */
export function paymentState({ status }: Stripe.PaymentIntent): keyof typeof exchangePaymentNotes {
  if (status === "succeeded") return "paid";
  return status === "requires_payment_method" || status === "canceled" ? "failed" : "pending";
}

interface Payment {
  readonly id: string;
  readonly leftMinor: number;
  readonly pendingMinor: number;
  readonly refunds: number;
}

export interface Purchase {
  readonly first: Order;
  readonly payments: readonly Payment[];
  /**
   * The amount received minus the amount that the shop may keep. It is negative while the payment for an exchange is
   * outstanding.
   */
  readonly excessMinor: number;
  /** The amount that the buyer still owes, not counting payments that are already pending. */
  readonly dueMinor: number;
}

async function readOrder(market: BazaarClient, number: number): Promise<Order> {
  const found = await market.orderByNumber(number);
  if (found.kind === "missing") throw new Error(`The market has no order ${number}.`);
  return found.order;
}

/**
 * Sums an order's chargebacks. The market records them as refunds, but Stripe does not list them among a payment's
 * refunds.
 */
const chargebacksMinor = ({ refunds = [] }: Order): number =>
  refunds
    .filter(({ reference = "", reversedAt }) => /^d[pu]_/.test(reference) && reversedAt === undefined)
    .reduce((sum, { refundMinor }) => sum + refundMinor, 0);

/**
 * Returns how much the shop may keep for an order and for the orders that replaced it in exchanges. An exchange's
 * credit counts as refunded in the old order, and as paid in the new one. Returns `undefined` if a replacement order
 * was lost in a restore from backup.
 */
async function computeKeptMinor(market: BazaarClient, order: Order): Promise<number | undefined> {
  let kept = order.grandTotalMinor - order.refundedMinor + chargebacksMinor(order);
  for (const { exchangedFor } of order.returns) {
    if (exchangedFor === undefined) continue;
    const found = await market.orderByNumber(exchangedFor);
    const ofExchange = found.kind === "missing" ? undefined : await computeKeptMinor(market, found.order);
    if (ofExchange === undefined) return undefined;
    kept += ofExchange;
  }
  return kept;
}

/**
 * Loads an order's payments from Stripe. The id of the original payment is in the order's `reference`. The ids of extra
 * payments, made for exchanges, are keys of the order's `metadata`.
 */
async function loadPayments({ reference = "", metadata = {} }: Order): Promise<Payment[]> {
  const payments: Payment[] = [];
  for (const id of new Set([...Object.keys(metadata), reference])) {
    if (!id.startsWith("pi_")) continue;
    const intent = await stripe.paymentIntents.retrieve(id);
    // Buyers can put any payment id into their hold's metadata, so check at Stripe that the payment is for this order.
    if (id !== reference && intent.metadata.differenceOf !== reference) continue;
    const refunds = await listRefunds(id);
    payments.push({
      id,
      leftMinor: intent.amount_received - sumRefundAmounts(refunds),
      pendingMinor: paymentState(intent) === "pending" ? intent.amount : 0,
      refunds: refunds.length,
    });
  }
  return payments;
}

/**
 * Loads the purchase that an order belongs to. Returns `undefined` if its payments are unknown, as for a manual order
 * or an erased customer.
 */
export async function loadPurchase(market: BazaarClient, number: number): Promise<Purchase | undefined> {
  let first = await readOrder(market, number);
  while (first.exchange !== undefined) first = await readOrder(market, first.exchange.of);
  if (!/^(pi|cs)_/.test(first.reference ?? "")) return undefined;
  try {
    const payments = await loadPayments(first);
    const paidMinor = payments.reduce((sum, { leftMinor }) => sum + leftMinor, 0);
    const kept = await computeKeptMinor(market, first);
    if (kept === undefined) return undefined;
    const pendingMinor = payments.reduce((sum, payment) => sum + payment.pendingMinor, 0);
    const dueMinor = Math.max(0, kept - paidMinor - pendingMinor);
    return { first, payments, excessMinor: paidMinor - kept, dueMinor };
  } catch (error) {
    if (!isPermanentError(error)) throw error;
    return undefined;
  }
}

/**
 * Refunds what the buyer has overpaid. It must not run concurrently for one purchase, so only the change feed's
 * consumer calls it.
 */
export async function refundExcess({ payments, excessMinor }: Purchase, cause: string): Promise<void> {
  let due = excessMinor;
  for (const { id, leftMinor, refunds } of payments) {
    const amount = Math.min(due, leftMinor);
    if (amount <= 0) continue;
    await refund(id, amount, refunds, cause);
    due -= amount;
  }
}
