/**
 * Serves reads from a front-end's cache while the front-end holds a lease from the leader. This module has no socket,
 * timer or clock, so that the simulator can run it unchanged. Messages arrive as method calls, and `LeasedReadsOwner`
 * does all I/O.
 *
 * Why the reads are linearizable:
 * 1. A read checks the lease after the read has begun.
 * 2. While the lease is valid, the leader commits a log entry only after this front-end has acknowledged it.
 * 3. The front-end drops the entry's items from its cache first, and acknowledges the entry afterwards. Otherwise an
 *    order could be confirmed to a client while this cache still served the old stock. (No read can run between the two
 *    steps, but an error could occur between them.)
 *
 * So when the lease is checked, every cached value is at least as new as any value that a client has seen. A cache miss
 * is answered from a minimum log position or later. That answer is new enough however long it takes, even if the lease
 * ends meanwhile.
 *
 * There is one exception to step 2. Before it sends a write, a front-end may *announce* the write's items, which
 * acknowledges their invalidation in advance (announcements.ts). The entry may then be committed before the cache drops those
 * items. So a read of announced items waits for the announcements that were open when the read began. It ignores later
 * announcements, because their entries are committed after the read began.
 *
 * When the lease ends, the cache is cleared, and all waiting reads are repeated without a lease, even those with a
 * request in flight. They could otherwise wait for ever, for an entry that the old leader appended but never committed.
 */

import type { CacheableRead, ItemReadResult } from "../../../api/http/reads/item-read.ts";
import { cacheLimits } from "../../../api/http/request/limits.ts";
import type { HeldLease } from "../../../api/http/services/read-positions.ts";
import type { Position } from "../../../lib/units.ts";
import { announcementKeys } from "../../../market/items/announced-items.ts";
import type { ItemReference } from "../../../market/items/item-reference.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import type {
  Acknowledgement,
  Announcement,
  AnnouncementsEnd,
  Invalidation,
  LeaseGrant,
  LeaseRequest,
} from "../../../protocol/lease.ts";
import { announcementLimits, everySession } from "../../../protocol/lease.ts";
import { Announcements, type AnnouncementWaiter } from "./announcements.ts";
import { Lease, type LeaseChange, type LeaseLeader } from "./lease.ts";
import {
  type CachedUrlsFunction,
  type CacheKey,
  type CacheSlot,
  pageKey,
  ReplyCache,
  usesOtherItems,
} from "./reply-cache.ts";
import { type SharedRequest, WaitingReads } from "./waiting-reads.ts";

/**
 * A request to a catalog or replica for a value that is not in the cache. The answer must reflect at least the log
 * position `minPosition`.
 */
export interface CacheFill extends SharedRequest {
  /** The number of the lease session during which the request was sent. */
  readonly session: number;
}

export interface LeasedReadsOwner<Reader> {
  sendRequest(link: number, request: LeaseRequest): void;
  sendAcknowledgement(link: number, acknowledgement: Acknowledgement): void;
  sendEnd(link: number, session: number): void;
  /**
   * Sends the leader an announcement, which acknowledges in advance the cache invalidation for items that this front-end is
   * about to write. Returns false, and sends nothing, if the link's queue is full.
   */
  sendAnnouncement(link: number, announcement: Announcement): boolean;
  /**
   * Sends the request for a cache miss to a catalog or replica. The owner must then call `completeFill` exactly once.
   */
  request(fill: CacheFill): void;
  /** Answers a read that had to wait. `catalogUntilMs` is as in `QueryCallback`: 0 if no catalog was asked. */
  show(reader: Reader, content: ItemReadResult, catalogUntilMs: number): void;
  /** Fails a read that got no answer by its deadline. */
  fail(reader: Reader, catalogUntilMs?: number): void;
  /** Called if the lease ended while the reader waited. The read must be repeated without a lease. */
  leaseLost(reader: Reader): void;
  /** Called when a lease session has ended and the cache was cleared. */
  sessionEnded(session: number): void;
}

export interface LeasedReadsOptions {
  /**
   * The maximum number of cached replies. With 0, every read is a cache miss. If undefined, the cache holds as many
   * replies as fit into `cacheLimits.defaultBytes`.
   */
  readonly entries: number | undefined;
  readonly urlsOf: CachedUrlsFunction;
}

/** A read that could not be answered at once. */
interface PendingRead<Reader> {
  readonly reader: Reader;
  readonly cacheable: CacheableRead;
  readonly deadlineMs: number;
  /**
   * The number of the newest open announcement (announcements.ts) when this read began. The read may have to wait for that
   * announcement to end. It is 0 if no announcement was open, or if the read has already waited.
   */
  readonly announcement: number;
}

/**
 * Returns the key under which reads wait for an item unknown to the cache. It starts with a NUL character, so that it
 * cannot collide with the cache key of a topic's list.
 */
function unknownItemKey(cacheable: CacheableRead): CacheKey {
  // The kind tells the id 7 from the name "7".
  const value = cacheable.kind === "id" ? cacheable.id : cacheable.kind === "name" ? cacheable.name : "";
  return `\0${cacheable.kind} ${value}`;
}

export class LeasedReads<Reply, Reader> implements HeldLease {
  readonly #owner: LeasedReadsOwner<Reader>;
  /**
   * When a read last needed the lease. Once that is more than `cacheLimits.unusedMs` ago, `tick` sets `#isLeaseUnused`
   * and gives up the lease.
   */
  #lastUsedMs = Number.POSITIVE_INFINITY;
  #isLeaseUnused = false;
  readonly #lease = new Lease();
  /**
   * The cached replies. A cached reply may be served only while the lease is valid (`holds`) and none of its items has
   * a pending write (`isAnnounced`).
   */
  readonly cache: ReplyCache<Reply>;
  readonly #waitingReads = new WaitingReads<PendingRead<Reader>>();
  readonly #announcements = new Announcements();
  /**
   * One callback for each read in flight that relies on the lease but bypasses the cache. They are called if the lease
   * is lost.
   */
  readonly #leaseLostCallbacks = new Set<() => void>();

  constructor({ entries, urlsOf }: LeasedReadsOptions, host: LeasedReadsOwner<Reader>) {
    this.#owner = host;
    const unbounded = Number.POSITIVE_INFINITY;
    const bytes = entries === undefined ? cacheLimits.defaultBytes : unbounded;
    this.cache = new ReplyCache({ entries: entries ?? unbounded, bytes }, urlsOf);
  }

  get waiting(): number {
    return this.#waitingReads.size + this.#announcements.waiting;
  }

  /** Whether the lease is valid at `nowMs`. If so, a read that began before `nowMs` may be answered from the cache. */
  holds(nowMs: number): boolean {
    return this.#lease.holds(nowMs);
  }

  /**
   * Returns whether the lease is valid, and records that a read needed it. The lease is renewed only while reads keep
   * needing it.
   */
  use(nowMs: number): boolean {
    this.#lastUsedMs = nowMs;
    // If the lease was given up as unused, request it again now. The request then precedes this read's leadership check
    // at the leader, so the grant arrives in time for this read.
    if (this.#isLeaseUnused) this.tick(nowMs);
    return this.holds(nowMs);
  }

  get isInUse(): boolean {
    return !this.#isLeaseUnused;
  }

  /**
   * Whether this cached reply contains an item that this front-end is currently writing (has announced; see announcements.ts).
   */
  isAnnounced(slot: CacheSlot<Reply>): boolean {
    const { newest } = this.#announcements;
    if (newest === 0 || slot.unannouncedAt === newest) return false;
    if (this.#announcements.includesAny(slot.content?.rows ?? [])) return true;
    slot.unannouncedAt = newest;
    return false;
  }

  isAppended(nowMs: number, at: Position): boolean {
    return this.holds(nowMs) && at <= this.cache.acknowledged;
  }

  /**
   * Reads through the cache. The caller must have checked that the lease is valid (`holds`). On a hit, returns the
   * cache slot, unless this front-end is writing one of its items. Otherwise the read waits, and ends with exactly one
   * call to the owner's `show`, `fail` or `leaseLost`.
   */
  read(
    cacheable: CacheableRead,
    reader: Reader,
    deadlineMs: number,
    nowMs: number,
  ): CacheSlot<Reply> | undefined {
    const key = this.cache.keyOf(cacheable);
    const slot = key === undefined ? undefined : this.cache.find(key);
    if (slot !== undefined && !this.isAnnounced(slot)) {
      this.cache.touch(slot);
      return slot;
    }
    const read = { reader, cacheable, deadlineMs, announcement: this.#announcements.newest };
    // Fetch an uncached item at once, even while this front-end has writes pending. Only the fetched row can tell
    // whether one of those writes concerns the item.
    if (read.announcement === 0 || (slot === undefined && cacheable.kind !== "page"))
      this.#awaitValue(nowMs, read, key);
    else this.#readAfterAnnouncements(nowMs, read);
    return undefined;
  }

  #readAfterAnnouncements(nowMs: number, read: PendingRead<Reader>): void {
    const resume = (resumedMs: number): void => {
      const key = this.cache.keyOf(read.cacheable);
      const slot = key === undefined ? undefined : this.cache.find(key);
      if (slot?.content === undefined) return this.#awaitValue(resumedMs, { ...read, announcement: 0 }, key);
      this.cache.touch(slot);
      return this.#owner.show(read.reader, slot.content, 0);
    };
    this.#resumeAfterAnnouncement(nowMs, read.announcement, {
      resume,
      leaseLost: () => this.#owner.leaseLost(read.reader),
    });
  }

  #resumeAfterAnnouncement(nowMs: number, announcement: number, waiter: AnnouncementWaiter): void {
    if (!this.#announcements.isOpen(announcement)) waiter.resume(nowMs);
    else if (this.#announcements.waiting >= cacheLimits.waitingReads) waiter.leaseLost();
    else this.#announcements.wait(announcement, waiter);
  }

  #awaitValue(nowMs: number, read: PendingRead<Reader>, key: CacheKey | undefined): void {
    const { cacheable, deadlineMs } = read;
    if (this.#waitingReads.isFull) {
      this.#owner.fail(read.reader);
      return;
    }
    const { acknowledged } = this.cache;
    const waiter = { reader: read, minPosition: this.cache.minPositionOf(key), acknowledged, deadlineMs };
    const expectsPush = key !== undefined && this.cache.expectsPush(key);
    const pushDeadlineMs = expectsPush ? nowMs + cacheLimits.pushTimeoutMs : undefined;
    const request = this.#waitingReads.add(
      key ?? unknownItemKey(cacheable),
      cacheable,
      waiter,
      pushDeadlineMs,
    );
    if (request !== undefined) this.#requestFill(request);
  }

  whenCurrent(nowMs: number, current: (at: Position) => void, leaseLost: () => void): void {
    const resume = (): void => current(this.cache.acknowledged);
    if (this.use(nowMs))
      this.#resumeAfterAnnouncement(nowMs, this.#announcements.newest, { resume, leaseLost });
    else leaseLost();
  }

  whileHeld<Answer extends unknown[]>(
    answered: (...answer: Answer) => void,
    leaseLost: () => void,
  ): (...answer: Answer) => void {
    const onLeaseLost = (): void => leaseLost();
    this.#leaseLostCallbacks.add(onLeaseLost);
    return (...answer) => {
      if (this.#leaseLostCallbacks.delete(onLeaseLost)) answered(...answer);
    };
  }

  #requestFill(request: SharedRequest): void {
    this.#owner.request({ ...request, session: this.cache.session });
  }

  /** Handles the result of a cache fill. `content` is undefined if the deadline passed or the answer could not be decoded. */
  completeFill(
    nowMs: number,
    fill: CacheFill,
    content: ItemReadResult | undefined,
    catalogUntilMs: number,
  ): void {
    const { cacheable, session } = fill;
    if (content !== undefined) {
      const key = cacheable.kind === "page" ? pageKey(cacheable) : content.rows[0]?.id;
      if (key !== undefined) this.cache.fill(session, key, content);
    }
    // If the lease session has ended since the request was sent, ignore the answer. `leaseLost` has already told the
    // waiting reads to start again.
    if (session !== this.cache.session) return;
    if (content !== undefined) this.#answerWaitingReads(nowMs, fill.key, content, catalogUntilMs);
    const { failed, request } = this.#waitingReads.settle(fill, nowMs, content !== undefined);
    for (const { reader } of failed) this.#owner.fail(reader, catalogUntilMs);
    if (request !== undefined) this.#requestFill(request);
  }

  #answerWaitingReads(
    nowMs: number,
    key: SharedRequest["key"],
    content: ItemReadResult,
    catalogUntilMs: number,
  ): void {
    for (const read of this.#waitingReads.release(key, content.position, content.rows.some(usesOtherItems))) {
      if (read.announcement === 0 || this.#isUnaffectedByAnnouncements(content))
        this.#owner.show(read.reader, content, catalogUntilMs);
      else this.#readAfterAnnouncements(nowMs, read);
    }
  }

  /**
   * Whether a fetched item can be served without waiting for this front-end's pending writes. That is so if no pending
   * write has announced the item, and the item has not been invalidated since it was read.
   */
  #isUnaffectedByAnnouncements({ position, rows }: ItemReadResult): boolean {
    const [row] = rows;
    if (row === undefined || this.#announcements.includesAny(rows)) return false;
    return this.cache.isUnchanged(position, [row.id], false);
  }

  leaderChanged(leader: LeaseLeader | undefined): void {
    this.#applyLeaseChanges(this.#lease.leaderChanged(leader));
  }

  granted(nowMs: number, link: number, grant: LeaseGrant): void {
    this.#applyLeaseChanges(this.#lease.granted(nowMs, link, grant));
  }

  recalled(nowMs: number, link: number, session: number): void {
    this.#applyLeaseChanges(this.#lease.recalled(nowMs, link, session));
    this.#owner.sendEnd(link, session);
  }

  surrender(nowMs: number, term: number): void {
    this.#applyLeaseChanges(this.#lease.surrender(nowMs, term));
  }

  /**
   * Applies and acknowledges a cache invalidation from the leader. An invalidation for an earlier lease session is
   * ignored, because no leader waits for its acknowledgement.
   */
  invalidated(nowMs: number, link: number, { index, position, scope }: Invalidation): void {
    this.#applyLeaseChanges(this.#lease.expire(nowMs));
    const session = this.#lease.sessionOnLink(link);
    if (session === undefined) return;
    this.cache.invalidate(position, scope);
    this.#owner.sendAcknowledgement(link, { session, index });
  }

  /**
   * Acknowledges in advance the cache invalidations for items that this front-end is about to write, so that the leader
   * can commit the writes without waiting for it. Returns whether this announcement was sent, which requires a valid lease on
   * this link. The caller sends the writes next.
   */
  announce(nowMs: number, link: number, items: readonly ItemReference[]): boolean {
    const session = this.#lease.sessionOnLink(link);
    if (session === undefined || !this.holds(nowMs)) return false;
    const keys = announcementKeys(items);
    if (keys.length === 0 || keys.length > announcementLimits.itemsPerAnnouncement) return false;
    // Record the announcement only if it was sent. Otherwise the leader would never end it, and reads would wait for it for
    // ever. Recording it after sending is safe, because no bytes leave before this method returns.
    if (!this.#owner.sendAnnouncement(link, { session, number: this.#announcements.next, keys }))
      return false;
    this.#announcements.add(keys);
    return true;
  }

  /**
   * Applies a cache invalidation without acknowledging it, because this front-end has already acknowledged it in
   * advance (see `announce`).
   */
  covered(nowMs: number, link: number, entry: Invalidation): void {
    this.#applyLeaseChanges(this.#lease.expire(nowMs));
    if (this.#lease.sessionOnLink(link) !== undefined) this.cache.invalidate(entry.position, entry.scope);
  }

  announcementsEnded(nowMs: number, link: number, { session, through }: AnnouncementsEnd): void {
    this.#applyLeaseChanges(this.#lease.expire(nowMs));
    if (this.#lease.sessionOnLink(link) !== session) return;
    for (const waiter of this.#announcements.end(through)) waiter.resume(nowMs);
  }

  /**
   * Caches the changed items that the leader pushes after it has applied a log entry, and answers the reads that were
   * waiting for those items.
   */
  changed(nowMs: number, link: number, at: Position, pushed: readonly ItemRow[]): void {
    this.#applyLeaseChanges(this.#lease.expire(nowMs));
    if (this.#lease.sessionOnLink(link) === undefined) return;
    // Skip items that draw on the stock of other items, such as bundles. Their availability depends on those other
    // items, which a pushed row does not include.
    const rows = pushed.filter((row) => !usesOtherItems(row));
    this.cache.applyPushedRows(at, rows);
    if (this.#waitingReads.size === 0) return;
    for (const row of rows)
      this.#answerWaitingReads(nowMs, row.id, { position: at, rows: [row], more: false }, 0);
    for (const request of this.#waitingReads.requestsForMissedPushes(at)) this.#requestFill(request);
  }

  /**
   * Expires or renews the lease. Also fetches changed items that the leader should have pushed by now. Call this every
   * few milliseconds.
   */
  tick(nowMs: number): void {
    this.#applyLeaseChanges(this.#lease.expire(nowMs));
    for (const request of this.#waitingReads.requestsForOverduePushes(nowMs)) this.#requestFill(request);
    this.#isLeaseUnused = nowMs - this.#lastUsedMs > cacheLimits.unusedMs;
    if (this.#isLeaseUnused) this.#applyLeaseChanges(this.#lease.release());
    const due = this.isInUse ? this.#lease.request(nowMs) : undefined;
    if (due !== undefined) this.#owner.sendRequest(due.link, due.request);
  }

  /** Returns the number of milliseconds by which the next call of `tick` may be delayed. */
  restMs(nowMs: number): number {
    if (this.waiting > 0) return 0;
    return this.isInUse ? Math.max(0, this.#lease.nextRequestMs - nowMs) : Number.POSITIVE_INFINITY;
  }

  /** Gives up the lease, and never requests another. */
  stop(): void {
    this.#applyLeaseChanges(this.#lease.stop());
    // If a request is still unanswered, the leader would otherwise delay all writes until that lease has expired.
    const link = this.#lease.leaderLink;
    if (link !== undefined) this.#owner.sendEnd(link, everySession);
  }

  #applyLeaseChanges(changes: readonly LeaseChange[]): void {
    for (const change of changes) {
      if (change.kind === "began") {
        this.cache.beginSession(change.start);
        continue;
      }
      this.cache.clear();
      const reads = this.#waitingReads.clear();
      const afterAnnouncements = this.#announcements.clear();
      if (change.notifyLeader) this.#owner.sendEnd(change.link, change.session);
      this.#owner.sessionEnded(change.session);
      for (const { reader } of reads) this.#owner.leaseLost(reader);
      for (const waiter of afterAnnouncements) waiter.leaseLost();
      const bypassing = [...this.#leaseLostCallbacks];
      this.#leaseLostCallbacks.clear();
      for (const onLeaseLost of bypassing) onLeaseLost();
    }
  }
}
