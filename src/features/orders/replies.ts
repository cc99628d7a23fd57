/** The replies and refusals of the commands for orders. */

import { choice, optional, varint } from "../../lib/codec.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { locationName } from "../../market/items/item-stock.ts";
import { asTransient, extendedRefusal, refusal, reply } from "../../market/state/reply.ts";
import {
  describeShortage,
  itemRefusalFields,
  noOwnStock,
  outOfRange,
  productRefusalFields,
  quantityRefusalFields,
  stockRefusals,
  unknownItem,
  unknownLocation,
} from "../../market/stock/stock-refusals.ts";
import { orderEvents } from "../../market/tables/order-events.ts";
import { type OrderState, orderRow, returnRows } from "../../market/tables/rows.ts";
import { lineIndex } from "../../market/values/field-codecs.ts";

export const placedReply = reply({
  kind: "placed",
  code: 1,
  fields: { order: orderRow },
  remembered: "order",
  describe: ({ order }) => `order ${order.number}, total ${order.totalMinor}`,
});

export const cancelledReply = reply({
  kind: "cancelled",
  code: 9,
  fields: { order: orderRow, at: varint() },
  remembered: "cancellation",
  describe: ({ order }) => `order ${order.number} is cancelled`,
});

/**
 * The reply to a return, or to the cancellation of an order that has returns. `cancelledAt` is set only for a
 * cancellation.
 */
export const returnedReply = reply({
  kind: "returned",
  code: 12,
  fields: { order: orderRow, returns: returnRows, cancelledAt: optional(1, varint()) },
  remembered: "cancellation",
  describe: ({ order, returns, cancelledAt }) =>
    `order ${order.number} has ${returns.length} returns${cancelledAt === undefined ? "" : ", and is cancelled"}`,
});

/**
 * The reply to a command that changes an order, used if the order's history includes events such as shipments or
 * refunds.
 */
export const orderStateReply = reply({
  kind: "order-state",
  code: 190,
  fields: {
    order: orderRow,
    returns: optional(2, returnRows),
    events: optional(4, orderEvents),
    cancelledAt: optional(1, varint()),
  },
  remembered: "cancellation",
  describe: ({ order, events = [], cancelledAt }) =>
    `order ${order.number} has ${events.length} events${cancelledAt === undefined ? "" : ", and is cancelled"}`,
});

export const toOrderStateReply = ({ cancellation, ...history }: OrderState) =>
  ({ kind: "order-state", ...history, ...(cancellation && { cancelledAt: cancellation.at }) }) as const;

export const tooManyEvents = refusal("too-many-changes", 202, {});

/** Refuses a refund that is too large. `available` is the amount that can still be refunded. */
export const refundTooLarge = refusal(
  "refund-too-large",
  190,
  quantityRefusalFields,
  ({ requested, available }) => `${requested}, ${available} left`,
);

/** With `grand-total`, the goods and adjustments add up to `grandTotalMinor`, but the buyer paid `expectedMinor`. */
export const invalidAdjustments = asTransient(
  extendedRefusal(
    refusal(
      "invalid-adjustments",
      200,
      {
        why: choice(["unknown-line", "negative-total", "total-too-large", "exceeds-shipping", "grand-total"]),
      },
      ({ why }) => why,
    ),
    184,
    { grandTotalMinor: optional(1, varint()), expectedMinor: optional(2, varint()) },
  ),
  ({ why }) => why === "grand-total",
);

/**
 * Two readings of the request would move different money or goods, and `field` would decide. It is not stored, because
 * an empty list of adjustments has the same retry hash as none. But the need for a location can pass, and a delayed
 * copy of the refused request must not succeed then.
 */
export const fieldRequired = asTransient(
  refusal(
    "field-required",
    185,
    { field: choice(["paidElsewhere", "adjustments", "location"]) },
    ({ field }) => field,
  ),
  ({ field }) => field !== "location",
);

export const shippedUnitsRefusal = refusal("order-fulfilled", 214, { line: lineIndex });

const lineRefusalFields = { line: lineIndex, ...itemRefusalFields };
const nameOf = ({ name }: { readonly name: string }): string => name;

export const saleEndedRefusals = [
  refusal("item-retired", 17, lineRefusalFields, nameOf),
  refusal(
    "not-on-sale",
    18,
    { ...lineRefusalFields, from: optional(1, varint()), until: optional(2, varint()) },
    nameOf,
  ),
] as const;

export const termsRefusals = [
  ...saleEndedRefusals,
  refusal("customer-required", 19, lineRefusalFields, nameOf),
  extendedRefusal(
    refusal("customer-limit", 20, { ...lineRefusalFields, ...quantityRefusalFields }, describeShortage),
    60,
    productRefusalFields,
  ),
  ...stockRefusals,
  outOfRange,
] as const;

export const allocationRefusals = [
  ...stockRefusals,
  outOfRange,
  unknownLocation,
  refusal("location-not-selling", 53, { location: locationName }, ({ location }) => location),
] as const;

/** The refusals for a request with a line that cannot be bought or sold as requested. */
export const lineRefusals = [
  ...termsRefusals,
  ...allocationRefusals,
  noOwnStock,
  unknownItem,
  refusal("side-not-allowed", 5, { side: choice(["buy", "sell"]) }, ({ side }) => side),
  refusal(
    "price-changed",
    4,
    { ...lineRefusalFields, priceMinor: varint(), limitMinor: varint() },
    ({ name, priceMinor, limitMinor }) => `${name} is ${priceMinor}, limit ${limitMinor}`,
  ),
] as const;

const orderRefusalFields = { order: varint<OrderNumber>() };

/** The refusals for a change of an order that does not exist or is already cancelled. */
export const missingOrCancelledRefusals = [
  refusal("order-not-found", 8, orderRefusalFields, ({ order }) => `${order}`),
  refusal("already-cancelled", 9, orderRefusalFields, ({ order }) => `${order}`),
] as const;

/**
 * The refusal for a retried order request, if a restore has dropped the original order although it was already shipped.
 * See holds/shipped-orders.ts.
 */
export const shippedBeforeRestore = refusal(
  "shipped-before-restore",
  162,
  { order: varint<OrderNumber>() },
  ({ order }) => `${order}`,
);
