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
   * Rules version 1 stored idempotency keys in an older format. This is the tick until which replies under such keys
   * may still exist. It is 0 if the market never used version 1, or still uses it.
   */
  readonly earlierKeysUntil: Ticks;
  /**
   * The time against which sale dates are checked, in Unix milliseconds. It follows the timestamps of log entries, but
   * ignores small steps backwards (`clockStepMsMax` in rules.ts). It is 0 before rules version 4.
   */
  readonly time: number;
  /** The state hash at `position`. */
  readonly hash: Hash128;
  /**
   * The state hashes at recent checkpoint positions, oldest first. Replicas report them, so that their states can be
   * compared.
   */
  readonly hashes: readonly PublishedHash[];
}

export interface PublishedHash {
  readonly position: Position;
  readonly hash: Hash128;
}
