/**
 * The commands that record an order's parcels (fulfillments), and undo them. A parcel's units were already sold, so
 * neither normally changes how many units can be bought. The exception is a parcel shipped from a location whose stock
 * is not for sale.
 */

import { constant, list, optional, varint } from "../../lib/codec.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { fulfillmentCancelled, orderFulfilled, trackingChanged } from "../../market/changes/event-changes.ts";
import { countUnits, unitsByLine } from "../../market/changes/order-units.ts";
import { affectsNoItems, command, excludeFromRetryHash } from "../../market/core/command.ts";
import type { Feature } from "../../market/core/feature.ts";
import { locationName } from "../../market/items/item-stock.ts";
import { refusal } from "../../market/state/reply.ts";
import { loadOrderState, recordEvent } from "../../market/state/transaction.ts";
import { changeCommittedUnits } from "../../market/stock/ledger.ts";
import { findLocation, withCanonicalLocations } from "../../market/stock/locations.ts";
import { unitsRebooked } from "../../market/stock/rebooking.ts";
import { quantityRefusalFields, unknownLocation } from "../../market/stock/stock-refusals.ts";
import {
  eventsOfKind,
  type LineQuantities,
  lineQuantities,
  type OrderEvent,
  pickedParts,
} from "../../market/tables/order-events.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { lineIndex, personalText } from "../../market/values/field-codecs.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { unknownLinesWork } from "../../market/values/work.ts";
import { balancesSince, correctionsSince, integritySince, safeDefaultsSince } from "../../market/versions.ts";
import { checkEventLimit, erasureFieldsFor, eventCommandDefaults } from "./amendments.ts";
import { findUncancelledOrder } from "./cancel-order.ts";
import { ifRevisionField } from "./if-revision.ts";
import {
  checkParcelStock,
  findMismatchedLine,
  notAtLocation,
  packParcel,
  partsAsListed,
  recordParcelAtOtherLocation,
  unpackParcel,
} from "./parcels.ts";
import { missingOrCancelledRefusals, toOrderStateReply, tooManyEvents } from "./replies.ts";
import { hasDuplicateLine } from "./returns.ts";
import { shelfRules } from "./shipping-lines.ts";

const totalQuantity = (lines: readonly { readonly quantity: number }[]): number =>
  lines.reduce((sum, { quantity }) => sum + quantity, 0);

/**
 * Refuses if the order's history of shipping events is too large. The limit counts the item-and-location pairs in all
 * those events, so a large order is allowed fewer events.
 */
function checkShippingEventLimit(state: OrderState, kind: OrderEvent["kind"]) {
  const { events = [] } = state;
  const parts = events.reduce(
    (sum, event) =>
      sum + ("moved" in event ? event.moved.length : 0) + (("parts" in event && event.parts?.length) || 0),
    0,
  );
  return parts < requestLimits.shippedPartsPerOrder
    ? checkEventLimit(state, kind)
    : ({ reason: "too-many-changes" } as const);
}

/** The order's fulfilments that were not undone. */
export function activeFulfillments(state: OrderState) {
  const undone = new Set(eventsOfKind(state, "fulfillment-cancelled").map(({ id }) => id));
  return eventsOfKind(state, "order-fulfilled").filter(({ id }) => !undone.has(id));
}

/** The fulfilments that were not undone, and have this tracking text, or one of these, or had it before a correction. */
export function parcelsWithTracking(state: OrderState, tracking: string | undefined | ReadonlySet<unknown>) {
  const wanted = typeof tracking === "object" ? tracking : new Set([tracking]);
  const events = [...eventsOfKind(state, "order-fulfilled"), ...eventsOfKind(state, "tracking-changed")];
  const ids = new Set(events.filter(({ texts }) => wanted.has(texts?.tracking)).map(({ id }) => id));
  return activeFulfillments(state).filter(({ id }) => ids.has(id));
}

interface Shipment {
  readonly lines?: LineQuantities;
  readonly tracking?: string;
  readonly once?: true;
  readonly onceAfter?: number;
}

/** Returns the units that the request would ship, or a refusal. The order must not be cancelled. Stock is not checked. */
export function linesToShip(state: OrderState, request: Shipment) {
  const { once, onceAfter = 0, tracking } = request;
  if (once && parcelsWithTracking(state, tracking).some(({ id }) => id > onceAfter))
    return { reason: "already-fulfilled" } as const;
  const units = unitsByLine(state);
  const rest = (state.order.details?.shipping ?? [])
    .map(({ line }) => ({ line, quantity: countUnits(units[line]?.unfulfilled ?? []) }))
    .filter(({ quantity }) => quantity > 0);
  const { lines = rest } = request;
  if (lines.length === 0) return { reason: "nothing-to-fulfill" } as const;
  if (once && activeFulfillments(state).some(({ texts }) => texts && texts.tracking === undefined))
    return { reason: "tracking-erased" } as const;
  for (const { line, quantity: requested } of lines) {
    const available = rest.find((each) => each.line === line)?.quantity ?? 0;
    if (requested > available)
      return { reason: "fulfillment-too-large", line, requested, available } as const;
  }
  return (
    (totalQuantity(lines) < totalQuantity(rest) && checkShippingEventLimit(state, "order-fulfilled")) || lines
  );
}

const trackingField = optional(2, personalText("a tracking text"));
const unknownFulfillment = refusal("fulfillment-not-found", 212, {});

const fulfillCommand = command({
  ...eventCommandDefaults,
  kind: "fulfill",
  code: 210,
  since({ location, once, parts, onceAfter, ahead }) {
    if (ahead !== undefined) return safeDefaultsSince;
    if ((parts ?? onceAfter) !== undefined) return balancesSince;
    return (location ?? once) === undefined ? integritySince : correctionsSince;
  },
  body: {
    order: varint<OrderNumber>(),
    /** If absent, all remaining units are shipped. */
    lines: optional(1, lineQuantities),
    tracking: trackingField,
    location: optional(4, locationName),
    /**
     * Refuses the fulfillment if the order already has one with this tracking text. This makes it safe to upload a list
     * of parcels again.
     */
    once: optional(8, constant(true)),
    /** Where the units of some lines were picked. `location` then applies only to the other lines. */
    parts: optional(16, pickedParts),
    /** `once` ignores the fulfillments up to this id. The sender has seen that they are other parcels. */
    onceAfter: optional(32, varint()),
    /**
     * Makes the lines that `parts` omits follow the pick list. These are the older orders that wait for a short shelf, in
     * ascending order. The front-end looks them up, so they may differ in a retry. One more than the limit means too many.
     */
    ahead: excludeFromRetryHash(
      optional(64, list(varint<OrderNumber>(), 0, requestLimits.ordersAhead + 1, "a number of orders")),
    ),
    ...ifRevisionField,
  },
  loads: ({ order, ahead = [] }) => ({ orders: [order, ...ahead] }),
  work: ({ ahead = [] }) => unknownLinesWork * (1 + ahead.length),
  problem: ({ lines = [] }) =>
    hasDuplicateLine(lines) ? "a fulfilment lists the same line twice" : undefined,
  affects: ({ order }, writeSet) => writeSet.addItemsOfOrder(order),
  refusals: [
    ...missingOrCancelledRefusals,
    refusal("nothing-to-fulfill", 210, {}),
    refusal("fulfillment-too-large", 211, { line: lineIndex, ...quantityRefusalFields }),
    refusal("already-fulfilled", 247, {}),
    refusal("tracking-erased", 248, {}),
    refusal("parts-mismatch", 237, { line: lineIndex }),
    refusal("parts-required", 239, {}),
    unknownLocation,
    notAtLocation,
    tooManyEvents,
  ],
  changes: [orderFulfilled, unitsRebooked],
  decide(transaction, request) {
    const { market, actor } = transaction;
    const { order, tracking, location: named, ahead } = request;
    const state = findUncancelledOrder(transaction, order);
    if ("reason" in state) return state;
    const lines = linesToShip(state, request);
    if ("reason" in lines) return lines;
    const location = named === undefined ? undefined : findLocation(market, named)?.name;
    if (named !== undefined && location === undefined)
      return { reason: "location-not-found", location: named } as const;
    const parts = withCanonicalLocations(market, request.parts ?? []);
    if ("reason" in parts) return parts;
    const line = findMismatchedLine(state.order, lines, parts);
    if (line !== undefined) return { reason: "parts-mismatch", line } as const;
    const open = lines.filter(
      (each) => location === undefined && !parts.some((part) => part.line === each.line),
    );
    if (ahead !== undefined && ahead.length > requestLimits.ordersAhead)
      return { reason: "parts-required" } as const;
    const older = ahead?.flatMap((number) => loadOrderState(transaction, number) ?? []);
    const listed = older === undefined ? [] : partsAsListed(market, older, state, open);
    const parcel = packParcel(market, state, lines, location, [...parts, ...listed]);
    // Skip the stock check when a restore from backup records a parcel again, because that parcel has really been
    // shipped.
    const missing = actor?.carriedFrom === undefined && checkParcelStock(market, parcel);
    if (missing) return missing;
    const kind = "order-fulfilled";
    recordParcelAtOtherLocation(transaction, parcel, -1);
    changeCommittedUnits(transaction, parcel.moved, -1);
    const id = eventsOfKind(state, kind).length + 1;
    const texts = tracking !== undefined && {
      texts: { ...erasureFieldsFor(transaction, state.order.customer), tracking },
    };
    return toOrderStateReply(
      recordEvent(transaction, state, { kind, order, id, lines, ...parcel, ...texts }),
    );
  },
  describe: ({ order, lines, location }) =>
    `ship ${lines === undefined ? "the rest" : `${totalQuantity(lines)} units`} of order ${order}${location === undefined ? "" : ` from ${location}`}`,
});

const cancelFulfillment = command({
  ...eventCommandDefaults,
  kind: "cancel-fulfillment",
  code: 211,
  body: { order: varint<OrderNumber>(), fulfillment: varint() },
  later: { code: 86, body: ifRevisionField },
  affects: ({ order }, writeSet) => writeSet.addItemsOfOrder(order),
  refusals: [
    ...missingOrCancelledRefusals,
    unknownFulfillment,
    refusal("fulfillment-returned", 213, {}),
    tooManyEvents,
  ],
  changes: [fulfillmentCancelled, unitsRebooked],
  decide(transaction, { order, fulfillment: id }) {
    const state = findUncancelledOrder(transaction, order);
    if ("reason" in state) return state;
    const kind = "fulfillment-cancelled";
    const shipped = activeFulfillments(state).find((each) => each.id === id);
    if (shipped === undefined) return { reason: "fulfillment-not-found" } as const;
    const parcel = unpackParcel(transaction.market, state, shipped);
    if (parcel === undefined) return { reason: "fulfillment-returned" } as const;
    const tooMany = checkShippingEventLimit(state, kind);
    if (tooMany) return tooMany;
    recordParcelAtOtherLocation(transaction, parcel, 1);
    changeCommittedUnits(transaction, parcel.moved, 1);
    return toOrderStateReply(recordEvent(transaction, state, { kind, order, id, moved: parcel.moved }));
  },
  describe: ({ order, fulfillment }) => `undo fulfillment ${fulfillment} of order ${order}`,
});

const changeTracking = command({
  ...eventCommandDefaults,
  kind: "change-tracking",
  code: 246,
  since: correctionsSince,
  body: { order: varint<OrderNumber>(), fulfillment: varint(), tracking: trackingField, ...ifRevisionField },
  affects: affectsNoItems,
  refusals: [...missingOrCancelledRefusals, unknownFulfillment, tooManyEvents],
  changes: [trackingChanged],
  decide(transaction, { order, fulfillment: id, tracking }) {
    const state = findUncancelledOrder(transaction, order);
    if ("reason" in state) return state;
    if (!activeFulfillments(state).some((each) => each.id === id))
      return { reason: "fulfillment-not-found" } as const;
    const texts = {
      ...erasureFieldsFor(transaction, state.order.customer),
      ...(tracking !== undefined && { tracking }),
    };
    const event = { kind: "tracking-changed", order, id, texts } as const;
    return checkEventLimit(state, event.kind) ?? toOrderStateReply(recordEvent(transaction, state, event));
  },
  describe: ({ order, fulfillment }) => `change the tracking of fulfillment ${fulfillment} of order ${order}`,
});

export const fulfillments = {
  name: "fulfillments",
  rules: shelfRules,
  tables: [],
  commands: [fulfillCommand, cancelFulfillment, changeTracking],
  queries: [],
} as const satisfies Feature;
