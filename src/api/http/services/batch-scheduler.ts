/**
 * Batches are submitted in parts and take turns, so that single orders do not wait behind them. Amounts are units of
 * work (market/values/work.ts). Times are monotonic milliseconds.
 */

import type { UnfinishedWork } from "../../../lib/pacing.ts";

/** A batch that has begun and is not answered yet. All its orders must be submitted by its deadline. */
export interface AdmittedBatch extends UnfinishedWork {
  /** The work that has no result yet. */
  unfinishedWork: number;
}

export interface BatchScheduler {
  /** Whether new batches must be refused at present. */
  readonly full: boolean;
  /** How much work the next part of a batch should have. */
  readonly partWork: number;
  /** Yields to other requests. To be awaited between the steps of reading a batch's body, and of sending its reply. */
  readonly pause: () => Promise<void>;
  /** The deadline of a batch whose request came at `startedMs` and waited until `turnMs`. */
  deadline(startedMs: number, turnMs: number): number;
  /** Admits a batch whose request came at `startedMs` and waited until `turnMs`. The caller has checked `full`. */
  begin(work: number, startedMs: number, turnMs?: number): AdmittedBatch;
  /** Resolves when a part may be submitted. All of its work must be given back with `release`. */
  reserve(work: number): Promise<void>;
  /** Gives back some or all of the reserved work. */
  release(batch: AdmittedBatch, work: number): void;
  /** Must be called once for every batch that has begun. */
  end(batch: AdmittedBatch): void;
  /** Shortens the pauses for a while. To be called when a client abandons its batch, which it may send again. */
  hurry(): void;
  /** Reports that the market has not answered an order in time. Waiting batches then get no extra time. */
  markUnanswered(): void;
}
