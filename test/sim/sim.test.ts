/** The whole system in the simulator: the seeds that once found a bug, and a few others. */
import assert from "node:assert/strict";
import { runTasks } from "../../lab/sim/runner.ts";
import { byDepth, isQuick, longTest } from "../../src/lib/depth.test-support.ts";
import { testHistories } from "./histories.test-support.ts";
import keptSeeds from "./kept-seeds.json" with { type: "json" };

/** The long histories take a minute together. */
const secondsMax = byDepth(30, 30, Number.POSITIVE_INFINITY);

longTest("seeds that once violated a guarantee now pass", async () => {
  const broken: string[] = [];
  const tasks = keptSeeds
    .filter(({ seconds }) => seconds <= secondsMax)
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
});

// At the other depths, histories.test.ts runs these histories.
if (isQuick) testHistories({ from: 2e6, hasEngine: false, seeds: 1, seconds: 10 });
