/** Connects Bazaar's payouts to Stripe. It needs no other file of the example, so you can copy it alone. */
import type { BazaarClient, Order, PaymentProvider, ProviderPayment, Purchase } from "bazaar";
import type Stripe from "stripe";

type Payment = ProviderPayment & { readonly intent?: Stripe.PaymentIntent };

/** Returns an error by which Stripe refuses a request. Throws any other, because its outcome is unknown. */
function refusal(error: Error & { readonly type?: string }): Error {
  if (error.type === "StripeInvalidRequestError" || error.type === "StripeCardError") return error;
  throw error;
}

/** Stripe counts ISK and UGX in hundredths, and MGA in whole units. Bazaar does the opposite. */
const mismatchedUnitCurrencies = ["ISK", "UGX", "MGA"];

/** Whether a payment is in the order's currency. Throws if Stripe counts that currency in another unit. */
function isComparable({ intent }: Payment, { currency }: Order): boolean {
  if (intent === undefined) return true;
  if (mismatchedUnitCurrencies.includes(currency))
    throw new Error(`Stripe and Bazaar count ${currency} in different units. Convert the adapter's amounts.`);
  return intent.currency === currency.toLowerCase();
}

/** An inquiry, whose status begins with `warning_`, has taken no money. Neither has a dispute that Stripe has blocked. */
function allowsRefund(dispute: Stripe.Dispute): boolean {
  const { status, payment_method_details: details, balance_transactions: taken } = dispute;
  if (status === "won" || status === "warning_closed") return true;
  const isBlocked = status === "prevented" && details?.card?.case_type === "block" && taken.length === 0;
  return (isBlocked || status.startsWith("warning_")) && dispute.is_charge_refundable;
}

export function stripeProvider(stripe: Stripe, market: BazaarClient) {
  async function readPayment(id: string): Promise<Payment | undefined> {
    if (!id.startsWith("pi_")) return undefined;
    const intent = await stripe.paymentIntents.retrieve(id).catch(refusal);
    if (intent instanceof Error) return undefined;
    const refunds = [];
    // Before API version 2025-03-31, a partial capture releases the rest as a Refund, which gives nothing back.
    const rest = intent.amount - intent.amount_received;
    const expand = rest > 0 ? ["data.balance_transaction"] : [];
    for await (const one of stripe.refunds.list({ payment_intent: id, limit: 100, expand })) {
      const failed = one.status === "failed" || one.status === "canceled";
      const acknowledged = one.metadata?.acknowledged !== undefined;
      const booked = one.balance_transaction;
      // Only its balance transaction tells a refund of this amount from the release.
      if (!booked && !failed && one.amount === rest) return undefined;
      const isRelease =
        typeof booked === "object" && booked?.reporting_category === "partial_capture_reversal";
      refunds.push({ id: one.id, amountMinor: isRelease ? 0 : one.amount, failed, acknowledged });
    }
    return { id, receivedMinor: intent.amount_received, refunds, intent };
  }

  /** The example shop notes the payments for exchanges as keys of the first order's metadata. */
  async function readNotedPayments(first: Order, { references }: Purchase): Promise<Payment[]> {
    const { metadata = {}, reference, originalReference } = first;
    const noted = [];
    for (const id of Object.keys(metadata).filter((key) => !references.includes(key))) {
      const payment = await readPayment(id);
      // Buyers can set metadata too, so Stripe must confirm that the payment is for this order.
      const paidFor = payment?.intent?.metadata.differenceOf;
      if (paidFor && (paidFor === reference || paidFor === originalReference)) noted.push(payment);
    }
    return noted;
  }

  return {
    async payments(purchase: Purchase): Promise<Payment[] | undefined> {
      const [first] = purchase.orders;
      const found = first === undefined ? undefined : await market.orderByNumber(first);
      if (found?.kind !== "found") return undefined;
      const named = [];
      for (const id of purchase.references) {
        // A checkout that cost nothing has no payment, so its order names the session.
        const isFree =
          id.startsWith("cs_") && !purchase.payments?.find((one) => one.reference === id)?.amountMinor;
        const payment = isFree ? { id, receivedMinor: 0, refunds: [] } : await readPayment(id);
        if (payment === undefined) return undefined;
        named.push(payment);
      }
      const noted = await readNotedPayments(found.order, purchase);
      // A payment that a correction has removed counts in any currency, because its refunds may have reached the buyer.
      const isRemoved = ({ id }: Payment) =>
        purchase.formerReferences?.includes(id) && !purchase.payments?.some((one) => one.reference === id);
      const compared = [...named.filter((one) => !isRemoved(one)), ...noted];
      return compared.every((one) => isComparable(one, found.order)) ? [...named, ...noted] : undefined;
    },
    async refund(payment_intent: string, amount: number, idempotencyKey: string) {
      // After a chargeback, a refund would pay the buyer twice.
      const { data: disputes } = await stripe.disputes.list({ payment_intent });
      if (!disputes.every(allowsRefund)) return new Error("The payment is disputed.");
      return await stripe.refunds
        .create({ payment_intent, amount }, { idempotencyKey })
        .catch((error) =>
          error.type === "StripeIdempotencyError" ? ("key-in-use" as const) : refusal(error),
        );
    },
    acknowledge: (id: string) => stripe.refunds.update(id, { metadata: { acknowledged: "yes" } }),
  } satisfies PaymentProvider;
}
