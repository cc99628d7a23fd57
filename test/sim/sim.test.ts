/** The whole system in the simulator: the seeds that once found something, and a few others. */
import assert from "node:assert/strict";
import { runTasks } from "../../lab/sim/runner.ts";
import { byDepth, isQuick, longTest } from "../../src/lib/depth.test-support.ts";
import { testHistories } from "./histories.test-support.ts";
import keptSeeds from "./kept-seeds.json" with { type: "json" };

longTest("seeds that once broke a promise keep it", async () => {
  const broken: string[] = [];
  const tasks = keptSeeds.map(({ seed, seconds: virtual }) => {
    return { seed, ms: virtual * 1_000, faults: true, traced: false };
  });
  await runTasks({
    tasks,
    answered: (answer) => {
      if (answer.kind === "broken") broken.push(`seed ${answer.seed}: ${answer.message}`);
      return false;
    },
  });
  assert.deepEqual(broken, []);
});

testHistories({ from: 2e6, hasEngine: false, seeds: byDepth(2, 8), seconds: byDepth(10, 20) });
if (!isQuick) testHistories({ from: 2e6, hasEngine: true, seeds: 4, seconds: 10 });
