/**
 * Limits how many expensive requests run at once, so that short requests are always served. A request that the `Pacer`
 * does not yet allow waits in a queue until its deadline. If the queue is full, the request is refused at once.
 */

import { type ChangeMonitor, type PacedWork, Pacer } from "../../../lib/pacing.ts";
import { type NodeHttpContext, readDeadlineMs, respondProblem } from "../request/http-context.ts";
import { tooManyLists } from "../request/problem.ts";

interface Limits extends PacedWork {
  readonly waiting: number;
}

/**
 * The most expired requests that are refused in one tick. Hundreds of refusals at once would delay orders by tens of
 * milliseconds.
 */
const refusalsPerTick = 10;

/**
 * A request with less time than this is refused instead of started. Under overload the oldest request is always about to
 * expire: without this margin, all work would go to replies that come too late.
 */
const timeLeftMinMs = 250;

interface Waiter {
  readonly http: NodeHttpContext;
  readonly handle: () => void;
  readonly deadlineMs: number;
}

export class ConcurrencyLimiter {
  readonly #limits: Limits;
  readonly #pacer: Pacer;
  #starting = false;
  /** The queued requests, earliest deadline first. */
  readonly #waiting: Waiter[] = [];

  constructor(limits: Limits, changes: ChangeMonitor) {
    this.#limits = limits;
    this.#pacer = new Pacer(changes, limits);
  }

  /**
   * Calls `handle` now or when the request's turn comes. `handle` must answer the request. If the queue is full, the
   * request is refused instead.
   */
  run(http: NodeHttpContext, handle: () => void): void {
    const waiter = { http, handle, deadlineMs: readDeadlineMs(http) };
    if (this.#waiting.length === 0 && this.#pacer.mayStart(http.now())) this.#start(waiter);
    else if (this.#waiting.length < this.#limits.waiting) this.#enqueue(waiter);
    else respondProblem(http, tooManyLists);
  }

  #enqueue(waiter: Waiter): void {
    const place = this.#waiting.findLastIndex(({ deadlineMs }) => deadlineMs <= waiter.deadlineMs) + 1;
    this.#waiting.splice(place, 0, waiter);
  }

  /** Counts how many of the waiting requests have too little time left. */
  #late(nowMs: number): number {
    const firstInTime = this.#waiting.findIndex(({ deadlineMs }) => deadlineMs > nowMs + timeLeftMinMs);
    return firstInTime === -1 ? this.#waiting.length : firstInTime;
  }

  #start({ http, handle }: Waiter): void {
    this.#pacer.started(http.now());
    http.onAnswered = () => {
      const nowMs = http.now();
      this.#pacer.ended(nowMs);
      this.#next(nowMs);
    };
    handle();
  }

  #next(nowMs: number): void {
    // A request that is answered synchronously calls this method recursively. Without the `#starting` flag, hundreds of
    // refusals in a row would overflow the stack.
    if (this.#starting) return;
    this.#starting = true;
    while (this.#pacer.mayStart(nowMs)) {
      const [waiter] = this.#waiting.splice(this.#late(nowMs), 1);
      if (waiter === undefined) break;
      if (!waiter.http.response.destroyed) this.#start(waiter);
    }
    this.#starting = false;
  }

  /** Call this every few milliseconds. Refuses requests that have waited too long. */
  tick(nowMs: number): void {
    if (this.#waiting.length === 0) return;
    const late = this.#waiting.splice(0, Math.min(refusalsPerTick, this.#late(nowMs)));
    for (const { http } of late) respondProblem(http, tooManyLists);
    this.#next(nowMs);
  }
}
