/**
 * The catalog of the published protocols. It stores the items and their stock, so an order changes two processes: a
 * catalog and an order server. With each change, the catalog tells the front-end to drop the item from its cache.
 */

import { present } from "../../src/lib/assert.ts";
import { OperatingFailure } from "../../src/lib/failure.ts";
import { requestLimits } from "../../src/market/values/request-limits.ts";
import { countWithNoun } from "../../src/protocol/process-events.ts";
import { contentsLimits, type StockedItem, type TierContents } from "../../src/protocol/tier-contents.ts";
import {
  type CourseItem,
  type Handler,
  type ItemChange,
  type Link,
  NoAnswer,
  type OrderRequest,
  type Refusal,
  type Reply,
  type Request,
  tryToAsk,
} from "../protocol/messages.ts";
import { Trace } from "../protocol/trace.ts";
import { DataFile } from "./files.ts";
import type { ServerDependencies } from "./server-dependencies.ts";
import { changeFor, checkStock, refusal, tradeReply } from "./stock-check.ts";

/**
 * How long the catalog waits for the front-end to acknowledge an invalidation, and for its twins to acknowledge a change.
 * Together they are shorter than the time that an order server waits for the catalog.
 */
const invalidationTimeoutMs = 500;
const forwardTimeoutMs = 750;
/** How many items the periodic line about the stock names. */
const loggedItemsMax = 10;

export interface CatalogDependencies extends ServerDependencies {
  /** Absent if the front-end has no cache to invalidate. */
  readonly frontEnd: Link | undefined;
  /** The other catalogs. Only Pygmy has any. */
  readonly twins: readonly Link[];
  /** Called for each order that has changed the stock, even if the order server has died meanwhile. */
  readonly onTrade?: ((change: ItemChange) => void) | undefined;
}

export class Catalog {
  readonly #dependencies: CatalogDependencies;
  readonly #file: DataFile<CourseItem>;
  readonly #items = new Map<string, CourseItem>();
  readonly #loaded = Promise.withResolvers<void>();
  #isLoaded = false;
  /** Only `inspect` reads these names. */
  #changedLast: readonly string[] = [];
  /** Likewise, the units that trades have added to each item, if this catalog has seen all its trades. */
  readonly #tradedIn = new Map<string, number>();
  /** The number of this catalog's last change. It begins at the time in microseconds, so it also rises over a restart. */
  #lastChange = Date.now() * 1_000;
  /** For each catalog, at its id minus 1: its changes up to this number were in the state that this one copied at its start. */
  #copiedChanges: readonly number[] = [];
  /** Likewise, the number of each catalog's last change that this one has now. */
  #lastChanges: readonly number[];

  constructor(dependencies: CatalogDependencies) {
    this.#dependencies = dependencies;
    this.#lastChanges = [0, ...dependencies.twins.map(() => 0)];
    this.#file = new DataFile(dependencies.files, dependencies.codecs.catalogFile, {
      name: "stock.json",
      convert: (item) => item,
    });
  }

  /**
   * Copies the state of the first twin that is running, or that starts with a newer file. Otherwise it loads the stock from its
   * own file, or the market's initial items if there is none. Throws `OperatingFailure` if it needs an unreadable file.
   */
  async load(): Promise<void> {
    const copied = await this.#copyTwin();
    const { rows, unreadable } = await this.#file.load(false);
    if (copied === undefined && unreadable > 0)
      throw new OperatingFailure(
        "wrong-data",
        `The catalog cannot read all of its ${this.#file.name}. Correct the file, or delete it to begin with the market's initial stock.`,
      );
    const initial = this.#dependencies.rules.items.map(
      ({ name, topic, priceMinor, quantity }): CourseItem => ({
        name,
        topic,
        priceMinor,
        quantity,
        volume: 0,
      }),
    );
    for (const item of copied ?? (rows.length > 0 ? rows : initial)) this.#items.set(item.name, item);
    for (const { name, volume } of this.#items.values()) if (volume === 0) this.#tradedIn.set(name, 0);
    // A twin does not write its initial items, because that file would look newer than another twin's sales.
    if (copied !== undefined || (rows.length === 0 && this.#dependencies.twins.length === 0))
      await this.#save();
    this.#isLoaded = true;
    this.#loaded.resolve();
  }

  readonly handle: Handler = async (request) => {
    if (request.kind === "file-time") return { kind: "time", ms: await this.#file.modifiedAtMs() };
    // Of catalogs that start together, each waits only for those with newer files.
    if (
      request.kind === "resync" &&
      !this.#isLoaded &&
      (await this.#file.modifiedAtMs()) <= request.fileTimeMs
    )
      return { kind: "none" };
    await this.#loaded.promise;
    const trace = new Trace(this.#dependencies.emit, request.trace);
    switch (request.kind) {
      case "ping":
      case "leader-is":
        return { kind: "done" };
      case "look-up": {
        const item = this.#items.get(request.name);
        trace.log(
          item === undefined ? "knows no such item" : `finds "${item.name}": ${item.quantity} in stock`,
        );
        return item === undefined ? { kind: "none" } : { kind: "item", item };
      }
      case "resync": {
        const lastChanges = this.#lastChanges.with(this.#dependencies.id - 1, this.#lastChange);
        return { kind: "items", items: [...this.#items.values()], lastChanges };
      }
      case "list":
      case "search": {
        const topic = request.kind === "search" ? request.topic : undefined;
        const items = [...this.#items.values()].filter((item) => topic === undefined || item.topic === topic);
        trace.log(`returns ${countWithNoun(items.length, "item")}`);
        return { kind: "items", items };
      }
      case "trade": {
        const { wish } = request;
        return (
          this.#refuseTrade(wish, trace) ??
          tradeReply(wish, await this.#update(changeFor(wish), trace), this.#dependencies.codecs.items)
        );
      }
      case "update": {
        const refused = request.isChecked && this.#checkUpdate(request.change);
        if (refused !== undefined) trace.log(`refuses the update (${refused.reason})`);
        return refused ?? (await this.#update(request.change, trace));
      }
      case "copy": {
        const { change, number = Number.POSITIVE_INFINITY, origin = 0 } = request;
        const item = this.#items.get(change.name);
        if (item !== undefined && number <= (this.#copiedChanges[origin - 1] ?? 0))
          return { kind: "item", item };
        // A change that came from a twin is not forwarded again, or the catalogs would pass it back and forth for ever.
        return await this.#change(change, [], trace, request);
      }
      default:
        throw new NoAnswer(`a catalog does not handle ${request.kind} requests`);
    }
  };

  /** Shows the stock to the console. Of many items, those that changed last are the ones that may be stale elsewhere. */
  inspect(): TierContents {
    const names = new Set<string>();
    for (const name of this.#items.keys()) if (names.add(name).size === contentsLimits.items) break;
    for (const name of this.#changedLast) names.add(name);
    const items = [...names].map((name): StockedItem => {
      const { quantity, volume } = present(this.#items.get(name), name);
      const [first, tradedIn] = [
        this.#dependencies.codecs.items.find(name)?.quantity,
        this.#tradedIn.get(name),
      ];
      const refills = first === undefined || tradedIn === undefined ? undefined : quantity - first - tradedIn;
      return { name, quantity, volume, first, refills };
    });
    return { stock: { size: this.#items.size, items } };
  }

  /** Logs the stock, as the toy store's catalog does, and refills the items that are sold out. */
  async restock(): Promise<void> {
    const { rules, twins, emit } = this.#dependencies;
    const { when, to } = present(rules.restock, "a rule for restocks");
    const trace = new Trace(emit);
    const shown = [...this.#items.values()].slice(0, loggedItemsMax);
    trace.log(`stock: ${shown.map(({ name, quantity }) => `${name} ${quantity}`).join(", ")}`);
    const refill = async ({ name, quantity }: CourseItem): Promise<void> => {
      trace.log(`restocks "${name}"`);
      await this.#change({ name, delta: to - quantity, traded: 0 }, twins, trace);
    };
    // Refill all items at once, so that slow invalidations cannot make this restock last until the next one.
    await Promise.all([...this.#items.values()].filter(({ quantity }) => quantity <= when).map(refill));
  }

  #refuseTrade(wish: OrderRequest, trace: Trace): Reply | undefined {
    const refused = checkStock(wish, this.#items.get(wish.name), this.#dependencies.rules);
    if (refused !== undefined) trace.log(`refuses the order (${refused.reason})`);
    return refused;
  }

  /** Changes an item without a check. The stock can therefore fall below zero. */
  async #update(change: ItemChange, trace: Trace): Promise<Reply> {
    const reply = await this.#change(change, this.#dependencies.twins, trace);
    if (change.traded > 0) this.#dependencies.onTrade?.(change);
    return reply;
  }

  #checkUpdate({ name, delta }: ItemChange): Refusal | undefined {
    const { maxQuantity = requestLimits.stockMax } = this.#dependencies.rules;
    const item = this.#items.get(name);
    if (item === undefined) return refusal("item-not-found");
    if (delta < 0 && item.quantity + delta < 0) return refusal("insufficient-stock", item.quantity);
    if (delta > 0 && item.quantity + delta > maxQuantity)
      return refusal("max-quantity-exceeded", maxQuantity - item.quantity);
    return undefined;
  }

  /**
   * Changes an item, invalidates the front-end's cache, and forwards the change to `twins`. A lost invalidation is not
   * sent again, and neither is a lost change. `copy` is the request with which a twin has forwarded the change.
   */
  async #change(
    change: ItemChange,
    twins: readonly Link[],
    trace: Trace,
    copy?: Extract<Request, { kind: "copy" }>,
  ): Promise<Reply> {
    const { name, delta, traded, priceMinor } = change;
    const {
      id,
      design: { invalidates },
    } = this.#dependencies;
    if (!this.#items.has(name)) return refusal("item-not-found");
    if (invalidates === "before the write") await this.#invalidate(name, trace);
    const old = present(this.#items.get(name), name);
    const item = {
      ...old,
      quantity: old.quantity + delta,
      volume: old.volume + traded,
      priceMinor: priceMinor ?? old.priceMinor,
    };
    this.#items.set(name, item);
    const tradedIn = this.#tradedIn.get(name);
    if (traded > 0 && tradedIn !== undefined) this.#tradedIn.set(name, tradedIn + delta);
    this.#changedLast = [...this.#changedLast.filter((other) => other !== name), name].slice(
      -contentsLimits.items,
    );
    const number = ++this.#lastChange;
    this.#lastChanges = this.#lastChanges.map((last, i) =>
      i + 1 === copy?.origin ? Math.max(last, copy.number ?? 0) : last,
    );
    await this.#save();
    if (delta !== 0) trace.log(`changes the stock of "${name}" from ${old.quantity} to ${item.quantity}`);
    if (priceMinor !== undefined) trace.log(`changes the price of "${name}"`);
    if (invalidates === "after the write") await this.#invalidate(name, trace);
    const forward = async (twin: Link): Promise<void> => {
      trace.log(`forwards the change to ${twin.name}`);
      if (await trace.tryToAsk(twin, { kind: "copy", change, number, origin: id }, forwardTimeoutMs))
        trace.log(`gets the OK of ${twin.name}`);
    };
    await Promise.all(twins.map(forward));
    return { kind: "item", item };
  }

  async #invalidate(name: string, trace: Trace): Promise<void> {
    const { design, frontEnd } = this.#dependencies;
    if (frontEnd === undefined) return;
    const topic = design.cachesSearches && this.#items.get(name)?.topic;
    trace.log(`invalidates "${name}"${topic === undefined ? "" : ` and the topic "${topic}"`}`);
    await Promise.all([
      trace.tryToAsk(frontEnd, { kind: "invalidate", name }, invalidationTimeoutMs),
      topic !== undefined &&
        trace.tryToAsk(frontEnd, { kind: "invalidate-topic", topic }, invalidationTimeoutMs),
    ]);
  }

  async #copyTwin(): Promise<readonly CourseItem[] | undefined> {
    const { twins, emit } = this.#dependencies;
    const log = (text: string): void => emit({ kind: "course-resync", text: `resync: ${text}` });
    for (const twin of twins) {
      const reply = await tryToAsk(twin, { kind: "resync", fileTimeMs: await this.#file.modifiedAtMs() });
      if (reply?.kind !== "items" || reply.items.length === 0) continue;
      log(`copies all items from ${twin.name}`);
      this.#copiedChanges = this.#lastChanges.map((_, i) => reply.lastChanges?.[i] ?? 0);
      this.#lastChanges = this.#copiedChanges;
      return reply.items;
    }
    if (twins.length > 0)
      log(`gets nothing from ${twins.map(({ name }) => name).join(" or ")}, and keeps its own items`);
    return undefined;
  }

  #save(): Promise<void> {
    return this.#file.replace(this.#items.values());
  }
}
