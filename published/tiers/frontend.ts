/**
 * The front-end of the published protocols. It answers look-ups from its cache or from a catalog, and passes orders on
 * to an order server. Its `Router` chooses the servers.
 */

import {
  type Handler,
  type ItemUpdate,
  NoAnswer,
  type OrderRequest,
  type Reply,
  type Request,
} from "../protocol/messages.ts";
import { Trace } from "../protocol/trace.ts";
import { type CacheStore, itemKey, topicKey } from "./cache.ts";
import { LeaderRouter } from "./leader-router.ts";
import {
  type Answer,
  errorAnswer,
  type MarketReplySettings,
  refusalAnswer,
  renderItem,
  renderOrder,
  unknownItemAnswer,
} from "./rendering.ts";
import { RoundRobinRouter } from "./round-robin-router.ts";
import type { Router, RouterDependencies } from "./router.ts";

export interface FrontEndOptions extends RouterDependencies {
  readonly labels: MarketReplySettings;
  readonly cache: CacheStore;
}

export class FrontEnd {
  readonly cache: CacheStore;
  readonly router: Router;
  readonly #options: FrontEndOptions;

  constructor(options: FrontEndOptions) {
    const { design, cache } = options;
    this.#options = options;
    this.cache = cache;
    this.router = design.replicates === "orders" ? new LeaderRouter(options) : new RoundRobinRouter(options);
  }

  /** Handles the servers' requests. If an invalidation is lost, the stale item stays until it is evicted or expires. */
  readonly handle: Handler = async (request) => {
    if (request.kind !== "invalidate" && request.kind !== "invalidate-topic")
      return await this.router.handle(request);
    const wasCached = await this.invalidate(request, new Trace(this.#options.emit, request.trace));
    return { kind: wasCached ? "done" : "none" };
  };

  /** Drops an item, given by its name or id, or a topic from the cache. Resolves to whether it was cached. */
  async invalidate(
    what: { readonly name: string } | { readonly topic: string },
    trace: Trace,
  ): Promise<boolean> {
    const { items } = this.#options.labels;
    const key = "name" in what ? itemKey(items.exactName(what.name)) : topicKey(what.topic);
    if (await this.cache.invalidate(key, trace)) return true;
    if ("name" in what ? items.find(what.name) : items.topics.has(what.topic))
      trace.log(`invalidation: ${key} is not cached`);
    return false;
  }

  item(name: string, trace: Trace): Promise<Answer> {
    return this.cache.get(itemKey(name), trace, async () => {
      const reply = await this.#askCatalog({ kind: "look-up", name }, trace);
      if (reply.kind !== "item") return unknownItemAnswer(name);
      return { status: 200, body: { data: renderItem(reply.item, this.#options.labels) } };
    });
  }

  async order(wish: OrderRequest, trace: Trace): Promise<Answer> {
    const reply = await this.router.ask({ kind: "trade", wish }, trace);
    if (reply.kind === "refused") return refusalAnswer(reply, wish.side, wish);
    if (reply.kind !== "traded") throw new NoAnswer("the order server got no answer from the catalog");
    const { number, changedPriceMinor } = reply;
    const order = renderOrder({ ...reply.wish, changedPriceMinor }, this.#options.labels);
    return { status: 200, body: { data: { order_number: number, transaction_number: number, ...order } } };
  }

  async orderByNumber(number: number, trace: Trace): Promise<Answer> {
    const reply = await this.router.ask({ kind: "query", number }, trace);
    if (reply.kind !== "order") return errorAnswer(404, "order-not-found", `There is no order ${number}.`);
    return { status: 200, body: { data: { number, ...renderOrder(reply.order, this.#options.labels) } } };
  }

  /** Lists all items, or those of a topic that exists. */
  list(topic: string | undefined, trace: Trace): Promise<Answer> {
    const { design, labels } = this.#options;
    const load = async (): Promise<Answer> => {
      const reply = await this.#askCatalog(
        topic === undefined ? { kind: "list" } : { kind: "search", topic },
        trace,
      );
      if (reply.kind !== "items") throw new NoAnswer("the catalog lists nothing");
      return { status: 200, body: { data: reply.items.map((item) => renderItem(item, labels)) } };
    };
    return topic !== undefined && design.cachesSearches
      ? this.cache.get(topicKey(topic), trace, load)
      : load();
  }

  async update(name: string, update: ItemUpdate, trace: Trace): Promise<Answer> {
    const reply = await this.#askCatalog(
      { kind: "update", change: { name, ...update, traded: 0 }, isChecked: true },
      trace,
    );
    if (reply.kind === "refused")
      return refusalAnswer(reply, update.delta < 0 ? "remove" : "add", {
        name,
        quantity: Math.abs(update.delta),
      });
    if (reply.kind !== "item") throw new NoAnswer("the catalog returned no item");
    return { status: 200, body: { data: renderItem(reply.item, this.#options.labels) } };
  }

  async #askCatalog(request: Request, trace: Trace): Promise<Reply> {
    const catalog = this.router.nextCatalog();
    trace.log(`asks ${catalog.name}`);
    return await trace.ask(catalog, request);
  }
}
