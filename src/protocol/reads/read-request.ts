/** The read requests that front-ends send to order replicas and catalogs, and their freshness requirements. */

import { dryOrderQuery } from "../../app/dry-order.ts";
import { type FeatureQuery, schema } from "../../app/schema.ts";
import type { CodecValue, Member, ValueOf } from "../../lib/codec.ts";
import {
  boolean,
  choice,
  constant,
  extendedMember,
  list,
  listUntilEnd,
  member,
  optional,
  optionalWithMarker,
  record,
  string,
  union,
  varint,
} from "../../lib/codec.ts";
import { frame } from "../../lib/net/frame.ts";
import type { OrderNumber, Position } from "../../lib/units.ts";
import { fulfillmentStates } from "../../market/changes/order-units.ts";
import { periodBounds } from "../../market/revenue/revenue-report.ts";
import type { OneOf } from "../../market/state/reply.ts";
import { hash } from "../../market/values/field-codecs.ts";

/**
 * How recent the state that answers a read must be:
 * - `latest`: it includes every write acknowledged before the request, so the read is linearizable.
 * - `at-least`: it includes the log position `position`. The replica waits until it does.
 * - `stale`: any state that the replica has.
 */
const freshnessKinds = [
  member("kind", "latest", 0, {}),
  member("kind", "at-least", 1, { position: varint<Position>() }),
  member("kind", "stale", 2, {}),
] as const;
export type Freshness = OneOf<typeof freshnessKinds>;

const kindOf = ({ kind }: { readonly kind: string }): string => kind;
const [optionalText, optionalCount] = [optionalWithMarker(string), optionalWithMarker(varint())];

const itemByName = member("kind", "item", 0, { item: string });
const itemById = member("kind", "item", 1, { item: varint() });

/** Optional item filters. `isPublic` leaves out hidden items. */
const newerItemFilters = {
  product: optional(1, string),
  isPublic: optional(2, constant(true)),
  searchSkus: optional(4, constant(true)),
  searchWords: optional(8, constant(true)),
};

/** The queries about items, which both replicas and catalogs answer. */
const itemQueries = [
  /** This query returns no rows, only the log position of the state. */
  member("kind", "position", 5, {}),
  {
    ...itemByName,
    other: { ...itemById, applies: ({ item }) => typeof item === "number" },
  } as Member<{ readonly kind: "item"; readonly item: string | number }>,
  /**
   * Lists the items with an id above `after`, optionally only those of a `topic`, or whose name or title contains `q`.
   */
  extendedMember(
    member("kind", "items", 2, { topic: optionalText, q: optionalText, after: varint(), limit: varint() }),
    50,
    newerItemFilters,
  ),
  /** Looks up the item with this sku. */
  member("kind", "sku", 6, { sku: string }),
  /** Finds all items that have one of these ids, names or skus. */
  member("kind", "matching", 11, { ids: list(varint()), names: list(string), skus: list(string) }),
  extendedMember(
    member("kind", "ranked-items", 12, {
      sort: choice(["id", "name", "stock", "sales"]),
      topic: optionalText,
      q: optionalText,
      maxQuantity: optionalCount,
      retired: boolean,
      /** The pagination cursor: the sort value, as text, and the id of the previous page's last item. */
      afterValue: optionalText,
      afterId: optionalCount,
      limit: varint(),
    }),
    51,
    newerItemFilters,
  ),
] as const;
export type ItemQuery = OneOf<typeof itemQueries>;

const itemQueryKinds: ReadonlySet<string> = new Set(itemQueries.map(({ name }) => name));
export const isItemQuery = (query: Query): query is ItemQuery => itemQueryKinds.has(query.kind);

const orderFilterFields = {
  item: optionalText,
  customer: optionalText,
  reference: optionalText,
  after: optionalCount,
  before: optionalCount,
  limit: varint(),
};
/** A query field that says how long the front-end waits for the reply. */
const withinMs = varint();
/** Filters orders by time, in Unix milliseconds, and by status. */
const timeAndStatusFilter = record("conditions", {
  since: optionalCount,
  until: optionalCount,
  status: optionalWithMarker(choice(["filled", "cancelled"])),
});

/** Filters orders by search text and by shipping status. */
const searchFilter = record("a search", {
  q: optionalText,
  fulfillment: optionalWithMarker(list(choice(fulfillmentStates), 1)),
});

/** Selects the orders that took units of an item, directly or through a bundle. */
const usedItemFilter = record("a used item", { item: string, shippingMissed: optional(1, constant(true)) });

const originalOrdersQuery = member("kind", "orders", 4, orderFilterFields);
type OrdersQuery = ValueOf<typeof originalOrdersQuery> & {
  readonly withinMs?: number;
  readonly time?: CodecValue<typeof timeAndStatusFilter>;
  readonly search?: CodecValue<typeof searchFilter>;
  readonly uses?: CodecValue<typeof usedItemFilter>;
  /** Selects the orders with an open debt. */
  readonly owed?: true;
  /** With `reference`: selects only the orders whose current reference it is, or was until an erasure. */
  readonly isPayment?: true;
  /** With `isPayment`, in place of an erased `reference`. It needs rules version 17. */
  readonly digest?: number;
  /** Selects the orders for which `hasMoneyChanges` holds. */
  readonly unsettled?: true;
  /** See `OrderFilter`. It needs rules version 16. */
  readonly mayNeedStaff?: true;
};

/**
 * The wire encodings of the order list query, from the oldest to the newest. They all have the kind `orders`, so each
 * is named by its numeric code.
 */
const orderListEncodings = [
  originalOrdersQuery,
  member("kind", "orders", 7, { withinMs, ...orderFilterFields }),
  member("kind", "orders", 13, { time: timeAndStatusFilter, withinMs, ...orderFilterFields }),
  member("kind", "orders", 240, {
    search: searchFilter,
    time: optionalWithMarker(timeAndStatusFilter),
    withinMs,
    ...orderFilterFields,
  }),
  member("kind", "orders", 251, {
    uses: usedItemFilter,
    search: optionalWithMarker(searchFilter),
    time: optionalWithMarker(timeAndStatusFilter),
    withinMs,
    ...orderFilterFields,
  }),
  member("kind", "orders", 252, {
    owed: optional(1, constant(true)),
    uses: optional(2, usedItemFilter),
    search: optional(4, searchFilter),
    time: optional(8, timeAndStatusFilter),
    isPayment: optional(16, constant(true)),
    unsettled: optional(32, constant(true)),
    mayNeedStaff: optional(64, constant(true)),
    digest: optional(128, varint()),
    withinMs,
    ...orderFilterFields,
  }),
].map((form) => ({ ...form, name: `${form.code}` })) as readonly Member<OrdersQuery>[];

const storeQueries = [
  member("kind", "order", 3, { number: varint() }),
  /**
   * Reads the change feed after a log position. The reply has a `next` cursor, unless the item
   * or order to filter by does not exist.
   */
  extendedMember(
    member("kind", "changes", 9, {
      item: optionalText,
      customer: optionalText,
      after: varint(),
      limit: varint(),
      withinMs,
    }),
    120,
    // Optional filters: by a key such as a hold's id, and by order number. For the others, see `ChangesFilter`.
    {
      key: optional(1, hash),
      order: optional(2, varint<OrderNumber>()),
      subjects: optional(4, list(varint())),
      prices: optional(8, choice(["include", "only"])),
      // These need rules version 16. `before` reads the changes below that position, newest first.
      since: optional(16, varint()),
      until: optional(32, varint()),
      before: optional(64, varint()),
    },
  ),
  /** Computes a sales report; the reply has one row, a `revenueReport`. */
  extendedMember(member("kind", "sales-report", 14, { bounds: periodBounds, withinMs }), 241, {
    withCash: optional(1, constant(true)),
    /** Can be used only together with `withCash`. */
    withTaxes: optional(2, constant(true)),
    /** Adds taxable amounts to the taxes. */
    withTaxable: optional(4, constant(true)),
  }),
  /**
   * Finds the log position at which the request with this idempotency key was answered. The reply has that position as
   * its only row, or no row.
   */
  member("kind", "answered-at", 16, { key: hash }),
  dryOrderQuery,
] as const;

export type Query = ItemQuery | OrdersQuery | OneOf<typeof storeQueries> | FeatureQuery;

function queryEncodingName(query: Query): string {
  if (query.kind !== "orders") return query.kind;
  if (query.owed || query.isPayment || query.unsettled) return "252";
  if (query.uses !== undefined) return "251";
  if (query.search !== undefined) return "240";
  return query.time !== undefined ? "13" : query.withinMs === undefined ? "4" : "7";
}

const readRequest = record("a read request", {
  correlationId: varint(),
  freshness: union("a freshness", kindOf, freshnessKinds),
  query: union("a query", queryEncodingName, [
    ...itemQueries,
    ...orderListEncodings,
    ...storeQueries,
    ...schema.queries,
  ] as Member<Query>[]),
});
/**
 * A read request from a front-end to a replica or a catalog. Only the leader can answer with the freshness `latest`,
 * and catalogs answer only queries about items.
 */
export type ReadRequest = CodecValue<typeof readRequest>;

export const readRequests = frame(17, listUntilEnd(readRequest));
