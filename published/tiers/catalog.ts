/**
 * The catalog of the published protocols. It stores the items and their stock, so an order changes two processes: a
 * catalog and an order server. With each change, the catalog tells the front-end to drop the item from its cache.
 */
import { present } from "../../src/lib/assert.ts";
import { requestLimits } from "../../src/market/values/request-limits.ts";
import { countWithNoun } from "../../src/protocol/process-events.ts";
import type { Design } from "../protocol/designs.ts";
import {
  type CourseItem,
  type Handler,
  type ItemChange,
  type ItemUpdate,
  type Link,
  NoAnswer,
  type OrderRequest,
  type Reply,
  tryToAsk,
} from "../protocol/messages.ts";
import { type Emit, Trace } from "../protocol/trace.ts";
import { type CourseFiles, parseJsonLines } from "./files.ts";
import { type CourseRules, checkStock, refusal } from "./stock-check.ts";

const stockFile = "stock.json";
/**
 * How long the catalog waits for the front-end to acknowledge an invalidation, and for its twin to acknowledge a change.
 * Together they are shorter than the time that an order server waits for the catalog.
 */
const invalidationTimeoutMs = 500;
const forwardTimeoutMs = 750;
/** How many items the periodic line about the stock names. */
const loggedItemsMax = 10;

export interface CatalogDependencies {
  readonly design: Design;
  readonly rules: CourseRules;
  readonly files: CourseFiles;
  readonly frontEnd: Link;
  /** The other catalog. Only Pygmy has one. */
  readonly twin: Link | undefined;
  readonly emit: Emit;
  /** Called for each order that has changed the stock, even if the order server has died meanwhile. */
  readonly onTrade?: ((wish: OrderRequest) => void) | undefined;
}

export class Catalog {
  readonly #dependencies: CatalogDependencies;
  readonly #items = new Map<string, CourseItem>();
  readonly #loaded = Promise.withResolvers<void>();
  #isLoaded = false;
  /** The number of this catalog's last change. It begins at the time in microseconds, so it also rises over a restart. */
  #lastChange = Date.now() * 1_000;
  /** The twin's changes up to this number were in the state that this catalog copied at its start. */
  #lastCopiedChange = 0;

  constructor(dependencies: CatalogDependencies) {
    this.#dependencies = dependencies;
  }

  /**
   * Copies the state of a twin that is running, or that starts with a newer file. Otherwise it loads the stock from its own file, or the market's initial
   * items if the file is missing or torn by a kill.
   */
  async load(): Promise<void> {
    const { files, rules } = this.#dependencies;
    const copied = await this.#copyTwin();
    const [stored] = parseJsonLines<readonly CourseItem[]>(await files.read(stockFile)).lines;
    const initial = rules.items.map((item, i): CourseItem => ({ ...item, id: i + 1, volume: 0 }));
    for (const item of copied ?? stored ?? initial) this.#items.set(item.name, item);
    if (copied !== undefined) await this.#save();
    this.#isLoaded = true;
    this.#loaded.resolve();
  }

  readonly handle: Handler = async (request) => {
    const { files } = this.#dependencies;
    if (request.kind === "file-time") return { kind: "time", ms: await files.modifiedAtMs(stockFile) };
    // Of two catalogs that start together, only the one with the older file waits for the other.
    if (
      request.kind === "resync" &&
      !this.#isLoaded &&
      (await files.modifiedAtMs(stockFile)) <= request.fileTimeMs
    )
      return { kind: "none" };
    await this.#loaded.promise;
    const trace = new Trace(this.#dependencies.emit, request.trace);
    switch (request.kind) {
      case "ping":
        return { kind: "done" };
      case "look-up": {
        const item = this.#items.get(request.name);
        trace.log(
          item === undefined ? "knows no such item" : `finds "${item.name}": ${item.quantity} in stock`,
        );
        return item === undefined ? { kind: "none" } : { kind: "item", item };
      }
      case "resync":
        return { kind: "state", items: [...this.#items.values()], lastChange: this.#lastChange };
      case "list": {
        const { topic } = request;
        const items = [...this.#items.values()].filter((item) => topic === undefined || item.topic === topic);
        trace.log(`returns ${countWithNoun(items.length, "item")}`);
        return { kind: "items", items };
      }
      case "trade":
        return this.#refuseTrade(request.wish, trace) ?? (await this.#take(request.wish, trace));
      case "take":
        return await this.#take(request.wish, trace);
      case "update": {
        const reply = await this.#update(request.name, request.update, trace);
        if (reply.kind === "refused") trace.log(`refuses the update (${reply.reason})`);
        return reply;
      }
      case "copy":
        if (request.number <= this.#lastCopiedChange) return { kind: "done" };
        // A change that came from the twin is not forwarded again, or the two would pass it back and forth for ever.
        return await this.#change(request.change, undefined, trace);
      default:
        throw new NoAnswer(`a catalog does not handle ${request.kind} requests`);
    }
  };

  /** Logs the stock, as the toy store's catalog does, and refills the items that are sold out. */
  async restock(): Promise<void> {
    const { rules, twin, emit } = this.#dependencies;
    const { when, to } = present(rules.restock, "a rule for restocks");
    const trace = new Trace(emit);
    const shown = [...this.#items.values()].slice(0, loggedItemsMax);
    trace.log(`stock: ${shown.map(({ name, quantity }) => `${name} ${quantity}`).join(", ")}`);
    const refill = async ({ name, quantity }: CourseItem): Promise<void> => {
      trace.log(`restocks "${name}"`);
      await this.#change({ name, delta: to - quantity, traded: 0 }, twin, trace);
    };
    // Refill all items at once, so that slow invalidations cannot make this restock last until the next one.
    await Promise.all([...this.#items.values()].filter(({ quantity }) => quantity <= when).map(refill));
  }

  #refuseTrade(wish: OrderRequest, trace: Trace): Reply | undefined {
    const refused = checkStock(wish, this.#items.get(wish.name), this.#dependencies.rules);
    if (refused !== undefined) trace.log(`refuses the order (${refused.reason})`);
    return refused;
  }

  /** Changes the stock for an order, without a check. The stock can therefore fall below zero. */
  async #take(wish: OrderRequest, trace: Trace): Promise<Reply> {
    const { name, side, quantity } = wish;
    const change = { name, delta: side === "buy" ? -quantity : quantity, traded: quantity };
    const reply = await this.#change(change, this.#dependencies.twin, trace);
    this.#dependencies.onTrade?.(wish);
    return reply;
  }

  async #update(name: string, update: ItemUpdate, trace: Trace): Promise<Reply> {
    const { maxQuantity = requestLimits.stockMax } = this.#dependencies.rules;
    const { delta } = update;
    const item = this.#items.get(name);
    if (item === undefined) return refusal("item-not-found");
    if (delta < 0 && item.quantity + delta < 0) return refusal("insufficient-stock", item.quantity);
    if (delta > 0 && item.quantity + delta > maxQuantity)
      return refusal("max-quantity-exceeded", maxQuantity - item.quantity);
    return await this.#change({ name, ...update, traded: 0 }, this.#dependencies.twin, trace);
  }

  /**
   * Changes an item, invalidates the front-end's cache, and forwards the change to `twin`. A lost invalidation is not
   * sent again, and neither is a lost change.
   */
  async #change(change: ItemChange, twin: Link | undefined, trace: Trace): Promise<Reply> {
    const { name, delta, traded, priceMinor } = change;
    const { invalidates } = this.#dependencies.design;
    if (invalidates === "before the write") await this.#invalidate(name, trace);
    const old = present(this.#items.get(name), name);
    const item = {
      ...old,
      quantity: old.quantity + delta,
      volume: old.volume + traded,
      priceMinor: priceMinor ?? old.priceMinor,
    };
    this.#items.set(name, item);
    const number = ++this.#lastChange;
    await this.#save();
    if (delta !== 0) trace.log(`changes the stock of "${name}" from ${old.quantity} to ${item.quantity}`);
    if (priceMinor !== undefined) trace.log(`changes the price of "${name}"`);
    if (invalidates === "after the write") await this.#invalidate(name, trace);
    if (twin !== undefined) {
      trace.log(`forwards the change to ${twin.name}`);
      if (await trace.tryToAsk(twin, { kind: "copy", change, number }, forwardTimeoutMs))
        trace.log(`gets the OK of ${twin.name}`);
    }
    return { kind: "item", item };
  }

  async #invalidate(name: string, trace: Trace): Promise<void> {
    const { design, frontEnd } = this.#dependencies;
    const topic = design.cachesSearches && this.#items.get(name)?.topic;
    trace.log(`invalidates "${name}"${topic === undefined ? "" : ` and the topic "${topic}"`}`);
    const request = { kind: "invalidate", name, ...(topic !== undefined && { topic }) } as const;
    await trace.tryToAsk(frontEnd, request, invalidationTimeoutMs);
  }

  async #copyTwin(): Promise<readonly CourseItem[] | undefined> {
    const { twin, files, emit } = this.#dependencies;
    if (twin === undefined) return undefined;
    const reply = await tryToAsk(twin, { kind: "resync", fileTimeMs: await files.modifiedAtMs(stockFile) });
    if (reply?.kind !== "state") {
      emit({
        kind: "course-resync",
        text: `resync: gets nothing from ${twin.name}, and keeps its own items`,
      });
      return undefined;
    }
    emit({ kind: "course-resync", text: `resync: copies all items from ${twin.name}` });
    this.#lastCopiedChange = reply.lastChange;
    return reply.items;
  }

  #save(): Promise<void> {
    return this.#dependencies.files.replace(stockFile, JSON.stringify([...this.#items.values()]));
  }
}
