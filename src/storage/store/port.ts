/**
 * The interface to a replica's stored rows. The store lags behind the log: it always holds the complete state at some
 * log index, written in one transaction. After a restart, the replica replays the log from there.
 *
 * Every implementation must pass the conformance suite in `conformance.test-support.ts`. The contract:
 *
 * 1. `append` takes effect in memory at once: every read that begins after it sees its rows, whether or not they are on
 *    disk.
 * 2. Rows, counters and log index are written in the same transaction. After a crash, `load` returns exactly the state
 *    after some appended entry, never an older one than `flushed` reported.
 * 3. Orders, cancellations, the journal and the replies stored under idempotency keys are append-only. The one
 *    exception is erasing a customer, which changes earlier orders and journal rows. In the tables that features
 *    declare, rows are replaced.
 * 4. A snapshot shows the state at one index, whatever is appended afterwards. A copied state takes effect only when it
 *    is installed. An interrupted copy continues where it stopped, even after a restart.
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
  /** The index of the last log entry that the state includes. An empty store has index 0 and no state. */
  readonly index: LogIndex;
  /** The term of the entry at `index`; 0 in an empty store. */
  readonly term: Term;
  readonly state: MarketState | undefined;
  /**
   * Whether a copy of another replica's state was begun and is not installed yet. No log entry may be appended until it
   * is.
   */
  readonly copying: boolean;
  /** What `hashOfRows` of the whole state must be, if the store leaves that check to the caller. */
  readonly loadedHash?: Hash128 | undefined;
}

/**
 * A view of the whole state at one log index. Another replica or a backup can copy it while this store keeps accepting
 * writes. The large, append-only tables are read in ranges (row-ranges.ts).
 */
export interface Snapshot {
  readonly index: LogIndex;
  readonly term: Term;
  /**
   * The other tables, encoded and not yet validated (snapshot-state.ts). After a long load peak they have a million rows,
   * which as objects would double the replica's memory.
   */
  readonly stateParts: readonly Uint8Array[];
  /**
   * Reads the next rows of an append-only table, starting at `cursor` (see row-ranges.ts). The encoded result has about
   * `maxBytes` bytes, but always at least one row, unless no rows are left.
   */
  rows(table: AppendOnlyTable, cursor: number, maxBytes: number): Promise<Uint8Array>;
  close(): Promise<void>;
}

/** How far a state copy has come: for each append-only table, the cursor at which the missing rows begin. */
export type CopyProgress = Readonly<Record<AppendOnlyTable, number>>;

/**
 * A copy of another replica's state that this store is receiving. Rows of append-only tables that the store already has
 * are kept.
 */
export interface IncomingCopy {
  readonly progress: CopyProgress;
  /**
   * Adds a range of rows from `Snapshot.rows`, which must have been read at the cursor `progress[table]`. The rows are
   * durable when the promise resolves. If they are malformed or out of order, none is kept, and the promise rejects
   * with `OperatingFailure("wrong-data")`.
   */
  add(table: AppendOnlyTable, range: Uint8Array): Promise<void>;
  /**
   * Completes the copy. When the promise resolves, the store durably holds the state at `index`. Copied rows that are
   * newer than that state are removed.
   *
   * Rejects with `OperatingFailure("wrong-data")` if the state is older than the store's own, if orders are missing, or
   * if the rows do not match the state hash. After a hash mismatch, all copied rows are removed, and the copy starts
   * again from the store's own state.
   */
  install(index: LogIndex, term: Term, state: MarketState): Promise<void>;
}

/** Selects the orders that meet all given conditions, newest first. */
export interface OrderFilter {
  /** Selects the orders that have a line for the item with this id. */
  readonly item?: number;
  /**
   * Selects the orders that have a line for the item with this id, or a line that consumed units of it, such as a
   * bundle.
   */
  readonly uses?: number;
  /**
   * Narrows the `uses` filter to purchases whose shipping may have been missed: the buyer still has units that were
   * sold while the item did not require shipping.
   */
  readonly shippingMissed?: true;
  /** Selects the orders of this customer, in any spelling (market/values/customer-key.ts). */
  readonly customer?: string;
  /** Selects the orders with this reference, as their current or original one, or as that of their hold or of a further payment. */
  readonly reference?: string;
  /**
   * Selects the orders that contain one of `items`, or that match `text`, a result of `normalizeForSearch`. The text
   * may be the order's number, or occur in its customer, reference, line names, current metadata values or current
   * tracking texts.
   */
  readonly search?: { readonly text: string; readonly items: ReadonlySet<number> };
  /** Selects the orders that are in any of these states of fulfilment. */
  readonly fulfillment?: readonly FulfillmentState[];
  /** Selects the orders in which a reversed refund has left a debt. */
  readonly owed?: true;
  /** Selects the orders that name a payment, even if its id is erased. It must be `reference`, if given. */
  readonly isPayment?: true;
  /** With `isPayment`, in place of an erased `reference`: its digest. */
  readonly digest?: number;
  /** Selects the orders for which `hasMoneyChanges` holds. */
  readonly unsettled?: true;
  /**
   * With `unsettled`: may omit the purchases that need no staff. It adds the first order of each other purchase that
   * shares a payment, and possibly more orders.
   */
  readonly mayNeedStaff?: true;
  /** Order numbers above `after` and below `before`, both exclusive. */
  readonly after?: OrderNumber;
  readonly before?: OrderNumber;
  /** Orders placed at or after `since` and before `until`, in Unix milliseconds. */
  readonly since?: number;
  readonly until?: number;
  readonly status?: "filled" | "cancelled";
  /**
   * For internal use by the store: further orders to treat as cancelled. Their cancellations are in the write buffer,
   * but not in the database yet.
   */
  readonly alsoCancelled?: ReadonlySet<OrderNumber>;
  /**
   * Shows orders as they were at this log position. Cancellations and other changes after it are ignored, because the
   * caller has not seen them yet.
   */
  readonly asOf?: Position;
  readonly limit: number;
}

/**
 * One page of the orders that match a filter. The work per page is bounded, so a page may have fewer than `limit`
 * orders even if more orders match.
 */
export interface OrdersPage {
  /** The numbers of the page's orders, newest first. */
  readonly numbers: readonly OrderNumber[];
  /** The page's orders, encoded one after another with `orderStateRow`. */
  readonly rows: Uint8Array;
  /**
   * Set if the page ended early: orders below this number were not examined. To continue, use it as the filter's
   * `before`. It is always lower than the previous `before`.
   */
  readonly next: OrderNumber | undefined;
}

/** The result of verifying a store: its state hash and stock totals are recomputed from all its rows. */
export interface Digest {
  readonly position: Position;
  /** The state hash that the store has recorded. */
  readonly stored: Hash128;
  /** The state hash recomputed from all rows. */
  readonly computed: Hash128;
  /** Set if damage kept the rows from being hashed. Only `problems` then has a meaning. */
  readonly isUnreadable?: true;
  readonly orders: number;
  /**
   * The first problems found, such as stock totals that do not add up (P3 in GUARANTEES.md) or gaps in the order
   * numbers. Empty if there are none.
   */
  readonly problems: readonly string[];
}

export interface Store {
  load(): Promise<LoadedState>;

  /**
   * Appends the rows that the log entry at `index` has changed. Indexes must ascend; an index may be skipped if its
   * entry changed nothing. This never blocks: use `waitForCapacity` for backpressure.
   */
  append(index: LogIndex, term: Term, rows: RowChanges): void;

  /**
   * Resolves when the amount of unwritten data is below the store's limit. Await it after each append. Background work
   * also waits for one transaction if the limit is near, so that it seldom makes orders wait.
   */
  waitForCapacity(priority?: "background"): Promise<void>;

  /** The index of the last log entry whose rows are durable in the store. */
  readonly flushed: LogIndex;

  /** Resolves when everything appended before the call is durable. */
  flush(): Promise<void>;

  /** The order's state, at least as new as the last entry appended before the call. */
  order(number: OrderNumber): Promise<OrderState | undefined>;

  /**
   * Reads one page of the orders that match the filter. Such lists are read one at a time, and never delay other reads.
   * Rejects with `OperatingFailure("unavailable")` if too many lists are waiting, or if `deadlineMs` (monotonic clock)
   * passes before this one is read.
   */
  orders(filter: OrderFilter, deadlineMs?: number): Promise<OrdersPage>;

  /**
   * Reads one page of the change feed, including everything appended before the call. Orders and cancellations are
   * always available; other changes only since the market began to record them in its journal. Like `orders`, this
   * waits in the queue of list requests, and may be rejected there.
   */
  changes(filter: ChangesFilter, deadlineMs?: number): Promise<ChangesPage>;

  /**
   * Reports the revenue of these periods, including everything appended before the call. It rejects for the same
   * reasons as `orders`. It also rejects while the revenue sums are far behind the orders, which happens after
   * copying another replica's state.
   */
  revenue(bounds: PeriodBounds, deadlineMs?: number): Promise<RevenueReport>;

  /**
   * Reads the orders with these numbers, and returns them in the same sequence. Needed to apply log entries that cancel
   * orders.
   */
  ordersNumbered(numbers: readonly OrderNumber[]): Promise<readonly (OrderState | undefined)[]>;

  /**
   * Reads the journal rows at these positions, and returns them in the same sequence. Needed to apply log entries that
   * erase a customer from those rows.
   */
  journalRows(positions: readonly Position[]): Promise<readonly (JournalRow | undefined)[]>;

  /**
   * Reads the stored replies for these idempotency keys, and returns them in the same sequence. If a key was used again
   * after it expired, the newest reply is returned. Includes everything appended before the call.
   */
  answers(keys: readonly Hash128[]): Promise<readonly (StoredReply | undefined)[]>;

  /**
   * Open a snapshot that includes everything appended before the call. The caller must close it. Rejects with
   * `OperatingFailure("unavailable")` if the store is empty, is itself being copied into, or has too many open
   * snapshots. A snapshot that has been idle for long may be closed to make room for another; its methods then
   * reject with `unavailable`. `partBytes` is the approximate size of each of its `stateParts`.
   */
  openSnapshot(partBytes?: number): Promise<Snapshot>;

  /**
   * Begin copying another replica's state, or resume an interrupted copy. Nothing may be appended until it is
   * installed.
   */
  beginCopy(): Promise<IncomingCopy>;

  /**
   * Reads all durable rows, and verifies the state hash, the stock totals, and every index and sum that is derived from
   * them. This is slow, and is used by scrubs and `check --deep`. Rejects with
   * `OperatingFailure("unavailable")` if the store is empty or is receiving a state copy.
   */
  digest(): Promise<Digest>;

  close(): Promise<void>;
}
