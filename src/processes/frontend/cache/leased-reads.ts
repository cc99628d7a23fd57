/**
 * Reads under a lease: combines the lease, the cache and the waiting readers. It has no socket, timer or
 * clock, so that a simulator can run it as it is: frames come in as calls, and the host carries out what is
 * to be done.
 *
 * Why its answers are linearizable: let a read begin, and let a clock reading *after* that find the lease live. Then
 * the leader has committed nothing that this holder has not acknowledged. And an acknowledgement is sent only after the
 * cache has dropped what the entry changes: **invalidate, then acknowledge**. In the opposite order there would be a
 * moment in which the entry may be committed, and its order confirmed to a client, while this cache still answers with
 * the old value. (Both happen in one turn of the event loop, so that no read can come in between. The order matters all
 * the same: if an error occurs in between, nothing must have been acknowledged.) So whatever is in the cache at that
 * clock reading is at least as new as any value that a client has seen. For everything else, any state at or above the
 * minimum position is new enough, however long the answer takes and whatever becomes of the lease meanwhile.
 *
 * The exception is an entry that this holder's claims cover (claims.ts): it may be committed before its invalidation
 * arrives. So a read waits until the claims that were open when it began have ended, unless its answer consists of
 * unclaimed items. It ignores later claims, because the entries that need them were committed after it began.
 *
 * When a session ends, the cache is cleared, and all waiting readers are returned to the host, which repeats their
 * reads without a lease, even if a request is in flight. What the old leader had appended and not committed may be
 * lost, and a read that waits for its position may wait for ever.
 */

import type { CacheableRead, ItemReadResult } from "../../../api/http/reads/item-read.ts";
import { cacheLimits } from "../../../api/http/request/limits.ts";
import type { HeldLease } from "../../../api/http/services/read-positions.ts";
import type { Position } from "../../../lib/units.ts";
import { claimKeys } from "../../../market/items/claimed-items.ts";
import type { ItemReference } from "../../../market/items/item-reference.ts";
import type { ItemRow } from "../../../market/tables/rows.ts";
import type {
  Acknowledgement,
  Claim,
  ClaimsEnd,
  Invalidation,
  LeaseGrant,
  LeaseRequest,
} from "../../../protocol/lease.ts";
import { claimLimits } from "../../../protocol/lease.ts";
import { Claims, type ClaimWaiter } from "./claims.ts";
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
 * A request to a catalog or replica for the value of a cache miss. The answer must come from `minPosition` or later.
 */
export interface CacheFill extends SharedRequest {
  /** The cache's session when the request was sent. */
  readonly session: number;
}

/** Who sent a value: an order replica (the leader by a push, or any on request), or a catalog. */
export type ValueSource = "order" | "catalog";

export interface LeasedReadsHost<Reader> {
  sendRequest(link: number, request: LeaseRequest): void;
  sendAcknowledgement(link: number, acknowledgement: Acknowledgement): void;
  sendEnd(link: number, session: number): void;
  /** Sends a claim to the leader. Returns false, and sends nothing, if the link's queue is full. */
  sendClaim(link: number, claim: Claim): boolean;
  /**
   * Sends the request for a cache miss to a catalog or replica. The host must then call `completeFill` exactly once.
   */
  request(fill: CacheFill): void;
  /** Answers a read that had to wait. */
  show(reader: Reader, content: ItemReadResult, source: ValueSource): void;
  /** Fails a read that got no answer by its deadline. */
  fail(reader: Reader): void;
  /** Called if the lease ended while the reader waited. The read must be repeated without a lease. */
  leaseLost(reader: Reader): void;
  /** A session has ended, and the cache was cleared. */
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
   * The number of the newest item claim (claims.ts) that was open when the read began. The read may have to wait for it
   * to end. 0 if none was open, or the read has already waited.
   */
  readonly claim: number;
}

/**
 * Returns the key under which reads wait for an item that the cache has never seen. It starts with NUL, so it cannot
 * collide with a topic's key.
 */
function unknownItemKey(cacheable: CacheableRead): CacheKey {
  return `\0${cacheable.kind === "id" ? cacheable.id : cacheable.kind === "name" ? cacheable.name : ""}`;
}

export class LeasedReads<Reply, Reader> implements HeldLease {
  readonly #host: LeasedReadsHost<Reader>;
  /**
   * The last time at which a read needed the lease. `#isLeaseUnused` is set if that was more than `cacheLimits.unusedMs`
   * before the last tick.
   */
  #lastUsedMs = Number.POSITIVE_INFINITY;
  #isLeaseUnused = false;
  readonly #lease = new Lease();
  /**
   * The cached replies. A cached reply may be served only while the lease is valid (`holds`) and none of its items has
   * a pending write (`isClaimed`).
   */
  readonly cache: ReplyCache<Reply>;
  readonly #waitingReads = new WaitingReads<PendingRead<Reader>>();
  readonly #claims = new Claims();
  /** The lease-lost callbacks of the reads in flight that rely on the lease but bypass the cache. */
  readonly #bypassingReads = new Set<() => void>();

  constructor({ entries, urlsOf }: LeasedReadsOptions, host: LeasedReadsHost<Reader>) {
    this.#host = host;
    const unbounded = Number.POSITIVE_INFINITY;
    const bytes = entries === undefined ? cacheLimits.defaultBytes : unbounded;
    this.cache = new ReplyCache({ entries: entries ?? unbounded, bytes }, urlsOf);
  }

  get waiting(): number {
    return this.#waitingReads.size + this.#claims.waiting;
  }

  /** Whether the lease is valid at `nowMs`. If so, any read that began before `nowMs` may rely on the lease. */
  holds(nowMs: number): boolean {
    return this.#lease.holds(nowMs);
  }

  /** Returns `holds(nowMs)`, and records that a reader used the lease. The lease is renewed only while there are readers. */
  use(nowMs: number): boolean {
    this.#lastUsedMs = nowMs;
    // Request a lease now, ahead of the barrier (leadership check) that this read will send, so that the grant arrives
    // in time for this read.
    if (this.#isLeaseUnused) this.tick(nowMs);
    return this.holds(nowMs);
  }

  get isInUse(): boolean {
    return !this.#isLeaseUnused;
  }

  /** Whether this cached reply contains an item that this front-end has claimed for a pending write (claims.ts). */
  isClaimed(slot: CacheSlot<Reply>): boolean {
    const { newest } = this.#claims;
    if (newest === 0 || slot.unclaimedAt === newest) return false;
    if (this.#claims.includesAny(slot.content?.rows ?? [])) return true;
    slot.unclaimedAt = newest;
    return false;
  }

  isAppended(nowMs: number, at: Position): boolean {
    return this.holds(nowMs) && at <= this.cache.acknowledged;
  }

  /**
   * Reads through the cache. The caller must have checked `holds(nowMs)`. Returns the cache slot if it has a value and
   * none of its items is claimed for a pending write. Otherwise the reader waits, and exactly one of the host's `show`,
   * `fail` and `leaseLost` will be called for it.
   */
  read(
    cacheable: CacheableRead,
    reader: Reader,
    deadlineMs: number,
    nowMs: number,
  ): CacheSlot<Reply> | undefined {
    const key = this.cache.keyOf(cacheable);
    const slot = key === undefined ? undefined : this.cache.find(key);
    if (slot !== undefined && !this.isClaimed(slot)) {
      this.cache.touch(slot);
      return slot;
    }
    const read = { reader, cacheable, deadlineMs, claim: this.#claims.newest };
    // Fetch an uncached item at once, even while claims are open: only its row can tell whether a claim includes it.
    if (read.claim === 0 || (slot === undefined && cacheable.kind !== "page"))
      this.#awaitValue(nowMs, read, key);
    else this.#readAfterClaims(nowMs, read);
    return undefined;
  }

  #readAfterClaims(nowMs: number, read: PendingRead<Reader>): void {
    const resume = (resumedMs: number): void => {
      const key = this.cache.keyOf(read.cacheable);
      const slot = key === undefined ? undefined : this.cache.find(key);
      if (slot?.content === undefined) return this.#awaitValue(resumedMs, { ...read, claim: 0 }, key);
      this.cache.touch(slot);
      return this.#host.show(read.reader, slot.content, "order");
    };
    this.#resumeAfterClaim(nowMs, read.claim, { resume, leaseLost: () => this.#host.leaseLost(read.reader) });
  }

  #resumeAfterClaim(nowMs: number, claim: number, waiter: ClaimWaiter): void {
    if (!this.#claims.isOpen(claim)) waiter.resume(nowMs);
    else if (this.#claims.waiting >= cacheLimits.waitingReads) waiter.leaseLost();
    else this.#claims.wait(claim, waiter);
  }

  #awaitValue(nowMs: number, read: PendingRead<Reader>, key: CacheKey | undefined): void {
    const { cacheable, deadlineMs } = read;
    if (this.#waitingReads.isFull) {
      this.#host.fail(read.reader);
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
    if (this.use(nowMs)) this.#resumeAfterClaim(nowMs, this.#claims.newest, { resume, leaseLost });
    else leaseLost();
  }

  whileHeld<Answer extends unknown[]>(
    answered: (...answer: Answer) => void,
    leaseLost: () => void,
  ): (...answer: Answer) => void {
    const onLeaseLost = (): void => leaseLost();
    this.#bypassingReads.add(onLeaseLost);
    return (...answer) => {
      if (this.#bypassingReads.delete(onLeaseLost)) answered(...answer);
    };
  }

  #requestFill(request: SharedRequest): void {
    this.#host.request({ ...request, session: this.cache.session });
  }

  /** Handles the result of a cache fill. `content` is undefined if the deadline passed or the answer could not be decoded. */
  completeFill(
    nowMs: number,
    fill: CacheFill,
    content: ItemReadResult | undefined,
    source: ValueSource,
  ): void {
    const { cacheable, session } = fill;
    if (content !== undefined) {
      const key = cacheable.kind === "page" ? pageKey(cacheable) : content.rows[0]?.id;
      if (key !== undefined) this.cache.fill(session, key, content);
    }
    // If the lease session has ended, its readers were already handed back through `leaseLost`, so nobody waits for
    // this answer.
    if (session !== this.cache.session) return;
    if (content !== undefined) this.#answerWaitingReads(nowMs, fill.key, content, source);
    const { failed, request } = this.#waitingReads.settle(fill, nowMs, content !== undefined);
    for (const { reader } of failed) this.#host.fail(reader);
    if (request !== undefined) this.#requestFill(request);
  }

  #answerWaitingReads(
    nowMs: number,
    key: SharedRequest["key"],
    content: ItemReadResult,
    source: ValueSource,
  ): void {
    for (const read of this.#waitingReads.release(key, content.position, content.rows.some(usesOtherItems))) {
      if (read.claim === 0 || this.#isUnaffectedByClaims(content))
        this.#host.show(read.reader, content, source);
      else this.#readAfterClaims(nowMs, read);
    }
  }

  /**
   * Whether a fetched item can be served without waiting for open claims: no open claim includes the item, and it has
   * not been invalidated since it was read.
   */
  #isUnaffectedByClaims({ position, rows }: ItemReadResult): boolean {
    const [row] = rows;
    if (row === undefined || this.#claims.includesAny(rows)) return false;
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
    this.#host.sendEnd(link, session);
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
    this.#host.sendAcknowledgement(link, { session, index });
  }

  /**
   * Claims items that this front-end is about to write: acknowledges their invalidations in advance. Returns whether
   * the claim was sent, which requires a valid lease on this link. The caller sends the writes next.
   */
  claim(nowMs: number, link: number, items: readonly ItemReference[]): boolean {
    const session = this.#lease.sessionOnLink(link);
    if (session === undefined || !this.holds(nowMs)) return false;
    const keys = claimKeys(items);
    if (keys.length === 0 || keys.length > claimLimits.itemsPerClaim) return false;
    // Record the claim only if it was sent, because the leader would never end a claim that it did not receive.
    // Recording it after sending is safe: no bytes leave before this method returns.
    if (!this.#host.sendClaim(link, { session, number: this.#claims.next, keys })) return false;
    this.#claims.add(keys);
    return true;
  }

  /**
   * Applies an invalidation that this front-end has acknowledged in advance with a claim, so no acknowledgement is
   * sent.
   */
  covered(nowMs: number, link: number, entry: Invalidation): void {
    this.#applyLeaseChanges(this.#lease.expire(nowMs));
    if (this.#lease.sessionOnLink(link) !== undefined) this.cache.invalidate(entry.position, entry.scope);
  }

  claimsEnded(nowMs: number, link: number, { session, through }: ClaimsEnd): void {
    this.#applyLeaseChanges(this.#lease.expire(nowMs));
    if (this.#lease.sessionOnLink(link) !== session) return;
    for (const waiter of this.#claims.end(through)) waiter.resume(nowMs);
  }

  /** Handles the rows that the leader pushes after it has applied an entry. */
  changed(nowMs: number, link: number, at: Position, pushed: readonly ItemRow[]): void {
    this.#applyLeaseChanges(this.#lease.expire(nowMs));
    if (this.#lease.sessionOnLink(link) === undefined) return;
    // Skip items that draw on the stock of other items, such as bundles. Their availability depends on those other
    // items, which a pushed row does not include.
    const rows = pushed.filter((row) => !usesOtherItems(row));
    this.cache.applyPushedRows(at, rows);
    if (this.#waitingReads.size === 0) return;
    for (const row of rows)
      this.#answerWaitingReads(nowMs, row.id, { position: at, rows: [row], more: false }, "order");
    for (const request of this.#waitingReads.requestsForMissedPushes(at)) this.#requestFill(request);
  }

  /**
   * Expires or renews the lease, and fetches the values whose push from the leader is overdue. Call this every few
   * milliseconds.
   */
  tick(nowMs: number): void {
    this.#applyLeaseChanges(this.#lease.expire(nowMs));
    for (const request of this.#waitingReads.requestsForOverduePushes(nowMs)) this.#requestFill(request);
    this.#isLeaseUnused = nowMs - this.#lastUsedMs > cacheLimits.unusedMs;
    if (this.#isLeaseUnused) this.#applyLeaseChanges(this.#lease.release());
    const due = this.isInUse ? this.#lease.request(nowMs) : undefined;
    if (due !== undefined) this.#host.sendRequest(due.link, due.request);
  }

  /** Returns the number of milliseconds by which the next call of `tick` may be delayed. */
  restMs(nowMs: number): number {
    if (this.waiting > 0) return 0;
    return this.isInUse ? Math.max(0, this.#lease.nextRequestMs - nowMs) : Number.POSITIVE_INFINITY;
  }

  /** Gives up the lease, and never requests another. */
  stop(): void {
    this.#applyLeaseChanges(this.#lease.stop());
  }

  #applyLeaseChanges(changes: readonly LeaseChange[]): void {
    for (const change of changes) {
      if (change.kind === "began") {
        this.cache.beginSession(change.start);
        continue;
      }
      this.cache.clear();
      const reads = this.#waitingReads.clear();
      const afterClaims = this.#claims.clear();
      if (change.notifyLeader) this.#host.sendEnd(change.link, change.session);
      this.#host.sessionEnded(change.session);
      for (const { reader } of reads) this.#host.leaseLost(reader);
      for (const waiter of afterClaims) waiter.leaseLost();
      const bypassing = [...this.#bypassingReads];
      this.#bypassingReads.clear();
      for (const onLeaseLost of bypassing) onLeaseLost();
    }
  }
}
