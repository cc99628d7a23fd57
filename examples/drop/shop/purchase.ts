/**
 * The money of a purchase: an order, and the orders for which it was exchanged. The market says what the shop may keep,
 * and Stripe says what the shop has received. Refunding the excess pays each refund once, however often a change is
 * handled.
 */
import type { BazaarClient, Order } from "bazaar";
import type Stripe from "stripe";
import { refund, refundsOf, sumOf } from "./refunds.ts";
import { isPermanentError, stripe } from "./stripe.ts";

/** What the first order's metadata says about a payment for an exchange. */
export const differenceNotes = {
  pending: "pending for an exchange",
  paid: "paid for an exchange",
  failed: "failed for an exchange",
} as const;

/** The state of a completed session's payment. A bank debit is pending for days. */
export function stateOf({ status }: Stripe.PaymentIntent): keyof typeof differenceNotes {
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
  /** What the shop has received beyond what it may keep. It is negative if the payment for an exchange has not arrived. */
  readonly excessMinor: number;
  /** What the buyer has yet to pay, beyond the payments that are pending. */
  readonly dueMinor: number;
}

async function readOrder(market: BazaarClient, number: number): Promise<Order> {
  const found = await market.orderByNumber(number);
  if (found.kind === "missing") throw new Error(`The market has no order ${number}.`);
  return found.order;
}

/** The bank has paid these refunds, and Stripe does not list them among a payment's refunds. */
const chargebacksMinor = ({ refunds = [] }: Order): number =>
  refunds
    .filter(({ reference = "", reversedAt }) => /^d[pu]_/.test(reference) && reversedAt === undefined)
    .reduce((sum, { refundMinor }) => sum + refundMinor, 0);

/**
 * The credit of an exchange counts as refunded in the old order, and as paid in the new one. Returns `undefined` if a
 * restore has dropped the new one.
 */
async function keptMinor(market: BazaarClient, order: Order): Promise<number | undefined> {
  let kept = order.grandTotalMinor - order.refundedMinor + chargebacksMinor(order);
  for (const { exchangedFor } of order.returns) {
    if (exchangedFor === undefined) continue;
    const found = await market.orderByNumber(exchangedFor);
    const ofExchange = found.kind === "missing" ? undefined : await keptMinor(market, found.order);
    if (ofExchange === undefined) return undefined;
    kept += ofExchange;
  }
  return kept;
}

/** The order's reference names the first payment, and keys of its metadata name those of exchanges. */
async function paymentsOf({ reference = "", metadata = {} }: Order): Promise<Payment[]> {
  const payments: Payment[] = [];
  for (const id of new Set([...Object.keys(metadata), reference])) {
    if (!id.startsWith("pi_")) continue;
    const intent = await stripe.paymentIntents.retrieve(id);
    // Buyers can write the metadata of their holds, so the payment itself must say that it belongs here.
    if (id !== reference && intent.metadata.differenceOf !== reference) continue;
    const refunds = await refundsOf(id);
    payments.push({
      id,
      leftMinor: intent.amount_received - sumOf(refunds),
      pendingMinor: stateOf(intent) === "pending" ? intent.amount : 0,
      refunds: refunds.length,
    });
  }
  return payments;
}

/** Reads an order's purchase. Returns `undefined` if the payments are unknown, as for a manual order or an erased customer. */
export async function purchaseOf(market: BazaarClient, number: number): Promise<Purchase | undefined> {
  let first = await readOrder(market, number);
  while (first.exchange !== undefined) first = await readOrder(market, first.exchange.of);
  if (!/^(pi|cs)_/.test(first.reference ?? "")) return undefined;
  try {
    const payments = await paymentsOf(first);
    const paidMinor = payments.reduce((sum, { leftMinor }) => sum + leftMinor, 0);
    const kept = await keptMinor(market, first);
    if (kept === undefined) return undefined;
    const pendingMinor = payments.reduce((sum, payment) => sum + payment.pendingMinor, 0);
    const dueMinor = Math.max(0, kept - paidMinor - pendingMinor);
    return { first, payments, excessMinor: paidMinor - kept, dueMinor };
  } catch (error) {
    if (!isPermanentError(error)) throw error;
    return undefined;
  }
}

/** Refunds the excess. It must not run concurrently for one purchase, so only the change feed's consumer calls it. */
export async function refundExcess({ payments, excessMinor }: Purchase, cause: string): Promise<void> {
  let due = excessMinor;
  for (const { id, leftMinor, refunds } of payments) {
    const amount = Math.min(due, leftMinor);
    if (amount <= 0) continue;
    await refund(id, amount, refunds, cause);
    due -= amount;
  }
}
