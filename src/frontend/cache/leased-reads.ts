/**
 * Reads under a lease: combines the lease, the cache and the waiting readers. It has no socket, timer or
 * clock, so that a simulator can run it as it is: frames come in as calls, and the host carries out what is
 * to be done.
 *
 * Why its answers are linearizable: let a read begin, and let a clock reading *after* that find the lease
 * live. Then the leader has committed nothing that this holder has not acknowledged. And an acknowledgement
 * is sent only after the cache has dropped what the entry changes: **invalidate, then acknowledge**. In the
 * opposite order there would be a moment in which the entry may be committed, and its order confirmed to a
 * client, while this cache still answers with the old value. (Both happen in one turn of the event loop, so
 * that no read can come in between. The order matters all the same: if an error occurs in between, nothing
 * must have been acknowledged.) So whatever is in the cache at that clock reading is the newest value that
 * anyone has been told. For everything else, any state at or above the minimum position is new enough,
 * however long the answer takes and whatever becomes of the lease meanwhile.
 *
 * When a session ends, the cache is cleared, and all waiting readers are handed back, to be read for without
 * a lease, whoever was asked for them. What the old leader had appended and not committed may be lost, and a
 * read that waits for its position may wait for ever.
 */
import type { Position } from "../../base/units.ts";
import type { ItemRow } from "../../market/rows.ts";
import type { Acknowledgement, Invalidation, LeaseGrant, LeaseRequest } from "../../wire/lease.ts";
import { cacheLimits } from "../common/limits.ts";
import { Lease, type LeaseChange, type LeaseLeader } from "./lease.ts";
import {
  type CacheableRead,
  type CacheKey,
  type Content,
  pageKey,
  ReplyCache,
  type Slot,
  type UrlsOf,
  usesOthers,
} from "./reply-cache.ts";
import { type SharedRequest, WaitingReads } from "./waiting-reads.ts";

/** A request to a catalog, or any replica, for a value at or after `minPosition`. */
export interface CacheFill extends SharedRequest {
  /** The cache's session when the request was sent. */
  readonly session: number;
}

/** Who sent a value: an order replica (the leader by a push, or any on request), or a catalog. */
export type Source = "order" | "catalog";

export interface LeasedReadsHost<Reader> {
  sendRequest(link: number, request: LeaseRequest): void;
  sendAcknowledgement(link: number, acknowledgement: Acknowledgement): void;
  sendEnd(link: number, session: number): void;
  /** Sends a request. `completeFill` must then be called exactly once. */
  request(fill: CacheFill): void;
  show(reader: Reader, content: Content, source: Source): void;
  /** There was no answer by the deadline. */
  fail(reader: Reader): void;
  /** The lease ended while the reader waited. It must be read for without one. */
  leaseLost(reader: Reader): void;
  /** A session has ended, and the cache was cleared. */
  sessionEnded(session: number): void;
}

export interface LeasedReadsOptions {
  /**
   * The maximum number of cached replies. 0: nothing is cached, and no lease is requested. Undefined: as many as fit
   * into `cacheLimits.defaultBytes`.
   */
  readonly entries: number | undefined;
  readonly urlsOf: UrlsOf;
}

/** The key for readers of an item that is not known to exist. No topic begins with this character. */
function unknownItem(cacheable: CacheableRead): CacheKey {
  return `\0${cacheable.kind === "id" ? cacheable.id : cacheable.kind === "name" ? cacheable.name : ""}`;
}

export class LeasedReads<Reply, Reader> {
  readonly #host: LeasedReadsHost<Reader>;
  readonly #enabled: boolean;
  readonly #lease = new Lease();
  /**
   * Its contents may be used for an answer only if `holds`. Then a state at or after `cache.acknowledged`
   * includes everything that anyone has been told.
   */
  readonly cache: ReplyCache<Reply>;
  readonly #waiting = new WaitingReads<Reader>();
  /** Callbacks of reads that bypass the cache. There are no more than reads in flight. */
  readonly #bypassing = new Set<() => void>();

  constructor({ entries, urlsOf }: LeasedReadsOptions, host: LeasedReadsHost<Reader>) {
    this.#host = host;
    this.#enabled = entries !== 0;
    const any = Number.POSITIVE_INFINITY;
    const bytes = entries === undefined ? cacheLimits.defaultBytes : any;
    this.cache = new ReplyCache({ entries: entries ?? any, bytes }, urlsOf);
  }

  get waiting(): number {
    return this.#waiting.size;
  }

  /** Whether a read that began before this clock reading may be answered under the lease. */
  holds(nowMs: number): boolean {
    return this.#lease.holds(nowMs);
  }

  /**
   * The caller has checked `holds(nowMs)`. Returns the slot if it is filled. Otherwise the reader waits, and
   * exactly one of the host's `show`, `fail` and `leaseLost` will be called for it.
   */
  read(cacheable: CacheableRead, reader: Reader, deadlineMs: number, nowMs: number): Slot<Reply> | undefined {
    const key = this.cache.keyOf(cacheable);
    const slot = key === undefined ? undefined : this.cache.find(key);
    if (slot !== undefined) {
      this.cache.touch(slot);
      return slot;
    }
    if (this.#waiting.isFull) {
      this.#host.fail(reader);
      return undefined;
    }
    const { acknowledged } = this.cache;
    const waiter = { reader, minPosition: this.cache.minPositionOf(key), acknowledged, deadlineMs };
    const expectsPush = key !== undefined && this.cache.expectsPush(key);
    const pushDeadlineMs = expectsPush ? nowMs + cacheLimits.pushTimeoutMs : undefined;
    const request = this.#waiting.add(key ?? unknownItem(cacheable), cacheable, waiter, pushDeadlineMs);
    if (request !== undefined) this.#ask(request);
    return undefined;
  }

  /**
   * For a request at the position `cache.acknowledged` that bypasses this cache; the caller has checked `holds`.
   * The returned function must be called with the answer, once. It calls `answered`, unless the session ended
   * before: then `leaseLost` was called.
   */
  whileHeld<Answer extends unknown[]>(
    answered: (...answer: Answer) => void,
    leaseLost: () => void,
  ): (...answer: Answer) => void {
    const handBack = (): void => leaseLost();
    this.#bypassing.add(handBack);
    return (...answer) => {
      if (this.#bypassing.delete(handBack)) answered(...answer);
    };
  }

  #ask(request: SharedRequest): void {
    this.#host.request({ ...request, session: this.cache.session });
  }

  /** `content`: undefined if the deadline passed, or if the answer could not be decoded. */
  completeFill(nowMs: number, fill: CacheFill, content: Content | undefined, source: Source): void {
    const { cacheable, session } = fill;
    if (content !== undefined) {
      const key = cacheable.kind === "page" ? pageKey(cacheable) : content.rows[0]?.id;
      if (key !== undefined) this.cache.fill(session, key, content);
    }
    // The readers of an ended session were handed back, so nobody waits for this answer.
    if (session !== this.cache.session) return;
    if (content !== undefined) this.#show(fill.key, content, source);
    const { failed, request } = this.#waiting.settle(fill, nowMs, content !== undefined);
    for (const reader of failed) this.#host.fail(reader);
    if (request !== undefined) this.#ask(request);
  }

  #show(key: SharedRequest["key"], content: Content, source: Source): void {
    for (const reader of this.#waiting.release(key, content.position, content.rows.some(usesOthers)))
      this.#host.show(reader, content, source);
  }

  leaderChanged(leader: LeaseLeader | undefined): void {
    this.#applyChanges(this.#lease.leaderChanged(leader));
  }

  granted(nowMs: number, link: number, grant: LeaseGrant): void {
    this.#applyChanges(this.#lease.granted(nowMs, link, grant));
  }

  recalled(nowMs: number, link: number, session: number): void {
    this.#applyChanges(this.#lease.recalled(nowMs, link, session));
    this.#host.sendEnd(link, session);
  }

  /**
   * An invalidation of any other session than the current one is void: nobody waits for its acknowledgement.
   */
  invalidated(nowMs: number, link: number, { index, position, scope }: Invalidation): void {
    this.#applyChanges(this.#lease.expire(nowMs));
    const session = this.#lease.sessionOf(link);
    if (session === undefined) return;
    this.cache.invalidate(position, scope);
    this.#host.sendAcknowledgement(link, { session, index });
  }

  /** The leader applied an entry that changed these items. */
  changed(nowMs: number, link: number, at: Position, pushed: readonly ItemRow[]): void {
    this.#applyChanges(this.#lease.expire(nowMs));
    if (this.#lease.sessionOf(link) === undefined) return;
    // Pushed rows are stored ones, which do not say how many units the items that they use allow.
    const rows = pushed.filter((row) => !usesOthers(row));
    this.cache.changed(at, rows);
    if (this.#waiting.size === 0) return;
    for (const row of rows) this.#show(row.id, { position: at, rows: [row], more: false }, "order");
    for (const request of this.#waiting.pushedThrough(at)) this.#ask(request);
  }

  /** To be called every few milliseconds. */
  tick(nowMs: number): void {
    this.#applyChanges(this.#lease.expire(nowMs));
    for (const request of this.#waiting.overdue(nowMs)) this.#ask(request);
    if (!this.#enabled) return;
    const due = this.#lease.request(nowMs);
    if (due !== undefined) this.#host.sendRequest(due.link, due.request);
  }

  /** For how long `tick` has nothing to do. */
  restMs(nowMs: number): number {
    if (this.#waiting.size > 0) return 0;
    return this.#enabled ? Math.max(0, this.#lease.nextRequestMs - nowMs) : Number.POSITIVE_INFINITY;
  }

  /** Gives up the lease for good. */
  stop(): void {
    this.#applyChanges(this.#lease.stop());
  }

  #applyChanges(changes: readonly LeaseChange[]): void {
    for (const change of changes) {
      if (change.kind === "began") {
        this.cache.begin(change.start);
        continue;
      }
      this.cache.clear();
      const readers = this.#waiting.clear();
      if (change.notifyLeader) this.#host.sendEnd(change.link, change.session);
      this.#host.sessionEnded(change.session);
      for (const reader of readers) this.#host.leaseLost(reader);
      const bypassing = [...this.#bypassing];
      this.#bypassing.clear();
      for (const handBack of bypassing) handBack();
    }
  }
}
