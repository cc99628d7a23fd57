/** How an order was paid: what it was placed with, unless staff have said otherwise since. */
import { hash128 } from "../../lib/hash128.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { eventsOfKind, type PaymentWay } from "../tables/order-events.ts";
import type { OrderHistory } from "../tables/rows.ts";
import { sum } from "./allocation/line-shares.ts";
import { grandTotal } from "./order-amounts.ts";

const encoder = new TextEncoder();

/** 53 bits of a reference's hash. They outlast an erasure, so that a payment of two purchases is still recognized. */
export function referenceDigest(reference: string): number {
  const [low, high] = hash128(encoder.encode(reference));
  return (high >>> 11) * 2 ** 32 + (low >>> 0);
}

const lastStatement = (history: OrderHistory, before = Number.POSITIVE_INFINITY) =>
  eventsOfKind(history, "payment-changed").findLast(({ position }) => position < before);

/** The order's reference after its last correction. */
export const currentReference = (history: OrderHistory): string | undefined =>
  (lastStatement(history)?.texts ?? history.order).reference;

/** The digest of the order's reference, even of an erased one: now, or just `before` a position. */
export function currentDigest(history: OrderHistory, before?: number): number | undefined {
  const [stated, { reference }] = [lastStatement(history, before), history.order];
  if (stated !== undefined) return stated.digest;
  return reference === undefined
    ? eventsOfKind(history, "payment-erased")[0]?.digest
    : referenceDigest(reference);
}

/** Whether the order has named its present payment without a break since before `position`. */
export const namesPaymentSince = (history: OrderHistory, position: number): boolean =>
  history.order.position < position &&
  eventsOfKind(history, "payment-changed").every(
    (event) => event.position < position || event.digest === currentDigest(history, position),
  );

/** Whether staff have ever named this payment as the order's, even if they have named another since. */
export const wasCorrectedTo = (history: OrderHistory, reference: string): boolean =>
  eventsOfKind(history, "payment-changed").some(({ digest }) => digest === referenceDigest(reference));

/** Nobody can correct a dropped order, so it shares the payment until staff say again how this order was paid. */
export const droppedSharerOf = (history: OrderHistory): OrderNumber | undefined =>
  lastStatement(history)?.droppedSharer;

/** Erasures under rules before version 13 left no trace, and do not count. */
export const isErased = (history: OrderHistory): boolean =>
  eventsOfKind(history, "payment-erased").length > 0;

/** What a request has said explicitly. */
export function statedWay(history: OrderHistory): PaymentWay | undefined {
  const [stated, { details }] = [lastStatement(history), history.order];
  if (stated !== undefined) return stated.paid;
  return details?.unpaid ? "unpaid" : details?.paidElsewhere && "elsewhere";
}

/** Like `statedWay`, but a reference counts as `provider` unless it is inherited. `parent` was exchanged for this order. */
export function paymentWay(history: OrderHistory, parent: OrderHistory | undefined): PaymentWay | undefined {
  const [stated, digest] = [statedWay(history), currentDigest(history)];
  if (stated !== undefined || lastStatement(history) !== undefined || digest === undefined) return stated;
  return parent && digest === currentDigest(parent, history.order.position) ? undefined : "provider";
}

/** The order's total, or an exchange's difference, which may be negative. */
export const chargedAmount = ({ order }: OrderHistory): number =>
  grandTotal(order) - (order.details?.exchange?.creditMinor ?? 0);

/** All that was paid for the order, if staff have stated it. It stands until they state another, or withdraw the payment. */
export const statedAmount = (history: OrderHistory): number | undefined =>
  eventsOfKind(history, "payment-changed").findLast(
    ({ paid, amountMinor }) => amountMinor !== undefined || paid === undefined || paid === "unpaid",
  )?.amountMinor;

/** The amount of the order's payment, whether it was made or not: the stated one, or else the charge. */
export const paymentAmount = (history: OrderHistory): number =>
  statedAmount(history) ?? chargedAmount(history);

/** The part of the charge that staff have recorded as not paid. Refunds may have been set off against it. */
export const uncollectedAmount = (history: OrderHistory): number =>
  chargedAmount(history) - (statedWay(history) === "unpaid" ? 0 : paymentAmount(history));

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

/**
 * The payment that replies show if movements are paying an order without a payment at the provider. Programs from before
 * movements would otherwise ask the buyer for that money again.
 */
export const paymentByMovements = (history: OrderHistory) =>
  movedAmount([history]) > 0 && uncollectedAmount(history) > 0 && statedWay(history) !== "provider"
    ? ({ paid: "elsewhere", amountMinor: receivedElsewhere(history) } as const)
    : undefined;

/** An order's `paid` and `paidMinor`. */
export const shownPayment = (history: OrderHistory) =>
  paymentByMovements(history) ?? { paid: statedWay(history), amountMinor: statedAmount(history) };
