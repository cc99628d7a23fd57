/**
 * Describes the cash book's row for a command of release 2.0 or an earlier one, so that closed days stay as they were. A
 * row depends only on the records up to its command.
 */
import { present } from "../../../lib/assert.ts";
import { eventsOfKind } from "../../tables/order-events.ts";
import type { OrderState } from "../../tables/rows.ts";
import { type RefundStep, refundSteps } from "../order-amounts.ts";
import { linkedOrders, numbersOf } from "../purchase.ts";
import { type Balance, balanceOf } from "./inferred-balance.ts";
import { movedAmount, receivedElsewhere, statesBefore, statesWithPaymentsBefore } from "./older-records.ts";

/** Whether only an older release can have recorded this change. */
export const isOlderCashChange = (change: { readonly kind: string }): boolean =>
  ["money-moved", "refund-reversed", "payment-changed", "refund-corrected"].includes(change.kind) &&
  !("book" in change || "keepsMethod" in change);

interface OlderCashRow {
  readonly kind: "payment" | "installment" | "refund" | "correction";
  /** The texts of the refund, which have a chargeback's reference. */
  readonly texts?: RefundStep["texts"];
}

function refundRow(after: OrderState, position: number, hasMethod: boolean): OlderCashRow {
  const steps = refundSteps(after);
  const own = steps.filter((step) => step.position === position);
  const earlierId = own.find(({ kind }) => kind === "reversal")?.refundId ?? own[0]?.corrects;
  const earlier = steps.find(({ refundId }) => refundId === earlierId);
  const texts = [...own, earlier].find((step) => step?.isPaidElsewhere && step.texts)?.texts;
  // With a method, a refund that was meant for the provider is being handed over now.
  const isCorrection = hasMethod ? earlier?.isPaidElsewhere : earlier !== undefined;
  return { kind: isCorrection ? "correction" : "refund", texts };
}

/** It is negative if an exchange's difference was handed back. */
const statedElsewhere = (state: OrderState | undefined): number =>
  state === undefined ? 0 : receivedElsewhere(state) - movedAmount([state]);

/** Describes the command at `position`, which has moved money in this order. `hasMethod` says if it named a method. */
export function olderCashRow(state: OrderState, position: number, hasMethod: boolean): OlderCashRow {
  const [before] = statesBefore([state], position);
  const after = present(statesBefore([state], position + 1)[0], "the changed order");
  const moved = eventsOfKind(state, "money-moved").find((event) => event.position === position);
  if (moved !== undefined) {
    const { amountMinor, correction, formerMethod } = moved;
    if (correction ?? formerMethod) return { kind: "correction" };
    const isFirst = receivedElsewhere(after) <= amountMinor;
    return { kind: amountMinor < 0 ? "refund" : isFirst ? "payment" : "installment" };
  }
  const [beforeMinor, afterMinor] = [statedElsewhere(before), statedElsewhere(after)];
  if (beforeMinor === afterMinor) return refundRow(after, position, hasMethod);
  if (beforeMinor === 0) return { kind: afterMinor > 0 ? "payment" : "refund" };
  return { kind: beforeMinor > 0 && afterMinor > beforeMinor ? "installment" : "correction" };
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
