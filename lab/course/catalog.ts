/**
 * The catalog of the published protocol. It stores the items and their stock, so an order changes two processes: the
 * catalog and the order leader. After each change, the catalog tells the front-ends to drop the item from their caches.
 */
import { assert } from "../../src/lib/assert.ts";
import type { MarketDefinition } from "../../src/market/definition/definition.ts";
import { requestLimits } from "../../src/market/values/request-limits.ts";
import { type CourseFiles, parseJsonLines } from "./files.ts";
import {
  type CourseItem,
  type Handler,
  type ItemUpdate,
  type Link,
  NoAnswer,
  type OrderRequest,
  type RefusalReason,
  type Reply,
  type Request,
  tryToAsk,
} from "./messages.ts";

const stockFile = "stock.json";
/**
 * How long the catalog waits for a front-end to acknowledge a cache invalidation. It is shorter than the time that the
 * order leader waits for the catalog.
 */
const invalidationTimeoutMs = 500;

/** The market rules that the published protocol supports. */
export type CourseRules = Pick<MarketDefinition, "sides" | "items" | "maxQuantity" | "restock">;

export class Catalog {
  readonly #rules: CourseRules;
  readonly #files: CourseFiles;
  readonly #items = new Map<string, CourseItem>();
  /** Links to the front-ends, which cache items. */
  readonly cachingFrontends = new Set<Link>();
  /**
   * Called for each trade that has changed the stock, even if the leader that requested the trade has died meanwhile.
   */
  onTrade: ((wish: OrderRequest) => void) | undefined;

  constructor(rules: CourseRules, files: CourseFiles) {
    this.#rules = rules;
    this.#files = files;
  }

  /** Load the stock from the file, or the market's initial items if the file is missing or torn by a kill. */
  async load(): Promise<void> {
    const { lines } = parseJsonLines<readonly CourseItem[]>(await this.#files.read(stockFile));
    const first = this.#rules.items.map((item, i): CourseItem => ({ ...item, id: i + 1, volume: 0 }));
    for (const item of lines[0] ?? first) this.#items.set(item.name, item);
  }

  readonly handle: Handler = async (request: Request): Promise<Reply> => {
    switch (request.kind) {
      case "ping":
        return { kind: "done" };
      case "look-up": {
        const item = this.#items.get(request.name);
        return item === undefined ? { kind: "none" } : { kind: "item", item };
      }
      case "list":
        return { kind: "items", items: [...this.#items.values()] };
      case "trade":
        return await this.#trade(request.wish);
      case "update":
        return await this.#update(request.name, request.update);
      default:
        throw new NoAnswer(`a catalog does not handle ${request.kind} requests`);
    }
  };

  /** Refill items that are sold out. */
  async restock(): Promise<void> {
    const { restock } = this.#rules;
    if (restock === undefined) return;
    for (const item of [...this.#items.values()]) {
      if (item.quantity <= restock.when) await this.#saveAndInvalidate({ ...item, quantity: restock.to });
    }
  }

  /** Checks and changes the stock in one step, as flask's catalog does. */
  async #trade(wish: OrderRequest): Promise<Reply> {
    const { name, side, quantity } = wish;
    const { sides, maxQuantity = Number.POSITIVE_INFINITY } = this.#rules;
    const item = this.#items.get(name);
    if (item === undefined) return refusalReply("item-not-found");
    if (!sides.includes(side)) return refusalReply("side-not-allowed");
    const available = side === "buy" ? item.quantity : maxQuantity - item.quantity;
    if (quantity > available) {
      return refusalReply(side === "buy" ? "insufficient-stock" : "max-quantity-exceeded", available);
    }
    const taken = side === "buy" ? quantity : -quantity;
    const changed = { ...item, quantity: item.quantity - taken, volume: item.volume + quantity };
    await this.#saveAndInvalidate(changed);
    this.onTrade?.(wish);
    return { kind: "item", item: changed };
  }

  async #update(name: string, { delta, priceMinor }: ItemUpdate): Promise<Reply> {
    const { maxQuantity = requestLimits.stockMax } = this.#rules;
    const item = this.#items.get(name);
    if (item === undefined) return refusalReply("item-not-found");
    const quantity = item.quantity + delta;
    if (quantity < 0) return refusalReply("insufficient-stock", item.quantity);
    if (quantity > maxQuantity) return refusalReply("max-quantity-exceeded", maxQuantity - item.quantity);
    const changed = { ...item, quantity, priceMinor: priceMinor ?? item.priceMinor };
    await this.#saveAndInvalidate(changed);
    return { kind: "item", item: changed };
  }

  /**
   * Saves the changed item, then sends an invalidation to each front-end and waits for the answers. A lost invalidation
   * is not sent again.
   */
  async #saveAndInvalidate(item: CourseItem): Promise<void> {
    assert(item.quantity >= 0, "stock is taken only where there is enough");
    this.#items.set(item.name, item);
    await this.#files.replace(stockFile, JSON.stringify([...this.#items.values()]));
    const push = { kind: "invalidate", name: item.name } as const;
    await Promise.all(
      [...this.cachingFrontends].map((frontend) => tryToAsk(frontend, push, invalidationTimeoutMs)),
    );
  }
}

function refusalReply(reason: RefusalReason, available?: number): Reply {
  return { kind: "refused", reason, ...(available !== undefined && { available }) };
}
