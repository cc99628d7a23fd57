/**
 * Limits how many expensive requests run at once, so that short requests are always served. A request that may not
 * start yet, as decided by a `Pacer`, waits in a queue until its deadline. If the queue is full, the request is refused
 * at once.
 */

import { Pacer, type PacerOptions, type WriteLatencyMonitor } from "../../../lib/pacing.ts";
import { type NodeHttpContext, readDeadlineMs, respondProblem } from "../request/http-context.ts";
import { tooManyListRequests } from "../request/problem.ts";

interface ConcurrencyLimits extends PacerOptions {
  readonly waiting: number;
}

/**
 * The most expired requests that are refused in one tick. Hundreds of refusals at once would delay orders by tens of
 * milliseconds.
 */
const refusalsPerTick = 10;

/**
 * A request with less than this time left before its deadline is refused instead of started. Under overload, the oldest
 * request is always about to expire, so without this margin all replies would come too late.
 */
const timeLeftMinMs = 250;

interface QueuedRequest {
  readonly http: NodeHttpContext;
  readonly handle: () => void;
  readonly deadlineMs: number;
}

export class ConcurrencyLimiter {
  readonly #limits: ConcurrencyLimits;
  readonly #pacer: Pacer;
  #isStartingRequests = false;
  /** The queued requests, earliest deadline first. */
  readonly #queue: QueuedRequest[] = [];

  constructor(limits: ConcurrencyLimits, changes: WriteLatencyMonitor) {
    this.#limits = limits;
    this.#pacer = new Pacer(changes, limits);
  }

  /**
   * Calls `handle` now or when the request's turn comes. `handle` must answer the request. If the queue is full, the
   * request is refused instead.
   */
  run(http: NodeHttpContext, handle: () => void): void {
    const waiter = { http, handle, deadlineMs: readDeadlineMs(http) };
    if (this.#queue.length === 0 && this.#pacer.mayStart(http.now())) this.#startRequest(waiter);
    else if (this.#queue.length < this.#limits.waiting) this.#enqueue(waiter);
    else respondProblem(http, tooManyListRequests);
  }

  #enqueue(waiter: QueuedRequest): void {
    const place = this.#queue.findLastIndex(({ deadlineMs }) => deadlineMs <= waiter.deadlineMs) + 1;
    this.#queue.splice(place, 0, waiter);
  }

  /** Counts how many of the waiting requests have too little time left. */
  #countExpired(nowMs: number): number {
    const firstInTime = this.#queue.findIndex(({ deadlineMs }) => deadlineMs > nowMs + timeLeftMinMs);
    return firstInTime === -1 ? this.#queue.length : firstInTime;
  }

  #startRequest({ http, handle }: QueuedRequest): void {
    this.#pacer.recordStepStart(http.now());
    http.onAnswered = () => {
      const nowMs = http.now();
      this.#pacer.recordStepEnd(nowMs);
      this.#startQueuedRequests(nowMs);
    };
    handle();
  }

  #startQueuedRequests(nowMs: number): void {
    // Guard against recursion: a request that is answered synchronously calls this method again, and hundreds of
    // refusals in a row would overflow the stack.
    if (this.#isStartingRequests) return;
    this.#isStartingRequests = true;
    while (this.#pacer.mayStart(nowMs)) {
      const [waiter] = this.#queue.splice(this.#countExpired(nowMs), 1);
      if (waiter === undefined) break;
      if (!waiter.http.response.destroyed) this.#startRequest(waiter);
    }
    this.#isStartingRequests = false;
  }

  /** Call this every few milliseconds. Refuses requests that have waited too long. */
  tick(nowMs: number): void {
    if (this.#queue.length === 0) return;
    const late = this.#queue.splice(0, Math.min(refusalsPerTick, this.#countExpired(nowMs)));
    for (const { http } of late) respondProblem(http, tooManyListRequests);
    this.#startQueuedRequests(nowMs);
  }
}
