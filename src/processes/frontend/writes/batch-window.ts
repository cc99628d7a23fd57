/**
 * Flow control for batches of orders. The leader executes commands in order, and a single order must not wait behind
 * somebody else's ten thousand orders. So each batch is submitted in small parts, batches take turns, and only a
 * limited amount is in flight at once. The parts are throttled like other background work (lib/pacing.ts).
 *
 * All amounts are in units of *work*, the estimated cost of applying a command (market/values/work.ts).
 */
import { setImmediate, setTimeout } from "node:timers/promises";
import { batchLimits } from "../../../api/http/request/limits.ts";
import type { AdmittedBatch, BatchScheduler } from "../../../api/http/services/batch-scheduler.ts";
import { Pacer, pacingLimits, type UnfinishedWork, type WriteLatencyMonitor } from "../../../lib/pacing.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { orderWork } from "../../../market/values/work.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";

export interface BatchWindowOwner {
  /** Returns the time of a monotonic clock, in milliseconds. */
  now(): number;
  readonly changeMonitor: WriteLatencyMonitor;
  /** Returns the size and arrival time of each large request body that waits to be parsed, in queue order. */
  waitingBodies(): readonly { readonly bytes: number; readonly startedMs: number }[];
}

/**
 * Returns the deadline for a batch of orders. Its request arrived at `startedMs`, and waited in the queue of large
 * request bodies until `turnMs`. That wait extends the deadline, up to a limit.
 */
function batchDeadlineMs(startedMs: number, turnMs: number): number {
  return Math.min(turnMs, startedMs + batchLimits.queuedMsMax) + requestTimeouts.deadlineMs;
}

/** Returns an upper bound on an unparsed batch's work, based on the size of its body. */
export function estimateWork(bodyBytes: number): number {
  const lines = bodyBytes / '{"id":1,"quantity":1},'.length;
  return Math.min(lines, requestLimits.ordersPerBatch) * orderWork({ lines: [] }) + lines;
}

export class BatchWindow implements BatchScheduler {
  readonly #owner: BatchWindowOwner;
  readonly #pacer: Pacer;
  /** The total work (estimated cost to apply) of all batches that have begun and are not answered yet. */
  #admittedWork = 0;
  readonly #batches = new Set<AdmittedBatch>();
  readonly #waitingParts: { readonly work: number; readonly admit: () => void }[] = [];
  #shortPausesUntilMs = 0;
  #lastUnansweredMs = Number.NEGATIVE_INFINITY;

  constructor(host: BatchWindowOwner) {
    this.#owner = host;
    this.#pacer = new Pacer(host.changeMonitor, {
      concurrent: batchLimits.windowWork,
      unfinished: (nowMs) => this.#listUnfinishedWork(nowMs),
    });
  }

  get full(): boolean {
    return this.#admittedWork >= batchLimits.admittedWork;
  }

  /** Whether no batch is in progress. */
  get idle(): boolean {
    return this.#admittedWork === 0;
  }

  get partWork(): number {
    return this.#isThrottled ? batchLimits.partWork / 2 : batchLimits.partWork;
  }

  readonly pause = (): Promise<void> =>
    this.#isThrottled ? setTimeout(pacingLimits.untimedPauseMs) : setImmediate();

  get #isThrottled(): boolean {
    const nowMs = this.#owner.now();
    return nowMs >= this.#shortPausesUntilMs && this.#owner.changeMonitor.isContended(nowMs);
  }

  deadline(startedMs: number, turnMs: number): number {
    return batchDeadlineMs(startedMs, this.#lastUnansweredMs >= startedMs ? startedMs : turnMs);
  }

  begin(work: number, startedMs: number, turnMs: number = startedMs): AdmittedBatch {
    const deadlineMs = this.deadline(startedMs, turnMs);
    const batch = { work, startedMs, deadlineMs, unfinishedWork: work };
    this.#batches.add(batch);
    this.#admittedWork += work;
    return batch;
  }

  /**
   * Speeds up throttled batches for the next `hurryMs`. Their time in the queue no longer extends their deadlines, so
   * their pauses get shorter. Call this when the process is stopping, or when a client abandons a batch and may resend
   * it.
   */
  hurry(): void {
    this.#shortPausesUntilMs = this.#owner.now() + batchLimits.hurryMs;
  }

  markUnanswered(): void {
    this.#lastUnansweredMs = this.#owner.now();
  }

  end(batch: AdmittedBatch): void {
    this.#batches.delete(batch);
    this.#admittedWork -= batch.work;
  }

  reserve(work: number): Promise<void> {
    return new Promise((resolve) => {
      this.#waitingParts.push({ work, admit: resolve });
      this.tick(this.#owner.now());
    });
  }

  release(batch: AdmittedBatch, work: number): void {
    const nowMs = this.#owner.now();
    batch.unfinishedWork -= work;
    if (batch.work > batchLimits.partWork) this.#owner.changeMonitor.recordHeavyWork(nowMs);
    this.#pacer.recordStepEnd(nowMs, work);
    this.tick(nowMs);
  }

  /**
   * Admits as many waiting batch parts as the throttle (`#pacer`) currently allows. Call this every few milliseconds.
   */
  tick(nowMs: number): void {
    while (this.#pacer.mayStart(nowMs)) {
      const next = this.#waitingParts.shift();
      if (next === undefined) return;
      this.#pacer.recordStepStart(nowMs, next.work);
      next.admit();
    }
  }

  /**
   * Lists the unfinished batches of orders, each with its estimated cost and deadline, so that the throttle can plan
   * its pauses. Batches in progress take turns and finish at about the same time, so they are combined into one
   * element.
   */
  #listUnfinishedWork(nowMs: number): readonly UnfinishedWork[] {
    const begun = [...this.#batches].filter(({ unfinishedWork }) => unfinishedWork > 0);
    const queue = [
      {
        work: begun.reduce((sum, { unfinishedWork }) => sum + unfinishedWork, 0),
        startedMs: Math.min(...begun.map(({ startedMs }) => startedMs)),
        deadlineMs: Math.min(...begun.map(({ deadlineMs }) => deadlineMs)),
      },
      ...this.#owner.waitingBodies().map(({ bytes, startedMs }) => ({
        work: estimateWork(bytes),
        startedMs,
        deadlineMs: batchDeadlineMs(startedMs, Number.POSITIVE_INFINITY),
      })),
    ];
    if (nowMs >= this.#shortPausesUntilMs) return queue;
    return queue.map((each) => ({ ...each, deadlineMs: batchDeadlineMs(each.startedMs, each.startedMs) }));
  }
}
