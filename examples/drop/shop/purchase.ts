/** Finds the payments of a purchase (an order and its exchanges), and what the buyer has yet to pay for the exchanges. */
import type { BazaarClient, Order, ProviderPayment } from "bazaar";
import type Stripe from "stripe";
import { listRefunds, toProviderRefund } from "./refunds.ts";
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

interface Payment extends ProviderPayment {
  readonly pendingMinor: number;
}

export interface Difference {
  readonly first: Order;
  /** What has not arrived of the price differences of exchanges. */
  readonly unpaidMinor: number;
  /** The same, not counting payments that are already pending. */
  readonly dueMinor: number;
}

/** Loads the orders of the purchase that an order belongs to, oldest first. */
export async function loadOrders(market: BazaarClient, number: number): Promise<Order[]> {
  const found = await market.purchase(number);
  const numbers = found.kind === "found" ? found.purchase.orders : [];
  const results = await Promise.all(numbers.map((each) => market.orderByNumber(each)));
  return results.flatMap((result) => (result.kind === "found" ? result.order : []));
}

/**
 * Staff may have corrected the order's reference since a payment named it. This knows only the first and the current
 * one, so settle by hand if a difference was paid between two corrections.
 */
export const hasOrHadReference = (order: Order, id: string | undefined): boolean =>
  id !== undefined && (id === order.reference || id === order.originalReference);

/**
 * Loads a purchase's payments from Stripe: its orders' references, and the payments for exchanges, which are keys of
 * the first order's `metadata`. Returns `undefined` if they are unknown, as for a manual order or an erased customer.
 */
export async function loadPayments(
  orders: readonly Order[],
  references: readonly string[] = orders.flatMap(({ reference }) => reference ?? []),
): Promise<Payment[] | undefined> {
  const [first] = orders;
  // An order that staff have marked as paid elsewhere or unpaid has no reference, and needs none.
  const isKnown =
    first?.reference === undefined
      ? first?.paid === "elsewhere" || first?.paid === "unpaid"
      : /^(pi|cs)_/.test(first.reference);
  if (first === undefined || !isKnown) return undefined;
  const payments: Payment[] = [];
  try {
    for (const id of new Set([...references, ...Object.keys(first.metadata ?? {})])) {
      if (!id.startsWith("pi_")) continue;
      const intent = await stripe.paymentIntents.retrieve(id);
      // Buyers can put any payment id into their hold's metadata, so check at Stripe that the payment is for this order.
      if (!references.includes(id) && !hasOrHadReference(first, intent.metadata.differenceOf)) continue;
      const refunds = await listRefunds(id);
      payments.push({
        id,
        receivedMinor: intent.amount_received,
        refunds: refunds.map(toProviderRefund),
        pendingMinor: paymentState(intent) === "pending" ? intent.amount : 0,
      });
    }
    // Stripe has received nothing under any other reference.
    for (const id of new Set(references))
      if (!id.startsWith("pi_")) payments.push({ id, receivedMinor: 0, refunds: [], pendingMinor: 0 });
    return payments;
  } catch (error) {
    if (!isPermanentError(error)) throw error;
    return undefined;
  }
}

const sum = (amounts: readonly number[]): number => amounts.reduce((a, b) => a + b, 0);

/** Returns what the buyer owes for the exchanges of an order's purchase, or `undefined` if that is unknown. */
export async function loadDifference(market: BazaarClient, number: number): Promise<Difference | undefined> {
  const orders = await loadOrders(market, number);
  const [first, payments, found] = [orders[0], await loadPayments(orders), await market.purchase(number)];
  const balance = found.kind === "found" ? found.purchase.providerBalanceMinor : undefined;
  // A payment for the difference finds its purchase by the first reference. Without one, staff must collect it.
  if (first?.reference === undefined || payments === undefined || balance === undefined) return undefined;
  const refunded = sum(
    payments.flatMap(({ refunds }) => refunds.map((one) => (one.failed ? 0 : one.amountMinor))),
  );
  const lacking = balance + refunded - sum(payments.map(({ receivedMinor }) => receivedMinor));
  // Stripe also lacks what was refunded by mistake, but the shop asks for no more than the exchanges cost.
  const differences = sum(
    orders.map(({ exchange, paid }) =>
      paid === "elsewhere" ? 0 : Math.max(0, exchange?.differenceMinor ?? 0),
    ),
  );
  const paid = sum(payments.map((one) => (one.id === first.reference ? 0 : one.receivedMinor)));
  const unpaidMinor = Math.max(0, Math.min(lacking, differences - paid));
  return {
    first,
    unpaidMinor,
    dueMinor: Math.max(0, unpaidMinor - sum(payments.map((one) => one.pendingMinor))),
  };
}
