/**
 * A *dialect* describes another system's HTTP API: for each operation, how to build the request and parse the answer.
 * mapped-dialect.ts creates a dialect from a JSON mapping, and dialect-service.ts sends its requests.
 */
import type { Side } from "../../../src/client/types.ts";
import type { RestockRule } from "../../check/restocks.ts";
import type { OrderRequest, ReportedItem, ReportedOrder } from "../port/service.ts";

export interface DialectRequest {
  readonly method?: "POST";
  readonly path: string;
  /** Sent as JSON. */
  readonly body?: object;
  /** A URL-encoded form, which is sent instead of `body`. */
  readonly form?: string;
}

export interface DialectCall<About, Told> {
  readonly ask: (about: About) => DialectRequest;
  /**
   * Parses the reply to the request for `about`; `status` defaults to 200. Throws `MalformedReply` if the dialect does
   * not describe such a reply.
   */
  readonly read: (body: string, status?: number, about?: About) => Told;
}

export interface Dialect {
  readonly name: string;
  /** The names or ids of the server's items. They must be configured, because these APIs cannot list their items. */
  readonly items: readonly string[];
  readonly sides: readonly Side[];
  /** Whether a confirmation contains an order number. */
  readonly numbered: boolean;
  /** Maximum units of one order; unlimited if absent. */
  readonly quantityMax?: number;
  /** How the system refills items by itself, if it does. */
  readonly restock?: RestockRule;
  /** Looks up an item. The result is `undefined` if the item does not exist. */
  readonly item: DialectCall<string, Omit<ReportedItem, "name"> | undefined>;
  readonly search?: DialectCall<ReportedItem, readonly ReportedItem[]>;
  /** Places an order. If the result is a string, it is the reason of a refusal. */
  readonly order: DialectCall<OrderRequest, ReportedOrder | string>;
  /** Queries an order. The result is `undefined` if the order does not exist. */
  readonly query?: DialectCall<number, ReportedOrder | undefined>;
}
