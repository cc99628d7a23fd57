/**
 * A front-end's cache of replies: items, and first pages of item lists. This class only decides what may be kept and
 * what must be dropped. leased-reads.ts connects it to the lease, the network and the clock.
 *
 * While the front-end holds its lease, the leader invalidates every change here before any client can see it. So a
 * value is current if it was read at or after the log position of its last invalidation. The cache keeps these minimum
 * positions:
 * - for each item: its last invalidation, or the position at which it was first seen to exist;
 * - for all items: the start of the lease session, or the last entry that might have changed any item;
 * - for lists: the last entry that might have added an item to a list.
 *
 * A page must satisfy the minimum for lists and that of every item on it. A bundle must also satisfy the minimums of
 * its components. A missing item or an empty page is never cached, because an item that does not exist yet gets no
 * invalidations.
 *
 * A *slot* holds one item or page. Beyond the capacity, the least recently used slots are dropped. An invalidation
 * visits only the affected slots, and empties them but keeps them. The leader later sends the changed items (never
 * pages), and only items that have a slot are stored again.
 */

import type { CacheablePage, CacheableRead, ItemReadResult } from "../../../api/http/reads/item-read.ts";
import { present } from "../../../lib/assert.ts";
import { type ItemId, type Position, position } from "../../../lib/units.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import { foldName } from "../../../market/values/names.ts";
import type { InvalidationScope } from "../../../protocol/lease.ts";
import { LruList, type LruNode, unlinkedLruNode } from "./lru-list.ts";
import { contentBytes, slotBytes } from "./reply-size.ts";

/** An item's id, or a page's key from `pageKey`. */
export type CacheKey = number | string;

/**
 * Prefix for the cache key of a page that lists one product's variants. Other pages are keyed by their topic (a
 * category of items). No topic begins with this character, so the keys cannot collide.
 */
export const productPagePrefix = "\x01";

/**
 * Prefix for the cache key and URLs of a page that omits hidden items. Other pages are keyed by topic. No URL or topic
 * begins with this character, so there are no collisions.
 */
export const publicPagePrefix = "\x02";

/**
 * Returns the cache key of a page of items. A page filtered by topic has that topic as its key. The unfiltered page has
 * the empty key, which is not a valid topic.
 */
export const pageKey = ({ topic = "", product, isPublic }: CacheablePage): string =>
  (isPublic ? publicPagePrefix : "") + (product === undefined ? topic : productPagePrefix + product);

export interface CacheSlot<Reply> extends LruNode<CacheSlot<Reply>> {
  readonly key: CacheKey;
  /** The item's name at the time when `urls` was computed. Used to detect that the item was renamed. */
  name: string;
  /**
   * Whether the cached item uses the stock of other items, as a bundle does. Such an item is not refilled from the
   * changed rows that the leader sends, and must be fetched again.
   */
  usesOtherItems: boolean;
  /** The cached rows; undefined after an invalidation. Only the cache writes this field. */
  content: ItemReadResult | undefined;
  /** The rendered HTTP reply for `content`. The code that sends the reply stores it here; the cache only clears it. */
  reply: Reply | undefined;
  /**
   * Caches the check that `content` has no announced items (announcements.ts). This is the number of the newest
   * announcement at the last successful check, or 0 if there was none. leased-reads.ts sets it, and the cache resets it.
   */
  unannouncedAt: number;
  /** The URLs under which `byUrl` finds this slot. */
  urls: readonly string[];
  /** The estimated memory use of `content` and `reply`, in bytes. */
  contentBytes: number;
}

/** The limits on the number of slots and on their estimated memory. Either may be infinite. */
export interface CacheCapacity {
  readonly entries: number;
  readonly bytes: number;
}

/** Returns all request URLs that can be served from this cached item or page. */
export type CachedUrlsFunction = (key: CacheKey, content: ItemReadResult) => readonly string[];

export interface CachedValue {
  readonly key: CacheKey;
  readonly content: ItemReadResult;
}

/**
 * Observes cache changes for request traces. The cache calls it only while `isActive` is true, and never with an empty
 * list.
 */
export interface CacheObserver {
  readonly isActive: boolean;
  invalidated(at: Position, values: readonly CachedValue[]): void;
  /** Called when a log entry has invalidated the whole cache. */
  emptied(): void;
  refilled(at: Position, values: readonly CachedValue[]): void;
  evicted(values: readonly CachedValue[], by: ItemReadResult): void;
}

const positionZero = position(0);

export const usesOtherItems = ({ links }: ItemRow): boolean => links?.uses !== undefined;

/**
 * Returns the ids of the other items that a cached value depends on: the items on a page, and the items whose stock
 * they draw on. A change to any of them invalidates the value.
 */
function dependencyItemIds(key: CacheKey, { rows }: ItemReadResult): readonly ItemId[] {
  const ids = typeof key === "number" ? [] : rows.map(({ id }) => id);
  for (const { links } of rows) if (links?.uses !== undefined) ids.push(...links.uses.map(({ id }) => id));
  return ids;
}

export class ReplyCache<Reply> {
  observer: CacheObserver | undefined;
  readonly #capacity: CacheCapacity;
  readonly #urlsOf: CachedUrlsFunction;
  readonly #slots = new Map<CacheKey, CacheSlot<Reply>>();
  readonly #slotsByUrl = new Map<string, CacheSlot<Reply>>();
  readonly #lru = new LruList<CacheSlot<Reply>>();
  readonly #filledItemSlots = new Set<CacheSlot<Reply>>();
  readonly #filledPageSlots = new Set<CacheSlot<Reply>>();
  /** For each item, the cached replies that depend on it: pages that list it, and bundles that use its stock. */
  readonly #dependentSlotsByItem = new Map<ItemId, Set<CacheSlot<Reply>>>();
  /**
   * Maps case-folded item names to ids. An entry may be outdated, because items can be renamed, so callers must check
   * the name of the item that they find. The map is kept when the lease ends. Its size is bounded by the market's limit
   * on items.
   */
  readonly #idsByName = new Map<string, ItemId>();
  /** Case-folded item names, keyed by item id. */
  readonly #namesById = new Map<number, string>();
  /** For each item, the position of its last invalidation in this lease session. */
  readonly #invalidatedAtByItem = new Map<number, Position>();
  #minListPosition = positionZero;
  #minPosition = positionZero;
  #acknowledgedPosition = positionZero;
  #lastPushedPosition = positionZero;
  #session = 0;
  #bytes = 0;
  #evictions = 0;

  constructor(capacity: CacheCapacity, urlsOf: CachedUrlsFunction) {
    this.#capacity = capacity;
    this.#urlsOf = urlsOf;
  }

  get isDisabled(): boolean {
    return this.#capacity.entries === 0;
  }

  /** The number of cached replies. */
  get entries(): number {
    return this.#filledItemSlots.size + this.#filledPageSlots.size;
  }

  /** The estimated memory use of all slots. */
  get bytes(): number {
    return this.#bytes;
  }

  /** The number of replies that were dropped to make room. */
  get evictions(): number {
    return this.#evictions;
  }

  /**
   * A counter that changes with every `beginSession` and `clear`. Read it before requesting a value and pass it to
   * `fill`, so that a value requested under an earlier lease is not cached.
   */
  get session(): number {
    return this.#session;
  }

  /**
   * The log position of the last invalidation that the cache has applied. Before the first invalidation, it is the
   * position at which the cache's lease session began.
   */
  get acknowledged(): Position {
    return this.#acknowledgedPosition;
  }

  /**
   * Begins a lease session with an empty cache. The leader sends no invalidations for positions up to `start`, so older
   * values are rejected.
   */
  beginSession(start: Position): void {
    this.clear();
    this.#minListPosition = start;
    this.#minPosition = start;
    this.#acknowledgedPosition = start;
    this.#lastPushedPosition = positionZero;
  }

  /** Empties the cache when the front-end's lease ends. */
  clear(): void {
    this.#session++;
    this.#slots.clear();
    this.#slotsByUrl.clear();
    this.#lru.clear();
    this.#dependentSlotsByItem.clear();
    this.#invalidatedAtByItem.clear();
    this.#filledItemSlots.clear();
    this.#filledPageSlots.clear();
    this.#bytes = 0;
  }

  /**
   * Drops the cached replies that a log entry may affect. The caller must acknowledge the invalidation to the leader
   * only after this has returned.
   */
  invalidate(at: Position, scope: InvalidationScope): void {
    if (at > this.#acknowledgedPosition) this.#acknowledgedPosition = at;
    if (scope.kind === "all") {
      this.#minPosition = at;
      this.#minListPosition = at;
      this.#invalidatedAtByItem.clear();
      if (this.observer?.isActive && this.entries > 0) this.observer.emptied();
      for (const slot of [...this.#filledItemSlots, ...this.#filledPageSlots]) this.#emptySlot(slot);
      return;
    }
    const dropped = this.#newListIfObserved();
    for (const item of scope.items) {
      this.#invalidatedAtByItem.set(item, at);
      const slot = this.#slots.get(item);
      if (slot !== undefined) this.#emptySlot(slot, dropped);
      const dependents = this.#dependentSlotsByItem.get(item);
      if (dependents !== undefined)
        for (const dependent of [...dependents]) this.#emptySlot(dependent, dropped);
    }
    if (scope.kind !== "items") {
      this.#minListPosition = at;
      for (const slot of this.#filledPageSlots) this.#emptySlot(slot, dropped);
    }
    if (dropped?.length) this.observer?.invalidated(at, dropped);
  }

  /**
   * Returns an empty array in which to collect cached values to report to `observer`. Returns undefined if no observer
   * is active, so that nothing is collected.
   */
  #newListIfObserved(): CachedValue[] | undefined {
    return this.observer?.isActive ? [] : undefined;
  }

  /** Returns the cache slot for this exact URL, even if an invalidation has emptied it. */
  byUrl(url: string): CacheSlot<Reply> | undefined {
    return this.#slotsByUrl.get(url);
  }

  /** Marks the slot as recently used. */
  touch(slot: CacheSlot<Reply>): void {
    this.#lru.touch(slot);
  }

  /** The cache key of a read; undefined for an item that is not known to exist. */
  keyOf(cacheable: CacheableRead): CacheKey | undefined {
    switch (cacheable.kind) {
      case "id":
        return this.#namesById.has(cacheable.id) ? cacheable.id : undefined;
      case "name":
        return this.#idsByName.get(foldName(cacheable.name));
      case "page":
        return pageKey(cacheable);
    }
  }

  /** Returns the slot for this key, or undefined if there is none or it holds no value. */
  find(key: CacheKey): CacheSlot<Reply> | undefined {
    const slot = this.#slots.get(key);
    return slot?.content === undefined ? undefined : slot;
  }

  /**
   * Returns the log position that a read must reflect to be linearizable, provided that the lease is valid. For a known
   * item, that is its last invalidation. For pages and unknown items, it is the latest invalidation of any item.
   */
  minPositionOf(key: CacheKey | undefined): Position {
    return typeof key === "number" ? this.#minItemPosition(key) : this.#acknowledgedPosition;
  }

  #minItemPosition(item: number): Position {
    const invalidated = this.#invalidatedAtByItem.get(item);
    return invalidated !== undefined && invalidated > this.#minPosition ? invalidated : this.#minPosition;
  }

  /**
   * Whether the leader is about to send this item's new row. That is so if the item was invalidated, and the rows of
   * that log entry have not arrived yet.
   */
  expectsPush(key: CacheKey): boolean {
    if (typeof key !== "number" || this.#slots.get(key)?.usesOtherItems) return false;
    const invalidated = this.#invalidatedAtByItem.get(key);
    return invalidated !== undefined && invalidated > this.#lastPushedPosition;
  }

  /**
   * Caches a fetched value, unless it is outdated or `session` is not the current lease session. Returns whether the
   * value was accepted.
   */
  fill(session: number, key: CacheKey, content: ItemReadResult): boolean {
    const [first] = content.rows;
    if (first === undefined) return false;
    if (typeof key === "number") this.#recordItem(first);
    if (this.isDisabled || session !== this.#session || !this.#isCurrent(key, content)) return false;
    let slot = this.#slots.get(key);
    // Answers may arrive out of order, so keep the newer value.
    if (slot?.content !== undefined && slot.content.position >= content.position) return true;
    slot ??= this.#createSlot(key, content);
    this.#storeContent(slot, content);
    this.#lru.touch(slot);
    const evicted = this.#newListIfObserved();
    this.#evictToCapacity(evicted);
    if (evicted?.length) this.observer?.evicted(evicted, content);
    return true;
  }

  #recordItem({ id, name, changed }: ItemRow): void {
    const isKnown = this.#namesById.has(id);
    this.#recordName(id, name);
    if (isKnown) return;
    // A new item gets no invalidation when it is created, because it has no id yet. Treat its last change as an
    // invalidation, so that older reads are not cached.
    if (changed > this.#minItemPosition(id)) this.#invalidatedAtByItem.set(id, changed);
  }

  #recordName(id: ItemId, name: string): void {
    const folded = foldName(name);
    const before = this.#namesById.get(id);
    if (before === folded) return;
    if (before !== undefined && this.#idsByName.get(before) === id) this.#idsByName.delete(before);
    this.#namesById.set(id, folded);
    this.#idsByName.set(folded, id);
  }

  #isCurrent(key: CacheKey, content: ItemReadResult): boolean {
    const at = content.position;
    if (at < (typeof key === "number" ? this.#minItemPosition(key) : this.#minListPosition)) return false;
    return this.isUnchanged(at, dependencyItemIds(key, content), false);
  }

  /**
   * Whether none of these items was invalidated after position `at`. With `isList`, also requires that no item was
   * added to any list after `at`.
   */
  isUnchanged(at: Position, items: readonly ItemId[], isList: boolean): boolean {
    return (!isList || at >= this.#minListPosition) && items.every((id) => at >= this.#minItemPosition(id));
  }

  /**
   * Refills the cache with changed item rows that the leader has pushed after a commit. Only items that already have a
   * slot are stored.
   */
  applyPushedRows(at: Position, rows: readonly ItemRow[]): void {
    if (at > this.#lastPushedPosition) this.#lastPushedPosition = at;
    const refilled = this.#newListIfObserved();
    for (const row of rows) {
      const slot = this.#slots.get(row.id);
      if (slot === undefined || at < this.#minItemPosition(row.id)) continue;
      if (slot.content !== undefined && slot.content.position >= at) continue;
      const content = { position: at, rows: [row], more: false };
      this.#storeContent(slot, content);
      refilled?.push({ key: row.id, content });
    }
    if (refilled?.length) this.observer?.refilled(at, refilled);
    this.#evictToCapacity();
  }

  #createSlot(key: CacheKey, content: ItemReadResult): CacheSlot<Reply> {
    const slot: CacheSlot<Reply> = {
      key,
      name: "",
      usesOtherItems: false,
      content: undefined,
      reply: undefined,
      unannouncedAt: 0,
      urls: [],
      contentBytes: 0,
      ...unlinkedLruNode,
    };
    this.#slots.set(key, slot);
    this.#bytes += slotBytes(slot.urls);
    this.#setUrls(slot, content);
    return slot;
  }

  #setUrls(slot: CacheSlot<Reply>, content: ItemReadResult): void {
    for (const url of slot.urls) if (this.#slotsByUrl.get(url) === slot) this.#slotsByUrl.delete(url);
    slot.name = content.rows[0]?.name ?? "";
    this.#bytes -= slotBytes(slot.urls);
    slot.urls = this.#urlsOf(slot.key, content);
    this.#bytes += slotBytes(slot.urls);
    for (const url of slot.urls) this.#slotsByUrl.set(url, slot);
  }

  #storeContent(slot: CacheSlot<Reply>, content: ItemReadResult): void {
    this.#emptySlot(slot);
    slot.content = content;
    slot.unannouncedAt = 0;
    slot.usesOtherItems = content.rows.some(usesOtherItems);
    this.#filledSetFor(slot).add(slot);
    const dependencies = dependencyItemIds(slot.key, content);
    slot.contentBytes = contentBytes(content.rows, dependencies.length);
    this.#bytes += slot.contentBytes;
    for (const id of dependencies)
      this.#dependentSlotsByItem.set(
        id,
        (this.#dependentSlotsByItem.get(id) ?? new Set<CacheSlot<Reply>>()).add(slot),
      );
    const [row] = content.rows;
    if (typeof slot.key !== "number" || row === undefined || row.name === slot.name) return;
    // The item was renamed.
    this.#recordName(row.id, row.name);
    this.#setUrls(slot, content);
  }

  #emptySlot(slot: CacheSlot<Reply>, dropped?: CachedValue[]): void {
    const { content } = slot;
    if (content === undefined) return;
    dropped?.push({ key: slot.key, content });
    slot.content = undefined;
    slot.reply = undefined;
    this.#filledSetFor(slot).delete(slot);
    this.#bytes -= slot.contentBytes;
    for (const id of dependencyItemIds(slot.key, content)) {
      const dependents = this.#dependentSlotsByItem.get(id);
      dependents?.delete(slot);
      if (dependents?.size === 0) this.#dependentSlotsByItem.delete(id);
    }
  }

  #filledSetFor({ key }: CacheSlot<Reply>): Set<CacheSlot<Reply>> {
    return typeof key === "number" ? this.#filledItemSlots : this.#filledPageSlots;
  }

  /**
   * Evicts the cached item or page for this read, and returns whether a reply was cached. This is always safe: the next
   * reader just has a cache miss.
   */
  forget(cacheable: CacheableRead): boolean {
    const key = this.keyOf(cacheable);
    const slot = key === undefined ? undefined : this.#slots.get(key);
    if (slot === undefined) return false;
    const hadReply = slot.content !== undefined;
    this.#removeSlot(slot);
    return hadReply;
  }

  #evictToCapacity(evicted?: CachedValue[]): void {
    const { entries, bytes } = this.#capacity;
    while (this.#slots.size > entries || this.#bytes > bytes) {
      const slot = present(this.#lru.oldest, "a slot of a cache that is too full");
      if (slot.content !== undefined) this.#evictions++;
      this.#emptySlot(slot, evicted);
      this.#removeSlot(slot);
    }
  }

  #removeSlot(slot: CacheSlot<Reply>): void {
    this.#emptySlot(slot);
    this.#lru.remove(slot);
    this.#slots.delete(slot.key);
    this.#bytes -= slotBytes(slot.urls);
    for (const url of slot.urls) if (this.#slotsByUrl.get(url) === slot) this.#slotsByUrl.delete(url);
  }
}
