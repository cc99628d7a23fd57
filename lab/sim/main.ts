/**
 * Implements `bazaar sim`, which simulates the whole system once for each seed. It reports each run that violated a
 * guarantee, with the command that replays it, and counts which faults and states were covered.
 */

import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { commandToType } from "../../src/lib/command-to-type.ts";
import { replayTask, runTasks, type SeedRange } from "./runner.ts";
import { Coverage } from "./world/coverage.ts";
import type { Task, TaskResult } from "./world/task.ts";
import type { SimulatedRunOptions } from "./world/world.ts";

export interface SimulateOptions extends SeedRange, Pick<SimulatedRunOptions, "hasEngine"> {
  /** Runs for this many wall-clock minutes, instead of a fixed number of seeds. */
  readonly minutes: number | undefined;
}

export interface SeedFailure {
  readonly seed: number;
  readonly message: string;
  /** The command that replays the failed history. */
  readonly replay: string;
  /** Path of the recorded operations. */
  readonly history: string;
}

export type SimReport = Awaited<ReturnType<typeof simulate>>;

/**
 * With at least this many runs that inject faults, every fault and situation in the coverage list must occur at least
 * once.
 */
const historiesForFullCoverage = 200;
/**
 * The real-time limit for one simulated run. A run of two virtual minutes needs less than a tenth of this limit, even
 * on a busy machine.
 */
const historyLimitMs = 600_000;
/** One history in this many is run twice, and must give exactly the same result. */
const determinismCheckEvery = 50;

function replayCommand(seed: number, { seconds, faults, hasEngine }: SimulateOptions): string {
  const log = hasEngine === true ? " --log engine" : "";
  return `${commandToType("sim")} --seed ${seed} --seconds ${seconds}${faults ? "" : " --no-faults"}${log}`;
}

function taskForSeed(seed: number, { seconds, faults, hasEngine }: SimulateOptions, traced = false): Task {
  return { seed, ms: seconds * 1_000, faults, traced, ...(hasEngine === true && { log: "engine" }) };
}

/**
 * Yields a task for each consecutive seed, until `seeds` are done or the time `endsAt` has come. Some seeds are yielded
 * twice, to check determinism.
 */
function* generateTasks(options: SimulateOptions, endsAt: number): Generator<Task> {
  const count = options.minutes === undefined ? options.seeds : Number.POSITIVE_INFINITY;
  for (let i = 0; i < count && performance.now() < endsAt; i++) {
    const task = taskForSeed(options.from + i, options);
    yield task;
    if (i % determinismCheckEvery === 0) yield task;
  }
}

/** Run all histories. `onFailure` is called for each failure as it occurs. */
export async function simulate(options: SimulateOptions, onFailure: (failure: SeedFailure) => void) {
  const began = performance.now();
  const endsAt = options.minutes === undefined ? Number.POSITIVE_INFINITY : began + options.minutes * 60_000;
  const coverage = new Coverage("market");
  const failures: SeedFailure[] = [];
  /** The result of each seed: its trace hash, or the error. */
  const outcomes = new Map<number, string>();
  /** `replayed` counts the seeds that were run twice to check determinism. Both runs must give the same trace hash. */
  const sums = { steps: 0, operations: 0, orders: 0, longestGapMs: 0, replayed: 0 };
  let directory: string | undefined;
  const fail = (seed: number, message: string, history: string): void => {
    const failure = { seed, message, replay: replayCommand(seed, options), history };
    failures.push(failure);
    onFailure(failure);
  };
  const answered = (answer: TaskResult): boolean => {
    const { seed } = answer;
    coverage.add(answer.counts);
    const outcome = answer.kind === "ok" ? `trace hash ${answer.verdict.hash}` : answer.message;
    const before = outcomes.get(seed);
    if (before !== undefined) {
      sums.replayed++;
      if (before !== outcome)
        fail(
          seed,
          `The same seed gave two results: the simulation is not deterministic.\nFirst: ${before}\nThen: ${outcome}`,
          "",
        );
      return false;
    }
    outcomes.set(seed, outcome);
    if (answer.kind === "broken") {
      directory ??= mkdtempSync(join(tmpdir(), "bazaar-sim-"));
      const path = join(directory, `seed-${seed}.jsonl`);
      writeFileSync(path, answer.history.map((operation) => `${JSON.stringify(operation)}\n`).join(""));
      fail(seed, answer.message, path);
      return false;
    }
    const { verdict } = answer;
    sums.steps += verdict.steps;
    sums.operations += verdict.operations;
    sums.orders += verdict.orders;
    sums.longestGapMs = Math.max(sums.longestGapMs, verdict.gapMs);
    return false;
  };
  const { workers } = options;
  await runTasks({ tasks: generateTasks(options, endsAt), workers, limitMs: historyLimitMs, answered });
  const histories = outcomes.size;
  return {
    histories,
    virtualHours: (histories * options.seconds) / 3_600,
    ...sums,
    failures,
    /** For each kind of injected fault and each situation that the simulation should cover, how often it occurred. */
    situations: Object.fromEntries(coverage.counts),
    /**
     * The faults and situations that should be covered but never occurred. If many runs were simulated with faults, any
     * entry here is a failure.
     */
    missing: options.faults && histories >= historiesForFullCoverage ? coverage.unreachedSituations : [],
    realSeconds: (performance.now() - began) / 1_000,
  };
}

/** Runs one seed and prints its trace. Returns whether the run violated no guarantee. */
export async function replaySeed(options: SimulateOptions, seed: number): Promise<boolean> {
  return await replayTask(taskForSeed(seed, options, true), "ok", "BROKEN");
}

/** The report as text. */
export function formatReport(report: SimReport): string {
  const width = Math.max(...Object.keys(report.situations).map((name) => name.length));
  const counts = Object.entries(report.situations).map(
    ([name, times]) => `  ${name.padEnd(width)} ${String(times).padStart(9)}`,
  );
  const { histories, virtualHours, steps, operations, orders, longestGapMs, replayed, failures, missing } =
    report;
  return [
    ...counts,
    ...missing.map((name) => `NEVER: ${name}`),
    `${histories} histories, ${virtualHours.toFixed(1)} virtual hours, ${steps} steps, ${orders} orders in ${operations} operations, longest time without an answered order ${(longestGapMs / 1_000).toFixed(1)} s`,
    `${replayed} run twice; ${failures.length} failures, ${report.realSeconds.toFixed(1)} s`,
  ].join("\n");
}
