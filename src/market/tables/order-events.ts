/**
 * Defines order events: the changes to an order after it was placed, such as shipments and refunds. Returns and the
 * cancellation are not events. A command records at most one event for each order.
 */

import {
  type CodecValue,
  choice,
  constant,
  flag,
  list,
  member,
  optional,
  type RecordOf,
  record,
  signed,
  union,
  varint,
} from "../../lib/codec.ts";
import type { OrderNumber, Position } from "../../lib/units.ts";
import { locationName } from "../items/item-stock.ts";
import { existingItemId, lineIndex, orderFields, personalText, quantity } from "../values/field-codecs.ts";
import { metadata } from "../values/metadata.ts";
import { requestLimits } from "../values/request-limits.ts";
import { bookChange, bookedMethods, movementMethods } from "./book-change.ts";
import { allocation, paidElsewhereField } from "./refund-allocation.ts";

/** The units that an order event commits (sets aside for shipping) or uncommits. */
export const committedUnits = list(
  record("committed units", { id: existingItemId, quantity: varint(), location: optional(1, locationName) }),
  1,
  requestLimits.partsPerOrder,
  "a number of parts",
);

export const lineQuantities = list(
  record("units of a line", { line: lineIndex, quantity }),
  1,
  requestLimits.linesPerOrder,
  "a number of lines",
);
export type LineQuantities = CodecValue<typeof lineQuantities>;

/** The units that a parcel takes for each order line, by item and by the location whose shelf they leave. */
export const pickedParts = list(
  record("picked units", { line: lineIndex, id: existingItemId, quantity: varint(), location: locationName }),
  1,
);
export type PickedParts = CodecValue<typeof pickedParts>;

/** The idempotency key under which a payout program's transfer may be on its way to the provider. */
export const transferKeyField = optional(64, personalText("a transfer's key"));

/** The personal data of an order event. Erasing the customer removes every field except the position. */
const personalEventFields = record("an event's texts", {
  position: varint<Position>(),
  customer: orderFields.customer,
  reference: orderFields.reference,
  tracking: optional(1, personalText("a tracking text")),
  /** The order's whole metadata after a change. */
  metadata: optional(2, metadata),
  /** It contains a payment's id. */
  transferKey: transferKeyField,
  /** The provider's ids whose digests the event's movements have. */
  references: optional(16, list(personalText("a reference"), 1)),
});

const orderNumberField = varint<OrderNumber>();

export const refundableParts = ["goods", "shipping", "fee"] as const;

/**
 * The part of an order that is refunded when no goods are returned. `of` selects the goods, the shipping charge or a
 * fee, and `line` selects one order line. The default is the whole order.
 */
export const refundTarget = { of: optional(16, choice(refundableParts)), line: optional(32, lineIndex) };
export type RefundTarget = RecordOf<typeof refundTarget>;

/**
 * Marks a refund, or its reversal, as made after the order was cancelled. A flag is needed because stored replies do
 * not include the cancellation's log position.
 */
const afterCancellationFlag = optional(64, constant(true));

/** A refund that a correction withdraws or records. */
const allocatedRefund = record("an allocated refund", {
  refundMinor: varint(),
  paidElsewhere: flag(1),
  allocation,
});

/** How an order's total, or an exchange's difference, was paid. */
export const paymentWays = ["provider", "elsewhere", "unpaid"] as const;
export type PaymentWay = (typeof paymentWays)[number];

/** A movement of release 2.0 that no payment or refund includes. Its reference is the actor's. */
export const movementFields = {
  /** Positive if the shop got the money, and negative if the buyer did. */
  amountMinor: signed(1),
  /** The part of a payment out that replaces a refund which the provider did not make. */
  insteadMinor: optional(2, varint()),
  /** Set if it takes back an earlier movement that was entered by mistake. */
  correction: optional(4, constant(true)),
  /** Set if no money moves: the amount was booked under this method by mistake. */
  formerMethod: optional(8, choice(bookedMethods)),
  /** The actor has it too. The rules check later corrections against this one. */
  method: optional(32, choice(movementMethods)),
};

/** What the payout programs of release 2.0 and earlier ones reported. */
const payoutOutcomes = ["settled", "failed", "refused", "shortfall", "unknown"] as const;
const payoutReasons = [
  "exceeds-payments",
  "surplus",
  "underpaid",
  "shared",
  "no-payment",
  "missing-order",
  "reopened",
  "late-failure",
  "former-payment",
  "transferring",
] as const;

export const outcomeFields = {
  outcome: choice(payoutOutcomes),
  /** The API's `reason`. In the rules, that name marks a refusal. */
  cause: optional(1, choice(payoutReasons)),
  amountMinor: varint(),
};

/** The fields of each kind of order event. `id` is the number of a fulfillment, counted from 1 within its order. */
export const eventFields = {
  fulfilled: {
    order: orderNumberField,
    id: varint(),
    lines: lineQuantities,
    moved: committedUnits,
    texts: optional(1, personalEventFields),
    /**
     * The location from which the whole parcel shipped. If it left several shelves, `parts` names them instead. If both
     * are absent, each unit shipped from the location that `moved` lists for it.
     */
    location: optional(2, locationName),
    parts: optional(4, pickedParts),
  },
  undone: { order: orderNumberField, id: varint(), moved: committedUnits },
  refunded: {
    order: orderNumberField,
    refundMinor: varint(),
    texts: optional(1, personalEventFields),
    ...refundTarget,
    afterCancellation: afterCancellationFlag,
    ...paidElsewhereField(2),
    allocation: optional(4, allocation),
  },
  reversed: {
    order: orderNumberField,
    refundId: varint(),
    refundMinor: varint(),
    afterCancellation: afterCancellationFlag,
    /** Set from rules version 11: the same refund again has the same breakdown. */
    restoresBalances: optional(1, constant(true)),
    /** Set if the reversed refund had this mark. */
    ...paidElsewhereField(2),
    allocation: optional(4, allocation),
  },
  corrected: {
    order: orderNumberField,
    refundId: varint(),
    /** Absent if the refund was reversed before. */
    withdrawn: optional(2, allocatedRefund),
    /** What is right. `texts`, `of` and `line` belong to it. */
    replacement: allocatedRefund,
    texts: optional(1, personalEventFields),
    ...refundTarget,
    /** What the correction frees for units that were returned or cancelled after the wrong refund. */
    freed: optional(4, allocatedRefund),
    /** Set if the replacement was allocated anew, even with the same amount and part. */
    reallocate: optional(8, constant(true)),
    afterCancellation: afterCancellationFlag,
    /** Set from rules version 17: money that was paid elsewhere is taken back under its own method. */
    keepsMethod: optional(256, constant(true)),
  },
  /** Recorded with a cancellation, unless that simply refunds the whole payment through the provider. */
  cancelled: { order: orderNumberField, paidElsewhere: flag(1), allocation },
  changed: { order: orderNumberField, texts: personalEventFields },
  tracked: { order: orderNumberField, id: varint(), texts: personalEventFields },
  /** Unless `paid` is `provider`, the reference is an inherited one. `digest` is its `referenceDigest`. */
  payment: {
    order: orderNumberField,
    texts: personalEventFields,
    paid: optional(1, choice(paymentWays)),
    digest: optional(2, varint()),
    /** An order that named the same payment when a restore dropped it. */
    droppedSharer: optional(4, orderNumberField),
    /** All that was paid for the order. Only the event of the request that stated it has it. */
    amountMinor: optional(8, varint()),
    /** Every statement has it from rules version 17. */
    book: optional(16, bookChange),
  },
  /** `digest` stands for the reference with which the order was placed. */
  erased: { order: orderNumberField, digest: optional(1, varint()) },
  /** `failedMinor` is the sum of all failed transfers so far. It reveals one that fails after a settlement by hand. */
  payout: {
    order: orderNumberField,
    ...outcomeFields,
    failedMinor: varint(),
    texts: optional(2, personalEventFields),
  },
  settled: { order: orderNumberField, failedMinor: varint() },
  moved: { order: orderNumberField, ...movementFields },
  booked: { order: orderNumberField, texts: personalEventFields, book: bookChange },
};

const positionAndTime = { position: varint<Position>(), at: varint() };

const orderEvent = union("an order's event", ({ kind }) => kind, [
  member("kind", "order-fulfilled", 1, { ...eventFields.fulfilled, ...positionAndTime }),
  member("kind", "fulfillment-cancelled", 2, { ...eventFields.undone, ...positionAndTime }),
  member("kind", "order-refunded", 3, { ...eventFields.refunded, ...positionAndTime }),
  member("kind", "order-changed", 4, { ...eventFields.changed, ...positionAndTime }),
  member("kind", "refund-reversed", 5, { ...eventFields.reversed, ...positionAndTime }),
  member("kind", "tracking-changed", 6, { ...eventFields.tracked, ...positionAndTime }),
  member("kind", "refund-corrected", 7, { ...eventFields.corrected, ...positionAndTime }),
  member("kind", "cancellation-refunded", 8, { ...eventFields.cancelled, ...positionAndTime }),
  member("kind", "payment-changed", 72, { ...eventFields.payment, ...positionAndTime }),
  member("kind", "payment-erased", 73, { ...eventFields.erased, ...positionAndTime }),
  member("kind", "payout-recorded", 74, { ...eventFields.payout, ...positionAndTime }),
  member("kind", "purchase-settled", 75, { ...eventFields.settled, ...positionAndTime }),
  member("kind", "money-moved", 77, { ...eventFields.moved, ...positionAndTime }),
  member("kind", "book-changed", 80, { ...eventFields.booked, ...positionAndTime }),
  member("kind", "book-copied", 81, { ...eventFields.booked, ...positionAndTime }),
]);
export type OrderEvent = CodecValue<typeof orderEvent>;
export const orderEvents = list(orderEvent, 1);

type EventOf<Kind> = Extract<OrderEvent, { readonly kind: Kind }>;

/** An event as the journal stores it. Its position and time are in the enclosing journal row. */
export type RecordedEvent<Kind = OrderEvent["kind"]> = Kind extends unknown
  ? Omit<EventOf<Kind>, "position" | "at">
  : never;

export const eventsOfKind = <Kind extends OrderEvent["kind"]>(
  { events = [] }: { readonly events?: readonly OrderEvent[] },
  kind: Kind,
): readonly EventOf<Kind>[] => events.filter((event): event is EventOf<Kind> => event.kind === kind);

/** A refund or a reversal, which may be a part of a correction. The added fields are ids of refunds. */
export type RefundEvent =
  | (RecordedEvent<"order-refunded"> & { readonly corrects?: number; readonly freedBy?: number })
  | (RecordedEvent<"refund-reversed"> & { readonly correctedBy?: number });

/** Returns the reversal and the refunds of which a correction consists, in their order. */
export function partsOfCorrection({
  refundId,
  withdrawn,
  replacement,
  freed,
  ...own
}: RecordedEvent<"refund-corrected">): readonly RefundEvent[] {
  const [{ order }, id] = [own, replacement.allocation.refundId];
  const parts: readonly (RefundEvent | undefined)[] = [
    withdrawn && { ...withdrawn, kind: "refund-reversed", order, refundId, correctedBy: id },
    { ...own, ...replacement, kind: "order-refunded", corrects: refundId },
    freed && { ...freed, kind: "order-refunded", order, freedBy: id },
  ];
  return parts.filter((part) => part !== undefined);
}
