/**
 * Declares how later events on an order, such as shipments and refunds (order-events.ts), are stored as changes and
 * shown in the change feed.
 */

import { list, varint } from "../../lib/codec.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { isOutside } from "../money/book/movements.ts";
import { markOf } from "../money/order-amounts.ts";
import { referenceDigest } from "../money/order-payment.ts";
import { type MovementRow, movementMethods } from "../tables/book-change.ts";
import {
  eventFields,
  type OrderEvent,
  partsOfCorrection,
  type RecordedEvent,
  type RefundEvent,
} from "../tables/order-events.ts";
import { withCommittedUnits } from "../tables/order-line.ts";
import { metadataForApi } from "../values/metadata.ts";
import { change, type JournalRow, type RenderedChange } from "./change.ts";
import { amountForFeed, fulfillmentForApi, refundReference } from "./shown-order.ts";

function renderEvent<Name extends string, Fields extends object>(
  name: Name,
  number: number,
  fields: Fields,
): RenderedChange<Record<Name, { number: number } & Fields>> {
  const event = { number, ...fields };
  return { number, details: { [name]: event } as Record<Name, typeof event> };
}

export const orderFulfilled = change({
  kind: "order-fulfilled",
  code: 190,
  fields: eventFields.fulfilled,
  personal: "texts",
  stockMovements: ({ moved }) => withCommittedUnits([], moved, -1),
  show: (event) => renderEvent("fulfillment", event.order, fulfillmentForApi(event)),
});

export const fulfillmentCancelled = change({
  kind: "fulfillment-cancelled",
  code: 191,
  fields: eventFields.undone,
  personal: undefined,
  stockMovements: ({ moved }) => withCommittedUnits([], moved, 1),
  show: ({ order, id }) => renderEvent("fulfillment", order, { id }),
});

export const trackingChanged = change({
  kind: "tracking-changed",
  code: 246,
  fields: eventFields.tracked,
  personal: "texts",
  stockMovements: () => [],
  show: ({ order, id, texts }) => renderEvent("fulfillment", order, { id, tracking: texts.tracking }),
});

/** Readers from before the mark pay a refund unless it has a `reference`. So it has one exactly if it was paid elsewhere. */
function refundForFeed(event: Extract<RefundEvent, { kind: "order-refunded" }>) {
  const { refundMinor, texts, of, line, allocation, corrects, freedBy } = event;
  const payment = markOf(event).isPaidElsewhere
    ? { reference: refundReference(texts) ?? "(paid elsewhere)", paidElsewhere: true }
    : { providerReference: refundReference(texts) };
  return { refundMinor, ...payment, of, line, refundId: allocation?.refundId, corrects, freedBy };
}

function reversalForFeed(event: Extract<RefundEvent, { kind: "refund-reversed" }>) {
  const { refundMinor = 0, paidElsewhereMinor } = amountForFeed(event);
  return { refundId: event.refundId, refundMinor, paidElsewhereMinor, correctedBy: event.correctedBy };
}

export const orderRefunded = change({
  kind: "order-refunded",
  code: 192,
  fields: eventFields.refunded,
  personal: "texts",
  stockMovements: () => [],
  show: (event) => renderEvent("refund", event.order, refundForFeed(event)),
});

export const refundReversed = change({
  kind: "refund-reversed",
  code: 242,
  fields: eventFields.reversed,
  personal: undefined,
  stockMovements: () => [],
  show: (event) => renderEvent("reversal", event.order, reversalForFeed(event)),
});

export const refundCorrected = change({
  kind: "refund-corrected",
  code: 243,
  fields: eventFields.corrected,
  personal: "texts",
  stockMovements: () => [],
  show: ({ order }) => ({ number: order }),
  // A refund of 0 is shown only if nothing else would tell of the correction.
  shownAs: (event) => partsOfCorrection(event).filter(({ refundMinor }, i) => i === 0 || refundMinor > 0),
});

export const cancellationRefunded = change({
  kind: "cancellation-refunded",
  code: 244,
  fields: eventFields.cancelled,
  personal: undefined,
  stockMovements: () => [],
  show: ({ order }) => ({ number: order }),
  shownAs: () => [],
});

export const orderChanged = change({
  kind: "order-changed",
  code: 193,
  fields: eventFields.changed,
  personal: "texts",
  stockMovements: () => [],
  show: ({ order, texts }) =>
    renderEvent("changed", order, { metadata: metadataForApi(texts.metadata) ?? {} }),
});

type Booked = RecordedEvent<"book-changed">;

/**
 * Programs that pay by the feed's amounts deduct `money-moved`, so only money outside the provider has that kind. The
 * order's own payment is shown as `payment-changed`.
 */
function bookInFeed({ order, texts, book }: Omit<Booked, "kind">): readonly RecordedEvent[] {
  const { states, stop, resumed } = book;
  const shown: RecordedEvent[] = [];
  const others: MovementRow[] = [];
  for (const row of book.movements?.filter(({ isOwn }) => !isOwn) ?? []) {
    const { amountMinor, method, takesBack } = row;
    const correction = takesBack && {
      correction: true as const,
      method: movementMethods.find((each) => each === method),
    };
    if (isOutside(row))
      shown.push({ kind: "money-moved", order, amountMinor, ...correction } as RecordedEvent);
    else if (method === "written-off" && !takesBack)
      shown.push({ kind: "purchase-settled", order, failedMinor: 0 });
    else others.push(row);
  }
  if (others.length > 0 || (states ?? stop ?? resumed) !== undefined)
    shown.push({ kind: "book-changed", order, texts, book: { ...book, movements: others } });
  return shown;
}

function bookForFeed({ texts, book: { movements = [], states, stop, resumed } }: Omit<Booked, "kind">) {
  const referenceOf = (digest?: number) => texts.references?.find((text) => referenceDigest(text) === digest);
  const rows = movements.map(({ id, amountMinor, state, digest, takesBack }) => {
    return { id, amountMinor, state, reference: referenceOf(digest), takesBack };
  });
  return {
    movements: rows.length > 0 ? rows : undefined,
    states: states?.map(({ id, state, digest }) => ({ id, state, reference: referenceOf(digest) })),
    stop,
    resumed,
  };
}

/** What staff have entered. */
export const bookChanged = change({
  kind: "book-changed",
  code: 80,
  fields: eventFields.booked,
  personal: "texts",
  stockMovements: () => [],
  show: (event) => renderEvent("book", event.order, bookForFeed(event)),
  shownAs: bookInFeed,
});

/** What a payout program has entered. */
export const bookCopied = change({
  kind: "book-copied",
  code: 81,
  fields: eventFields.booked,
  personal: "texts",
  stockMovements: () => [],
  show: ({ order }) => ({ number: order }),
  shownAs: bookInFeed,
});

export const paymentChanged = change({
  kind: "payment-changed",
  code: 72,
  fields: eventFields.payment,
  personal: "texts",
  stockMovements: () => [],
  show: ({ order, paid = "unstated" as const, texts, amountMinor }) =>
    renderEvent("payment", order, { paid, reference: texts.reference, amountMinor }),
  shownAs: (event) => [event, ...bookInFeed({ ...event, book: event.book ?? {} })],
});

export const paymentErased = change({
  kind: "payment-erased",
  code: 73,
  fields: eventFields.erased,
  personal: undefined,
  stockMovements: () => [],
  show: ({ order }) => ({ number: order }),
  shownAs: () => [],
});

/** An outcome of release 2.0 or earlier. The feed omits it, and an order's history shows `settled`. */
export const payoutRecorded = change({
  kind: "payout-recorded",
  code: 74,
  fields: eventFields.payout,
  personal: "texts",
  stockMovements: () => [],
  show: ({ order }) => renderEvent("settled", order, {}),
  shownAs: () => [],
});

export const purchaseSettled = change({
  kind: "purchase-settled",
  code: 75,
  fields: eventFields.settled,
  personal: undefined,
  stockMovements: () => [],
  show: ({ order }) => renderEvent("settled", order, {}),
});

export const moneyMoved = change({
  kind: "money-moved",
  code: 77,
  fields: eventFields.moved,
  personal: undefined,
  stockMovements: () => [],
  show: ({ order, amountMinor, correction, formerMethod }) =>
    renderEvent("moved", order, { amountMinor, correction, formerMethod }),
});

/** Stores index payments by the journal, which does not have new orders. */
export const orderLeftUnpaid = change({
  kind: "order-left-unpaid",
  code: 78,
  fields: { order: varint<OrderNumber>() },
  personal: undefined,
  stockMovements: () => [],
  show: ({ order }) => ({ number: order }),
  shownAs: ({ order }) => [{ kind: "payment-changed", order, paid: "unpaid", texts: {} }],
  followsOrder: true,
});

/** A new order or a movement has set `paid` or `paidMinor`. Readers wait for `payment-changed`, for example to ship. */
export const paymentImplied = change({
  kind: "payment-implied",
  code: 79,
  fields: {
    order: varint<OrderNumber>(),
    paid: eventFields.payment.paid,
    amountMinor: eventFields.payment.amountMinor,
  },
  personal: undefined,
  stockMovements: () => [],
  show: ({ order }) => ({ number: order }),
  shownAs: (payment) => [{ ...payment, kind: "payment-changed", texts: {} }],
  followsOrder: true,
});

/** Release 2.0 and earlier ones woke payout programs with this. Their feed has shown it as refunds of 0. */
export const payoutPrompted = change({
  kind: "payout-prompted",
  code: 76,
  fields: { orders: list(varint<OrderNumber>(), 1) },
  personal: undefined,
  stockMovements: () => [],
  show: ({ orders }) => ({ number: orders[0] ?? 0 }),
  shownAs: ({ orders }) =>
    orders.map((order) => ({ kind: "order-refunded", order, refundMinor: 0, paidElsewhere: true })),
});

export const eventChanges = [
  orderFulfilled,
  fulfillmentCancelled,
  orderRefunded,
  refundReversed,
  refundCorrected,
  cancellationRefunded,
  trackingChanged,
  orderChanged,
  paymentChanged,
  paymentErased,
  payoutRecorded,
  purchaseSettled,
  moneyMoved,
  bookChanged,
  bookCopied,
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
