/** Tracks how far this replica has applied the log, and wakes those who wait for a later entry. */

import type { OperatingFailure } from "../../lib/failure.ts";
import type { LogIndex, Position } from "../../lib/units.ts";
import { PositionWaiters, stoppingFailure } from "../../protocol/reads/position-waiters.ts";

interface Waiter {
  readonly target: LogIndex;
  readonly resolve: () => void;
  readonly reject: (failure: OperatingFailure) => void;
}

export class AppliedProgress {
  #index: LogIndex;
  #indexWaiters: Waiter[] = [];
  readonly #positions: PositionWaiters;
  readonly #onWait: () => void;
  #closed = false;

  /** `onWait` is called whenever somebody begins to wait for an entry or a position. */
  constructor(index: LogIndex, position: Position, onWait: () => void = () => {}) {
    this.#index = index;
    this.#onWait = onWait;
    this.#positions = new PositionWaiters(position);
    this.#positions.onWait = onWait;
  }

  get index(): LogIndex {
    return this.#index;
  }

  get position(): Position {
    return this.#positions.position;
  }

  /** Whether anybody waits for a later entry. */
  get isAwaited(): boolean {
    return this.#indexWaiters.length > 0 || this.#positions.isAwaited;
  }

  /**
   * The state now includes the entry at `index`: the next entry, or a later one after another replica's state was
   * copied.
   */
  advance(index: LogIndex, position: Position): void {
    this.#index = index;
    this.#positions.advance(position);
    if (this.#indexWaiters.length > 0) this.#wake();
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

  /** See `PositionWaiters`. */
  whenPosition(position: Position): Promise<void> {
    return this.#positions.whenPosition(position);
  }

  /** No further entry will be applied: all waiters are rejected. */
  close(): void {
    this.#closed = true;
    this.#positions.close();
    for (const { reject } of this.#indexWaiters) reject(stoppingFailure());
    this.#indexWaiters = [];
  }

  #wake(): void {
    this.#indexWaiters = this.#indexWaiters.filter(({ target, resolve }) => {
      if (target > this.#index) return true;
      resolve();
      return false;
    });
  }
}
