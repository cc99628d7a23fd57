/**
 * The two ways to get a read position: from the leader, or from the front-end's lease. A read is linearizable if it is
 * answered from a state at or after that log position. Times are monotonic milliseconds.
 */

import type { ItemId, Position } from "../../../lib/units.ts";

/** Gets read positions from the leader, at the cost of a round trip that concurrent reads share. */
export interface LeaderBarriers {
  /**
   * Calls `then` exactly once with the log position at which a read is linearizable. The position is undefined if no
   * leader answers by the deadline, or if too many reads are waiting.
   */
  getPosition(deadlineMs: number, then: (at: Position | undefined) => void): void;
}

/**
 * While the front-end holds a cache lease, even uncached reads can be linearizable without a round trip to the leader.
 */
export interface HeldLease {
  /**
   * Finds a log position at which a read that began before `nowMs` is linearizable, and calls `current` with it. If the
   * lease ends first, it calls `leaseLost` instead. Either call comes within one lease period.
   */
  whenCurrent(nowMs: number, current: (at: Position) => void, leaseLost: () => void): void;
  /**
   * Wraps a query's callback, `answered`, so that it runs only while the lease is held. If the lease ends before the
   * answer arrives, `leaseLost` is called instead. Call the returned function once, with the answer. The query must use
   * the position that `whenCurrent` gave in this turn of the event loop.
   */
  whileHeld<Answer extends unknown[]>(
    answered: (...answer: Answer) => void,
    leaseLost: () => void,
  ): (...answer: Answer) => void;
  /** Whether the leader is known to have appended this position to its log. */
  isAppended(nowMs: number, at: Position): boolean;
  readonly cache: {
    /**
     * Whether none of these items was invalidated after position `at`. With `isList`, the result is also false if an
     * item may have been added to a list since then. Call this only in the same turn of the event loop in which
     * `whenCurrent` has reported a position.
     */
    isUnchanged(at: Position, items: readonly ItemId[], isList: boolean): boolean;
  };
}
