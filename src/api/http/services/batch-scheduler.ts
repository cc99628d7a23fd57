/**
 * Schedules batches of orders. Batches are submitted in parts and take turns, so that individual orders do not wait
 * behind them. "Work" is the estimated cost of applying commands (market/values/work.ts). Times are monotonic
 * milliseconds.
 */

import type { UnfinishedWork } from "../../../lib/pacing.ts";

/** A batch that has begun and is not answered yet. All its orders must be submitted by its deadline. */
export interface AdmittedBatch extends UnfinishedWork {
  /** The estimated work of the batch's orders that have no result yet. */
  unfinishedWork: number;
}

export interface BatchScheduler {
  /** Whether new batches must be refused at present. */
  readonly full: boolean;
  /** The target size of a batch's next part, in units of estimated work. */
  readonly partWork: number;
  /** Yields to other requests. To be awaited between the steps of reading a batch's body, and of sending its reply. */
  readonly pause: () => Promise<void>;
  /** Returns the deadline of a batch whose request arrived at `startedMs` and was queued until `turnMs`. */
  deadline(startedMs: number, turnMs: number): number;
  /**
   * Admits a batch whose request arrived at `startedMs` and was queued until `turnMs`. The caller must have checked
   * `full`.
   */
  begin(work: number, startedMs: number, turnMs?: number): AdmittedBatch;
  /**
   * Reserves capacity for one part of a batch, and resolves when the part may be submitted. All of the reserved `work`
   * must later be returned with `release`.
   */
  reserve(work: number): Promise<void>;
  /** Returns some or all of the capacity that was taken with `reserve`. */
  release(batch: AdmittedBatch, work: number): void;
  /** Marks a batch as finished. Must be called once for every batch that `begin` returned. */
  end(batch: AdmittedBatch): void;
  /**
   * Shortens the pauses between batch parts for a while. Call this when a client disconnects from an unanswered batch,
   * which it may send again.
   */
  hurry(): void;
  /**
   * Reports that the market has not answered an order in time. The deadlines of queued batches are then not extended.
   */
  markUnanswered(): void;
}
