/** Parses the feed of changes, as parse.ts does other replies. */
import {
  type Fields,
  fields,
  flag,
  integer,
  list,
  optionalFields,
  optionalInteger,
  text,
  textMap,
} from "./fields.ts";
import { parseHold, parseItem, parseOrder } from "./parse.ts";
import { parseAccess, parseActor, parseKey } from "./parse-access.ts";
import { parseFulfillment, parseRefund, parseReturned } from "./parse-order-details.ts";
import { parseEntry, parseOfferState, parseSale } from "./parse-sales.ts";
import { parseLocation, parseProduct, parseTransfer } from "./parse-stock.ts";
import type { Change, StockMovement } from "./types.ts";

function parseMovement(value: unknown): StockMovement {
  const movement = fields(value, "a movement of stock");
  return {
    id: integer(movement, "id"),
    quantity: integer(movement, "quantity"),
    held: optionalInteger(movement, "held") ?? 0,
    ...optionalFields(movement, { location: text, aside: integer, committed: integer }),
  };
}

/** An event, with the number of its order. */
function ofOrder<T>(value: unknown, parse: (event: Fields) => T): T & { readonly number: number } {
  const event = fields(value, "an event of an order");
  return { number: integer(event, "number"), ...parse(event) };
}

function parseChange(value: unknown): Change {
  const change = fields(value, "a change");
  const common = {
    id: text(change, "id"),
    position: integer(change, "position"),
    at: text(change, "at"),
    stock: list(change.stock, `"stock"`).map(parseMovement),
    ...(change.by !== undefined && { by: parseActor(change.by) }),
    ...(change.note !== undefined && { note: text(change, "note") }),
  };
  const kind = text(change, "kind") as Change["kind"];
  switch (kind) {
    case "order-placed":
    case "order-cancelled":
      return { ...common, kind, order: parseOrder(change.order) };
    case "units-returned":
      return { ...common, kind, returned: ofOrder(change.returned, parseReturned) };
    case "order-fulfilled":
      return { ...common, kind, fulfillment: ofOrder(change.fulfillment, parseFulfillment) };
    case "fulfillment-cancelled":
      return {
        ...common,
        kind,
        fulfillment: ofOrder(change.fulfillment, (event) => ({ id: integer(event, "id") })),
      };
    case "order-refunded":
      return { ...common, kind, refund: ofOrder(change.refund, parseRefund) };
    case "order-changed":
      return {
        ...common,
        kind,
        changed: ofOrder(change.changed, (event) => ({ metadata: textMap(event, "metadata") })),
      };
    case "item-added":
    case "item-changed":
      return { ...common, kind, item: parseItem(change.item), ...optionalFields(change, { counted: flag }) };
    case "item-restocked":
    case "units-written-off":
      return { ...common, kind };
    case "product-changed":
      return { ...common, kind, product: parseProduct(change.product) };
    case "location-added":
      return { ...common, kind, location: parseLocation(change.location) };
    case "units-transferred":
      return { ...common, kind, transfer: parseTransfer(change.transfer) };
    case "hold-made":
    case "hold-changed":
    case "hold-extended":
    case "hold-ended":
    case "hold-offered":
    case "hold-retaken":
      return { ...common, kind, hold: parseHold(change.hold) };
    case "refund-due":
      return { ...common, kind, hold: parseHold(change.hold), cause: text(change, "cause") };
    case "payment-refused":
      return {
        ...common,
        kind,
        hold: parseHold(change.hold),
        cause: text(change, "cause"),
        reference: text(change, "reference"),
      };
    case "sale-changed":
      return { ...common, kind, sale: parseSale(change.sale) };
    case "offers-changed":
      return { ...common, kind, offers: parseOfferState(change.offers) };
    case "waiting-list-joined":
    case "waiting-list-changed":
    case "waiting-list-left":
      return { ...common, kind, entry: parseEntry(change.entry) };
    case "customer-erased":
      return {
        ...common,
        kind,
        orders: list(change.orders, `"orders"`).map(Number),
        changes: list(change.changes, `"changes"`).map(Number),
      };
    case "key-added":
    case "key-changed":
      return { ...common, kind, key: parseKey(change.key) };
    case "access-changed":
      return { ...common, kind, access: parseAccess(change.access) };
    default:
      // The service may be newer than this client.
      return { ...common, kind: "other" };
  }
}

export function parseChanges(value: unknown): Change[] {
  return list(value, "the list of changes").map(parseChange);
}
