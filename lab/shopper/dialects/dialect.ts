/**
 * The API of another system: for each operation, the request and the parser of its answer. mapped-dialect.ts makes a
 * dialect from a mapping, and dialect-service.ts sends its requests.
 */
import type { Side } from "../../../src/client/types.ts";
import type { OrderRequest, ReportedOrder, ShownItem } from "../port/service.ts";

export interface DialectRequest {
  readonly method?: "POST";
  readonly path: string;
  /** Sent as JSON. */
  readonly body?: object;
  /** A URL-encoded form, which is sent instead of `body`. */
  readonly form?: string;
}

export interface Call<About, Told> {
  readonly ask: (about: About) => DialectRequest;
  /** Throws `MalformedReply` if the dialect does not describe this reply. The default status is 200. */
  readonly read: (body: string, status?: number) => Told;
}

/** An item that has `when` units or fewer is filled up to `to`, sooner or later. */
export interface Restock {
  readonly when: number;
  readonly to: number;
}

export interface Dialect {
  readonly name: string;
  /** Names or ids of the items, because these systems have no list of items. */
  readonly items: readonly string[];
  readonly sides: readonly Side[];
  /** Whether a confirmation contains an order number. */
  readonly numbered: boolean;
  /** Maximum units of one order; unlimited if absent. */
  readonly quantityMax?: number;
  /** How the system refills items by itself, if it does. */
  readonly restock?: Restock;
  /** Looks up an item. The result is `undefined` if the item does not exist. */
  readonly item: Call<string, Omit<ShownItem, "name"> | undefined>;
  readonly search?: Call<ShownItem, readonly ShownItem[]>;
  /** Places an order. If the result is a string, it is the reason of a refusal. */
  readonly order: Call<OrderRequest, ReportedOrder | string>;
  /** Queries an order. The result is `undefined` if the order does not exist. */
  readonly query?: Call<number, ReportedOrder | undefined>;
}
