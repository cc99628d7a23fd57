/** The figures of a purchase that a payout program compares with the provider's. balance.ts says who owes whom. */
import { present } from "../../lib/assert.ts";
import { eventsOfKind } from "../tables/order-events.ts";
import type { OrderState } from "../tables/rows.ts";
import { sum } from "./allocation/line-shares.ts";
import { paidElsewhereTotal, type RefundStep, refundableAmount, refundSteps } from "./order-amounts.ts";
import {
  chargedAmount,
  movedAmount,
  movementsOf,
  paymentAmount,
  receivedElsewhere,
  statedWay,
  uncollectedAmount,
} from "./order-payment.ts";
import { lastSettlementByHand, statesBefore } from "./purchase.ts";

/** An exchange's credit is not payable, because it pays for the new order. */
export const isPayable = (step: RefundStep): boolean =>
  !step.isPaidElsewhere && step.exchangedFor === undefined;

/** What an exchange for something cheaper gives back, unless that was paid elsewhere. */
export const payableDifference = (state: OrderState): number =>
  statedWay(state) === "elsewhere" ? 0 : Math.max(0, -chargedAmount(state));

/** The refunds and negative differences that are not marked as paid elsewhere. */
function creditedAmount(states: readonly OrderState[]): number {
  const refunds = states.flatMap(refundSteps).filter(isPayable);
  return sum(refunds.map(({ refundMinor }) => refundMinor)) + sum(states.map(payableDifference));
}

/** What is credited to the buyer, less what they have set off by paying less than was charged. */
export function payableAmount(states: readonly OrderState[]): number {
  const setOff = states.some((state) => movementsOf(state).length > 0)
    ? sum(states.map(uncollectedAmount)) - movedAmount(states)
    : sum(states.map((state) => chargedAmount(state) - paymentAmount(state)));
  return Math.max(0, creditedAmount(states) - setOff);
}

/** What the provider should hold. An exchange's credit counts as refunded in the old order, and as paid in the new one. */
export const providerBalance = (states: readonly OrderState[]): number =>
  sum(states.map((state) => refundableAmount(state) + paidElsewhereTotal(state))) -
  sum(states.map(receivedElsewhere));

/** What has become payable since the last settlement by hand, which left nothing to set off, and is not paid out. */
export function newlyPayableAmount(states: readonly OrderState[]): number {
  const { position } = present(lastSettlementByHand(states), "a settlement");
  const settled = statesBefore(states, position);
  const paidOutMinor = Math.max(0, movedAmount(settled) - movedAmount(states));
  return Math.max(0, creditedAmount(states) - creditedAmount(settled) - paidOutMinor);
}

/** What was payable when a program last compared the books, if they agreed and the payments are still the same. */
export function confirmedAmount(states: readonly OrderState[]): number | undefined {
  const compared = states
    .flatMap((state) => eventsOfKind(state, "payout-recorded"))
    .filter(({ cause }) => cause !== "transferring")
    .sort((a, b) => a.position - b.position)
    .findLast(({ outcome, amountMinor }) => outcome !== "unknown" || amountMinor > 0);
  if (compared?.outcome !== "settled") return undefined;
  const hasNewPayment = states
    .filter((state) => chargedAmount(state) > 0)
    .flatMap((state) => [state.order, ...eventsOfKind(state, "payment-changed")])
    .some(({ position }) => position > compared.position);
  const amount = payableAmount(statesBefore(states, compared.position));
  return hasNewPayment || amount > payableAmount(states) ? undefined : amount;
}

export const wasEverPayable = (states: readonly OrderState[]): boolean =>
  creditedAmount(states) > 0 || states.flatMap(refundSteps).some(({ kind }) => kind === "reversal");
