/**
 * Decides when a replica runs the archive's maintenance (storage/archive/maintenance/maintain-archive.ts), and keeps
 * the result of the last run.
 */
import { randomUUID } from "node:crypto";
import { type ArchiveSurvey, maintenanceEveryMs } from "../../../protocol/archive.ts";

const times = {
  /** The shortest and longest pause between runs while the archive cannot be restored. The pause doubles each time. */
  retryMs: [2_000, 60_000],
  /** A follower waits this long, so that the leader runs maintenance first. */
  followerMs: 4_000,
  /** A maintenance run that takes longer than this is reported as a problem. */
  runMs: 60 * 60_000,
} as const;

export interface MaintenanceRun {
  /** The index of a log entry that the archive must include to count as restorable. */
  readonly through: number;
  /**
   * A random id that identifies this replica in the archive's maintenance findings. It changes after a restart or a gap
   * in the archive, because the replica can then no longer trust earlier findings.
   */
  readonly surveyor: string;
  report(survey: ArchiveSurvey): void;
}

export interface MaintenanceRunner {
  runMaintenance(run: MaintenanceRun): Promise<void>;
  /** The monotonic clock, in milliseconds. */
  now(): number;
}

export class MaintenanceSchedule {
  readonly #runner: MaintenanceRunner;
  readonly #everyMs: number;
  #surveyor = randomUUID();
  #runningSinceMs: number | undefined;
  #dueMs: number | undefined;
  #retryMs: number = times.retryMs[0];
  #failure: string | undefined;
  #isCopyRequested = false;
  #recheckMs: number = times.retryMs[0];
  /**
   * Whether some folder of the archive could not yet be compared with this host's data. Maintenance is then retried
   * with exponential backoff.
   */
  hasOpenCheck = false;
  /** The archive's state as last reported by a maintenance run. */
  survey: ArchiveSurvey | undefined;

  constructor(keepDays: number, runner: MaintenanceRunner) {
    this.#runner = runner;
    this.#everyMs = maintenanceEveryMs(keepDays);
  }

  get problem(): string | undefined {
    const nowMs = this.#runner.now();
    const isStuck = nowMs - (this.#runningSinceMs ?? nowMs) > times.runMs;
    return isStuck
      ? "verifying the archive or taking a full copy has been running for over an hour"
      : this.#failure;
  }

  /** Runs maintenance if it is due. Never rejects. */
  async poll(isLeading: boolean, through: number): Promise<void> {
    const { now, runMaintenance } = this.#runner;
    if (this.#runningSinceMs !== undefined) return;
    this.#dueMs ??= now();
    if (now() < this.#dueMs + (isLeading ? 0 : times.followerMs)) return;
    const surveyor = this.#surveyor;
    const report = (survey: ArchiveSurvey): void => {
      if (surveyor === this.#surveyor) this.survey = survey;
    };
    this.#runningSinceMs = now();
    this.#failure = await runMaintenance({ through, surveyor, report }).then(
      () => undefined,
      ({ message }: Error) => message,
    );
    this.#runningSinceMs = undefined;
    if (surveyor !== this.#surveyor) return;
    const isDone = this.#failure === undefined && this.survey?.isRestorable && !this.#isCopyRequested;
    this.#dueMs = now() + (isDone ? this.#nextPauseMs() : this.#retryMs);
    this.#retryMs = isDone ? times.retryMs[0] : Math.min(2 * this.#retryMs, times.retryMs[1]);
  }

  #nextPauseMs(): number {
    this.#recheckMs = this.hasOpenCheck ? Math.min(2 * this.#recheckMs, this.#everyMs) : times.retryMs[0];
    return this.hasOpenCheck ? this.#recheckMs : this.#everyMs;
  }

  /** Requests another run soon, because the archive has a new gap that a run in progress may have missed. */
  hurry(): void {
    this.#dueMs = undefined;
    this.#retryMs = times.retryMs[0];
    this.#surveyor = randomUUID();
    if (this.survey !== undefined)
      this.survey = { ...this.survey, isRestorable: false, surveyedAtMs: Date.now() };
  }

  /** Records whether an operator is waiting for a full copy. */
  setCopyRequested(isRequested: boolean): void {
    if (isRequested && !this.#isCopyRequested) this.#dueMs = undefined;
    this.#isCopyRequested = isRequested;
  }
}
