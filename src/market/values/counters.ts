import type { Hash128 } from "../../lib/hash128.ts";
import type { ItemId, OrderNumber, Position, Ticks } from "../../lib/units.ts";

/** The parts of the state that are not in tables. */
export interface Counters {
  readonly position: Position;
  readonly ticks: Ticks;
  /** One more than the number of the last order. See also skipped-orders.ts. */
  readonly nextOrder: OrderNumber;
  readonly nextItem: ItemId;
  /** The rules version in force. */
  readonly rules: number;
  /**
   * The market keeps answers in the form of rules version 1 until this tick. 0 if there are none, or if version 1
   * is still in force.
   */
  readonly earlierKeysUntil: Ticks;
  /**
   * The time that decides sale dates, in Unix milliseconds. It follows the times of the entries, but stands still while
   * they are a little behind it (`clockStepMsMax` in rules.ts). 0 before rules version 4.
   */
  readonly time: number;
  /** The state hash at `position`. */
  readonly hash: Hash128;
  /** The most recently published state hashes, ascending by position. */
  readonly hashes: readonly PublishedHash[];
}

export interface PublishedHash {
  readonly position: Position;
  readonly hash: Hash128;
}
