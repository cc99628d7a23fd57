/** How an order was paid: what it was placed with, unless staff have said otherwise since. */
import { hash128 } from "../../lib/hash128.ts";
import type { BookChange } from "../tables/book-change.ts";
import { eventsOfKind, type OrderEvent, type PaymentWay } from "../tables/order-events.ts";
import type { OrderHistory } from "../tables/rows.ts";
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

type BookEvent = Extract<
  OrderEvent,
  { readonly kind: "payment-changed" | "book-changed" | "book-copied" }
> & {
  readonly book: BookChange;
};

export const bookEventsOf = ({ events = [] }: OrderHistory): readonly BookEvent[] =>
  events.filter((event): event is BookEvent => "book" in event);

/** The provider's ids that these orders have, unless they are erased. */
export function referencesByDigest(orders: readonly OrderHistory[]): ReadonlyMap<number, string> {
  const texts = orders.flatMap((history) => [
    history.order.reference,
    ...eventsOfKind(history, "payment-changed").map(({ texts }) => texts.reference),
    ...bookEventsOf(history).flatMap(({ texts }) => texts.references ?? []),
  ]);
  return new Map(texts.filter((text) => text !== undefined).map((text) => [referenceDigest(text), text]));
}

/** Whether staff have ever recorded this payment on the order, even if they have taken it back since. */
export function wasCorrectedTo(history: OrderHistory, reference: string): boolean {
  const rows = bookEventsOf(history).flatMap(({ book }) => book.movements ?? []);
  const named = referenceDigest(reference);
  return [...eventsOfKind(history, "payment-changed"), ...rows].some(({ digest }) => digest === named);
}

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
