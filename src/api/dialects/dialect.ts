/**
 * The building blocks of dialects. A dialect imitates the HTTP interface of one published course system: it maps that
 * system's requests to calls of Bazaar's API, and the API's replies to that system's format. It has no business logic,
 * so its requests get the same request ids, retries, caching and errors as any other API call.
 */

import type { Refusal as MarketRefusal } from "../../app/schema.ts";
import { toMinor } from "../../market/definition/currency.ts";
import type { CacheableRead } from "../http/reads/item-read.ts";
import { type DialectReply, type DialectTranslator, jsonType } from "../http/request/http-context.ts";
import type { Reason } from "../http/request/problem.ts";
import type { Fields } from "../http/schemas/reader.ts";
import { allDigits } from "../http/schemas/url.ts";

/**
 * The method and path of a dialect's route. `GET /orders/:number` takes its argument from the path. `GET /lookup?item`
 * takes it from the query parameter `item`, and does not match a request without that parameter.
 */
export type DialectRequest = `${"GET" | "POST" | "DELETE"} /${string}`;

/** What a dialect's handler receives about a request, in addition to the route's path or query parameter. */
export interface DialectRequestData {
  /** The JSON body of a POST. Empty for other methods. */
  readonly body: Fields;
  /** The URL's query string, without the question mark. */
  readonly query: string;
  /** The market's currency. */
  readonly currency: string;
}

export interface Dialect {
  /**
   * The built-in set of items that the dialect was made for. Another market works too, if its items have the same URL
   * path (such as `/stocks`) and it allows the same order types.
   */
  readonly market: "stocks" | "numbered-stocks" | "toys" | "books";
  /**
   * Whether the imitated server kept or closed the connection after a reply. Its clients rely on this. For example,
   * some Python clients close their `http.client` connection before reading the body, which works only if the reply is
   * not keep-alive.
   */
  readonly connection: "kept" | "closed";
  /**
   * Set if the dialect shows items in the same JSON format as the API, so that cached replies can be sent unchanged.
   */
  readonly itemsAsInApi?: true;
  /** The path that looks up the market's first item, given its URL-encoded name, if it differs from the API's path. */
  readonly examplePath?: (name: string) => string;
  /** The handler of each route. `argument` is the value of the route's path or query parameter. */
  readonly answers: Readonly<
    Record<DialectRequest, (argument: string, requested: DialectRequestData) => DialectAction>
  >;
}

/** The API's calls that dialects use. */
export type ApiCall = "item" | "change" | "items" | "place" | "order" | "leader";

/** A call of the API, and how its reply is translated. */
interface ApiCallAction extends DialectTranslator {
  readonly call: ApiCall;
  /** The end of the API call's URL, already escaped: the last path segment, or the query string. */
  readonly at: string;
}

/** Drops the reply for an item or a page of items from the cache. Returns whether that reply was cached. */
type EvictFromCache = (cacheable: CacheableRead) => boolean;

export type DialectAction = ApiCallAction | { readonly reply: (forget: EvictFromCache) => DialectReply };

type ApiReason = Reason | MarketRefusal["reason"];

/** The order fields that a published system's client may send. Other fields are ignored. */
const acceptedOrderFields = [
  "name",
  "sku",
  "quantity",
  "maxPriceMinor",
  "minPriceMinor",
  "type",
  "lines",
  "reference",
  "customer",
];

/** The body of a reply: fields, sent as JSON, or text. */
type ReplyBody = Fields | string;

interface DialectRefusal {
  readonly status: number;
  readonly body: ReplyBody;
}

/**
 * How the API's replies are translated: `done` handles success, and `refused` handles errors by reason. A reply that
 * has no mapping is sent in the API's own format.
 */
interface ReplyMapping<Data> {
  readonly done?: (data: Data) => ReplyBody;
  readonly refused?: Readonly<Partial<Record<ApiReason, DialectRefusal>>>;
  /** Translates the errors whose reason is not listed in `refused`. */
  readonly otherwise?: (error: ApiError) => DialectRefusal;
}

export interface ApiError {
  readonly code: number;
  readonly reason: ApiReason;
  readonly message: string;
}

/** The fields of an item in the API's replies that dialects read. */
export interface Item {
  readonly id: number;
  readonly name: string;
  readonly topic?: string;
  readonly price: number;
  readonly quantity: number;
  /** Absent if sales figures are hidden from the caller. */
  readonly volume?: number;
}

interface OrderLine {
  readonly name: string;
  readonly quantity: number;
}

export interface Order {
  /** The number of an order that was looked up. */
  readonly number: number;
  /** The number of an order that was just placed. */
  readonly order_number: number;
  readonly type: string;
  readonly lines: readonly OrderLine[];
  /** The item's name, if the order has one item and was placed by that name. */
  readonly name?: string;
  readonly reference?: string;
}

interface Leader {
  readonly port: number;
}

/** Whether the argument is an item id: a positive integer without leading zeros, so `0001` is not an id. */
export function isItemId(argument: string): boolean {
  return /^[1-9][0-9]*$/.test(argument);
}

function toDialectReply(status: number, body: ReplyBody): DialectReply {
  if (typeof body === "string") return { status, body, type: "text/plain; charset=utf-8" };
  return { status, body: JSON.stringify(body), type: jsonType };
}

/** The optional parts of an API call that a dialect makes. */
interface CallOptions<Data> {
  readonly body?: Fields;
  /** Restores the client's own spelling of names in the API's `data`, because the client compares them with what it sent. */
  readonly renamed?: (data: Data) => Data;
}

/** Builds an API call whose reply is translated. A translated refusal carries the API's reason in a header. */
function callApi<Data>(
  name: ApiCall,
  at: string,
  { done, refused, otherwise }: ReplyMapping<Data>,
  { body, renamed = (data) => data }: CallOptions<Data> = {},
): ApiCallAction {
  const translate = (status: number, text: string): DialectReply => {
    // The text was written by Bazaar's own API, so it needs no validation.
    if (status === 200) {
      const data = renamed((JSON.parse(text) as { data: Data }).data);
      return toDialectReply(200, done === undefined ? { data } : done(data));
    }
    const { error } = JSON.parse(text) as { error: ApiError };
    const refusal = refused?.[error.reason] ?? otherwise?.(error);
    if (refusal === undefined) return { status, body: text, type: jsonType };
    return { ...toDialectReply(refusal.status, refusal.body), headers: ["bazaar-reason", error.reason] };
  };
  return { call: name, at, translate, ...(body !== undefined && { body }) };
}

function withName<Named extends { readonly name?: string }>(named: Named, name: unknown): Named {
  return typeof name === "string" && named.name !== undefined ? { ...named, name } : named;
}

/**
 * Returns a function that replaces an item's name with the spelling that the client requested. An item that was
 * requested by id keeps its stored name.
 */
function withRequestedName(item: string): (data: Item) => Item {
  return (data) => (isItemId(item) ? data : withName(data, item));
}

/**
 * Reduces a query string to `consistency=stale` if it has that parameter, and otherwise to nothing. The API recommends
 * the parameter when a read times out, and would refuse a dialect's own parameters.
 */
export function consistencyOf(query: string): string {
  return new URLSearchParams(query).get("consistency") === "stale" ? "consistency=stale" : "";
}

/** Looks up an item by name, or by an id in digits. `query` is passed on to the API. */
export function lookUpItem(item: string, mapping: ReplyMapping<Item>, query = ""): DialectAction {
  const at = encodeURIComponent(item) + (query === "" ? "" : `?${query}`);
  return callApi("item", at, mapping, { renamed: withRequestedName(item) });
}

/**
 * Changes an item. `price` is a decimal in the market's `currency`, and `delta` is the number of units to add. The API
 * refuses values that are not such numbers.
 */
export function changeItem(
  item: string,
  { delta, price }: { readonly delta?: unknown; readonly price?: unknown },
  currency: string,
  mapping: ReplyMapping<Item>,
): DialectAction {
  // A price that cannot be converted to an integer of minor units is passed on unchanged, so that the API reports the
  // error.
  const priceMinor = typeof price === "number" ? (toMinor(price, currency) ?? price) : price;
  const body = { ...(delta !== undefined && { delta }), ...(price !== undefined && { priceMinor }) };
  return callApi("change", encodeURIComponent(item), mapping, { body, renamed: withRequestedName(item) });
}

/** Lists the first 100 items of a topic. `query` is passed on to the API. */
export function searchTopic(
  topic: string,
  mapping: ReplyMapping<readonly Item[]>,
  query: string,
): DialectAction {
  return callApi("items", `?topic=${encodeURIComponent(topic)}${query === "" ? "" : `&${query}`}`, mapping);
}

/** Places an order. Only the fields in `acceptedOrderFields` are passed to the API. The quantity may be a string of digits. */
export function placeOrder(order: Fields, mapping: ReplyMapping<Order> = {}): DialectAction {
  const body: Record<string, unknown> = {};
  for (const field of acceptedOrderFields) if (order[field] !== undefined) body[field] = order[field];
  const { quantity } = body;
  if (typeof quantity === "string" && allDigits.test(quantity)) body.quantity = Number(quantity);
  const renamed = (placed: Order): Order => {
    // The order succeeded, so the request's lines are well-formed, and the reply lists them in the same sequence.
    const requested = (body.lines ?? [body]) as readonly Fields[];
    const lines = placed.lines.map((line, i) => withName(line, requested[i]?.name));
    return { ...withName(placed, body.name), lines };
  };
  return callApi("place", "", mapping, { body, renamed });
}

/**
 * Returns an order's only line. For an order with several lines it returns an empty object, because the published
 * systems cannot show such orders.
 */
export function singleOrderLine({ lines }: Order): Partial<OrderLine> {
  return lines.length === 1 ? (lines[0] ?? {}) : {};
}

/**
 * Looks up an order. Any replica that has the order may answer, so `done` must show only the fields of `Order`, which
 * never change.
 */
export function findOrder(
  number: string,
  mapping: ReplyMapping<Order> & Required<Pick<ReplyMapping<Order>, "done">>,
): ApiCallAction {
  return callApi("order", encodeURIComponent(number), mapping);
}

export function findLeader(mapping: ReplyMapping<Leader>): DialectAction {
  return callApi("leader", "", mapping);
}

/** Drops an item from the cache. `describe` builds the reply, given whether the item was cached. */
export function evictItemFromCache(item: string, describe: (kept: boolean) => ReplyBody): DialectAction {
  const cacheable: CacheableRead = isItemId(item)
    ? { kind: "id", id: Number(item) }
    : { kind: "name", name: item.normalize("NFC") };
  return { reply: (forget) => toDialectReply(200, describe(forget(cacheable))) };
}

export function evictTopicFromCache(topic: string, words: ReplyBody): DialectAction {
  return {
    reply: (forget) => {
      forget({ kind: "page", topic });
      return toDialectReply(200, words);
    },
  };
}

export function fixedReply(words: ReplyBody): DialectAction {
  return { reply: () => toDialectReply(200, words) };
}

/** Builds an error in the format that the published systems share. */
export function errorReply(code: number, message: string): DialectRefusal {
  return { status: code, body: { error: { code, message } } };
}
