/**
 * Describes the network messages of the course assignment's protocol (published/) for the playground: it labels each
 * message, and derives sentences from the messages. The sentences are for a first reading, and shorter than that
 * protocol's own logs.
 */

import type { ItemChange, OrderRequest, Reply, Request } from "../../../published/protocol/messages.ts";
import type { Codecs } from "../../../published/wires/all.ts";
import { assert } from "../../../src/lib/assert.ts";
import { countWithNoun } from "../../../src/protocol/process-events.ts";
import type { ProcessName } from "../protocol.ts";
import { aboutMessage, type Narrate } from "./implementation.ts";
import { keepNewest } from "./newest.ts";
import { roleOf } from "./shop.ts";
import { type FrameDescription, routineDescription, type SentHttp } from "./traffic.ts";

/** The number of requests that are remembered, to recognize their repetitions. */
const maxRememberedRequests = 500;

type Ends = Pick<SentHttp, "from" | "to">;

export function createMessageLabeller(hasLeader: boolean, codecs: Codecs["http"], narrate: Narrate) {
  /** The ids of the buyers' requests for which the catalog has taken stock more than once. */
  const requestsAppliedTwice = new Set<number>();
  /**
   * The `reference` values of recent orders, kept to detect repeats. The first list has the orders that the front-end
   * sent, and the second those for which the catalog took stock.
   */
  const sentReferences: OrderRequest["reference"][] = [];
  const tradedReferences: OrderRequest["reference"][] = [];

  function describeRequest(request: Request, { from, to }: Ends): FrameDescription {
    const about = aboutMessage(from, to);
    switch (request.kind) {
      case "look-up":
        return from === "frontend-1"
          ? { label: "read", topic: "read" }
          : { label: "in stock?", topic: "order" };
      case "update":
        return { label: "take stock", topic: "order" };
      case "who-leads":
        return { label: "who leads?", topic: "election" };
      case "which-catalog":
        return { label: "which catalog?", topic: "order" };
      case "copy": {
        const { delta, name } = request.change;
        narrate(`${from} takes ${-delta} ${name} from its stock without checking again, and tells ${to}.`, {
          ...about,
          part: "stock",
        });
        return { label: `${delta} ${name}`, topic: "replication" };
      }
      case "query":
        narrate(`The front-end asks ${to} for order #${request.number}.`, about);
        return { label: `order #${request.number}?`, topic: "read" };
      case "trade":
        if (!hasLeader) narrate(`The front-end sends an order to ${to}, whose turn it is.`, about);
        else if (sentReferences.includes(request.wish.reference))
          narrate(
            `The front-end has no reply. It sends the order again, to ${to}, where it looks like a new order.`,
            about,
          );
        else narrate(`The front-end sends the order to the leader, ${to}. The order has no id.`, about);
        keepNewest(sentReferences, request.wish.reference, maxRememberedRequests);
        return { label: `${request.wish.quantity} ${request.wish.name}`, topic: "order", role: "order" };
      case "record":
        narrate(
          `${from} has written order #${request.order.number} to its log, and sends a copy to ${to}.`,
          about,
        );
        return { label: `copy order #${request.order.number}`, topic: "replication" };
      case "invalidate":
        if (hasLeader)
          narrate("The catalog changes the stock, and tells the front-end to drop the item from its cache.", {
            ...about,
            part: "cache",
          });
        return { label: "invalidate", topic: "cache", role: "invalidation" };
      case "leader-is":
        narrate(
          `The front-end picks order-${request.id} as the new leader. The announcement is on its way.`,
          aboutMessage(from, `order-${request.id}` as ProcessName),
        );
        return { label: `order-${request.id} leads`, topic: "election" };
      case "ping":
        return hasLeader ? { label: "ping", topic: "election" } : routineDescription("heartbeat");
      case "missed":
        return { label: "missed orders?", topic: "replication" };
      case "file-time":
        return routineDescription("are you up?");
      case "resync":
        return { label: "all items?", topic: "replication" };
      default:
        return { label: "read", topic: "read" };
    }
  }

  function describeReply(reply: Reply, request: Request, { from, to }: Ends): FrameDescription {
    const about = aboutMessage(from, to);
    if (reply.kind === "failed") return { label: "error", topic: "order" };
    if (request.kind === "missed") {
      const label = countWithNoun(reply.kind === "orders" ? reply.orders.length : 0, "order");
      narrate(
        `${to} has asked for the orders after its last one, and gets ${label}. Nobody compares the logs with the stock.`,
        aboutMessage(to, from),
      );
      return { label, topic: "replication" };
    }
    switch (request.kind) {
      case "trade":
        return { label: "reply", topic: "order", role: "reply" };
      case "look-up":
        if (to === "frontend-1" || reply.kind !== "item") return { label: "result", topic: "read" };
        if (!hasLeader)
          narrate(
            `${from} tells ${to} that ${reply.item.quantity} ${request.name} is in stock. It reserves nothing.`,
            about,
          );
        return { label: `${reply.item.quantity} in stock`, topic: "order" };
      case "update":
        if (reply.kind === "item" && hasLeader) narrateStockTaken(request.change, to, reply.item.quantity);
        return { label: "taken", topic: "order" };
      case "record":
        narrate(`${from} confirms its copy of order #${request.order.number}.`, about);
        return { label: `have order #${request.order.number}`, topic: "replication" };
      case "invalidate":
        return { label: "invalidated", topic: "cache" };
      case "which-catalog":
        return { label: reply.kind === "server" ? `catalog-${reply.id}` : "none", topic: "order" };
      case "copy":
        narrate(`${from} takes the ${request.change.name} that ${to} has sold from its own stock too.`, {
          ...about,
          part: "stock",
        });
        return { label: "ok", topic: "replication" };
      case "query":
        narrate(
          `${from} ${reply.kind === "order" ? "finds" : "does not find"} order #${request.number} in its log.`,
          about,
        );
        return { label: reply.kind === "order" ? "found" : "not found", topic: "read" };
      case "file-time":
        return routineDescription("ok");
      case "resync":
        return { label: reply.kind === "items" ? "all items" : "nothing", topic: "replication" };
      case "ping":
        return hasLeader ? { label: "ok", topic: "election" } : routineDescription("ok");
      case "leader-is":
      case "who-leads":
        return { label: "ok", topic: "election" };
      default:
        return { label: "result", topic: "read" };
    }
  }

  function narrateStockTaken(
    { name, traded, reference }: ItemChange,
    replica: ProcessName,
    left: number,
  ): void {
    const again = requestsAppliedTwice.has(Number(reference)) ? " again, for the same order" : "";
    narrate(`${replica} has taken ${traded} ${name} from the catalog's stock${again}: ${left} left.`, {
      ...aboutMessage(replica, "catalog-1"),
      part: "stock",
    });
  }

  return {
    requestsAppliedTwice,

    /**
     * Records that the catalog took stock for an order. The catalog reports this directly, because it may die
     * before it replies.
     */
    noteTrade({ reference }: ItemChange): void {
      if (tradedReferences.includes(reference)) requestsAppliedTwice.add(Number(reference));
      else keepNewest(tradedReferences, reference, maxRememberedRequests);
    },

    describe({ from, to, request, reply }: SentHttp): FrameDescription {
      const codec = codecs[roleOf(reply === undefined ? to : from)];
      const call = codec.readRequest({ headers: {}, body: "", ...request });
      assert("route" in call, "a tier's request fits a route");
      if (reply === undefined) return describeRequest(call.request, { from, to });
      const decoded = codec.readReply(call, { ...reply, headers: Object.fromEntries(reply.headers) });
      assert(decoded.kind !== "unreadable", "a reply fits its route");
      return describeReply(decoded, call.request, { from, to });
    },
  };
}
