/**
 * The messages of the published protocols. Each request has one reply, as in the HTTP and RPC calls of the published
 * systems. No order has an id, and no message has a term or a position, which is what makes the protocols unsafe.
 */
import type { Side } from "../../src/market/definition/definition.ts";

export interface CourseItem {
  /** Ids count from 1, in the order of the market's definition. */
  readonly id: number;
  readonly name: string;
  readonly title?: string;
  readonly topic?: string;
  readonly priceMinor: number;
  /** Negative if the item was oversold. */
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

/** A change of an item, as a catalog applies it and forwards it to its twin. */
export interface ItemChange extends ItemUpdate {
  readonly name: string;
  /** Units to add to the item's volume. */
  readonly traded: number;
}

type ToServer =
  | { readonly kind: "ping" }
  /** Asks when the server's file was last modified. Unlike a ping, it is answered while the server is catching up. */
  | { readonly kind: "file-time" };

type ToCatalog =
  | { readonly kind: "look-up"; readonly name: string }
  | { readonly kind: "list"; readonly topic?: string }
  | { readonly kind: "update"; readonly name: string; readonly update: ItemUpdate }
  /** Check the stock for an order, and change it. */
  | { readonly kind: "trade"; readonly wish: OrderRequest }
  /** Change the stock for an order that the order server has checked. */
  | { readonly kind: "take"; readonly wish: OrderRequest }
  /** The twin forwards a change that it has made. `number` rises with each of the twin's changes. */
  | { readonly kind: "copy"; readonly change: ItemChange; readonly number: number }
  /** A starting twin asks for all items, and says when its own file was last modified. */
  | { readonly kind: "resync"; readonly fileTimeMs: number };

type ToOrderServer =
  | { readonly kind: "trade"; readonly wish: OrderRequest }
  | { readonly kind: "query"; readonly number: number }
  /** The front-end announces its choice. */
  | { readonly kind: "leader-is"; readonly id: number }
  /** The leader tells a follower to append this order. */
  | { readonly kind: "record"; readonly order: CourseOrder }
  /** A restarted replica asks for the orders after this number. */
  | { readonly kind: "missed"; readonly after: number };

type ToFrontEnd =
  /** A catalog tells the front-end to drop an item from its cache, and the search for the item's topic. */
  | { readonly kind: "invalidate"; readonly name: string; readonly topic?: string }
  | { readonly kind: "who-leads" }
  | { readonly kind: "which-catalog" };

/** `trace` serves only the logs: see trace.ts. */
export type Request = (ToServer | ToCatalog | ToOrderServer | ToFrontEnd) & {
  readonly trace?: string;
};

export type RefusalReason =
  | "item-not-found"
  | "insufficient-stock"
  | "max-quantity-exceeded"
  | "side-not-allowed";

export type Reply =
  | { readonly kind: "done" }
  /** There is no such item, order or leader, the catalog did not answer the order server, or the twin has nothing newer. */
  | { readonly kind: "none" }
  | { readonly kind: "item"; readonly item: CourseItem }
  | { readonly kind: "items"; readonly items: readonly CourseItem[] }
  /** A catalog's items, which include its changes up to this number. */
  | { readonly kind: "state"; readonly items: readonly CourseItem[]; readonly lastChange: number }
  | { readonly kind: "order"; readonly order: CourseOrder }
  | { readonly kind: "orders"; readonly orders: readonly CourseOrder[] }
  | { readonly kind: "server"; readonly id: number }
  | { readonly kind: "time"; readonly ms: number }
  | { readonly kind: "refused"; readonly reason: RefusalReason; readonly available?: number };

/** Handles a request. If it rejects, the sender gets no answer. */
export type Handler = (request: Request) => Promise<Reply>;

/** The other process did not answer. Whether it carried out the request is unknown. */
export class NoAnswer extends Error {
  override readonly name = "NoAnswer";
}

/** A connection to another process. Tests use links that lose or hold messages. */
export interface Link {
  /** The name of the other process. */
  readonly name: string;
  /** Sends a request. Rejects with `NoAnswer` if no reply arrives in time. */
  ask(request: Request, withinMs?: number): Promise<Reply>;
}

/** Resolves to the reply, or to `undefined` if there is no answer. */
export async function unlessNoAnswer(reply: Promise<Reply>): Promise<Reply | undefined> {
  try {
    return await reply;
  } catch (error) {
    if (!(error instanceof NoAnswer)) throw error;
    return undefined;
  }
}

/** Sends a request, and resolves to `undefined` if there is no answer. */
export function tryToAsk(link: Link, request: Request, withinMs?: number): Promise<Reply | undefined> {
  return unlessNoAnswer(link.ask(request, withinMs));
}
