/**
 * The front-end of the published protocols. It answers look-ups from its cache or from a catalog, and passes orders on
 * to an order server. Its `Router` chooses the servers. It passes their replies back as they are.
 */

import type { ClientRequestKind } from "../../src/protocol/tier-contents.ts";
import type { MarketItems } from "../protocol/market-items.ts";
import {
  type Handler,
  type OrderRequest,
  orFailure,
  type Reply,
  type Request,
} from "../protocol/messages.ts";
import { Trace } from "../protocol/trace.ts";
import { type CacheStore, itemKey, topicKey } from "./cache.ts";
import { LeaderRouter } from "./leader-router.ts";
import { RoundRobinRouter } from "./round-robin-router.ts";
import type { Router, RouterDependencies } from "./router.ts";

export interface FrontEndOptions extends RouterDependencies {
  readonly items: MarketItems;
  readonly cache: CacheStore;
  /** Is told each reply to a client, for the console. */
  readonly onReply?: (request: string, kind: ClientRequestKind, reply: Reply) => void;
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

  /** Handles the requests of clients and servers. */
  readonly handle: Handler = async (request) => {
    const trace = new Trace(this.#options.emit, request.trace);
    switch (request.kind) {
      case "look-up":
        return await this.item(request.name, trace);
      case "search":
        return await this.search(request.topic, trace);
      case "trade":
        return await this.order(request.wish, trace);
      case "query":
        return await this.orderByNumber(request.number, trace);
      // If an invalidation is lost, the stale item stays until it is evicted or expires.
      case "invalidate":
      case "invalidate-topic":
        return { kind: (await this.invalidate(request, trace)) ? "done" : "none" };
      case "ping":
        return { kind: "done" };
      default:
        return await this.router.handle(request);
    }
  };

  /** Drops an item, given by its name or id, or a topic from the cache. Resolves to whether it was cached. */
  async invalidate(
    what: { readonly name: string } | { readonly topic: string },
    trace: Trace,
  ): Promise<boolean> {
    const { items } = this.#options;
    const key = "name" in what ? itemKey(items.exactName(what.name)) : topicKey(what.topic);
    if (await this.cache.invalidate(key, trace)) return true;
    if ("name" in what ? items.find(what.name) : items.topics.has(what.topic))
      trace.log(`invalidation: ${key} is not cached`);
    return false;
  }

  item(name: string, trace: Trace): Promise<Reply> {
    const load = (): Promise<Reply> => this.askCatalog({ kind: "look-up", name }, trace);
    return this.#report("look-up", trace, this.cache.get(itemKey(name), trace, load));
  }

  search(topic: string, trace: Trace): Promise<Reply> {
    const load = (): Promise<Reply> => this.askCatalog({ kind: "search", topic }, trace);
    const reply = this.#options.design.cachesSearches ? this.cache.get(topicKey(topic), trace, load) : load();
    return this.#report("search", trace, reply);
  }

  order(wish: OrderRequest, trace: Trace): Promise<Reply> {
    return this.#report("order", trace, this.router.ask({ kind: "trade", wish }, trace));
  }

  orderByNumber(number: number, trace: Trace): Promise<Reply> {
    return this.#report("query", trace, this.router.ask({ kind: "query", number }, trace));
  }

  async askCatalog(request: Request, trace: Trace): Promise<Reply> {
    const catalog = this.router.nextCatalog();
    trace.log(`asks ${catalog.name}`);
    return await trace.ask(catalog, request);
  }

  async #report(kind: ClientRequestKind, { id }: Trace, reply: Promise<Reply>): Promise<Reply> {
    if (id !== undefined) this.#options.onReply?.(id, kind, await orFailure(reply));
    return await reply;
  }
}
