/**
 * Decides when a replica scrubs its database, and keeps the last verdict. A *scrub* reads the whole database in the
 * background, to find damage before a query does. Nothing is stored, because every start scrubs again.
 *
 * A scrub is *urgent* if a replica has requested it, if it must confirm a finding, or if the start could not verify the
 * database. All others are *routine*, and yield to a load peak and to the other replicas' scrubs for a limited time.
 */
import { quoteCommand } from "../../lib/command-to-type.ts";
import type { ScrubStatus } from "../../protocol/process.ts";
import type { Digest } from "../../storage/store/port.ts";

const hourMs = 3_600_000;

const scrubTimes = {
  /** A routine scrub waits this long after a start and after heavy load, so that the rush is over. */
  calmMs: 60_000,
  everyMs: 12 * hourMs,
  /** How long a due scrub yields to heavy load. The rest of `yieldMsMax` lets the replicas take turns in an endless load peak. */
  yieldToLoadMsMax: 40 * 60_000,
  yieldMsMax: hourMs,
  /** The pause after a scrub without a verdict. It doubles each time. */
  retryMsMin: 60_000,
  retryMsMax: hourMs,
  /** Matches the alert ScrubOverdue in docs/alerts.yml. */
  overdueMs: 24 * hourMs,
} as const;

/** The load is heavy from this many commands a second. A checkout has two. */
const heavyCommandsPerSecond = 200;

/** What the other replicas' statuses mean for this replica's scrubs. */
export interface PeerScrubs {
  /** The highest position at which any replica requests a scrub, or 0. */
  readonly requestedPosition: number;
  /** False while another replica scrubs, or goes first. */
  readonly isOwnTurn: boolean;
}

export interface ScrubberOwner {
  /** Checks the database. Rejects if there is no verdict. A call stops a paced check that is still running. */
  digest(isPaced: boolean): Promise<Digest>;
  /** Makes a running paced check reject. */
  stopPacedCheck(): void;
  /** The position of the market in memory. The one in a damaged database cannot be trusted. */
  position(): number;
  /** The monotonic clock, in milliseconds. */
  now(): number;
  warn(message: string): void;
}

export class Scrubber {
  readonly #owner: ScrubberOwner;
  #verdict: Pick<ScrubStatus, "finishedAtMs" | "position" | "problem"> = {};
  #dueAtMs: number;
  #isUrgent: boolean;
  #retryAtMs = 0;
  /** The time and position of the previous poll, which give the load. */
  #previous: { readonly atMs: number; readonly position: number };
  #heavyLoadAtMs = Number.NEGATIVE_INFINITY;
  /** It doubles whenever a scrub is stopped, so that regular bursts do not waste one scrub after another. */
  #calmMs: number = scrubTimes.calmMs;
  /** Whether `poll` has told the last scrub to stop, which is no failure. */
  #isYielding = false;
  #overdueAtMs: number;
  #isOverdue = false;
  #retryPauseMs: number = scrubTimes.retryMsMin;
  /** Why the last scrub ended without a verdict, if it did. */
  #failure: string | undefined;
  #runningChecks = 0;
  /** Whether the previous check found damage. Only two findings in a row are a verdict. */
  #isSuspect = false;
  #wasEverClean = false;

  constructor(owner: ScrubberOwner, isFirstUrgent: boolean) {
    this.#owner = owner;
    this.#isUrgent = isFirstUrgent;
    this.#dueAtMs = owner.now() + scrubTimes.calmMs;
    this.#previous = { atMs: owner.now(), position: owner.position() };
    this.#overdueAtMs = owner.now() + scrubTimes.overdueMs;
  }

  get status(): ScrubStatus {
    return {
      ...this.#verdict,
      ...(this.#runningChecks > 0 && { isRunning: true }),
      ...(this.#isOverdue && { overdue: this.#failure ?? "it is still running" }),
    };
  }

  /** Whether a routine scrub is due, and any retry delay has passed. */
  get isDue(): boolean {
    return this.#owner.now() >= Math.max(this.#dueAtMs, this.#retryAtMs);
  }

  /** Whether any scrub of this process has found no damage. */
  get wasEverClean(): boolean {
    return this.#wasEverClean;
  }

  /** Runs a paced scrub if it is time for one, and stops a routine one under heavy load. Never rejects. */
  async poll({ requestedPosition, isOwnTurn }: PeerScrubs): Promise<void> {
    const nowMs = this.#owner.now();
    this.#isOverdue = nowMs > this.#overdueAtMs;
    this.#measureLoad(nowMs);
    const isUrgent = this.#isUrgent || this.#isRequested(requestedPosition);
    const lateMs = nowMs - this.#dueAtMs;
    const yieldsToLoad = nowMs < this.#heavyLoadAtMs + this.#calmMs && lateMs < scrubTimes.yieldToLoadMsMax;
    if (this.#runningChecks > 0) {
      // A routine scrub also yields to a request, which it may have begun too early to answer.
      if (this.#isUrgent || !(yieldsToLoad || isUrgent)) return;
      // A paused scrub would keep its copy of the state during the load peak. So it ends, and later starts over.
      this.#isYielding = true;
      this.#owner.stopPacedCheck();
    } else if (nowMs >= this.#retryAtMs) {
      this.#isUrgent = isUrgent;
      const isRoutineReady = !yieldsToLoad && lateMs >= (isOwnTurn ? 0 : scrubTimes.yieldMsMax);
      if (isUrgent || isRoutineReady) await this.#scrub();
    }
  }

  #measureLoad(atMs: number): void {
    const position = this.#owner.position();
    const seconds = Math.max(1, (atMs - this.#previous.atMs) / 1_000);
    if (position - this.#previous.position >= heavyCommandsPerSecond * seconds) this.#heavyLoadAtMs = atMs;
    this.#previous = { atMs, position };
  }

  /** A request is answered by a scrub that began at or after its position, and by any finding. */
  #isRequested(requestedPosition: number): boolean {
    const { position = 0, problem } = this.#verdict;
    return (
      problem === undefined && position < requestedPosition && requestedPosition <= this.#owner.position()
    );
  }

  /** Runs a paced check, and a second one if a finding needs confirmation. */
  async #scrub(): Promise<void> {
    try {
      do {
        this.#isYielding = false;
        await this.check(true);
      } while (this.#isUrgent && this.#runningChecks === 0);
    } catch (error) {
      if (this.#isYielding) {
        this.#calmMs *= 2;
        return;
      }
      this.#failure = error instanceof Error ? error.message : String(error);
      this.#retryAtMs = this.#owner.now() + this.#retryPauseMs;
      this.#retryPauseMs = Math.min(2 * this.#retryPauseMs, scrubTimes.retryMsMax);
    }
  }

  /** Checks the database now, and counts the result as a scrub. Rejects if there is no verdict. */
  async check(isPaced: boolean): Promise<Digest> {
    const position = this.#owner.position();
    this.#runningChecks++;
    try {
      const digest = await this.#owner.digest(isPaced);
      this.#record(position, digest.problems[0]);
      return digest;
    } finally {
      this.#runningChecks--;
    }
  }

  #record(position: number, problem: string | undefined): void {
    const { now, warn } = this.#owner;
    const needsConfirmation = problem !== undefined && !this.#isSuspect;
    this.#isSuspect = problem !== undefined;
    this.#isUrgent = needsConfirmation;
    this.#retryAtMs = 0;
    if (needsConfirmation) return;
    this.#dueAtMs = now() + scrubTimes.everyMs;
    if (problem === undefined) this.#wasEverClean = true;
    else if (this.#verdict.problem === undefined)
      warn(`A scrub found damage in the database: ${problem}. ${quoteCommand("status")} says what to do.`);
    this.#verdict = { finishedAtMs: Date.now(), position, ...(problem !== undefined && { problem }) };
    this.#overdueAtMs = now() + scrubTimes.overdueMs;
    this.#retryPauseMs = scrubTimes.retryMsMin;
    this.#calmMs = scrubTimes.calmMs;
    this.#isOverdue = false;
    this.#failure = undefined;
  }
}
