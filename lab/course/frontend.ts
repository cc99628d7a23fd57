/**
 * The front-end of the published protocol. It chooses the order leader, caches items, and sends an order again if the
 * leader does not answer. Orders have no ids, so the second attempt is a second order. Asterix's front-end
 * does the same; the toy store's answers with an error instead.
 */
import {
  type Handler,
  type ItemUpdate,
  type Link,
  NoAnswer,
  type OrderRequest,
  type Reply,
  type Request,
  tryToAsk,
} from "./messages.ts";
import {
  type Answer,
  errorAnswer,
  type MarketReplySettings,
  refusalAnswer,
  renderItem,
  renderOrder,
} from "./rendering.ts";

/** Maximum attempts for one order or one query. */
const attemptsMax = 3;
const pingTimeoutMs = 500;

export interface FrontEndOptions {
  readonly labels: MarketReplySettings;
  /** The links to the order replicas, keyed by id. */
  readonly orders: ReadonlyMap<number, Link>;
  readonly catalog: Link;
  /** Maximum number of cached items; 0 disables the cache. */
  readonly cache: number;
}

export class FrontEnd {
  readonly #options: FrontEndOptions;
  /** The cache, ordered from least to most recently used. */
  readonly #cache = new Map<string, Answer>();
  readonly counts = { entries: 0, hits: 0, misses: 0, evictions: 0, bypasses: 0, lapses: 0 };
  leader: number | undefined;
  /** Set while this front-end is choosing a leader, so that concurrent requests wait for the same choice. */
  #pendingLeaderChoice: Promise<void> | undefined;

  constructor(parts: FrontEndOptions) {
    this.#options = parts;
  }

  /**
   * Handles cache invalidations from the catalog. If one is lost, the stale item stays in the cache until it is
   * evicted.
   */
  readonly handle: Handler = async (request: Request): Promise<Reply> => {
    if (request.kind !== "invalidate")
      throw new NoAnswer(`a front-end does not handle ${request.kind} requests`);
    this.evictFromCache(request.name);
    return { kind: "done" };
  };

  /** The cached answers, keyed by the item's name. */
  get cached(): ReadonlyMap<string, Answer> {
    return this.#cache;
  }

  /** Drops an item from the cache, and returns whether it was cached. */
  evictFromCache(name: string): boolean {
    const wasCached = this.#cache.delete(name);
    this.counts.entries = this.#cache.size;
    return wasCached;
  }

  /**
   * Chooses as leader the replica with the highest id that answers a ping. The choice is announced to all replicas
   * before the new leader gets a request, but a paused replica learns of it too late. Concurrent callers share one
   * choice.
   */
  chooseLeader(): Promise<void> {
    this.#pendingLeaderChoice ??= this.#pingAndAnnounceLeader().finally(() => {
      this.#pendingLeaderChoice = undefined;
    });
    return this.#pendingLeaderChoice;
  }

  async #pingAndAnnounceLeader(): Promise<void> {
    this.leader = undefined;
    const replicas = [...this.#options.orders].sort(([a], [b]) => b - a);
    for (const [id, link] of replicas) {
      if ((await tryToAsk(link, { kind: "ping" }, pingTimeoutMs)) === undefined) continue;
      await Promise.all(
        replicas.map(([, replica]) => tryToAsk(replica, { kind: "leader-is", id }, pingTimeoutMs)),
      );
      this.leader = id;
      return;
    }
  }

  async item(name: string): Promise<Answer> {
    const kept = this.#cache.get(name);
    if (kept !== undefined) {
      this.#cache.delete(name);
      this.#cache.set(name, kept);
      this.counts.hits++;
      return { ...kept, cache: "hit" };
    }
    const reply = await this.#options.catalog.ask({ kind: "look-up", name });
    if (reply.kind !== "item")
      return errorAnswer(404, "item-not-found", `There is no item ${JSON.stringify(name)}.`);
    const answer: Answer = { status: 200, body: { data: renderItem(reply.item, this.#options.labels) } };
    if (this.#options.cache === 0) {
      this.counts.bypasses++;
      return { ...answer, cache: "bypass" };
    }
    this.counts.misses++;
    this.#addToCache(name, answer);
    return { ...answer, cache: "miss" };
  }

  async list(topic?: string): Promise<Answer> {
    const reply = await this.#options.catalog.ask({ kind: "list" });
    if (reply.kind !== "items") throw new NoAnswer("the catalog lists nothing");
    const items = reply.items.filter((item) => topic === undefined || item.topic === topic);
    return { status: 200, body: { data: items.map((item) => renderItem(item, this.#options.labels)) } };
  }

  async update(name: string, update: ItemUpdate): Promise<Answer> {
    const reply = await this.#options.catalog.ask({ kind: "update", name, update });
    if (reply.kind === "refused")
      return refusalAnswer(reply, update.delta < 0 ? "remove" : "add", {
        name,
        quantity: Math.abs(update.delta),
      });
    if (reply.kind !== "item") throw new NoAnswer("the catalog returned no item");
    return { status: 200, body: { data: renderItem(reply.item, this.#options.labels) } };
  }

  async order(wish: OrderRequest): Promise<Answer> {
    const reply = await this.#askLeader({ kind: "trade", wish });
    if (reply.kind === "refused") return refusalAnswer(reply, wish.side, wish);
    if (reply.kind !== "order") throw new NoAnswer("the leader got no answer from the catalog");
    const { number } = reply.order;
    const order = renderOrder(reply.order, this.#options.labels);
    return { status: 200, body: { data: { order_number: number, transaction_number: number, ...order } } };
  }

  async orderByNumber(number: number): Promise<Answer> {
    const reply = await this.#askLeader({ kind: "query", number });
    if (reply.kind !== "order") return errorAnswer(404, "order-not-found", `There is no order ${number}.`);
    return { status: 200, body: { data: { number, ...renderOrder(reply.order, this.#options.labels) } } };
  }

  async #askLeader(request: Request): Promise<Reply> {
    for (let attempt = 1; ; attempt++) {
      await this.#pendingLeaderChoice;
      const { leader } = this;
      const link = leader === undefined ? undefined : this.#options.orders.get(leader);
      try {
        if (link === undefined) throw new NoAnswer("no order replica answers");
        return await link.ask(request);
      } catch (error) {
        if (!(error instanceof NoAnswer) || attempt === attemptsMax) throw error;
        // Choose a new leader, and resend the request. This is the published protocol's flaw: the old leader may have
        // executed the request already, or still be doing so.
        if (this.leader === leader) await this.chooseLeader();
      }
    }
  }

  #addToCache(name: string, answer: Answer): void {
    this.#cache.set(name, answer);
    const [oldest] = this.#cache.keys();
    if (this.#cache.size > this.#options.cache && oldest !== undefined) {
      this.#cache.delete(oldest);
      this.counts.evictions++;
    }
    this.counts.entries = this.#cache.size;
  }
}
