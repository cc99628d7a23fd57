/**
 * Runs the archive's upkeep (backup/archive/upkeep.ts) from time to time. That is a process of its own, because a full
 * copy takes much processor time, and decodes the whole state.
 */
import { type ChildProcess, spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import { programFolder } from "../base/module-url.ts";
import { type ArchiveConfig, type ArchiveSurvey, copyEveryMs } from "../wire/archive.ts";

const times = {
  everyMs: 15 * 60_000,
  /** While the archive cannot be restored, the pause doubles from the first to the second. */
  retryMs: [2_000, 60_000],
  /** A follower lets the leader begin first. */
  followerMs: 4_000,
} as const;

export class UpkeepProcess {
  readonly #config: ArchiveConfig;
  #child: ChildProcess | undefined;
  #dueMs: number | undefined;
  #retryMs: number = times.retryMs[0];
  /** A gap was found that the running process may not know. */
  #isOutdated = false;
  /** The latest that a process has reported. */
  survey: ArchiveSurvey | undefined;
  /** Why the last process has failed. */
  problem: string | undefined;

  constructor(config: ArchiveConfig) {
    this.#config = config;
  }

  /** Starts the process if it is due. `through`: the archive must include this entry. */
  poll(isLeading: boolean, through: number): void {
    this.#dueMs ??= performance.now();
    if (this.#child === undefined && performance.now() >= this.#dueMs + (isLeading ? 0 : times.followerMs))
      this.#start(through);
  }

  /** The archive has a new gap. */
  hurry(): void {
    this.#dueMs = undefined;
    this.#retryMs = times.retryMs[0];
    this.#isOutdated = true;
    if (this.survey !== undefined) this.survey = { ...this.survey, isRestorable: false };
  }

  /** The process ends when its input does, and so also when this one is killed. */
  close(): void {
    this.#child?.stdin?.end();
  }

  #start(through: number): void {
    const { location, keepDays, data } = this.#config;
    const entry = fileURLToPath(new URL("bin/bazaar.mjs", programFolder));
    const flags = [
      "--archive",
      location,
      "--archive-keep",
      `${keepDays}`,
      "--through",
      `${through}`,
      "--data",
      data,
    ];
    const child = spawn(process.execPath, ["--no-warnings", entry, "archive-upkeep", ...flags]);
    this.#child = child;
    this.#isOutdated = false;
    let errors = "";
    child.on("error", ({ message }) => {
      errors = message;
    });
    child.stdin?.on("error", () => {});
    child.stderr?.on("data", (chunk: Buffer) => {
      errors = `${errors}${chunk}`.slice(0, 400);
    });
    if (child.stdout) createInterface(child.stdout).on("line", (line) => this.#reported(line));
    child.once("close", (code, signal) =>
      this.#ended(
        code === 0 ? undefined : errors.trim().replaceAll("\n", " ") || `it ended with ${signal ?? code}`,
      ),
    );
  }

  #reported(line: string): void {
    try {
      if (!this.#isOutdated) this.survey = JSON.parse(line) as ArchiveSurvey;
    } catch {
      // The process was killed while it wrote the line.
    }
  }

  #ended(problem: string | undefined): void {
    this.#child = undefined;
    this.problem = problem;
    if (this.#isOutdated) return;
    const isDone = problem === undefined && this.survey?.isRestorable === true;
    const everyMs = Math.min(times.everyMs, copyEveryMs(this.#config.keepDays) / 2);
    this.#dueMs = performance.now() + (isDone ? everyMs : this.#retryMs);
    this.#retryMs = isDone ? times.retryMs[0] : Math.min(2 * this.#retryMs, times.retryMs[1]);
  }
}
