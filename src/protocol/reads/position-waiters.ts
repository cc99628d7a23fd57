/**
 * Tracks the log position up to which a process has applied commands. Requests can wait here until a given position is
 * reached.
 */
import { assert } from "../../lib/assert.ts";
import { type OperatingFailure, unavailableFailure } from "../../lib/failure.ts";
import type { Position } from "../../lib/units.ts";
import { requestTimeouts } from "../request-deadlines.ts";

interface Waiter {
  readonly target: Position;
  readonly deadlineMs: number;
  readonly resolve: () => void;
  readonly reject: (failure: OperatingFailure) => void;
}

/** Maximum number of requests that may wait for a log position. Further ones are refused. */
const waitersMax = 10_000;
/** The interval at which waiting requests are checked for expired deadlines. */
const expiryCheckEveryMs = 50;

export class PositionWaiters {
  /** Called whenever a request begins to wait for a log position. */
  onWait: ((position: Position) => void) | undefined;
  readonly #now: () => number;
  #position: Position;
  /** The waiting requests, oldest first, and therefore sorted by deadline. */
  #waiters: Waiter[] = [];
  /**
   * The lowest position that any request waits for. Most calls of `advance` stay below it, and so need not scan
   * `#waiters`.
   */
  #lowestTarget = Number.POSITIVE_INFINITY;
  #expiryTimer: NodeJS.Timeout | undefined;
  #isClosed = false;

  constructor(position: Position, now: () => number = () => performance.now()) {
    this.#position = position;
    this.#now = now;
  }

  /** The log position applied so far, which never decreases. */
  get position(): Position {
    return this.#position;
  }

  /** Whether any request waits for a position. */
  get isAwaited(): boolean {
    return this.#waiters.length > 0;
  }

  /** Sets the applied log position, which may jump by any amount, and wakes the requests that waited for it. */
  advance(position: Position): void {
    assert(
      position >= this.#position,
      () => `the position must not decrease from ${this.#position} to ${position}`,
    );
    this.#position = position;
    if (position < this.#lowestTarget) return;
    const due = this.#waiters.filter(({ target }) => target <= position);
    this.#setWaiters(this.#waiters.filter(({ target }) => target > position));
    for (const { resolve } of due) resolve();
  }

  /**
   * Resolves once `position` is reached. Rejects with `unavailable` after `requestTimeouts.readDeadlineMs`, or at once if
   * too many requests wait already.
   */
  whenPosition(position: Position): Promise<void> {
    if (position <= this.#position) return Promise.resolve();
    if (this.#isClosed) return Promise.reject(stoppingFailure());
    if (this.#waiters.length >= waitersMax) {
      return Promise.reject(unavailableFailure("Too many reads are waiting for this process to catch up."));
    }
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const deadlineMs = this.#now() + requestTimeouts.readDeadlineMs;
    this.#waiters.push({ target: position, deadlineMs, resolve, reject });
    this.#lowestTarget = Math.min(this.#lowestTarget, position);
    this.#expiryTimer ??= setInterval(() => this.#rejectExpired(), expiryCheckEveryMs);
    this.onWait?.(position);
    return promise;
  }

  /** Rejects every waiting request with `unavailable`, because no further position will be reached. */
  close(): void {
    this.#isClosed = true;
    const waiters = this.#waiters;
    this.#setWaiters([]);
    for (const { reject } of waiters) reject(stoppingFailure());
  }

  #rejectExpired(): void {
    const now = this.#now();
    const firstAlive = this.#waiters.findIndex(({ deadlineMs }) => deadlineMs > now);
    const due = firstAlive === -1 ? this.#waiters : this.#waiters.slice(0, firstAlive);
    if (due.length === 0) return;
    this.#setWaiters(firstAlive === -1 ? [] : this.#waiters.slice(firstAlive));
    for (const { target, reject } of due) {
      reject(unavailableFailure(`This process timed out while catching up to log position ${target}.`));
    }
  }

  #setWaiters(waiters: Waiter[]): void {
    this.#waiters = waiters;
    this.#lowestTarget = waiters.reduce((low, { target }) => Math.min(low, target), Number.POSITIVE_INFINITY);
    if (waiters.length > 0) return;
    clearInterval(this.#expiryTimer);
    this.#expiryTimer = undefined;
  }
}

/** The error for requests that are still waiting when the process stops. */
export function stoppingFailure(): OperatingFailure {
  return unavailableFailure("This process is stopping.");
}
