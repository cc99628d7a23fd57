/** The exports of `bazaar/stripe` and `bazaar-client/stripe`: the payout program's adapter for Stripe (docs/build/payouts.md). */
import type { PaymentProvider, ProviderPayment, ProviderRefund } from "./payout-types.ts";
import type { StripeClient, StripeDispute, StripeError, StripeRefund } from "./stripe-types.ts";

/** Stripe counts ISK and UGX in hundredths, and MGA in whole units. Bazaar does the opposite. */
const mismatchedUnitCurrencies = ["ISK", "UGX", "MGA"];
const eventTypes = ["refund.created", "refund.updated", "refund.failed"];
/** An event may be listed after a newer one, so each listing goes back this far before the newest known event. */
const eventOverlapSeconds = 600;

function stateOf({ status }: StripeRefund): ProviderRefund["state"] {
  if (status === "succeeded") return "done";
  return status === "failed" || status === "canceled" ? "failed" : "pending";
}

/** An inquiry, whose status begins with `warning_`, has taken no money. Neither has a dispute that Stripe has blocked. */
function allowsRefund(dispute: StripeDispute): boolean {
  const { status, payment_method_details: details, balance_transactions: taken } = dispute;
  if (status === "won" || status === "warning_closed") return true;
  const isBlocked = status === "prevented" && details?.card?.case_type === "block" && taken.length === 0;
  return (isBlocked || status.startsWith("warning_")) && dispute.is_charge_refundable;
}

async function readPayment(stripe: StripeClient, id: string, currency: string): Promise<ProviderPayment[]> {
  const intent = await stripe.paymentIntents.retrieve(id).catch((error: StripeError) => {
    if (error.code !== "resource_missing") throw error;
  });
  if (intent?.currency !== currency.toLowerCase()) return [];
  if (mismatchedUnitCurrencies.includes(currency))
    throw new Error(`Stripe and Bazaar count ${currency} in different units. Use an adapter that converts.`);
  if (intent.amount_received === 0) return [{ id, receivedMinor: 0, refunds: [] }];
  // Before API version 2025-03-31, a partial capture releases the rest as a Refund, which gives nothing back.
  const rest = intent.amount - intent.amount_received;
  const expand = rest > 0 ? ["data.balance_transaction"] : [];
  const refunds: ProviderRefund[] = [];
  for await (const one of stripe.refunds.list({ payment_intent: id, limit: 100, expand })) {
    const [state, key, booked] = [stateOf(one), one.metadata?.bazaar_key, one.balance_transaction];
    if (!booked && !key && state !== "failed" && one.amount === rest)
      throw new Error(`Stripe does not show yet whether ${one.id} is a refund or a capture's released rest.`);
    if (typeof booked !== "object" || booked?.reporting_category !== "partial_capture_reversal")
      refunds.unshift({ id: one.id, amountMinor: one.amount, state, ...(key && { key }) });
  }
  return [{ id, receivedMinor: intent.amount_received, refunds }];
}

/** Connects `payOut` and `runPayouts` to Stripe. `stripe` is your own instance of the `stripe` package. */
export function stripeProvider(stripe: StripeClient): Required<PaymentProvider> {
  let [seenEvents, sinceSeconds] = [new Set<string>(), 0];
  return {
    async payments({ references, currency, payments: charges }) {
      const payments: ProviderPayment[] = [];
      for (const id of references) {
        if (id.startsWith("pi_")) payments.push(...(await readPayment(stripe, id, currency)));
        // A checkout that cost nothing has no payment, so its order names the session.
        else if (id.startsWith("cs_") && charges.find((one) => one.reference === id)?.amountMinor === 0)
          payments.push({ id, receivedMinor: 0, refunds: [] });
      }
      return payments;
    },
    async refund(payment_intent, amount, idempotencyKey) {
      // After a chargeback, a refund would pay the buyer twice.
      for await (const dispute of stripe.disputes.list({ payment_intent }))
        if (!allowsRefund(dispute)) return "refused";
      const params = { payment_intent, amount, metadata: { bazaar_key: idempotencyKey } };
      // A retry by the package could be refused while its first request is still on its way.
      const options = { idempotencyKey, maxNetworkRetries: 0 };
      return await stripe.refunds.create(params, options).catch((error: StripeError) => {
        // These are 400, 402 and 404, without rate limits and conflicts of keys.
        if (error.type === "StripeInvalidRequestError" || error.type === "StripeCardError") return "refused";
        throw error;
      });
    },
    /** The first call covers the 30 days for which Stripe lists events. */
    async changedPayments() {
      const [listed, changed] = [new Set<string>(), new Set<string>()];
      let gte = sinceSeconds;
      for await (const event of stripe.events.list({ types: eventTypes, limit: 100, created: { gte } })) {
        const { payment_intent: payment, status, metadata } = event.data.object as StripeRefund;
        listed.add(event.id);
        gte = Math.max(gte, event.created - eventOverlapSeconds);
        // The program follows its own refunds until they succeed.
        const isKnown = seenEvents.has(event.id) || (metadata?.bazaar_key && status === "succeeded");
        if (!isKnown && typeof payment === "string") changed.add(payment);
      }
      [seenEvents, sinceSeconds] = [listed, gte];
      return [...changed];
    },
  };
}
