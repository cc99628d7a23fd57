/** Tracks how far a process has applied the market's history, and wakes those who wait for a later position. */
import { assert } from "../../lib/assert.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import type { Position } from "../../lib/units.ts";
import { orderTimes } from "../request-deadlines.ts";

interface Waiter {
  readonly target: Position;
  readonly deadlineMs: number;
  readonly resolve: () => void;
  readonly reject: (failure: OperatingFailure) => void;
}

/** Maximum number of waiters. Further ones are refused. */
const waitersMax = 10_000;
/** How often expired waiters are looked for. */
const sweepMs = 50;

export class PositionWaiters {
  /** Called whenever somebody begins to wait for a position. */
  onWait: ((position: Position) => void) | undefined;
  readonly #now: () => number;
  #position: Position;
  /** The waiters in order of arrival, which is also the order of their deadlines. */
  #waiters: Waiter[] = [];
  /**
   * The lowest position that anybody waits for. Most calls of `advance` stay below it and need not search the list.
   */
  #lowestTarget = Number.POSITIVE_INFINITY;
  #sweep: NodeJS.Timeout | undefined;
  #closed = false;

  constructor(position: Position, now: () => number = () => performance.now()) {
    this.#position = position;
    this.#now = now;
  }

  /** The current position, which never decreases. */
  get position(): Position {
    return this.#position;
  }

  /** Whether any request waits for a position. */
  get isAwaited(): boolean {
    return this.#waiters.length > 0;
  }

  /** Sets the current position, which may skip any number of positions. */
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
   * Resolves once `position` is reached. Rejects with `unavailable` after `orderTimes.readDeadlineMs`, or at once if
   * too many requests wait already.
   */
  whenPosition(position: Position): Promise<void> {
    if (position <= this.#position) return Promise.resolve();
    if (this.#closed) return Promise.reject(stoppingFailure());
    if (this.#waiters.length >= waitersMax) {
      return Promise.reject(
        new OperatingFailure("unavailable", "Too many reads are waiting for this process to catch up."),
      );
    }
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    const deadlineMs = this.#now() + orderTimes.readDeadlineMs;
    this.#waiters.push({ target: position, deadlineMs, resolve, reject });
    this.#lowestTarget = Math.min(this.#lowestTarget, position);
    this.#sweep ??= setInterval(() => this.#expire(), sweepMs);
    this.onWait?.(position);
    return promise;
  }

  /** No further position will be reached: every waiter is rejected with `unavailable`. */
  close(): void {
    this.#closed = true;
    const waiters = this.#waiters;
    this.#setWaiters([]);
    for (const { reject } of waiters) reject(stoppingFailure());
  }

  #expire(): void {
    const now = this.#now();
    const firstAlive = this.#waiters.findIndex(({ deadlineMs }) => deadlineMs > now);
    const due = firstAlive === -1 ? this.#waiters : this.#waiters.slice(0, firstAlive);
    if (due.length === 0) return;
    this.#setWaiters(firstAlive === -1 ? [] : this.#waiters.slice(firstAlive));
    for (const { target, reject } of due) {
      reject(new OperatingFailure("unavailable", `Position ${target} was not reached in time.`));
    }
  }

  #setWaiters(waiters: Waiter[]): void {
    this.#waiters = waiters;
    this.#lowestTarget = waiters.reduce((low, { target }) => Math.min(low, target), Number.POSITIVE_INFINITY);
    if (waiters.length > 0) return;
    clearInterval(this.#sweep);
    this.#sweep = undefined;
  }
}

/** The failure for requests that still wait when the process stops. */
export function stoppingFailure(): OperatingFailure {
  return new OperatingFailure("unavailable", "This process is stopping.");
}
