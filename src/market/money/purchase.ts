/**
 * A *purchase* is an order with all its exchanges. Its outcomes are recorded on each of its orders, so one order's
 * history tells whether its refunds are confirmed.
 */
import type { OrderNumber } from "../../lib/units.ts";
import { eventsOfKind } from "../tables/order-events.ts";
import type { OrderState } from "../tables/rows.ts";
import { refundSteps } from "./order-amounts.ts";
import { currentReference, movementsOf, uncollectedAmount } from "./order-payment.ts";
import { withAllocations } from "./refund-breakdown.ts";

export const purchaseOrdersMax = 200;

/** How many orders of other purchases are named as sharing a payment. */
export const sharersMax = 20;

export const linkedOrders = ({ order, returns = [] }: OrderState): readonly OrderNumber[] =>
  [order.details?.exchange?.of, ...returns.map(({ exchangedFor }) => exchangedFor)].filter(
    (number) => number !== undefined,
  );

export const parentOf = (states: readonly OrderState[], { order }: OrderState): OrderState | undefined =>
  states.find((other) => other.order.number === order.details?.exchange?.of);

export const numbersOf = (states: readonly OrderState[]): readonly OrderNumber[] =>
  states.map(({ order }) => order.number);

export const referencesOf = (states: readonly OrderState[]): readonly string[] => [
  ...new Set(states.flatMap((state) => currentReference(state) ?? [])),
];

export interface PurchaseOrders {
  /** Oldest first. */
  readonly states: readonly OrderState[];
  /** Orders that a restore has dropped, or that exceed the limit. */
  readonly missingOrders: readonly OrderNumber[];
  /** Digests of former payments from which no program can have paid this purchase's refunds, because they were shared. */
  readonly blockedPayments?: readonly number[];
}

/** Follows the exchanges of an order in both directions. It yields each number, and is given that order. */
function* walkPurchase(named: OrderNumber): Generator<OrderNumber, PurchaseOrders, OrderState | undefined> {
  const states: OrderState[] = [];
  const missingOrders: OrderNumber[] = [];
  const linked = new Set([named]);
  for (const number of linked) {
    const state = states.length < purchaseOrdersMax ? yield number : undefined;
    if (state === undefined) missingOrders.push(number);
    else {
      states.push(state);
      for (const other of linkedOrders(state)) linked.add(other);
    }
  }
  return { states: states.sort((a, b) => a.order.number - b.order.number), missingOrders };
}

/** Reads the purchase of an order from a store. */
export async function collectPurchase(
  named: OrderNumber,
  read: (number: OrderNumber) => Promise<OrderState | undefined>,
): Promise<PurchaseOrders> {
  const walk = walkPurchase(named);
  let step = walk.next();
  while (!step.done) step = walk.next(await read(step.value));
  return step.value;
}

/** Like `collectPurchase`, for orders that are already in memory. */
export function gatherPurchase(
  named: OrderNumber,
  read: (number: OrderNumber) => OrderState | undefined,
): PurchaseOrders {
  const walk = walkPurchase(named);
  let step = walk.next();
  while (!step.done) step = walk.next(read(step.value));
  return step.value;
}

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

/** The references that corrections have removed. */
export function formerReferencesOf(states: readonly OrderState[]): readonly string[] {
  const current = referencesOf(states);
  return referencesOf(statesBeforeStatements(states).flat()).filter((id) => !current.includes(id));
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

/** Grows with each change of the purchase's money, and with each outcome. */
export const purchaseVersion = (states: readonly OrderState[]): number =>
  Math.max(states[0]?.order.position ?? 0, lastMoneyChange(states), latestOutcome(states)?.position ?? 0);

/** What reversed refunds have left unpaid. */
export const owedAmount = (state: OrderState): number =>
  withAllocations(state.order, refundSteps(state)).at(-1)?.allocation.owedMinor ?? 0;

/** Whether the order's own history leaves money open. Every purchase that needs staff has such an order. */
export function isUnsettled(state: OrderState): boolean {
  if (state.order.side !== "buy") return false;
  const last = latestOutcome([state]);
  if (last === undefined) return lastMoneyChange([state]) > 0 || uncollectedAmount(state) > 0;
  return !last.current || last.outcome !== "settled" || owedAmount(state) > 0 || uncollectedAmount(state) > 0;
}
