/** What one request of an erasure has found. */
import type { OrderNumber, Position } from "../../../lib/units.ts";

export interface CustomerRecords {
  readonly orders: ReadonlySet<OrderNumber>;
  /** The subset of `orders` that still have units to ship. */
  readonly unshipped: readonly OrderNumber[];
  /**
   * The positions of the change-feed records that name the customer, except those for placing or cancelling an order.
   * Exchanges to the customer are included.
   */
  readonly changes: ReadonlySet<Position>;
  /** For a purchase without a customer: the positions that identify its orders, holds, events and notes. */
  readonly ownerless?: readonly Position[];
  /** The position after which the next request continues the search. Undefined if the search is complete. */
  readonly next: number | undefined;
  /** The market's position at the time of the search. */
  readonly position: Position;
}
