/**
 * Tracks reads that missed the cache and wait for a value. Readers of the same item or page share one request. While an
 * item is being changed, its readers first wait for the leader to push the new value. This class does no I/O, and gets
 * the time as an argument.
 *
 * Each reader needs a value that is at least as new as a certain log position, which is fixed when the reader arrives.
 * Any value that arrives, by push or as a reply, is given to all readers for which it is new enough. For the remaining
 * readers, the value is requested again.
 */

import type { CacheableRead } from "../../../api/http/reads/item-read.ts";
import { cacheLimits } from "../../../api/http/request/limits.ts";
import type { Position } from "../../../lib/units.ts";
import type { CacheKey } from "./reply-cache.ts";

/**
 * A request that fetches an item or page for all its waiting readers. `number` identifies the request when its answer
 * arrives.
 */
export interface SharedRequest {
  readonly number: number;
  readonly key: CacheKey;
  readonly cacheable: CacheableRead;
  readonly minPosition: Position;
  readonly deadlineMs: number;
}

interface Waiter<Reader> {
  readonly reader: Reader;
  minPosition: Position;
  /** The log position of the cache's latest invalidation when the reader arrived, whichever item it concerned. */
  readonly acknowledged: Position;
  readonly deadlineMs: number;
}

interface SharedRead<Reader> {
  readonly key: CacheKey;
  readonly cacheable: CacheableRead;
  waiters: Waiter<Reader>[];
  /**
   * The number of the pending request for the value. It is 0 if no request was sent, because the readers wait (until
   * `pushDeadlineMs`) for the leader to push the new value.
   */
  requestNumber: number;
  readonly pushDeadlineMs: number;
}

export class WaitingReads<Reader> {
  readonly #sharedReads = new Map<CacheKey, SharedRead<Reader>>();
  /** The pending reads for which no request was sent, because the leader is expected to push their value. */
  readonly #awaitingPush = new Set<SharedRead<Reader>>();
  #size = 0;
  #lastRequest = 0;

  get size(): number {
    return this.#size;
  }

  /** Whether the number of waiting readers has reached its limit. */
  get isFull(): boolean {
    return this.#size >= cacheLimits.waitingReads;
  }

  /**
   * Adds a reader, and returns the request to send now, if any. If `pushDeadlineMs` is given, no request is sent before
   * that time, because the leader is expected to push the value. The caller must have checked `isFull`.
   */
  add(
    key: CacheKey,
    cacheable: CacheableRead,
    waiter: Waiter<Reader>,
    pushDeadlineMs: number | undefined,
  ): SharedRequest | undefined {
    this.#size++;
    const shared = this.#sharedReads.get(key);
    if (shared !== undefined) {
      shared.waiters.push(waiter);
      return undefined;
    }
    const created = {
      key,
      cacheable,
      waiters: [waiter],
      requestNumber: 0,
      pushDeadlineMs: pushDeadlineMs ?? 0,
    };
    this.#sharedReads.set(key, created);
    if (pushDeadlineMs === undefined) return this.#createRequest(created);
    this.#awaitingPush.add(created);
    return undefined;
  }

  /**
   * Removes and returns the waiting readers of `key` that may be answered with a value read at log position `at`. With
   * `dependsOnOthers`, the value also depends on other items, so it must be at least as new as every cache invalidation
   * that arrived before the reader.
   */
  release(key: CacheKey, at: Position, dependsOnOthers = false): readonly Reader[] {
    const shared = this.#sharedReads.get(key);
    if (shared === undefined) return [];
    if (dependsOnOthers)
      for (const waiter of shared.waiters)
        if (waiter.acknowledged > waiter.minPosition) waiter.minPosition = waiter.acknowledged;
    return this.#removeWaiters(shared, ({ minPosition }) => minPosition <= at);
  }

  /**
   * Ends a request for a value, after it has failed or after its value was passed to `release`. Returns the readers
   * that must now get an error, and a new request for those that keep waiting.
   *
   * If the request failed before its deadline, all readers get an error, because an immediate retry would fail too.
   * Otherwise only readers past their own deadline do.
   */
  settle(
    { key, number, deadlineMs: requestDeadlineMs }: SharedRequest,
    nowMs: number,
    answered: boolean,
  ): { readonly failed: readonly Reader[]; readonly request: SharedRequest | undefined } {
    const shared = this.#sharedReads.get(key);
    if (shared === undefined || shared.requestNumber !== number) return { failed: [], request: undefined };
    const failedEarly = !answered && nowMs < requestDeadlineMs;
    const failed = this.#removeWaiters(shared, ({ deadlineMs }) => failedEarly || deadlineMs <= nowMs);
    return { failed, request: shared.waiters.length === 0 ? undefined : this.#createRequest(shared) };
  }

  /**
   * Returns fetch requests for the expected values that were missing from the leader's pushes. Call this once the
   * leader has pushed all changes up to log position `at`, and after calling `release` for the pushed values.
   */
  requestsForMissedPushes(at: Position): readonly SharedRequest[] {
    return this.#createRequestsWhere(({ waiters }) => waiters.every(({ minPosition }) => minPosition <= at));
  }

  /** Returns fetch requests for the values whose push from the leader is overdue. */
  requestsForOverduePushes(nowMs: number): readonly SharedRequest[] {
    return this.#createRequestsWhere(({ pushDeadlineMs }) => pushDeadlineMs <= nowMs);
  }

  /** Removes and returns all readers. */
  clear(): readonly Reader[] {
    const readers: Reader[] = [];
    for (const { waiters } of this.#sharedReads.values())
      for (const { reader } of waiters) readers.push(reader);
    this.#sharedReads.clear();
    this.#awaitingPush.clear();
    this.#size = 0;
    return readers;
  }

  #createRequestsWhere(predicate: (shared: SharedRead<Reader>) => boolean): readonly SharedRequest[] {
    if (this.#awaitingPush.size === 0) return [];
    const requests: SharedRequest[] = [];
    for (const shared of this.#awaitingPush)
      if (predicate(shared)) requests.push(this.#createRequest(shared));
    return requests;
  }

  #createRequest(shared: SharedRead<Reader>): SharedRequest {
    this.#awaitingPush.delete(shared);
    shared.requestNumber = ++this.#lastRequest;
    let [{ minPosition, deadlineMs }] = shared.waiters as [Waiter<Reader>];
    for (const waiter of shared.waiters) {
      if (waiter.minPosition > minPosition) minPosition = waiter.minPosition;
      if (waiter.deadlineMs < deadlineMs) deadlineMs = waiter.deadlineMs;
    }
    const { key, cacheable, requestNumber: number } = shared;
    return { number, key, cacheable, minPosition, deadlineMs };
  }

  #removeWaiters(shared: SharedRead<Reader>, isDone: (waiter: Waiter<Reader>) => boolean): readonly Reader[] {
    const done: Reader[] = [];
    const remaining: Waiter<Reader>[] = [];
    for (const waiter of shared.waiters) {
      if (isDone(waiter)) done.push(waiter.reader);
      else remaining.push(waiter);
    }
    shared.waiters = remaining;
    this.#size -= done.length;
    if (remaining.length === 0) {
      this.#sharedReads.delete(shared.key);
      this.#awaitingPush.delete(shared);
    }
    return done;
  }
}
