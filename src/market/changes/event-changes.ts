/**
 * Declares how later events on an order, such as shipments and refunds (order-events.ts), are stored as changes and
 * shown in the change feed.
 */
import { eventFields, type OrderEvent, type RecordedEvent } from "../tables/order-events.ts";
import { withCommittedUnits } from "../tables/order-line.ts";
import { metadataForApi } from "../values/metadata.ts";
import { change, type JournalRow, type RenderedChange } from "./change.ts";
import { fulfillmentForApi, refundForApi } from "./shown-order.ts";

function renderEvent(name: string, number: number, fields: object): RenderedChange {
  return { number, details: `"${name}":${JSON.stringify({ number, ...fields })}` };
}

export const orderFulfilled = change({
  kind: "order-fulfilled",
  code: 190,
  fields: eventFields.fulfilled,
  personal: "texts",
  movements: ({ moved }) => withCommittedUnits([], moved, -1),
  show: (event) => renderEvent("fulfillment", event.order, fulfillmentForApi(event)),
});

export const fulfillmentCancelled = change({
  kind: "fulfillment-cancelled",
  code: 191,
  fields: eventFields.undone,
  personal: undefined,
  movements: ({ moved }) => withCommittedUnits([], moved, 1),
  show: ({ order, id }) => renderEvent("fulfillment", order, { id }),
});

export const trackingChanged = change({
  kind: "tracking-changed",
  code: 246,
  fields: eventFields.tracked,
  personal: "texts",
  movements: () => [],
  show: ({ order, id, texts }) => renderEvent("fulfillment", order, { id, tracking: texts.tracking }),
});

export const orderRefunded = change({
  kind: "order-refunded",
  code: 192,
  fields: eventFields.refunded,
  personal: "texts",
  movements: () => [],
  show: (event) => renderEvent("refund", event.order, refundForApi(event)),
});

export const refundReversed = change({
  kind: "refund-reversed",
  code: 242,
  fields: eventFields.reversed,
  personal: undefined,
  movements: () => [],
  show: ({ order, refundId, refundMinor }) => renderEvent("reversal", order, { refundId, refundMinor }),
});

export const orderChanged = change({
  kind: "order-changed",
  code: 193,
  fields: eventFields.changed,
  personal: "texts",
  movements: () => [],
  show: ({ order, texts }) =>
    renderEvent("changed", order, { metadata: metadataForApi(texts.metadata) ?? {} }),
});

export const eventChanges = [
  orderFulfilled,
  fulfillmentCancelled,
  orderRefunded,
  refundReversed,
  trackingChanged,
  orderChanged,
] as const;

const eventKindNames = new Set(eventChanges.map(({ name }) => name));

/** Extracts the order events, such as fulfillments and refunds, from these journal rows. */
export function orderEventsIn(journal: readonly JournalRow[]): readonly OrderEvent[] {
  const events: OrderEvent[] = [];
  for (const { position, at, entries } of journal)
    for (const entry of entries)
      if (eventKindNames.has(entry.kind)) events.push({ ...(entry as RecordedEvent), position, at });
  return events;
}
