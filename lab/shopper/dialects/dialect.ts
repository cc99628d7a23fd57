/**
 * The API of a published system: for each operation, the request and the parser of its answer. A dialect contains no
 * logic; dialect-service.ts does everything that is common.
 */
import { type Fields, fields, MalformedReply, text } from "../../../src/client/fields.ts";
import { parseBody } from "../../../src/client/parse.ts";
import type { Side } from "../../../src/client/types.ts";
import type { OrderRequest, ReportedOrder, ShownItem } from "../port/service.ts";

export interface Asked {
  readonly method?: "POST";
  readonly path: string;
  /** Sent as JSON. */
  readonly body?: object;
}

export interface Call<About, Told> {
  readonly ask: (about: About) => Asked;
  /** From the body of a reply with status 200. Throws `MalformedReply`. */
  readonly read: (body: string) => Told;
}

/** An item that has `when` units or fewer is filled up to `to`, sooner or later. */
export interface Restock {
  readonly when: number;
  readonly to: number;
}

export interface Dialect {
  /** Names or ids of the items, because these systems have no list of items. */
  readonly items: readonly string[];
  readonly sides: readonly Side[];
  /** Maximum units of one order; unlimited if absent. */
  readonly quantityMax?: number;
  /** How the system refills items by itself, if it does. */
  readonly restock?: Restock;
  /** `undefined`: the item does not exist. */
  readonly item: Call<string, Omit<ShownItem, "name"> | undefined>;
  readonly search?: Call<ShownItem, readonly ShownItem[]>;
  /** A text: the order is refused, for this reason. */
  readonly order: Call<OrderRequest, ReportedOrder | string>;
  /** `undefined`: the order does not exist. */
  readonly query?: Call<number, ReportedOrder | undefined>;
}

/** `{"data": {…}}` */
export function dataOf(body: string): Fields {
  return fields(parseBody(body).data, `"data"`);
}

/** An amount in dollars, as cents. */
export function cents(from: Fields, name: string): number {
  const amount = from[name];
  if (typeof amount !== "number") throw new MalformedReply(`"${name}" is not a number`);
  return Math.round(amount * 100);
}

/** Case-insensitive. */
export function side(from: Fields, name: string): Side {
  const value = text(from, name).toLowerCase();
  if (value !== "buy" && value !== "sell") throw new MalformedReply(`"${name}" is neither buy nor sell`);
  return value;
}
