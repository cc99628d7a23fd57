/** The front-end's cache in the published protocols. It keeps a reply until it is invalidated, evicted or expired. */

import type { Design } from "../../src/protocol/designs.ts";
import { type CachedReply, contentsLimits, type TierContents } from "../../src/protocol/tier-contents.ts";
import type { Reply } from "../protocol/messages.ts";
import { type Emit, Trace } from "../protocol/trace.ts";

/** The keys also name the entries in the logs. The quotes keep an item's name apart from a topic. */
export const itemKey = (name: string): string => `"${name}"`;
export const topicKey = (topic: string): string => `the topic "${topic}"`;

/** Names an entry in the log. The key of an unknown item is a client's own text, which must not reach a terminal. */
export const entryName = (key: string, answer: Reply): string =>
  answer.kind === "item" || answer.kind === "items" ? key : "an unknown item";

/** How many entries a line of the log names. The toy store has ten toys. */
const loggedEntriesMax = 10;

interface Entry {
  readonly answer: Reply;
  readonly expiry: NodeJS.Timeout | undefined;
}

export const noCacheCounts = { entries: 0, hits: 0, misses: 0, evictions: 0, bypasses: 0, lapses: 0 };

/** A cache in memory or in Redis. */
export interface CacheStore {
  readonly counts: typeof noCacheCounts;
  /** Returns the cached answer, or else calls `load`, and keeps its answer if the design caches such answers. */
  get(key: string, trace: Trace, load: () => Promise<Reply>): Promise<Reply>;
  /** Drops an entry, and resolves to whether it was cached. Rejects with `NoAnswer` if Redis is down. */
  invalidate(key: string, trace: Trace): Promise<boolean>;
  /** Shows the entries to the console, without counting that as a use. A cache in Redis cannot. */
  inspect?(): TierContents["cache"];
  close(): void;
}

export class Cache implements CacheStore {
  readonly counts = { ...noCacheCounts };
  readonly #capacity: number;
  readonly #expiryMs: number | undefined;
  readonly #cachesUnknownItems: boolean;
  readonly #emit: Emit;
  /** The entries in the order in which they will be evicted. */
  readonly #entries = new Map<string, Entry>();

  /** A `capacity` of 0 disables the cache. */
  constructor(capacity: number, design: Design, emit: Emit) {
    this.#capacity = capacity;
    this.#expiryMs = design.cacheExpiryMs;
    this.#cachesUnknownItems = design.cachesUnknownItems === true;
    this.#emit = emit;
  }

  /** Returns the cached answer, without counting that as a use. */
  peek(key: string): Reply | undefined {
    return this.#entries.get(key)?.answer;
  }

  async get(key: string, trace: Trace, load: () => Promise<Reply>): Promise<Reply> {
    const kept = this.peek(key);
    if (kept !== undefined) {
      // A use does not extend an entry's time, so entries that expire stay in the order of their expiry.
      if (this.#expiryMs === undefined) this.#put(key, kept);
      this.counts.hits++;
      trace.log(`cache HIT: ${entryName(key, kept)}; ${this.#contents()}`);
      return { ...kept, cache: "hit" };
    }
    if (this.#capacity === 0) {
      this.counts.bypasses++;
      return { ...(await load()), cache: "bypass" };
    }
    this.counts.misses++;
    trace.log("cache MISS");
    const answer = await load();
    // An invalidation that arrived during `load` found nothing to drop, so this answer may be stale already.
    const isFound = answer.kind === "item" || (answer.kind === "items" && answer.items.length > 0);
    if (isFound || (answer.kind === "none" && this.#cachesUnknownItems)) this.#add(key, answer, trace);
    return { ...answer, cache: "miss" };
  }

  async invalidate(key: string, trace: Trace): Promise<boolean> {
    const kept = this.peek(key);
    if (kept === undefined) return false;
    this.#remove(key);
    trace.log(`invalidation: drops ${entryName(key, kept)}; ${this.#contents()}`);
    return true;
  }

  inspect(): TierContents["cache"] {
    const first: CachedReply[] = [];
    for (const { answer } of this.#entries.values()) {
      const all = answer.kind === "items" ? answer.items : answer.kind === "item" ? [answer.item] : [];
      const topic = answer.kind === "items" ? all[0]?.topic : undefined;
      const items = all
        .slice(0, contentsLimits.itemsPerEntry)
        .map(({ name, quantity }) => ({ name, quantity }));
      if (first.push({ topic, items }) === contentsLimits.cacheEntries) break;
    }
    return { size: this.#entries.size, first };
  }

  /** Empties the cache, which ends its timers. */
  close(): void {
    for (const key of this.#entries.keys()) this.#remove(key);
  }

  #add(key: string, answer: Reply, trace: Trace): void {
    const [first] = this.#entries;
    if (first !== undefined && !this.#entries.has(key) && this.#entries.size >= this.#capacity) {
      const [evictedKey, evicted] = first;
      this.#remove(evictedKey);
      this.counts.evictions++;
      const why = this.#expiryMs === undefined ? "the least recently used" : "which expires first";
      trace.log(`cache full: evicts ${entryName(evictedKey, evicted.answer)}, ${why}`);
    }
    this.#put(key, answer);
    trace.log(`caches ${entryName(key, answer)}; ${this.#contents()}`);
  }

  /** Stores the entry as the last one to be evicted. */
  #put(key: string, answer: Reply): void {
    this.#remove(key);
    const expire = (): void => {
      this.#remove(key);
      new Trace(this.#emit).log(`${entryName(key, answer)} expires; ${this.#contents()}`);
    };
    const expiry = this.#expiryMs === undefined ? undefined : setTimeout(expire, this.#expiryMs).unref();
    this.counts.entries = this.#entries.set(key, { answer, expiry }).size;
  }

  #remove(key: string): void {
    clearTimeout(this.#entries.get(key)?.expiry);
    this.#entries.delete(key);
    this.counts.entries = this.#entries.size;
  }

  /** Lists the entries as the toy store prints its cache: with quantities, and ending with the last to be evicted. */
  #contents(): string {
    const shown = [...this.#entries]
      .slice(-loggedEntriesMax)
      .map(([key, { answer }]) =>
        answer.kind === "item" ? `${key}: ${answer.item.quantity}` : entryName(key, answer),
      );
    const more = this.#entries.size - shown.length;
    return `the cache is [${[...(more > 0 ? [`${more} more`] : []), ...shown].join(", ")}]`;
  }
}
