/**
 * The interface to a replica's stored rows. The store lags behind the log: it always holds the complete state at
 * some log index, written in one transaction. After a restart, the replica replays the log from there.
 *
 * Every adapter must pass the conformance suite in `conformance.test-support.ts`. The contract:
 *
 * 1. `append` takes effect in memory at once: every read that begins after it sees its rows, whether or not they
 *    are on disk.
 * 2. Rows, counters and log index share a transaction. After a crash, `load` returns exactly the state after some
 *    appended entry, never an older one than `flushed` reported.
 * 3. Orders, cancellations, the journal and answers are append-only. Rows of described tables are replaced. Only the journal's
 *    entries that erase a customer change earlier orders and rows of the journal.
 * 4. A snapshot shows the state at one index, whatever is appended afterwards. A copied state takes effect only
 *    when it is installed. An interrupted copy continues where it stopped, even after a restart.
 */

import type { Hash128 } from "../../lib/hash128.ts";
import type { LogIndex, OrderNumber, Position, Term } from "../../lib/units.ts";
import type { JournalRow } from "../../market/changes/change.ts";
import type { FulfillmentState } from "../../market/changes/order-units.ts";
import type { PeriodBounds, RevenueReport } from "../../market/revenue/revenue-report.ts";
import type { ChangesFilter, ChangesPage } from "../../market/state/changes-page.ts";
import type { StoredReply } from "../../market/state/reply.ts";
import type { MarketState, RowChanges } from "../../market/state/state.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import type { AppendOnlyTable } from "./row-ranges.ts";

export interface LoadedState {
  /** The log index that the state includes. An empty store has index 0 and no state. */
  readonly index: LogIndex;
  /** The term of the entry at `index`; 0 in an empty store. */
  readonly term: Term;
  readonly state: MarketState | undefined;
  /** A copy was begun and is not installed yet. Nothing may be appended before it is. */
  readonly copying: boolean;
}

/**
 * The whole state at one log index, which another replica or a backup can copy while this store continues. `state`
 * has the small tables. The append-only tables are read in ranges (row-ranges.ts).
 */
export interface Snapshot {
  readonly index: LogIndex;
  readonly term: Term;
  readonly state: MarketState;
  /** The rows from `cursor` on: about `maxBytes`, but at least one row. An empty range means that none are left. */
  rows(table: AppendOnlyTable, cursor: number, maxBytes: number): Promise<Uint8Array>;
  close(): Promise<void>;
}

/** For each append-only table, the cursor from which on rows are missing. */
export type CopyProgress = Readonly<Record<AppendOnlyTable, number>>;

/**
 * A copy of another replica's state into this store. Rows of append-only tables that the store already has are
 * kept.
 */
export interface IncomingCopy {
  readonly progress: CopyProgress;
  /**
   * Add a range from a `Snapshot`, which must begin at the table's progress. Its rows are durable when the promise
   * resolves. If they are malformed or do not ascend, none is kept, and the promise rejects with
   * `OperatingFailure("wrong-data")`.
   */
  add(table: AppendOnlyTable, range: Uint8Array): Promise<void>;
  /**
   * Complete the copy: the store now holds the state at `index`, durably when the promise resolves. Rows beyond
   * that state, which were copied from a newer one, are removed. Rejects with `OperatingFailure("wrong-data")` if
   * the state is older than the store's own, if orders are missing, or if the rows do not match the state hash. In
   * the last case all copied rows are removed, and the copy starts again from the store's own state.
   */
  install(index: LogIndex, term: Term, state: MarketState): Promise<void>;
}

/** Selects the orders that meet all given conditions, newest first. */
export interface OrderFilter {
  /** Orders with a line of this item. */
  readonly item?: number;
  /** Orders with a line of this item, or with a line that took units of it. */
  readonly uses?: number;
  /** Narrows `uses` to purchases that still have units which were sold while that item did not require shipping. */
  readonly shippingMissed?: true;
  /** Orders of this customer, in any spelling (market/values/customer-key.ts). */
  readonly customer?: string;
  /** Orders with this reference, either on the order itself or on its hold. */
  readonly reference?: string;
  /**
   * Orders that contain one of the items, or that match `text`, which is in lower case. The text may be the order's
   * number, or occur in its customer, reference, line names, current metadata values or current tracking texts.
   */
  readonly search?: { readonly text: string; readonly items: ReadonlySet<number> };
  /** Orders in any of these states. */
  readonly fulfillment?: readonly FulfillmentState[];
  /** Order numbers above `after` and below `before`, both exclusive. */
  readonly after?: OrderNumber;
  readonly before?: OrderNumber;
  /** Orders placed at or after `since` and before `until`, in Unix milliseconds. */
  readonly since?: number;
  readonly until?: number;
  readonly status?: "filled" | "cancelled";
  /** Internal to the store: orders that count as cancelled although their cancellation is not in its file yet. */
  readonly alsoCancelled?: ReadonlySet<OrderNumber>;
  /** Ignore cancellations after this position, because the caller has not seen them yet. */
  readonly asOf?: Position;
  readonly limit: number;
}

/** Orders that match a filter. A page may end before the filter's limit, because the work per page is bounded. */
export interface OrdersPage {
  /** The numbers of the page's orders, newest first. */
  readonly numbers: readonly OrderNumber[];
  /** Each order encoded as `orderStateRow`. */
  readonly rows: Uint8Array;
  /**
   * Set if the page ended early: orders below this number were not examined. To continue, use it as the filter's
   * `before`. It is always lower than the previous `before`.
   */
  readonly next: OrderNumber | undefined;
}

/** The result of recomputing everything from the rows. */
export interface Digest {
  readonly position: Position;
  /** The state hash that the store has recorded. */
  readonly stored: Hash128;
  /** The state hash recomputed from all rows. */
  readonly computed: Hash128;
  readonly orders: number;
  /** The first problems found: wrong sums (P3) or gaps in the order numbers. Empty if there are none. */
  readonly problems: readonly string[];
}

export interface Store {
  load(): Promise<LoadedState>;

  /**
   * Append the changes of the entry at `index`. Indexes ascend; an omitted index changed nothing. Never blocks: see
   * `waitForCapacity`.
   */
  append(index: LogIndex, term: Term, rows: RowChanges): void;

  /** Resolves when the amount of unwritten data is below the store's limit. Await it after each append. */
  waitForCapacity(): Promise<void>;

  /** The last durable log index. */
  readonly flushed: LogIndex;

  /** Resolves when everything appended before the call is durable. */
  flush(): Promise<void>;

  /** The order's state, at least as new as the last entry appended before the call. */
  order(number: OrderNumber): Promise<OrderState | undefined>;

  /**
   * Lists of orders are read one after another and never delay other reads. Rejects with
   * `OperatingFailure("unavailable")` if too many lists are waiting, or if `deadlineMs` (monotonic clock) passes
   * before the list is read.
   */
  orders(filter: OrderFilter, deadlineMs?: number): Promise<OrdersPage>;

  /**
   * Everything that changed the market, including what was appended before the call. Changes other than orders and
   * cancellations are known since the market has kept a journal. Requests are queued and refused as for `orders`.
   */
  changes(filter: ChangesFilter, deadlineMs?: number): Promise<ChangesPage>;

  /**
   * What was sold in these periods, in a state that includes everything appended before the call. It rejects for the
   * same reasons as `orders`, and also while the store is summing many orders that an older program or a copy has
   * written.
   */
  revenue(bounds: PeriodBounds, deadlineMs?: number): Promise<RevenueReport>;

  /** The orders with these numbers, in the given order. Needed to apply entries that cancel orders. */
  ordersNumbered(numbers: readonly OrderNumber[]): Promise<readonly (OrderState | undefined)[]>;

  /**
   * The rows of the journal at these positions, in the given order. Needed to apply entries that erase a customer from
   * them.
   */
  journalRows(positions: readonly Position[]): Promise<readonly (JournalRow | undefined)[]>;

  /**
   * The stored answers for these idempotency keys, in the given order. If a key was answered again after its
   * lifetime, the newest answer counts. Includes everything appended before the call.
   */
  answers(keys: readonly Hash128[]): Promise<readonly (StoredReply | undefined)[]>;

  /**
   * Open a snapshot that includes everything appended before the call. The caller must close it. Rejects with
   * `OperatingFailure("unavailable")` if the store is empty, is itself being copied into, or has too many open
   * snapshots. A snapshot that has been idle for long may be closed to make room for another; its methods then
   * reject with `unavailable`.
   */
  openSnapshot(): Promise<Snapshot>;

  /**
   * Begin copying another replica's state, or resume an interrupted copy. Nothing may be appended until it is
   * installed.
   */
  beginCopy(): Promise<IncomingCopy>;

  /**
   * Read all durable rows and recompute everything that can be recomputed. Slow; used by `check --deep`. Rejects
   * with `OperatingFailure("unavailable")` if the store is empty or being copied into.
   */
  digest(): Promise<Digest>;

  close(): Promise<void>;
}
