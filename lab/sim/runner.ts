/** Distributes seeds to worker processes, one for each processor, and collects the results. */
import { type ChildProcess, fork } from "node:child_process";
import { getCompileCacheDir } from "node:module";
import { availableParallelism } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { moduleUrl } from "../../src/lib/module-url.ts";
import type { Task, TaskResult } from "./world/task.ts";

const hooksUrl = moduleUrl("./hooks.ts", import.meta.url).href;
const workerFile = fileURLToPath(moduleUrl("./worker.ts", import.meta.url));

export interface SeedRange {
  readonly from: number;
  /** The most seeds to try. Each seed produces one simulated history. */
  readonly seeds: number;
  /** How long each simulated run injects faults, in virtual seconds. */
  readonly seconds: number;
  readonly faults: boolean;
  /** The number of processes that run simulations in parallel. Default: one for each processor. */
  readonly workers?: number;
}

export interface RunOptions {
  readonly tasks: Iterable<Task>;
  /** The name of a deliberate bug (mutant) to inject into the simulated code, if any. */
  readonly mutant?: string;
  readonly workers?: number | undefined;
  /** The wall-clock time limit: a worker that takes longer for one history is killed. */
  readonly limitMs?: number;
  /** Called with the result of each simulated run. If it returns true, no further runs are started. */
  readonly answered: (answer: TaskResult) => boolean;
}

/** A worker has crashed or exceeded its time limit while it simulated `seed`. */
export class WorkerEnded extends Error {
  readonly seed: number;

  constructor(seed: number, cause: unknown) {
    super(`seed ${seed} ended its worker`, { cause });
    this.seed = seed;
  }
}

function startWorker(mutant: string | undefined): ChildProcess {
  // Give the workers their own compile cache. Their module loader hooks rewrite source code, and the rewritten
  // modules would evict the unchanged ones from a shared cache.
  const cache = getCompileCacheDir();
  return fork(workerFile, [], {
    execArgv: ["--disable-warning=ExperimentalWarning", "--max-semi-space-size=64", "--import", hooksUrl],
    env: {
      ...process.env,
      ...(cache !== undefined && { NODE_COMPILE_CACHE: join(cache, "sim") }),
      ...(mutant !== undefined && { BAZAAR_SIM_MUTANT: mutant }),
    },
    serialization: "advanced",
  });
}

async function runTask(worker: ChildProcess, task: Task, limitMs: number | undefined): Promise<TaskResult> {
  const { promise, resolve, reject } = Promise.withResolvers<TaskResult>();
  const onExit = (code: number | null, signal: string | null): void =>
    reject(
      new WorkerEnded(
        task.seed,
        new Error(`a simulation worker exited with ${signal ?? `code ${code}`} before it finished its task`),
      ),
    );
  const timer = limitMs === undefined ? undefined : setTimeout(() => worker.kill("SIGKILL"), limitMs);
  worker.once("message", resolve).once("exit", onExit).send(task);
  return await promise.finally(() => {
    clearTimeout(timer);
    worker.off("exit", onExit);
  });
}

/** Runs the tasks in a pool of worker processes. Rejects if a worker exits, which no simulated run should cause. */
export async function runTasks({
  tasks,
  mutant,
  workers = availableParallelism(),
  limitMs,
  answered,
}: RunOptions): Promise<void> {
  const rest = tasks[Symbol.iterator]();
  let enough = false;
  const lane = async (): Promise<void> => {
    const worker = startWorker(mutant);
    try {
      for (let next = rest.next(); next.done !== true && !enough; next = rest.next())
        if (answered(await runTask(worker, next.value, limitMs))) enough = true;
    } finally {
      if (worker.connected) worker.disconnect();
    }
  };
  await Promise.all(Array.from({ length: workers }, lane));
}

/** Runs one task, and prints its verdict with the word `passed` or `failed`. Returns whether it violated no guarantee. */
export async function replayTask(task: Task, passed: string, failed: string): Promise<boolean> {
  const worker = startWorker(undefined);
  const answer = await runTask(worker, task, undefined);
  worker.disconnect();
  const isOk = answer.kind === "ok";
  console.log(
    `seed ${task.seed}: ${isOk ? `${passed} ${JSON.stringify(answer.verdict)}` : `${failed}\n${answer.message}`}`,
  );
  return isOk;
}
