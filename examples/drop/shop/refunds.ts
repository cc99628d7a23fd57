/** Makes refunds at Stripe. A refund that is refused or fails is reported to a person, and blocks nothing else. */
import type Stripe from "stripe";
import { formatMoney } from "./currency.ts";
import { isPermanentError, stripe } from "./stripe.ts";

export type RefundOutcome = "refunded" | "refund-pending" | "refund-failed";

/** Lists the refunds of a payment, newest first. */
export const refundsOf = (payment: string): Promise<Stripe.Refund[]> =>
  stripe.refunds.list({ payment_intent: payment, limit: 100 }).autoPagingToArray({ limit: 10_000 });

/** Failed refunds count, because a person pays those in another way. */
export const sumOf = (refunds: readonly Stripe.Refund[]): number =>
  refunds.reduce((sum, { amount }) => sum + amount, 0);

export function outcomeOf({ status }: Stripe.Refund): RefundOutcome {
  if (status === "succeeded") return "refunded";
  return status === "failed" || status === "canceled" ? "refund-failed" : "refund-pending";
}

/** A placeholder for your bookkeeping and alerting. */
export function report(made: Stripe.Refund, cause: string): RefundOutcome {
  const outcome = outcomeOf(made);
  const what = `${cause} (${formatMoney(made.amount, made.currency)})`;
  if (outcome === "refund-failed")
    console.error(`refund ${made.payment_intent} by hand: ${what}: ${made.failure_reason ?? made.status}`);
  else console.log(`${outcome} ${made.payment_intent}: ${what}`);
  return outcome;
}

/**
 * `earlier` is the number of the payment's refunds from which the caller has computed the amount. The idempotency key only
 * guards against a request that is still on its way: Stripe may forget it after a day.
 */
export async function refund(
  payment: string,
  amount: number,
  earlier: number,
  cause: string,
): Promise<RefundOutcome> {
  const idempotencyKey = `refund-${payment}-${earlier}-${amount}`;
  try {
    return report(
      await stripe.refunds.create({ payment_intent: payment, amount }, { idempotencyKey }),
      cause,
    );
  } catch (error) {
    if (!isPermanentError(error)) throw error;
    console.error(`refund ${payment} by hand: ${cause} (${amount} minor units): ${error.message}`);
    return "refund-failed";
  }
}
