/**
 * The messages of the published protocol. Each request has one reply, as in the HTTP and RPC calls of the published
 * systems. No message has a request id, a term or a position, which is what makes the protocol unsafe.
 */
import type { Side } from "../../src/market/definition/definition.ts";

export interface CourseItem {
  /** Ids count from 1, in the order of the market's definition. */
  readonly id: number;
  readonly name: string;
  readonly title?: string;
  readonly topic?: string;
  readonly priceMinor: number;
  readonly quantity: number;
  /** Units traded so far, counting purchases and sales. */
  readonly volume: number;
}

/** An entry of an order log. */
export interface CourseOrder {
  readonly number: number;
  readonly id: number;
  readonly name: string;
  readonly side: Side;
  readonly quantity: number;
  /** The price of one unit. */
  readonly priceMinor: number;
  readonly reference?: string;
}

export interface OrderRequest {
  readonly name: string;
  readonly side: Side;
  readonly quantity: number;
  /**
   * Free text that is stored with the order. The flask dialect uses it to remember how the client spelled "buy" or
   * "sell".
   */
  readonly reference?: string;
}

/** A direct edit of an item's stock or price, as opposed to an order. */
export interface ItemUpdate {
  /** Units to add to the stock; negative to remove some. */
  readonly delta: number;
  readonly priceMinor?: number;
}

export type Request =
  | { readonly kind: "ping" }
  /** Sent by the front-end to the catalog. */
  | { readonly kind: "look-up"; readonly name: string }
  | { readonly kind: "list" }
  | { readonly kind: "update"; readonly name: string; readonly update: ItemUpdate }
  /** Sent by the front-end to the leader, which forwards it to the catalog. */
  | { readonly kind: "trade"; readonly wish: OrderRequest }
  /** Sent by the front-end to the leader. */
  | { readonly kind: "query"; readonly number: number }
  /** Sent by the front-end to every replica. */
  | { readonly kind: "leader-is"; readonly id: number }
  /** The leader tells a follower to append this order. */
  | { readonly kind: "record"; readonly order: CourseOrder }
  /** A restarted replica asks its peers for the orders after this number. */
  | { readonly kind: "missed"; readonly after: number }
  /** The catalog tells a front-end to drop the item from its cache. */
  | { readonly kind: "invalidate"; readonly name: string };

export type RefusalReason =
  | "item-not-found"
  | "insufficient-stock"
  | "max-quantity-exceeded"
  | "side-not-allowed";

export type Reply =
  | { readonly kind: "done" }
  /** There is no such item or order, or the catalog did not answer the leader. */
  | { readonly kind: "none" }
  | { readonly kind: "item"; readonly item: CourseItem }
  | { readonly kind: "items"; readonly items: readonly CourseItem[] }
  | { readonly kind: "order"; readonly order: CourseOrder }
  | { readonly kind: "orders"; readonly orders: readonly CourseOrder[] }
  | { readonly kind: "refused"; readonly reason: RefusalReason; readonly available?: number };

/** Handles a request. If it rejects, the sender gets no answer. */
export type Handler = (request: Request) => Promise<Reply>;

/** The other process did not answer. Whether it carried out the request is unknown. */
export class NoAnswer extends Error {
  override readonly name = "NoAnswer";
}

/** A connection to another process. Tests use links that lose or hold messages. */
export interface Link {
  /** Sends a request. Rejects with `NoAnswer` if no reply arrives in time. */
  ask(request: Request, withinMs?: number): Promise<Reply>;
}

/** Sends a request, and resolves to `undefined` if there is no answer. */
export async function tryToAsk(link: Link, request: Request, withinMs?: number): Promise<Reply | undefined> {
  try {
    return await link.ask(request, withinMs);
  } catch (error) {
    if (!(error instanceof NoAnswer)) throw error;
    return undefined;
  }
}
