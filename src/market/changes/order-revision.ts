/** An order's revision is the number of commands that have changed it. A request can name the one that its sender saw. */
import type { OrderEvent } from "../tables/order-events.ts";
import type { OrderHistory } from "../tables/rows.ts";

const raisesRevision = {
  "order-fulfilled": true,
  "fulfillment-cancelled": true,
  "tracking-changed": true,
  "order-refunded": true,
  "refund-reversed": true,
  "refund-corrected": true,
  "order-changed": true,
  "payment-changed": true,
  "payment-erased": true,
  "purchase-settled": true,
  "money-moved": true,
  "book-changed": true,
  // A program records these after each refund, which must not stop staff.
  "book-copied": false,
  "payout-recorded": false,
  // This event is a part of the cancellation, which counts.
  "cancellation-refunded": false,
} as const satisfies Record<OrderEvent["kind"], boolean>;

type CountedEvent = {
  [Kind in OrderEvent["kind"]]: (typeof raisesRevision)[Kind] extends true ? Kind : never;
}[OrderEvent["kind"]];
export type RevisionKind = CountedEvent | "units-returned" | "order-cancelled";

/** The changes that have raised the order's revision, oldest first. */
export function revisionsOf({ events = [], returns = [], cancellation }: OrderHistory) {
  return [
    ...events.filter(({ kind }) => raisesRevision[kind]),
    ...returns.map(({ position }) => ({ kind: "units-returned", position }) as const),
    ...(cancellation ? [{ kind: "order-cancelled", position: cancellation.position } as const] : []),
  ].sort((a, b) => a.position - b.position);
}

/** Undefined for an order that is as it was placed. */
export const revisionForApi = (history: OrderHistory): number | undefined =>
  (history.events ?? history.returns ?? history.cancellation) && (revisionsOf(history).length || undefined);
