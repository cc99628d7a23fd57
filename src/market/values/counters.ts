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
   * Until this tick, replies may still be stored under idempotency keys in the form of rules version 1. It is 0 if the
   * market never used that version, or still does.
   */
  readonly earlierKeysUntil: Ticks;
  /**
   * The time against which sale dates are checked, in Unix milliseconds. It follows the timestamps of log entries, but
   * ignores small steps backwards (`clockStepMsMax` in rules.ts). It is 0 before rules version 4.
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
