/**
 * The messages of the published protocols. Each request has one reply, and ../wires says how each system writes them in
 * HTTP or PyRO. No order has an id, and no message has a term or a position, which is what makes the protocols unsafe.
 */
import * as v from "valibot";
import { textProblem } from "../../src/market/values/names.ts";
import { requestLimits } from "../../src/market/values/request-limits.ts";

const integer = (min: number, max: number = Number.MAX_SAFE_INTEGER) =>
  v.pipe(v.number(), v.integer(), v.minValue(min), v.maxValue(max));
const text = v.pipe(
  v.string(),
  v.check(
    (value) => textProblem(value) === undefined,
    ({ input }) => `The text ${textProblem(input)}`,
  ),
);
/** The documents' prices are floats, so a price can have a fraction of a cent. */
const price = v.pipe(v.number(), v.minValue(0), v.maxValue(requestLimits.priceMinorMax));
const units = integer(Number.MIN_SAFE_INTEGER);
const message = <const Kind extends string, Fields extends v.ObjectEntries>(kind: Kind, fields: Fields) =>
  v.object({ kind: v.literal(kind), ...fields });

export const itemSchema = v.object({
  name: text,
  /** The id of a book that only another author's catalog has. */
  id: v.optional(integer(1)),
  topic: v.optional(text),
  priceMinor: price,
  /** Negative if the item was oversold. */
  quantity: units,
  /** Units traded so far, counting purchases and sales. */
  volume: v.optional(integer(0), 0),
});

const wish = v.object({
  name: text,
  side: v.optional(v.picklist(["buy", "sell"]), "buy"),
  quantity: v.optional(integer(1), 1),
  /** Free text that is stored with the order. In Flask, it is how the client spelled "buy" or "sell". */
  reference: v.optional(text),
});

/** An order's price for one unit. It is absent unless a catalog has named another price than the market file's. */
const changedPriceMinor = v.optional(price);

export const orderSchema = v.object({ number: integer(0), ...wish.entries, changedPriceMinor });

const change = v.object({
  name: text,
  /** Units to add to the stock; negative to remove some. */
  delta: v.optional(integer(-requestLimits.stockMax, requestLimits.stockMax), 0),
  priceMinor: v.optional(price),
  /** Units to add to the item's volume. */
  traded: v.optional(integer(0), 0),
  /** The reference of the order that causes the change. */
  reference: v.optional(text),
});

export const requestSchema = v.variant("kind", [
  // To catalogs and order servers. Clients send some of these requests to the front-end, which passes them on.
  message("ping", {}),
  /** Asks when the server's file was last modified. Unlike a ping, it is answered while the server is catching up. */
  message("file-time", {}),
  /** An order server carries out the order. A catalog checks the stock for it, and changes it. */
  message("trade", { wish }),
  /** The front-end announces its choice. */
  message("leader-is", { id: integer(1) }),

  // To a catalog.
  message("look-up", { name: text }),
  message("list", {}),
  message("search", { topic: text }),
  /** Change an item, and forward that to the other catalogs. Only the front-end asks for a check of the new stock. */
  message("update", { change, isChecked: v.optional(v.literal(true)) }),
  /** Change an item, and do not forward that. `number` rises with each change that the catalog `origin` forwards. */
  message("copy", { change, number: v.optional(integer(0)), origin: v.optional(integer(1)) }),
  /** A starting twin asks for all items, and says when its own file was last modified. */
  message("resync", { fileTimeMs: v.optional(v.number(), 0) }),

  // To an order server.
  message("query", { number: integer(-1) }),
  /** The leader tells a follower to append this order. */
  message("record", { order: orderSchema }),
  /** A restarted replica asks for the orders after this number. */
  message("missed", { after: integer(-1), limit: v.optional(integer(1)) }),

  // To the front-end.
  message("invalidate", { name: text }),
  message("invalidate-topic", { topic: text }),
  message("who-leads", {}),
  message("which-catalog", {}),
  message("which-order-server", {}),
  /** Has this catalog missed a heartbeat since it last asked? */
  message("has-crashed", { id: integer(1) }),
]);

export const replySchema = v.variant("kind", [
  message("done", {}),
  /** There is no such item, order, cached entry, crash or leader, or the twin has nothing newer. */
  message("none", {}),
  /** A server that the receiver needs did not answer it. */
  message("failed", {}),
  /** An error in its sender's own words, which the tiers pass on to the client. */
  message("error", { status: v.optional(integer(400, 599), 500), message: v.string() }),
  message("refused", {
    reason: v.picklist(["item-not-found", "insufficient-stock", "max-quantity-exceeded", "side-not-allowed"]),
    available: v.optional(units),
  }),
  message("item", { item: itemSchema }),
  /** After a resync, the items include each catalog's changes up to its number in `lastChanges`, in the order of their ids. */
  message("items", { items: v.array(itemSchema), lastChanges: v.optional(v.array(integer(0))) }),
  /** A trade has succeeded. Neither a catalog nor Pygmy's original order server gives it a number. */
  message("traded", { wish, number: v.optional(integer(0)), changedPriceMinor }),
  message("order", { order: orderSchema }),
  message("orders", { orders: v.array(orderSchema) }),
  message("server", { id: integer(1) }),
  message("time", { ms: v.number() }),
]);

export type CourseItem = v.InferOutput<typeof itemSchema>;
/** An entry of an order log. */
export type CourseOrder = v.InferOutput<typeof orderSchema>;
export type OrderRequest = v.InferOutput<typeof wish>;
export type ItemChange = v.InferOutput<typeof change>;
/** A direct edit of an item's stock or price, as opposed to an order. */
export type ItemUpdate = Pick<ItemChange, "delta" | "priceMinor">;
/** `trace` serves only the logs: see trace.ts. */
export type Request = v.InferOutput<typeof requestSchema> & { readonly trace?: string };
/** Only a front-end's reply to a client has `cache`. */
export type Reply = v.InferOutput<typeof replySchema> & { readonly cache?: "hit" | "miss" | "bypass" };
export type Failure = Extract<Reply, { kind: "failed" | "error" }>;
export type Refusal = Extract<Reply, { kind: "refused" }>;

/** Handles a request. If it rejects, the sender gets no answer. */
export type Handler = (request: Request) => Promise<Reply>;

/** The other process did not answer, or not as its document says. Whether it carried out the request is unknown. */
export class NoAnswer extends Error {
  override readonly name = "NoAnswer";
}

/** The other process has answered, but not in HTTP or PyRO as we read them. The message may have that process's raw text. */
export class UnreadableAnswer extends NoAnswer {}

/** The other process is alive, but has answered with a failure, or with a reply that its document does not allow. */
export class FailedAnswer extends NoAnswer {
  /** What to tell the client. */
  readonly reply: Failure;

  constructor(message: string, reply: Failure) {
    super(message);
    this.reply = reply;
  }
}

/** Resolves to the reply, or to the failure that a server reports if it has got no usable answer itself. */
export async function orFailure(reply: Promise<Reply>): Promise<Reply> {
  try {
    return await reply;
  } catch (error) {
    if (!(error instanceof NoAnswer)) throw error;
    return error instanceof FailedAnswer ? error.reply : { kind: "failed" };
  }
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
