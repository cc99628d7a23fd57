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
import { Cache, itemKey, topicKey } from "./cache.ts";
import { LeaderRouter } from "./leader-router.ts";
import {
  type Answer,
  errorAnswer,
  type MarketReplySettings,
  refusalAnswer,
  renderItem,
  renderOrder,
} from "./rendering.ts";
import { RoundRobinRouter } from "./round-robin-router.ts";
import type { Router, RouterDependencies } from "./router.ts";

export interface FrontEndOptions extends RouterDependencies {
  readonly labels: MarketReplySettings;
  /** Maximum number of cached replies; 0 disables the cache. */
  readonly cache: number;
}

export class FrontEnd {
  readonly cache: Cache;
  readonly router: Router;
  readonly #options: FrontEndOptions;

  constructor(options: FrontEndOptions) {
    const { design, cache, emit } = options;
    this.#options = options;
    this.cache = new Cache(cache, design.cacheExpiryMs, emit);
    this.router = design.replicates === "orders" ? new LeaderRouter(options) : new RoundRobinRouter(options);
  }

  /** Handles the servers' requests. If an invalidation is lost, the stale item stays until it is evicted or expires. */
  readonly handle: Handler = async (request) => {
    if (request.kind !== "invalidate") return await this.router.handle(request);
    const trace = new Trace(this.#options.emit, request.trace);
    this.cache.invalidate(itemKey(request.name), trace);
    if (request.topic !== undefined) this.cache.invalidate(topicKey(request.topic), trace);
    return { kind: "done" };
  };

  item(name: string, trace: Trace): Promise<Answer> {
    return this.cache.get(itemKey(name), trace, async () => {
      const reply = await this.#askCatalog({ kind: "look-up", name }, trace);
      if (reply.kind !== "item")
        return errorAnswer(404, "item-not-found", `There is no item ${JSON.stringify(name)}.`);
      return { status: 200, body: { data: renderItem(reply.item, this.#options.labels) } };
    });
  }

  async order(wish: OrderRequest, trace: Trace): Promise<Answer> {
    const reply = await this.router.ask({ kind: "trade", wish }, trace);
    if (reply.kind === "refused") return refusalAnswer(reply, wish.side, wish);
    if (reply.kind !== "order") throw new NoAnswer("the order server got no answer from the catalog");
    const { number } = reply.order;
    const order = renderOrder(reply.order, this.#options.labels);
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
      const reply = await this.#askCatalog({ kind: "list", ...(topic !== undefined && { topic }) }, trace);
      if (reply.kind !== "items") throw new NoAnswer("the catalog lists nothing");
      return { status: 200, body: { data: reply.items.map((item) => renderItem(item, labels)) } };
    };
    return topic !== undefined && design.cachesSearches
      ? this.cache.get(topicKey(topic), trace, load)
      : load();
  }

  async update(name: string, update: ItemUpdate, trace: Trace): Promise<Answer> {
    const reply = await this.#askCatalog({ kind: "update", name, update }, trace);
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
