/**
 * Tests whether the simulator detects a mutant (a deliberate bug). It runs one seed after another with the bug
 * inserted, until a run violates a guarantee or the seeds run out.
 */
import { readFileSync } from "node:fs";
import { hasMailOrderShop } from "../features/fulfillments/simulation.ts";
import { sellsScarceGoods } from "../features/waiting-room/simulation.ts";
import { hasWebhooks, webhookSeed } from "../features/webhooks/seeds.ts";
import { hasArchive } from "./market/disposable-hosts.ts";
import { hasFailoverTheme } from "./market/fault-profiles.ts";
import { hasStaleCacheScenario } from "./market/overtaken-orders.ts";
import { applyMutant, type Mutant, mutantEdits } from "./mutant.ts";
import { mutantNamed } from "./mutants.ts";
import { runTasks, WorkerEnded } from "./runner.ts";
import type { Task, TaskResult } from "./world/task.ts";

export interface HuntOptions {
  /** The first seed. */
  readonly from: number;
  /** The maximum number of seeds. */
  readonly seeds: number;
  /** How long each simulated run injects faults, in virtual seconds. */
  readonly seconds: number;
  readonly workers?: number;
}

export interface HuntResult {
  /** Seeds that were run, the failing one included. */
  readonly seeds: number;
  readonly caught: { readonly seed: number; readonly by: string } | undefined;
  readonly cpuSeconds: number;
}

/** The wall-clock time limit for one simulated run. It is needed because some deliberate bugs cause endless loops. */
const historyLimitMs = 300_000;

/** The runs without a mutant. They are deterministic, and the first few seeds catch most mutants. */
const controlsByTasks = new Map<string, Promise<HuntResult>>();

/**
 * Yields a task for each seed that can expose the mutant. It skips seeds that lack the scenario which the mutant needs,
 * and selects the external log engine if the mutant needs that.
 */
function* tasksForMutant({ from, seeds, seconds }: HuntOptions, mutant: string | undefined): Generator<Task> {
  const {
    needsEngine,
    needsArchive,
    needsScarceGoods,
    needsOvertakenOrders,
    needsFailovers,
    needsShipping,
    needsWebhooks,
  }: Partial<Mutant> = mutant === undefined ? {} : mutantNamed(mutant);
  const log = needsEngine ? ({ log: "engine" } as const) : {};
  for (let seed = from; seed < from + seeds; seed++) {
    if (needsArchive && !hasArchive(seed)) continue;
    if (needsWebhooks && !hasWebhooks(seed)) continue;
    if (needsFailovers && !hasFailoverTheme(seed)) continue;
    if (needsShipping && !hasMailOrderShop(seed)) continue;
    if (
      (!needsScarceGoods || sellsScarceGoods(seed)) &&
      (!needsOvertakenOrders || hasStaleCacheScenario(seed))
    )
      yield { seed, ms: seconds * 1_000, faults: true, traced: false, ...log };
  }
}

/**
 * Returns the source of each file that a mutant changes, with the bug inserted. Throws unless each text to replace
 * occurs exactly once.
 */
export function mutatedSources(name: string): readonly string[] {
  const mutant = mutantNamed(name);
  return mutantEdits(mutant).map(({ file }) =>
    applyMutant(mutant, file, readFileSync(new URL(`../../src/${file}`, import.meta.url), "utf8")),
  );
}

/**
 * Simulates one seed after another with the named mutant, until one run detects it. If `mutant` is `undefined`, it runs
 * the unchanged code. Throws if the detecting seed also fails without the mutant: that seed has found another bug.
 */
export async function huntMutant(mutant: string | undefined, options: HuntOptions): Promise<HuntResult> {
  // First verify that the mutant still applies to the source. Otherwise every worker would crash, and that would look
  // like a detection.
  if (mutant !== undefined) mutatedSources(mutant);
  const needsWebhooks = mutant !== undefined && mutantNamed(mutant).needsWebhooks;
  const search = needsWebhooks ? { ...options, from: webhookSeed(options.from) } : options;
  const result = await findFailingSeed(tasksForMutant(search, mutant), mutant, search);
  if (mutant === undefined || result.caught === undefined) return result;
  const again = { ...options, from: result.caught.seed, seeds: 1, workers: 1 };
  const tasks = [...tasksForMutant(again, mutant)];
  const key = JSON.stringify(tasks);
  const control = controlsByTasks.get(key) ?? findFailingSeed(tasks, undefined, again);
  controlsByTasks.set(key, control);
  return confirmCatch(mutant, result, await control);
}

/** Returns `result`, or throws if `control`, the run of its failing seed without the mutant, has failed too. */
export function confirmCatch(mutant: string, result: HuntResult, control: HuntResult): HuntResult {
  if (control.caught === undefined) return result;
  const { seed, by } = control.caught;
  throw new Error(`seed ${seed} also fails without the mutant ${mutant}; fix that failure first: ${by}`);
}

async function findFailingSeed(
  tasks: Iterable<Task>,
  mutant: string | undefined,
  options: HuntOptions,
): Promise<HuntResult> {
  let caught: HuntResult["caught"];
  let done = 0;
  let cpuMs = 0;
  const answered = (answer: TaskResult): boolean => {
    done++;
    cpuMs += answer.cpuMs;
    // Report the lowest failing seed. Workers finish out of order, so that need not be the first failure to arrive.
    if (answer.kind === "broken" && (caught === undefined || answer.seed < caught.seed)) {
      caught = { seed: answer.seed, by: firstInformativeLine(answer.message) };
    }
    return caught !== undefined;
  };
  try {
    const { workers } = options;
    await runTasks({
      tasks,
      limitMs: historyLimitMs,
      answered,
      ...(mutant !== undefined && { mutant }),
      ...(workers !== undefined && { workers }),
    });
  } catch (error) {
    if (!(error instanceof WorkerEnded)) throw error;
    // A deliberate bug (mutant) that crashes the worker process also counts as caught.
    caught ??= { seed: error.seed, by: firstInformativeLine(String(error)) };
  }
  // A ReferenceError means that the mutant's text uses a name that the code no longer has. That must not count as
  // detecting the bug.
  if (mutant !== undefined && caught?.by.includes("ReferenceError"))
    throw new Error(`the mutant ${mutant} uses a name that does not exist; rewrite it: ${caught.by}`);
  const seeds = caught === undefined ? done : caught.seed - options.from + 1;
  return { seeds, caught, cpuSeconds: cpuMs / 1_000 };
}

/** The first informative line of a failure message. */
function firstInformativeLine(message: string): string {
  const lines = message.split("\n").filter((line) => !/^(Error: )?\d+ violations$/.test(line));
  return (lines[0] ?? message).trim();
}
