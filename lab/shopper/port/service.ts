/**
 * The interface through which `bazaar shop` talks to a server: either Bazaar's own API (public-api.ts) or that of
 * another system (dialects/).
 *
 * Calls reject with a `ClientFailure` if there is no usable answer. Fields that a server does not return are absent.
 */
import type { ClientCounters, ReplyFacts, Side } from "../../../src/client/types.ts";

export interface ReportedItem {
  /** The name or id by which requests refer to the item. */
  readonly name: string;
  readonly title?: string | undefined;
  readonly topic?: string | undefined;
  readonly quantity: number;
  readonly volume?: number | undefined;
  readonly priceMinor?: number | undefined;
  /** For a bundle, the component items whose stock it consumes. */
  readonly uses?: readonly { readonly name: string }[];
}

/** An order of one item. */
export interface OrderRequest {
  readonly name: string;
  readonly quantity: number;
  readonly type: Side;
}

/** An order's fields as the server reported them, for comparison with its other answers about that order. */
export interface ReportedOrder {
  readonly number?: number;
  readonly name?: string;
  readonly side?: Side;
  readonly quantity?: number;
  readonly priceMinor?: number;
  readonly totalMinor?: number;
  readonly [fact: string]: string | number | undefined;
}

export interface ItemListing {
  readonly items: readonly ReportedItem[];
  /** Whether the server's replies report log positions (the `Bazaar-Position` header). */
  readonly positions: boolean;
  /** The request and reply for the first item that was not found, as text. */
  readonly firstMissing?: string | undefined;
}

/**
 * `shop` counts an order under this refusal reason if the reply is an HTML error page. These orders are counted
 * separately, because such a page may just mean that the path is wrong.
 */
export const htmlPageRefusalReason = "with an HTML page";

export interface Reply {
  readonly facts: ReplyFacts;
  /**
   * The raw request and reply, to quote in error messages. Set if a server other than Bazaar replied, and its reply was
   * interpreted as "missing" or "refused".
   */
  readonly quoted?: string;
  /** With a dialect, formats the HTTP request and its reply for `--verbose`. */
  readonly exchange?: () => string;
}

export type ItemAnswer =
  ({ readonly kind: "found"; readonly item: ReportedItem } & Reply) | ({ readonly kind: "missing" } & Reply);

export type SearchAnswer = Reply & {
  readonly items: readonly ReportedItem[];
  /** Whether `items` has all matches, and not just a first page. */
  readonly complete: boolean;
};

export type OrderAnswer =
  | ({ readonly kind: "placed"; readonly order: ReportedOrder } & Reply)
  | ({ readonly kind: "refused"; readonly reason: string; readonly available: number | undefined } & Reply);

export type QueryAnswer =
  | ({ readonly kind: "found"; readonly order: ReportedOrder } & Reply)
  | ({ readonly kind: "missing" } & Reply);

export interface ShopService {
  /** Used in messages: "the service", or the dialect's name. */
  readonly name: string;
  readonly counters: Readonly<ClientCounters>;
  /** The order sides (buy, sell) that the API supports. The market may still refuse one of them. */
  readonly sides: readonly Side[];
  /** Maximum units of one order. */
  readonly quantityMax: number;
  /**
   * Whether the API supports idempotency keys. Without them an order cannot be retried, so its outcome may stay unknown
   * after a broken connection.
   */
  readonly keyed: boolean;
  /** Whether the reply to a successful order contains the order's number. */
  readonly numbered: boolean;
  /** All items, or only those in `names` that exist. */
  list(names: readonly string[] | undefined): Promise<ItemListing>;
  item(name: string): Promise<ItemAnswer>;
  /**
   * Searches for items like `item`, by topic or by name; the result must include `item`. `undefined` if the API has no
   * search.
   */
  readonly search: ((item: ReportedItem) => Promise<SearchAnswer>) | undefined;
  order(request: OrderRequest, key: string): Promise<OrderAnswer>;
  /** Queries an order by its number. */
  readonly query: ((number: number) => Promise<QueryAnswer>) | undefined;
  close(): void;
}
