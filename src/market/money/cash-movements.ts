/**
 * Derives the cash book's entries from an order's history. A *movement* is what one command has changed about the money
 * that bypassed the payment provider. It depends only on the records up to that command, so later commands leave it alone.
 */
import { present } from "../../lib/assert.ts";
import { type bookedMethods, eventsOfKind } from "../tables/order-events.ts";
import type { OrderState } from "../tables/rows.ts";
import { type Balance, balanceOf } from "./balance.ts";
import { paidElsewhereTotal, type RefundStep, refundSteps } from "./order-amounts.ts";
import { movedAmount, receivedElsewhere } from "./order-payment.ts";
import { linkedOrders, numbersOf, statesBefore, statesWithPaymentsBefore } from "./purchase.ts";

export const movementKinds = ["payment", "installment", "refund", "correction"] as const;

export interface CashMovement {
  readonly kind: (typeof movementKinds)[number];
  /** Positive if the shop got the money, and negative if the buyer did. It is never 0. */
  readonly amountMinor: number;
  /** The texts of the refund, which have a chargeback's reference. */
  readonly texts?: RefundStep["texts"];
  /** Set if the command only books the amount under another method. */
  readonly formerMethod?: (typeof bookedMethods)[number] | undefined;
}

/** It is negative if an exchange's difference was handed back. */
const statedElsewhere = (state: OrderState | undefined): number =>
  state === undefined ? 0 : receivedElsewhere(state) - movedAmount([state]);

function paymentMovement(beforeMinor: number, afterMinor: number): CashMovement {
  const amountMinor = afterMinor - beforeMinor;
  if (beforeMinor === 0) return { kind: amountMinor > 0 ? "payment" : "refund", amountMinor };
  return { kind: beforeMinor > 0 && amountMinor > 0 ? "installment" : "correction", amountMinor };
}

function refundMovement(
  after: OrderState,
  position: number,
  amountMinor: number,
  hasMethod: boolean,
): CashMovement {
  const steps = refundSteps(after);
  const own = steps.filter((step) => step.position === position);
  const earlierId = own.find(({ kind }) => kind === "reversal")?.refundId ?? own[0]?.corrects;
  const earlier = steps.find(({ refundId }) => refundId === earlierId);
  const texts = [...own, earlier].find((step) => step?.isPaidElsewhere && step.texts)?.texts;
  // With a method, a refund that was meant for the provider is being handed over now.
  const isCorrection = hasMethod ? earlier?.isPaidElsewhere : earlier !== undefined;
  return { kind: isCorrection ? "correction" : "refund", amountMinor, texts };
}

/** Returns the movement that the command at `position` made in this order, if any. `hasMethod` says if it named a method. */
export function movementAt(
  state: OrderState,
  position: number,
  hasMethod: boolean,
): CashMovement | undefined {
  if (state.order.side !== "buy") return undefined;
  const [before] = statesBefore([state], position);
  const after = present(statesBefore([state], position + 1)[0], "the changed order");
  const moved = eventsOfKind(state, "money-moved").find((event) => event.position === position);
  if (moved !== undefined) {
    const { amountMinor, correction, formerMethod } = moved;
    if (correction ?? formerMethod) return { kind: "correction", amountMinor, formerMethod };
    const isFirst = receivedElsewhere(after) <= amountMinor;
    return { kind: amountMinor < 0 ? "refund" : isFirst ? "payment" : "installment", amountMinor };
  }
  // Any other command changes either an order's payment or its refunds.
  const [paidBefore, paidAfter] = [statedElsewhere(before), statedElsewhere(after)];
  if (paidBefore !== paidAfter) return paymentMovement(paidBefore, paidAfter);
  const amountMinor = (before ? paidElsewhereTotal(before) : 0) - paidElsewhereTotal(after);
  return amountMinor === 0 ? undefined : refundMovement(after, position, amountMinor, hasMethod);
}

/**
 * Returns the balance that the settlement by hand at `position` ended. It ignores other purchases that name the same
 * payment, because a later change of theirs would alter a closed day.
 */
export function balanceBeforeSettlement(purchase: readonly OrderState[], position: number): Balance {
  const states = statesWithPaymentsBefore(purchase, position);
  const known = numbersOf(states);
  const missingOrders = states.flatMap(linkedOrders).filter((number) => !known.includes(number));
  return balanceOf({ states, missingOrders }, false);
}
