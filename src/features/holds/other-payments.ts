/**
 * A hold that has become an order can be confirmed again with another reference. That is certainly a second payment
 * only if both confirmations came with `ifExpired`. Any other may have named nothing, a basket or a checkout session.
 * The market then decides nothing, and reports the reference once in the feed, so that a person checks it.
 */
import { varint } from "../../lib/codec.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { change } from "../../market/changes/change.ts";
import { isFromBuyerOrStranger } from "../../market/changes/stranger.ts";
import { wasCorrectedTo } from "../../market/money/order-payment.ts";
import { asTransient, refusal } from "../../market/state/reply.ts";
import { loadOrderState, type Transaction } from "../../market/state/transaction.ts";
import { namesPayment, paymentDigest, paymentRefusalCause, refusedPaymentsMax } from "./payment-outcomes.ts";
import { holdWithPayment, storeHoldWithPayment } from "./refunds.ts";
import { keyedByHold, renderHoldChange } from "./replies.ts";
import { holdRules } from "./requests.ts";
import type { HoldRow } from "./tables.ts";

interface ReportedPayment {
  readonly reference: string;
  /** The hold's order, if the command has loaded it. */
  readonly order: OrderNumber | undefined;
}

export const paymentDoubted = keyedByHold(
  change({
    kind: "payment-doubted",
    code: 163,
    fields: { hold: holdWithPayment },
    personal: "hold",
    stockMovements: () => [],
    show(shown, renderer) {
      const { number, details } = renderHoldChange(shown, renderer);
      return { number, details: { ...details, reference: shown.hold.payment ?? "" } };
    },
  }),
);

export const otherPaymentRefusals = [
  refusal("too-many-payments", 160, {}),
  asTransient(refusal("payment-in-doubt", 163, { order: varint<OrderNumber>() })),
] as const;

/** Whether this payment decided the hold's outcome, or staff have since entered it on the hold's order. */
export function isPaymentOfHold(
  transaction: Transaction,
  hold: HoldRow,
  { reference, order }: ReportedPayment,
): boolean {
  const state = order !== undefined && order === hold.end?.order && loadOrderState(transaction, order);
  if (state && wasCorrectedTo(state, reference)) return true;
  const { payment, isSettled } = hold.marks ?? {};
  if (payment !== undefined) return payment === paymentDigest(hold, reference);
  // If no payment was recorded, the order's reference decides. Older rules assume that it was this payment.
  if (hold.end?.order === undefined || isSettled) return true;
  return (
    !holdRules.of(transaction.market).refusesOtherPayments ||
    reference === (state ? state.order : hold).reference
  );
}

/**
 * Answers a payment that may or may not have bought the order `number`. It is recorded only if the command has loaded
 * that order, which may name it. Otherwise the front-end sends the command again, with the order.
 */
export function doubtPayment(
  transaction: Transaction,
  hold: HoldRow,
  number: OrderNumber,
  { reference, order }: ReportedPayment,
) {
  const payment = paymentDigest(hold, reference);
  const { doubted = [] } = hold.marks ?? {};
  const isNew =
    holdRules.of(transaction.market).recordsDoubts &&
    order === number &&
    !isFromBuyerOrStranger(transaction) &&
    !doubted.includes(payment);
  if (isNew) {
    if (doubted.length >= refusedPaymentsMax) return { reason: "too-many-payments" } as const;
    const marks = { ...hold.marks, doubted: [...doubted, payment] };
    storeHoldWithPayment(transaction, paymentDoubted, { ...hold, marks }, reference);
  }
  return { reason: "payment-in-doubt", order: number } as const;
}

/** Answers a confirmation without `ifExpired` if its hold has become an order, and it names another payment. */
export function checkOtherPayment(
  transaction: Transaction,
  hold: HoldRow | undefined,
  { reference, order }: Partial<ReportedPayment>,
) {
  if (hold?.end?.order === undefined || !holdRules.of(transaction.market).recordsDoubts) return undefined;
  if (!namesPayment(transaction, hold, reference)) return undefined;
  const cause = paymentRefusalCause(hold, reference);
  if (cause !== undefined) return { reason: "refund-due", cause } as const;
  const payment = { reference, order };
  return isPaymentOfHold(transaction, hold, payment)
    ? undefined
    : doubtPayment(transaction, hold, hold.end.order, payment);
}
