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

export interface RunOptions {
  readonly tasks: Iterable<Task>;
  /** The name of a deliberate bug (mutant) to inject into the simulated code, if any. */
  readonly mutant?: string;
  readonly workers?: number;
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

class WorkerProcess {
  readonly #child: ChildProcess;
  #pendingResult: PromiseWithResolvers<TaskResult> | undefined;

  constructor(mutant: string | undefined) {
    // Give the workers their own compile cache. Their module loader hooks rewrite source code, and the rewritten
    // modules would evict the unchanged ones from a shared cache.
    const cache = getCompileCacheDir();
    this.#child = fork(workerFile, [], {
      execArgv: ["--disable-warning=ExperimentalWarning", "--max-semi-space-size=64", "--import", hooksUrl],
      env: {
        ...process.env,
        ...(cache !== undefined && { NODE_COMPILE_CACHE: join(cache, "sim") }),
        ...(mutant !== undefined && { BAZAAR_SIM_MUTANT: mutant }),
      },
      serialization: "advanced",
    });
    this.#child.on("message", (answer: TaskResult) => this.#pendingResult?.resolve(answer));
    this.#child.on("exit", (code, signal) => {
      this.#pendingResult?.reject(
        new Error(`a simulation worker exited with ${signal ?? `code ${code}`} before it finished its task`),
      );
    });
  }

  async runTask(task: Task, limitMs: number | undefined): Promise<TaskResult> {
    const waiting = Promise.withResolvers<TaskResult>();
    this.#pendingResult = waiting;
    const timer = limitMs === undefined ? undefined : setTimeout(() => this.#child.kill("SIGKILL"), limitMs);
    this.#child.send(task);
    try {
      return await waiting.promise;
    } finally {
      clearTimeout(timer);
    }
  }

  close(): void {
    if (this.#child.connected) this.#child.disconnect();
  }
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
    const worker = new WorkerProcess(mutant);
    try {
      for (let next = rest.next(); next.done !== true && !enough; next = rest.next()) {
        const task = next.value;
        const answer = await worker.runTask(task, limitMs).catch((cause: unknown) => {
          throw new WorkerEnded(task.seed, cause);
        });
        if (answered(answer)) enough = true;
      }
    } finally {
      worker.close();
    }
  };
  await Promise.all(Array.from({ length: workers }, lane));
}
