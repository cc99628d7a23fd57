/**
 * The building blocks of dialects. A dialect is a table that maps the requests of a published system's clients to calls
 * of the API, and the API's replies to that system's. It decides nothing: its requests have the same ids, outbox, cache
 * and errors as any others, because they are calls of the API.
 */

import type { Refusal as MarketRefusal } from "../../app/schema.ts";
import { toMinor } from "../../market/definition/currency.ts";
import type { CacheableRead } from "../http/reads/item-read.ts";
import { type DialectReply, type DialectTranslator, jsonType } from "../http/request/http-context.ts";
import type { Reason } from "../http/request/problem.ts";
import type { Fields } from "../http/schemas/reader.ts";
import { allDigits } from "../http/schemas/url.ts";

/**
 * A request of the dialect. `GET /orders/:number` has its argument in the path, `GET /lookup?item` in the
 * query; without that parameter the request does not belong to the dialect.
 */
export type DialectRequest = `${"GET" | "POST" | "DELETE"} /${string}`;

/** The rest of a request, besides its argument. */
export interface RequestData {
  /** The fields of a POST. Other requests have none. */
  readonly body: Fields;
  /** The text after the question mark. */
  readonly query: string;
  /** The market's currency. */
  readonly currency: string;
}

export interface Dialect {
  /**
   * The built-in market that the dialect was made for. Another market works too if it has the same resource and allows
   * orders of the same types.
   */
  readonly market: "stocks" | "numbered-stocks" | "toys" | "books";
  /**
   * What the original server did with a connection after a reply. Clients rely on it: Python's `http.client`
   * loses the body of a reply that keeps the connection open, if its user closes the connection before
   * reading.
   */
  readonly connection: "kept" | "closed";
  /** Set if the dialect's items have the API's form, so cached replies can be sent unchanged. */
  readonly itemsAsInApi?: true;
  /** The handler of each request. `argument` is the request's path or query parameter. */
  readonly answers: Readonly<Record<DialectRequest, (argument: string, requested: RequestData) => Action>>;
}

/** The API's calls that dialects use. */
export type ApiCall = "item" | "change" | "items" | "place" | "order" | "leader";

/** A call of the API, and how its reply is translated. */
interface CallAction extends DialectTranslator {
  readonly call: ApiCall;
  /** The last part of the path, or the query, as in a URL. */
  readonly at: string;
}

/** Drops an item or a page from the cache. Returns whether there was a reply. */
type EvictFromCache = (cacheable: CacheableRead) => boolean;

export type Action = CallAction | { readonly reply: (forget: EvictFromCache) => DialectReply };

type ApiReason = Reason | MarketRefusal["reason"];

/** The order fields that a published system's client may send. Other fields are ignored. */
const orderFields = [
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

interface Refusal {
  readonly status: number;
  readonly body: ReplyBody;
}

/** How replies of the API are translated. Those without an entry are sent in the API's form. */
interface ReplyMapping<Data> {
  readonly done?: (data: Data) => ReplyBody;
  readonly refused?: Readonly<Partial<Record<ApiReason, Refusal>>>;
  /** Maps refusals with any other reason. */
  readonly otherwise?: (error: ApiError) => Refusal;
}

export interface ApiError {
  readonly code: number;
  readonly reason: ApiReason;
  readonly message: string;
}

/** The fields of the API's `data` that dialects read. */
export interface Item {
  readonly id: number;
  readonly name: string;
  readonly topic?: string;
  readonly price: number;
  readonly quantity: number;
  /** Absent if sales figures are hidden from the caller. */
  readonly volume?: number;
}

interface Line {
  readonly name: string;
  readonly quantity: number;
}

export interface Order {
  /** The number of an order that was looked up. */
  readonly number: number;
  /** The number of an order that was just placed. */
  readonly order_number: number;
  readonly type: string;
  readonly lines: readonly Line[];
  /** The item's name, if the order has one item and was placed by that name. */
  readonly name?: string;
  readonly reference?: string;
}

interface Leader {
  readonly port: number;
}

/** An id has one spelling: `0001` is not an id. */
export function isId(argument: string): boolean {
  return /^[1-9][0-9]*$/.test(argument);
}

function toReply(status: number, body: ReplyBody): DialectReply {
  if (typeof body === "string") return { status, body, type: "text/plain; charset=utf-8" };
  return { status, body: JSON.stringify(body), type: jsonType };
}

/** The optional parts of a call. */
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
): CallAction {
  const translate = (status: number, text: string): DialectReply => {
    // The text is the API's own, so its structure is known.
    if (status === 200) {
      const data = renamed((JSON.parse(text) as { data: Data }).data);
      return toReply(200, done === undefined ? { data } : done(data));
    }
    const { error } = JSON.parse(text) as { error: ApiError };
    const refusal = refused?.[error.reason] ?? otherwise?.(error);
    if (refusal === undefined) return { status, body: text, type: jsonType };
    return { ...toReply(refusal.status, refusal.body), headers: ["bazaar-reason", error.reason] };
  };
  return { call: name, at, translate, ...(body !== undefined && { body }) };
}

function withName<Named extends { readonly name?: string }>(named: Named, name: unknown): Named {
  return typeof name === "string" && named.name !== undefined ? { ...named, name } : named;
}

/** An item that was requested by its id keeps its own name. */
function withRequestedName(item: string): (data: Item) => Item {
  return (data) => (isId(item) ? data : withName(data, item));
}

/** Looks up an item by name, or by an id in digits. `query` is passed on to the API. */
export function lookUpItem(item: string, mapping: ReplyMapping<Item>, query = ""): Action {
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
): Action {
  // A price that is not an integer in minor units is passed on as it is, and the API reports the error.
  const priceMinor = typeof price === "number" ? (toMinor(price, currency) ?? price) : price;
  const body = { ...(delta !== undefined && { delta }), ...(price !== undefined && { priceMinor }) };
  return callApi("change", encodeURIComponent(item), mapping, { body, renamed: withRequestedName(item) });
}

/** Lists the first 100 items of a topic. */
export function searchTopic(topic: string, mapping: ReplyMapping<readonly Item[]>): Action {
  return callApi("items", `?topic=${encodeURIComponent(topic)}`, mapping);
}

/** Places an order with the API's fields, and ignores other fields. The quantity may be a string of digits. */
export function placeOrder(order: Fields, mapping: ReplyMapping<Order> = {}): Action {
  const body: Record<string, unknown> = {};
  for (const field of orderFields) if (order[field] !== undefined) body[field] = order[field];
  const { quantity } = body;
  if (typeof quantity === "string" && allDigits.test(quantity)) body.quantity = Number(quantity);
  const renamed = (placed: Order): Order => {
    // The order was placed, so the request was well-formed, and the reply has its lines in the same order.
    const requested = (body.lines ?? [body]) as readonly Fields[];
    const lines = placed.lines.map((line, i) => withName(line, requested[i]?.name));
    return { ...withName(placed, body.name), lines };
  };
  return callApi("place", "", mapping, { body, renamed });
}

/** Returns an order's only line. Published systems cannot show an order with several lines, so the result is then empty. */
export function onlyLine({ lines }: Order): Partial<Line> {
  return lines.length === 1 ? (lines[0] ?? {}) : {};
}

export function findOrder(number: string, mapping: ReplyMapping<Order>): CallAction {
  return callApi("order", encodeURIComponent(number), mapping);
}

export function findLeader(mapping: ReplyMapping<Leader>): Action {
  return callApi("leader", "", mapping);
}

/** Drops an item from the cache. `describe` builds the reply, given whether the item was cached. */
export function forgetItem(item: string, describe: (kept: boolean) => ReplyBody): Action {
  const cacheable: CacheableRead = isId(item)
    ? { kind: "id", id: Number(item) }
    : { kind: "name", name: item.normalize("NFC") };
  return { reply: (forget) => toReply(200, describe(forget(cacheable))) };
}

export function forgetTopic(topic: string, words: ReplyBody): Action {
  return {
    reply: (forget) => {
      forget({ kind: "page", topic });
      return toReply(200, words);
    },
  };
}

export function fixedReply(words: ReplyBody): Action {
  return { reply: () => toReply(200, words) };
}

/** Builds an error in the format that the published systems share. */
export function errorReply(code: number, message: string): Refusal {
  return { status: code, body: { error: { code, message } } };
}
