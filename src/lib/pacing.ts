/**
 * Gives single changes (individual orders, cancellations and item updates) priority over background work (batches,
 * lists and searches). Single changes are *contended* if they keep arriving, and one was recently slow.
 *
 * **During contention, each kind of background work runs one step at a time, and pauses after each step for a multiple
 * of the step's duration.** At other times it runs at full speed. Pauses are shortened if they would make work miss its
 * deadline. Times are monotonic milliseconds.
 */

export const pacingLimits = {
  /**
   * Background work is throttled only if a write was submitted within the last `activeMs`, and a write was slow within
   * the last `contendedMs`.
   */
  activeMs: 1_000,
  /**
   * How long background work stays throttled after a slow write. Each time throttling ends, background work delays a
   * few writes before it is throttled again. With this duration, fewer than 1 % of writes are affected.
   */
  contendedMs: 10_000,
  /**
   * A write counts as slow if it takes `slowFactor` times as long as the fastest recent write, so that a disk that is
   * always slow does not trigger throttling. This threshold is clamped between `slowMs` and `alwaysSlowMs`.
   */
  slowFactor: 3,
  slowMs: 10,
  alwaysSlowMs: 100,
  /**
   * The lowest write latency is the baseline for detecting slow writes. It is remembered for at least this long, and at
   * most twice as long.
   */
  fastestRememberedMs: 60_000,
  /**
   * The pause after a step of background work, as a multiple of the step's duration. With 8, each kind of work runs for
   * a ninth of the time.
   */
  pauseFactor: 8,
  /**
   * The upper limit on a pause. It is needed because a step may have taken long only because it waited for a new
   * leader.
   */
  pauseMsMax: 1_000,
  /**
   * When searches are throttled, the pause after each one is computed as if the search had taken this long. Its
   * measured duration would mislead, because a search mostly waits for a catalog to receive the newest change.
   */
  searchStepMs: 1,
  /**
   * The pause between the steps of parsing a batch request or sending its reply, while batches are throttled. It is
   * fixed, because those steps are not timed.
   */
  untimedPauseMs: 3,
  /**
   * Pauses are shortened so that a background request finishes within this time, because clients may retry after two
   * seconds. The target is ignored if the work alone would take more than half of the time that is left.
   */
  patienceMs: 1_500,
  /**
   * A safety margin for background requests that are too large to finish within `patienceMs`. Their pauses are planned
   * so that they finish this long before their deadline, in case later steps are slower.
   */
  reserveMs: 2_000,
} as const;

/**
 * How long a process works on item list queries at a time, and how long it then pauses (protocol/reads/list-queue.ts).
 * A catalog never pauses, because lists are its main work. A replica spends at most a third of its time on lists. The
 * times do not adapt to the latency of writes, because only front-ends can measure that.
 */
export const listQueryTimeSlices = {
  catalog: { sliceMs: 4, pauseMs: 0 },
  replica: { sliceMs: 2, pauseMs: 4 },
} as const;

/**
 * Tracks the latency of a front-end's individual writes (such as orders), and decides whether they are contended, in
 * which case background work is throttled.
 */
export class WriteLatencyMonitor {
  #lastSubmittedAtMs = Number.NEGATIVE_INFINITY;
  #lastSlowAtMs = Number.NEGATIVE_INFINITY;
  /** The lowest write latency in the current period of `fastestRememberedMs`, and in the previous period. */
  #fastestLatencyMs = Number.POSITIVE_INFINITY;
  #previousFastestLatencyMs = Number.POSITIVE_INFINITY;
  #periodEndMs = Number.NEGATIVE_INFINITY;

  submitted(nowMs: number): void {
    this.#lastSubmittedAtMs = nowMs;
  }

  recordLatency(nowMs: number, tookMs: number): void {
    const { slowMs, slowFactor, alwaysSlowMs, fastestRememberedMs } = pacingLimits;
    if (nowMs >= this.#periodEndMs) {
      this.#periodEndMs = nowMs + fastestRememberedMs;
      this.#previousFastestLatencyMs = this.#fastestLatencyMs;
      this.#fastestLatencyMs = tookMs;
    }
    this.#fastestLatencyMs = Math.min(this.#fastestLatencyMs, tookMs);
    const fastestMs = Math.min(this.#fastestLatencyMs, this.#previousFastestLatencyMs);
    if (tookMs >= alwaysSlowMs || tookMs >= Math.max(slowMs, slowFactor * fastestMs))
      this.#lastSlowAtMs = nowMs;
  }

  /**
   * Records that heavy background work is running. Such work is known to slow down writes, so it counts as a slow write
   * if writes are being submitted.
   */
  recordHeavyWork(nowMs: number): void {
    if (nowMs - this.#lastSubmittedAtMs < pacingLimits.activeMs) this.#lastSlowAtMs = nowMs;
  }

  isContended(nowMs: number): boolean {
    const { activeMs, contendedMs } = pacingLimits;
    return nowMs - this.#lastSubmittedAtMs < activeMs && nowMs - this.#lastSlowAtMs < contendedMs;
  }
}

/** A background request that arrived at `startedMs`, still has `work` units to do, and must be done by `deadlineMs`. */
export interface UnfinishedWork {
  readonly work: number;
  readonly startedMs: number;
  readonly deadlineMs: number;
}

/**
 * Returns how long to pause after a step that did `stepWork` units in `tookMs`. The pause is short enough that, at this
 * speed, every request in `queue` still ends in time. `queue` is in execution order.
 */
export function pauseAfterStepMs(
  nowMs: number,
  tookMs: number,
  stepWork: number,
  queue: readonly UnfinishedWork[],
): number {
  const { pauseFactor, pauseMsMax, patienceMs, reserveMs } = pacingLimits;
  let patient: number = pauseFactor;
  let inTime: number = pauseFactor;
  let neededMs = 0;
  /**
   * Returns the largest pause factor that still lets the remaining work (`neededMs`) finish by `endMs`: the spare time
   * divided by the working time. The working time is taken to be at least one step.
   */
  const factorUntil = (endMs: number): number => (endMs - nowMs - neededMs) / Math.max(neededMs, tookMs);
  for (const { work, startedMs, deadlineMs } of queue) {
    neededMs += (work * tookMs) / stepWork;
    if (neededMs === 0) continue;
    patient = Math.min(patient, factorUntil(startedMs + patienceMs));
    inTime = Math.min(inTime, factorUntil(deadlineMs - reserveMs));
  }
  return Math.min(pauseMsMax, tookMs * (patient >= 1 ? patient : Math.max(0, inTime)));
}

/**
 * Describes a kind of background work for a `Pacer`. The caller chooses the unit in which work is counted, and must use
 * it throughout.
 */
export interface PacerOptions {
  /**
   * Limits concurrency while there is no throttling: a new step may start only if fewer than this many units of work
   * are running.
   */
  readonly concurrent: number;
  /** Set for steps that mostly wait: each step is assumed to take this long, and steps may overlap. */
  readonly assumedStepMs?: number;
  /** Returns the unfinished requests and their deadlines, so that `pauseAfterStepMs` can shorten pauses to meet them. */
  readonly unfinished?: (nowMs: number) => readonly UnfinishedWork[];
}

/**
 * Decides when the next step of one kind of background work may start. It has no timer: the caller must check again at
 * every tick.
 */
export class Pacer {
  readonly #writeLatencyMonitor: WriteLatencyMonitor;
  readonly #options: PacerOptions;
  #runningWork = 0;
  /**
   * The total size of the steps that are running, and the time at which the first of them started. Overlapping steps
   * are timed as if they were one.
   */
  #currentStep = { work: 0, startedMs: 0 };
  #pausedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(changes: WriteLatencyMonitor, kind: PacerOptions) {
    this.#writeLatencyMonitor = changes;
    this.#options = kind;
  }

  mayStart(nowMs: number): boolean {
    if (this.#runningWork >= this.#options.concurrent) return false;
    if (!this.#writeLatencyMonitor.isContended(nowMs)) return true;
    return (
      nowMs >= this.#pausedUntilMs && (this.#runningWork === 0 || this.#options.assumedStepMs !== undefined)
    );
  }

  /**
   * Records that a step of background work with `work` units has started. The caller must later report all these units
   * to `recordStepEnd`, in one call or several.
   */
  recordStepStart(nowMs: number, work = 1): void {
    const { assumedStepMs } = this.#options;
    if (this.#runningWork === 0) this.#currentStep = { work: 0, startedMs: nowMs };
    this.#currentStep.work += work;
    this.#runningWork += work;
    if (assumedStepMs !== undefined) this.#pausedUntilMs = nowMs + assumedStepMs * pacingLimits.pauseFactor;
  }

  recordStepEnd(nowMs: number, work = 1): void {
    const { assumedStepMs, unfinished } = this.#options;
    this.#runningWork -= work;
    if (this.#runningWork > 0 || assumedStepMs !== undefined || !this.#writeLatencyMonitor.isContended(nowMs))
      return;
    const step = this.#currentStep;
    const queue = unfinished?.(nowMs) ?? [];
    this.#pausedUntilMs = nowMs + pauseAfterStepMs(nowMs, nowMs - step.startedMs, step.work, queue);
  }
}
