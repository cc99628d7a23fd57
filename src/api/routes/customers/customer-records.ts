/** What one request of an erasure has found. */
import type { Hash128 } from "../../../lib/hash128.ts";
import type { Position } from "../../../lib/units.ts";
import type { OrderState } from "../../../market/tables/rows.ts";

export interface CustomerRecords {
  readonly orders: readonly OrderState[];
  /**
   * The positions of the change-feed records that name the customer, except those for placing or cancelling an order.
   * Exchanges to the customer are included.
   */
  readonly changes: ReadonlySet<Position>;
  /** The holds for which those records have the id of a refused payment. */
  readonly refusedHolds: readonly Hash128[];
  /** For a purchase without a customer: the positions that identify its orders, holds, events and notes. */
  readonly ownerless?: readonly Position[];
  /** The position after which the next request continues the search. Undefined if the search is complete. */
  readonly next: number | undefined;
}
