/**
 * Gives single changes (orders, cancellations, changes of items) priority over background work (batches, lists,
 * searches). The rule: **while single changes are contended, each kind of background work runs one step at a time, and
 * pauses after each step for a multiple of the step's duration.** At other times it runs at full speed. Pauses are
 * shortened if they would make work miss its deadline. Times are monotonic milliseconds.
 */

export const pacingLimits = {
  /** Changes are contended while the last one was submitted within `activeMs`, and one was slow within `contendedMs`. */
  activeMs: 1_000,
  /** How long contention lasts after a slow change. Each return to full speed slows a few changes; this keeps them below 1 %. */
  contendedMs: 10_000,
  /**
   * A change is slow if it takes `slowFactor` times as long as the fastest recent one, so a slow disk alone does not
   * count. The threshold is at least `slowMs`, and at most `alwaysSlowMs`.
   */
  slowFactor: 3,
  slowMs: 10,
  alwaysSlowMs: 100,
  /** The duration of the fastest change is remembered for at least this long, and at most twice as long. */
  fastestRememberedMs: 60_000,
  /** The pause after a step, as a multiple of the step's duration. Each kind of work gets a ninth of the time. */
  pauseFactor: 8,
  /** The longest pause: a step may have been long only because it waited for a new leader. */
  pauseMsMax: 1_000,
  /**
   * The duration assumed for a search. Its real duration is mostly spent waiting for a catalog to receive the newest
   * change.
   */
  searchStepMs: 1,
  /** The pause between the steps of parsing a batch, and of sending its reply. These steps are not timed. */
  untimedPauseMs: 3,
  /**
   * Pauses are shortened so that work ends within this time, because clients may retry after two seconds. This applies
   * only if the work itself needs at most half of this time.
   */
  patienceMs: 1_500,
  /**
   * Work that is too long for `patienceMs` is planned to end this long before its deadline, because later steps may be
   * slower.
   */
  reserveMs: 2_000,
} as const;

/**
 * How a process that answers lists of items divides its time (protocol/reads/list-queue.ts). It cannot see a front-end's single
 * changes, so its share is fixed. Lists are a catalog's main work. A replica gives them a third of its time at most.
 */
export const listSlices = {
  catalog: { sliceMs: 4, pauseMs: 0 },
  replica: { sliceMs: 2, pauseMs: 4 },
} as const;

/** Observes the single changes of a front-end, and says whether they are contended. */
export class ChangeMonitor {
  #submittedMs = Number.NEGATIVE_INFINITY;
  #slowMs = Number.NEGATIVE_INFINITY;
  /** The shortest durations of a change in the current period and in the one before. */
  #fastestMs = Number.POSITIVE_INFINITY;
  #earlierFastestMs = Number.POSITIVE_INFINITY;
  #periodEndMs = Number.NEGATIVE_INFINITY;

  submitted(nowMs: number): void {
    this.#submittedMs = nowMs;
  }

  answered(nowMs: number, tookMs: number): void {
    const { slowMs, slowFactor, alwaysSlowMs, fastestRememberedMs } = pacingLimits;
    if (nowMs >= this.#periodEndMs) {
      this.#periodEndMs = nowMs + fastestRememberedMs;
      this.#earlierFastestMs = this.#fastestMs;
      this.#fastestMs = tookMs;
    }
    this.#fastestMs = Math.min(this.#fastestMs, tookMs);
    const fastestMs = Math.min(this.#fastestMs, this.#earlierFastestMs);
    if (tookMs >= alwaysSlowMs || tookMs >= Math.max(slowMs, slowFactor * fastestMs)) this.#slowMs = nowMs;
  }

  /** Reports work that is known to slow down single changes. While changes are being submitted, it counts as a slow change. */
  heavyWorkRuns(nowMs: number): void {
    if (nowMs - this.#submittedMs < pacingLimits.activeMs) this.#slowMs = nowMs;
  }

  isContended(nowMs: number): boolean {
    const { activeMs, contendedMs } = pacingLimits;
    return nowMs - this.#submittedMs < activeMs && nowMs - this.#slowMs < contendedMs;
  }
}

/** Work that was requested at `startedMs`, and must be done by `deadlineMs`. */
export interface UnfinishedWork {
  readonly work: number;
  readonly startedMs: number;
  readonly deadlineMs: number;
}

/**
 * How long to pause after a step that took `tookMs` for `stepWork`, so that all of `queue` still ends in time at that
 * speed. `queue` lists the work in execution order.
 */
export function pauseMsAfter(
  nowMs: number,
  tookMs: number,
  stepWork: number,
  queue: readonly UnfinishedWork[],
): number {
  const { pauseFactor, pauseMsMax, patienceMs, reserveMs } = pacingLimits;
  let patient: number = pauseFactor;
  let inTime: number = pauseFactor;
  let neededMs = 0;
  /** Spreads the spare time until `endMs` over the remaining steps, of which there is at least one. */
  const factorUntil = (endMs: number): number => (endMs - nowMs - neededMs) / Math.max(neededMs, tookMs);
  for (const { work, startedMs, deadlineMs } of queue) {
    neededMs += (work * tookMs) / stepWork;
    if (neededMs === 0) continue;
    patient = Math.min(patient, factorUntil(startedMs + patienceMs));
    inTime = Math.min(inTime, factorUntil(deadlineMs - reserveMs));
  }
  return Math.min(pauseMsMax, tookMs * (patient >= 1 ? patient : Math.max(0, inTime)));
}

/** A kind of background work. All its amounts are in one unit, which the caller chooses. */
export interface PacedWork {
  /** At full speed, steps start while less work than this is running. */
  readonly concurrent: number;
  /** Set for steps that mostly wait: each step is assumed to take this long, and steps may overlap. */
  readonly assumedStepMs?: number;
  /** The work that has deadlines, for `pauseMsAfter`. */
  readonly unfinished?: (nowMs: number) => readonly UnfinishedWork[];
}

/**
 * Decides when the next step of one kind of background work may start. It has no timer: the caller must check again at
 * every tick.
 */
export class Pacer {
  readonly #changes: ChangeMonitor;
  readonly #kind: PacedWork;
  #running = 0;
  /** Overlapping steps are timed as one step. This is their total work, and the time at which the first of them started. */
  #step = { work: 0, startedMs: 0 };
  #pausedUntilMs = Number.NEGATIVE_INFINITY;

  constructor(changes: ChangeMonitor, kind: PacedWork) {
    this.#changes = changes;
    this.#kind = kind;
  }

  mayStart(nowMs: number): boolean {
    if (this.#running >= this.#kind.concurrent) return false;
    if (!this.#changes.isContended(nowMs)) return true;
    return nowMs >= this.#pausedUntilMs && (this.#running === 0 || this.#kind.assumedStepMs !== undefined);
  }

  /** Records the start of a step. All of `work` must later be reported to `ended`, in any number of calls. */
  started(nowMs: number, work = 1): void {
    const { assumedStepMs } = this.#kind;
    if (this.#running === 0) this.#step = { work: 0, startedMs: nowMs };
    this.#step.work += work;
    this.#running += work;
    if (assumedStepMs !== undefined) this.#pausedUntilMs = nowMs + assumedStepMs * pacingLimits.pauseFactor;
  }

  ended(nowMs: number, work = 1): void {
    const { assumedStepMs, unfinished } = this.#kind;
    this.#running -= work;
    if (this.#running > 0 || assumedStepMs !== undefined || !this.#changes.isContended(nowMs)) return;
    const step = this.#step;
    const queue = unfinished?.(nowMs) ?? [];
    this.#pausedUntilMs = nowMs + pauseMsAfter(nowMs, nowMs - step.startedMs, step.work, queue);
  }
}
