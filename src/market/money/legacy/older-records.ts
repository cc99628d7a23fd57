/** Reads the kinds of records that only release 2.0 and earlier ones wrote, as those releases read them. */

import type { OrderNumber, Position } from "../../../lib/units.ts";
import { eventsOfKind } from "../../tables/order-events.ts";
import type { OrderHistory, OrderState } from "../../tables/rows.ts";
import type { Metadata } from "../../values/metadata.ts";
import { sum } from "../allocation/line-shares.ts";
import { paidElsewhereTotal, type RefundStep, refundableAmount, refundSteps } from "../order-amounts.ts";
import { chargedAmount, paymentAmount, statedWay, uncollectedAmount } from "../order-payment.ts";

/** Nobody can correct a dropped order, so it shares the payment until staff say again how this order was paid. */
export const droppedSharerOf = (history: OrderHistory): OrderNumber | undefined =>
  eventsOfKind(history, "payment-changed").at(-1)?.droppedSharer;

/** The movements that were recorded by themselves. A change of method is left out, because it moves no money. */
export const movementsOf = (history: OrderHistory) =>
  eventsOfKind(history, "money-moved").filter(({ formerMethod }) => formerMethod === undefined);

/** 1 if a movement is booked among the money that came in, and -1 otherwise. A correction counts with what it takes back. */
export const bookedSign = (
  movement: Readonly<{ amountMinor: number; correction?: boolean | undefined }>,
): number => Math.sign(movement.correction ? -movement.amountMinor : movement.amountMinor);

export const movedAmount = (orders: readonly OrderHistory[]): number =>
  sum(orders.flatMap(movementsOf).map(({ amountMinor }) => amountMinor));

/** What the order's payment and its movements have brought in outside the provider. It is negative if more went out. */
export const receivedElsewhere = (history: OrderHistory): number =>
  (statedWay(history) === "elsewhere" ? paymentAmount(history) : 0) + movedAmount([history]);

/** The purchase's orders as they were just before a position. */
export function statesBefore(states: readonly OrderState[], position: number): readonly OrderState[] {
  const isEarlier = (row: { readonly position: number }): boolean => row.position < position;
  return states
    .filter(({ order }) => isEarlier(order))
    .map(({ order, cancellation, returns = [], events = [] }) => ({
      order,
      cancellation: cancellation && isEarlier(cancellation) ? cancellation : undefined,
      returns: returns.filter(isEarlier),
      events: events.filter(isEarlier),
    }));
}

/** Like `statesBefore`, but keeps later erasures, whose events alone say that an order had a payment's id. */
export const statesWithPaymentsBefore = (
  states: readonly OrderState[],
  position: number,
): readonly OrderState[] =>
  states.flatMap((state) =>
    statesBefore([state], position).map((earlier) => ({
      ...earlier,
      events:
        state.events?.filter((event) => event.position < position || event.kind === "payment-erased") ?? [],
    })),
  );

/** The purchase's orders as they were before each statement about a payment, oldest first. */
export function statesBeforeStatements(states: readonly OrderState[]): readonly (readonly OrderState[])[] {
  const statements = states.flatMap((state) => eventsOfKind(state, "payment-changed"));
  return [...new Set(statements.map(({ position }) => position))]
    .sort((a, b) => a - b)
    .map((position) => statesBefore(states, position));
}

const newest = <Row extends { readonly position: number }>(rows: readonly Row[]): Row | undefined =>
  rows.toSorted((a, b) => a.position - b.position).at(-1);

/** The position of the last refund, exchange, movement or correction, or 0 if there is none. */
export const lastMoneyChange = (states: readonly OrderState[]): number =>
  newest(
    states.flatMap((state) => [
      ...refundSteps(state),
      ...eventsOfKind(state, "payment-changed"),
      ...movementsOf(state),
    ]),
  )?.position ?? 0;

export const lastSettlementByHand = (states: readonly OrderState[]) =>
  newest(states.flatMap((state) => eventsOfKind(state, "purchase-settled")));

/** A program's last outcome, or the last settlement by hand if that is newer. It is `current` until money changes. */
export function latestOutcome(states: readonly OrderState[]) {
  const recorded = states.flatMap((state) => eventsOfKind(state, "payout-recorded"));
  const last = newest([...recorded, ...states.flatMap((state) => eventsOfKind(state, "purchase-settled"))]);
  if (last === undefined) return undefined;
  const { at, position, failedMinor } = last;
  const byHand = last.kind === "purchase-settled";
  const {
    outcome,
    cause: reason,
    amountMinor,
  } = byHand ? ({ outcome: "settled", cause: undefined, amountMinor: 0 } as const) : last;
  return {
    outcome,
    reason,
    amountMinor,
    failedMinor,
    transferKey: recorded.find((event) => event.position === position && event.texts)?.texts?.transferKey,
    at,
    position,
    byHand,
    current: position > lastMoneyChange(states),
  };
}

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

/** Whether a patch changed only the key `payout`. Older rules let such a patch pass `ifRevision`. */
export function isPayoutNote(state: OrderState, position: Position): boolean {
  const patches = eventsOfKind(state, "order-changed");
  const index = patches.findIndex((patch) => patch.position === position);
  if (index === -1) return false;
  const [before, after] = [patches[index - 1]?.texts ?? state.order.details, patches[index]?.texts];
  const keysNotIn = (some: Metadata = [], others: Metadata = []): string[] =>
    some.flatMap(({ key, value }) => (others.some((it) => it.key === key && it.value === value) ? [] : key));
  const keys = [
    ...keysNotIn(before?.metadata, after?.metadata),
    ...keysNotIn(after?.metadata, before?.metadata),
  ];
  return keys.length > 0 && keys.every((key) => key === "payout");
}
