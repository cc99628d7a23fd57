/** Runs the whole system in the simulator, with the seeds that once found a bug and with a few others. */
import assert from "node:assert/strict";
import { runTasks } from "../../lab/sim/runner.ts";
import { byDepth, isQuickRun, longTest } from "../../src/lib/depth.test-support.ts";
import { testSimulatedHistories } from "./histories.test-support.ts";
import keptSeeds from "./kept-seeds.json" with { type: "json" };

/**
 * Seeds that simulate more than this many seconds are left to the full test run (`npm run prove`), because together
 * they take a minute.
 */
const simulatedSecondsMax = byDepth(30, 30, Number.POSITIVE_INFINITY);

longTest(
  "the whole-system simulation passes with every seed that once exposed a violated guarantee",
  async () => {
    const broken: string[] = [];
    const tasks = keptSeeds
      .filter(({ seconds }) => seconds <= simulatedSecondsMax)
      .map(({ seed, seconds: virtual }) => {
        return { seed, ms: virtual * 1_000, faults: true, traced: false };
      });
    await runTasks({
      tasks,
      workers: 1,
      answered: (answer) => {
        if (answer.kind === "broken") broken.push(`seed ${answer.seed}: ${answer.message}`);
        return false;
      },
    });
    assert.deepEqual(broken, []);
  },
);

// Run one short simulation in the quick test run (`npm test`) only. In the longer test runs, histories.test.ts runs
// such simulations.
if (isQuickRun) testSimulatedHistories({ from: 2e6, hasEngine: false, seeds: 1, seconds: 10 });
