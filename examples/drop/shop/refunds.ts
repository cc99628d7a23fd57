/**
 * Logs refunds, and refunds the payments that bought no order. If such a refund is refused or fails, it is logged for a
 * person to handle, and the shop carries on.
 */
import type Stripe from "stripe";
import { formatMoney } from "./currency.ts";
import { isPermanentError, stripe } from "./stripe.ts";

export type RefundOutcome = "refunded" | "refund-pending" | "refund-failed";

/** Lists the refunds of a payment, newest first. */
export const listRefunds = (payment: string): Promise<Stripe.Refund[]> =>
  stripe.refunds.list({ payment_intent: payment, limit: 100 }).autoPagingToArray({ limit: 10_000 });

/** Sums the amounts of refunds. Failed refunds are included, because a person is asked to pay those by hand. */
export const sumRefundAmounts = (refunds: readonly Stripe.Refund[]): number =>
  refunds.reduce((sum, { amount }) => sum + amount, 0);

export function refundOutcome({ status }: Stripe.Refund): RefundOutcome {
  if (status === "succeeded") return "refunded";
  return status === "failed" || status === "canceled" ? "refund-failed" : "refund-pending";
}

/** Logs a refund, and returns its outcome. Replace the logging with your own bookkeeping and alerting. */
export function reportRefund(made: Stripe.Refund, cause: string): RefundOutcome {
  const outcome = refundOutcome(made);
  const what = `${cause} (${formatMoney(made.amount, made.currency)})`;
  if (outcome === "refund-failed")
    console.error(
      `check ${made.payment_intent} by hand, because its refund failed: ${what}: ${made.failure_reason ?? made.status}`,
    );
  else console.log(`${outcome} ${made.payment_intent}: ${what}`);
  return outcome;
}

/**
 * Refunds `amount` of a Stripe payment. The key only guards against duplicating a request that is still in flight,
 * because Stripe may forget it after a day.
 */
export async function refund(
  payment: string,
  amount: number,
  idempotencyKey: string,
  cause: string,
): Promise<RefundOutcome> {
  try {
    return reportRefund(
      await stripe.refunds.create({ payment_intent: payment, amount }, { idempotencyKey }),
      cause,
    );
  } catch (error) {
    if (!isPermanentError(error)) throw error;
    console.error(`refund ${payment} by hand: ${cause} (${amount} minor units): ${error.message}`);
    return "refund-failed";
  }
}
