/** The front-end's cache in the published protocols. It keeps a reply until it is invalidated, evicted or expired. */

import type { Reply } from "../protocol/messages.ts";
import { type Emit, Trace } from "../protocol/trace.ts";

/** The keys also name the entries in the logs. The quotes keep an item's name apart from a topic. */
export const itemKey = (name: string): string => `"${name}"`;
export const topicKey = (topic: string): string => `the topic "${topic}"`;

/** How many entries a line of the log names. */
const loggedKeysMax = 5;

interface Entry {
  readonly answer: Reply;
  readonly expiry: NodeJS.Timeout | undefined;
}

export const noCacheCounts = { entries: 0, hits: 0, misses: 0, evictions: 0, bypasses: 0, lapses: 0 };

/** A cache in memory or in Redis. */
export interface CacheStore {
  readonly counts: typeof noCacheCounts;
  /** Returns the cached answer, or else calls `load`, and keeps its answer if that has an item. */
  get(key: string, trace: Trace, load: () => Promise<Reply>): Promise<Reply>;
  /** Drops an entry, and resolves to whether it was cached. Rejects with `NoAnswer` if Redis is down. */
  invalidate(key: string, trace: Trace): Promise<boolean>;
  close(): void;
}

export class Cache implements CacheStore {
  readonly counts = { ...noCacheCounts };
  readonly #capacity: number;
  readonly #expiryMs: number | undefined;
  readonly #emit: Emit;
  /** The entries in the order in which they will be evicted. */
  readonly #entries = new Map<string, Entry>();

  /** A `capacity` of 0 disables the cache. For `expiryMs`, see `Design.cacheExpiryMs`. */
  constructor(capacity: number, expiryMs: number | undefined, emit: Emit) {
    this.#capacity = capacity;
    this.#expiryMs = expiryMs;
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
      trace.log(`cache HIT: ${key}; ${this.#contents()}`);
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
    if (answer.kind === "item" || (answer.kind === "items" && answer.items.length > 0))
      this.#add(key, answer, trace);
    return { ...answer, cache: "miss" };
  }

  async invalidate(key: string, trace: Trace): Promise<boolean> {
    const wasCached = this.#remove(key);
    if (wasCached) trace.log(`invalidation: drops ${key}; ${this.#contents()}`);
    return wasCached;
  }

  /** Empties the cache, which ends its timers. */
  close(): void {
    for (const key of this.#entries.keys()) this.#remove(key);
  }

  #add(key: string, answer: Reply, trace: Trace): void {
    const [first] = this.#entries.keys();
    if (first !== undefined && !this.#entries.has(key) && this.#entries.size >= this.#capacity) {
      this.#remove(first);
      this.counts.evictions++;
      const why = this.#expiryMs === undefined ? "the least recently used" : "which expires first";
      trace.log(`cache full: evicts ${first}, ${why}`);
    }
    this.#put(key, answer);
    trace.log(`caches ${key}; ${this.#contents()}`);
  }

  /** Stores the entry as the last one to be evicted. */
  #put(key: string, answer: Reply): void {
    this.#remove(key);
    const expire = (): void => {
      this.#remove(key);
      new Trace(this.#emit).log(`${key} expires; ${this.#contents()}`);
    };
    const expiry = this.#expiryMs === undefined ? undefined : setTimeout(expire, this.#expiryMs).unref();
    this.counts.entries = this.#entries.set(key, { answer, expiry }).size;
  }

  #remove(key: string): boolean {
    clearTimeout(this.#entries.get(key)?.expiry);
    const existed = this.#entries.delete(key);
    this.counts.entries = this.#entries.size;
    return existed;
  }

  /** Lists the entries for the log, beginning with the next to be evicted, as the toy store prints its cache. */
  #contents(): string {
    const keys: string[] = [];
    for (const key of this.#entries.keys()) if (keys.push(key) === loggedKeysMax) break;
    const more = this.#entries.size - keys.length;
    return `the cache is [${[...keys, ...(more > 0 ? [`${more} more`] : [])].join(", ")}]`;
  }
}
