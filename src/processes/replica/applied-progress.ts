/** Tracks how far this replica has applied the log, and wakes callers that wait for a later entry or position. */

import type { OperatingFailure } from "../../lib/failure.ts";
import type { LogIndex, Position } from "../../lib/units.ts";
import { PositionWaiters, stoppingFailure } from "../../protocol/reads/position-waiters.ts";

interface IndexWaiter {
  readonly target: LogIndex;
  readonly resolve: () => void;
  readonly reject: (failure: OperatingFailure) => void;
}

export class AppliedProgress {
  #index: LogIndex;
  #indexWaiters: IndexWaiter[] = [];
  readonly #positionWaiters: PositionWaiters;
  readonly #onWait: () => void;
  #closed = false;

  /** `onWait` is called whenever somebody begins to wait for an entry or a position. */
  constructor(index: LogIndex, position: Position, onWait: () => void = () => {}) {
    this.#index = index;
    this.#onWait = onWait;
    this.#positionWaiters = new PositionWaiters(position);
    this.#positionWaiters.onWait = onWait;
  }

  get index(): LogIndex {
    return this.#index;
  }

  get position(): Position {
    return this.#positionWaiters.position;
  }

  /** Whether any caller is waiting for an entry or position that is not applied yet. */
  get isAwaited(): boolean {
    return this.#indexWaiters.length > 0 || this.#positionWaiters.isAwaited;
  }

  /**
   * Records that the state now includes the entry at `index`, and wakes the waiters. This is the next entry, or a later
   * one if another replica's state was copied.
   */
  advance(index: LogIndex, position: Position): void {
    this.#index = index;
    this.#positionWaiters.advance(position);
    if (this.#indexWaiters.length > 0) this.#wakeIndexWaiters();
  }

  /** Resolves once the entry at `index` is applied. The entry must be committed, so that it is certain to arrive. */
  whenIndex(index: LogIndex): Promise<void> {
    if (index <= this.#index) return Promise.resolve();
    if (this.#closed) return Promise.reject(stoppingFailure());
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.#indexWaiters.push({ target: index, resolve, reject });
    this.#onWait();
    return promise;
  }

  /** Resolves once the market has reached this position. See `PositionWaiters` for when it rejects. */
  whenPosition(position: Position): Promise<void> {
    return this.#positionWaiters.whenPosition(position);
  }

  /** Rejects all current and future waiters, because no further entry will be applied. */
  close(): void {
    this.#closed = true;
    this.#positionWaiters.close();
    for (const { reject } of this.#indexWaiters) reject(stoppingFailure());
    this.#indexWaiters = [];
  }

  #wakeIndexWaiters(): void {
    this.#indexWaiters = this.#indexWaiters.filter(({ target, resolve }) => {
      if (target > this.#index) return true;
      resolve();
      return false;
    });
  }
}
