/** Decides when a replica runs the archive's maintenance (storage/archive/maintenance/maintain-archive.ts), and keeps what that reports. */
import { randomUUID } from "node:crypto";
import { type ArchiveSurvey, maintenanceEveryMs } from "../../../protocol/archive.ts";

const times = {
  /** While the archive cannot be restored, the pause doubles from the first to the second. */
  retryMs: [2_000, 60_000],
  /** A follower lets the leader begin first. */
  followerMs: 4_000,
  /** A run that takes longer is reported as a problem. */
  runMs: 60 * 60_000,
} as const;

export interface MaintenanceRun {
  /** The archive must include the entry with this index. */
  readonly through: number;
  /** Identifies the replica. It changes at a start and at a gap, after which earlier findings cannot be trusted. */
  readonly surveyor: string;
  report(survey: ArchiveSurvey): void;
}

export interface MaintenanceRunner {
  runMaintenance(run: MaintenanceRun): Promise<void>;
  /** Monotonic milliseconds. */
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
  /** Whether a part of the archive could not be compared with the data. The pauses then begin short, and double. */
  hasOpenCheck = false;
  /** The latest that a run has reported. */
  survey: ArchiveSurvey | undefined;

  constructor(keepDays: number, runner: MaintenanceRunner) {
    this.#runner = runner;
    this.#everyMs = maintenanceEveryMs(keepDays);
  }

  get problem(): string | undefined {
    const nowMs = this.#runner.now();
    const isStuck = nowMs - (this.#runningSinceMs ?? nowMs) > times.runMs;
    return isStuck ? "its verification or full copy has not ended within an hour" : this.#failure;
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

  /** The archive has a new gap, which a run that is under way may not know. */
  hurry(): void {
    this.#dueMs = undefined;
    this.#retryMs = times.retryMs[0];
    this.#surveyor = randomUUID();
    if (this.survey !== undefined)
      this.survey = { ...this.survey, isRestorable: false, surveyedAtMs: Date.now() };
  }

  /** Whether an operator waits for a full copy. */
  setCopyRequested(isRequested: boolean): void {
    if (isRequested && !this.#isCopyRequested) this.#dueMs = undefined;
    this.#isCopyRequested = isRequested;
  }
}
