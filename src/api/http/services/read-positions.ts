/**
 * The two sources of a read position. A read is linearizable if it is answered from a state at or after that position.
 * Times are monotonic milliseconds.
 */

import type { ItemId, Position } from "../../../lib/units.ts";

/** Gets read positions from the leader, at the cost of a round trip that concurrent reads share. */
export interface LeaderBarriers {
  /** Calls `then` exactly once. The position is undefined if no leader answers by the deadline, or too many reads wait. */
  getPosition(deadlineMs: number, then: (at: Position | undefined) => void): void;
}

/** Lets uncached reads skip the leader's barrier while the lease is valid. */
export interface HeldLease {
  /**
   * Finds the position for a read that began before `nowMs`. Calls exactly one of the two functions, at once or within
   * the length of a lease.
   */
  whenCurrent(nowMs: number, current: (at: Position) => void, leaseLost: () => void): void;
  /**
   * Wraps the callback of a query at the position that `whenCurrent` gave in this turn of the event loop. The returned
   * function must be called once. If the lease ends before that, `leaseLost` is called instead of `answered`.
   */
  whileHeld<Answer extends unknown[]>(
    answered: (...answer: Answer) => void,
    leaseLost: () => void,
  ): (...answer: Answer) => void;
  /** Whether the leader is known to have appended this position to its log. */
  isAppended(nowMs: number, at: Position): boolean;
  readonly cache: {
    /**
     * Whether none of these items was invalidated after `at`, and, with `isList`, no item may have joined a list. Valid
     * only in the turn of the event loop in which `whenCurrent` gives a position.
     */
    isUnchanged(at: Position, items: readonly ItemId[], isList: boolean): boolean;
  };
}
