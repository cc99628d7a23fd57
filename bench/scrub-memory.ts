/** Measures how much memory the replicas' automatic scrubs add with a million items: `npm run bench:scrub-memory`. */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { Market } from "../lab/harness/market.ts";
import { eventually } from "../lab/harness/wait.ts";
import { present } from "../src/lib/assert.ts";
import { memoryMiB, processTree } from "./processes.ts";
import { marketDefinition } from "./servers.ts";

const scrubsWithinMs = 600_000;

const market = await Market.start({ definition: marketDefinition(1_000_000) });
try {
  // The restart frees the memory that the creation of the market took.
  await market.stop();
  await market.up();
  const pids = processTree(present(market.supervisor.pid, "a pid"));
  const samplesMiB: number[] = [];
  const sampleUntilScrubbed = async (): Promise<boolean> => {
    await sleep(500);
    const replicas = await market.processes("order");
    samplesMiB.push(Math.round(memoryMiB(pids)));
    return replicas.every(({ scrub }) => scrub?.finishedAtMs !== undefined);
  };
  await eventually("all scrubs to finish", sampleUntilScrubbed, scrubsWithinMs);
  for (const { scrub } of await market.processes("order")) assert.equal(scrub?.problem, undefined);
  console.log(
    `after the start: ${samplesMiB[0]} MiB; at most: ${Math.max(...samplesMiB)} MiB; after the scrubs: ${samplesMiB.at(-1)} MiB`,
  );
} finally {
  await market.close();
}
