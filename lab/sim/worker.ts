/**
 * The worker process of the simulator. It performs one simulated run after another, as runner.ts requests. It must be a
 * separate process, because hooks.ts rewrites the production modules that it loads, which makes them unusable outside
 * the simulation.
 */
import { createCourseRun, ViolationFound } from "./course/history.ts";
import { createMarketRun } from "./market/history.ts";
import { Coverage } from "./world/coverage.ts";
import { defaultProtocol, type Task, type TaskResult } from "./world/task.ts";
import { PromiseBroken, runSimulation, type SimulatedRunOptions } from "./world/world.ts";

async function runTask({
  seed,
  ms,
  faults,
  traced,
  log,
  protocol = defaultProtocol,
  model,
}: Task): Promise<TaskResult> {
  const coverage = new Coverage("market");
  const began = process.cpuUsage();
  const trace = traced ? { trace: (line: string) => process.stdout.write(`${line}\n`) } : {};
  const options: SimulatedRunOptions = { seed, ms, faults, hasEngine: log === "engine", ...trace };
  const result = (): Pick<TaskResult, "seed" | "counts" | "cpuMs"> => {
    const { user, system } = process.cpuUsage(began);
    return { seed, counts: [...coverage.counts], cpuMs: (user + system) / 1_000 };
  };
  try {
    const verdict = await runSimulation(options, (world) =>
      log === "course"
        ? createCourseRun(world, options, protocol, model)
        : createMarketRun(world, coverage, options),
    );
    return { ...result(), kind: "ok", verdict };
  } catch (error) {
    if (!(error instanceof PromiseBroken)) throw error;
    const { message, history } = error;
    const violations = error instanceof ViolationFound ? { violations: error.violations } : {};
    return { ...result(), kind: "broken", message, history, ...violations };
  }
}

// Without this stub, simulated processes would report the memory of the real worker process.
process.memoryUsage.rss = () => 0;

process.on("message", (task: Task) => {
  void runTask(task).then((result) => process.send?.(result));
});
// Ignore rejections of promises that a finished run left pending. A run in progress has its own handler for rejections.
process.on("unhandledRejection", () => {});
process.on("disconnect", () => process.exit());
