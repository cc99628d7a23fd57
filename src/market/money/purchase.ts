/** A *purchase* is an order with all its exchanges. It has one book of money (book/book.ts). */
import type { OrderNumber } from "../../lib/units.ts";
import type { OrderEvent } from "../tables/order-events.ts";
import type { OrderState } from "../tables/rows.ts";
import { refundSteps } from "./order-amounts.ts";
import { uncollectedAmount } from "./order-payment.ts";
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

export interface PurchaseOrders {
  /** Oldest first. */
  readonly states: readonly OrderState[];
  /** Orders that a restore has dropped, or that exceed the limit. */
  readonly missingOrders: readonly OrderNumber[];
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

/** What reversed refunds have left unpaid. */
export const owedAmount = (state: OrderState): number =>
  withAllocations(state.order, refundSteps(state)).at(-1)?.allocation.owedMinor ?? 0;

/** The kinds of events that stores index as changes of money, beside refunds. */
export const moneyEventKinds: readonly OrderEvent["kind"][] = [
  "payment-changed",
  "book-changed",
  "book-copied",
  "money-moved",
  "payout-recorded",
];

/** Grows with each change of the purchase's charge or book. An older release's correction of a method did not count. */
export function purchaseVersion(states: readonly OrderState[]): number {
  const counts = (event: OrderEvent): boolean =>
    (moneyEventKinds.includes(event.kind) || event.kind === "purchase-settled") && !("formerMethod" in event);
  const changes = states.flatMap((state) => [...refundSteps(state), ...(state.events?.filter(counts) ?? [])]);
  return changes.reduce((most, { position }) => Math.max(most, position), states[0]?.order.position ?? 0);
}

/** Whether the order is more than a sale that was paid at once. Unless a payment is shared, every unsettled purchase has such an order. */
export const hasMoneyChanges = (state: OrderState): boolean =>
  state.order.side === "buy" &&
  (refundSteps(state).length > 0 ||
    uncollectedAmount(state) > 0 ||
    state.events?.some(({ kind }) => moneyEventKinds.includes(kind)) === true);
