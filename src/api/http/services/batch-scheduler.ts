/**
 * Schedules batches of orders. Batches are submitted in parts and take turns, so that individual orders do not wait
 * behind them. "Work" is the estimated cost of applying commands (market/values/work.ts). Times are monotonic
 * milliseconds.
 */

import type { UnfinishedWork } from "../../../lib/pacing.ts";

/** A batch that has begun and is not answered yet. All its orders must be submitted by its deadline. */
export interface AdmittedBatch extends UnfinishedWork {
  /** The estimated processing cost of the batch's orders that have no result yet. */
  unfinishedWork: number;
}

export interface BatchScheduler {
  /** Whether new batches must be refused at present. */
  readonly full: boolean;
  /**
   * The target size of the next part of a batch to submit, measured in estimated processing cost
   * (market/values/work.ts).
   */
  readonly partWork: number;
  /** Yields to other requests. Await it between steps while reading a batch's body or sending its reply. */
  readonly pause: () => Promise<void>;
  /** Returns the deadline of a batch whose request arrived at `startedMs` and was queued until `turnMs`. */
  deadline(startedMs: number, turnMs: number): number;
  /**
   * Starts tracking a batch whose estimated processing cost is `work`. Its request arrived at `startedMs`, and was
   * queued until `turnMs`. The caller must first check that `full` is false.
   */
  begin(work: number, startedMs: number, turnMs?: number): AdmittedBatch;
  /**
   * Waits until there is capacity to submit one part of a batch, and reserves that capacity. `work` is the part's
   * estimated processing cost. The caller must later return all of it with `release`.
   */
  reserve(work: number): Promise<void>;
  /** Returns some or all of the capacity that was taken with `reserve`. */
  release(batch: AdmittedBatch, work: number): void;
  /** Marks a batch as finished. Must be called once for every batch that `begin` returned. */
  end(batch: AdmittedBatch): void;
  /**
   * Temporarily shortens the pauses that throttle batches, so that they finish sooner. Call this when a client
   * disconnects before its batch is answered, because the client may send the batch again.
   */
  hurry(): void;
  /**
   * Reports that the market did not answer an order in time. After such a timeout, time spent in the queue does not
   * extend the deadlines of the waiting batches.
   */
  markUnanswered(): void;
}
