/**
 * The service that clients use: our public API (public-api.ts) or that of another system (dialects/).
 *
 * Calls reject with a `ClientFailure` if there is no usable answer. Fields that a service does not return are absent.
 */
import type { ClientCounters, ReplyFacts, Side } from "../../../src/client/types.ts";

export interface ShownItem {
  /** The name or id that requests use. */
  readonly name: string;
  readonly title?: string | undefined;
  readonly topic?: string | undefined;
  readonly quantity: number;
  readonly volume?: number | undefined;
  readonly priceMinor?: number | undefined;
  /** The other items whose stock each unit of this item consumes. */
  readonly uses?: readonly { readonly name: string }[];
}

/** An order of one item. */
export interface OrderRequest {
  readonly name: string;
  readonly quantity: number;
  readonly type: Side;
}

/** The constant fields of an order, as the service returns them. */
export interface ReportedOrder {
  readonly number?: number;
  readonly name?: string;
  readonly side?: Side;
  readonly quantity?: number;
  readonly priceMinor?: number;
  readonly totalMinor?: number;
  readonly [fact: string]: string | number | undefined;
}

export interface Listing {
  readonly items: readonly ShownItem[];
  /** Whether replies contain positions. */
  readonly positions: boolean;
  /** The request and reply for the first item that was not found, as text. */
  readonly firstMissing?: string | undefined;
}

/** The reason of a refusal with an HTML page. A web framework also sends such a page for a path that it does not know. */
export const refusedWithPage = "with an HTML page";

interface Reply {
  readonly facts: ReplyFacts;
  /** The request and reply as text, if a dialect has taken the reply for "missing" or "refused". */
  readonly quoted?: string;
}

export type ItemAnswer =
  | ({ readonly kind: "found"; readonly item: ShownItem } & Reply)
  | ({ readonly kind: "missing" } & Reply);

export type SearchAnswer = Reply & {
  readonly items: readonly ShownItem[];
  /** Whether the result is complete. */
  readonly complete: boolean;
};

export type OrderAnswer =
  | ({ readonly kind: "placed"; readonly order: ReportedOrder } & Reply)
  | ({ readonly kind: "refused"; readonly reason: string; readonly available: number | undefined } & Reply);

export type QueryAnswer =
  | ({ readonly kind: "found"; readonly order: ReportedOrder } & Reply)
  | ({ readonly kind: "missing" } & Reply);

export interface Service {
  /** Used in messages: "the service", or the dialect's name. */
  readonly name: string;
  readonly counters: Readonly<ClientCounters>;
  /** The allowed sides, as far as they are known. */
  readonly sides: readonly Side[];
  /** Maximum units of one order. */
  readonly quantityMax: number;
  /** Whether an order can be retried under its key. If not, the outcome may stay unknown after a broken connection. */
  readonly keyed: boolean;
  /** Whether a confirmation contains an order number. */
  readonly numbered: boolean;
  /** All items, or only those in `names` that exist. */
  list(names: readonly string[] | undefined): Promise<Listing>;
  item(name: string): Promise<ItemAnswer>;
  /** Searches for similar items. The result includes the item itself. */
  readonly search: ((item: ShownItem) => Promise<SearchAnswer>) | undefined;
  order(request: OrderRequest, key: string): Promise<OrderAnswer>;
  /** Queries an order by its number. */
  readonly query: ((number: number) => Promise<QueryAnswer>) | undefined;
  close(): void;
}
