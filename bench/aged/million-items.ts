/**
 * Measures the memory of three replicas with many items: during their automatic scrubs, and at rest after some orders.
 * Collecting the garbage of so large a heap could pause an idle leader for long enough to cause an election.
 */
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import { Market } from "../../lab/harness/market.ts";
import { eventually } from "../../lab/harness/wait.ts";
import { countOrders } from "../../test/proof/large-market.ts";
import { requireWrk, runWrk, wrkScript } from "../load.ts";
import { marketDefinition } from "../servers.ts";
import { oneItemOrders } from "../workload.ts";
import { marketMiB, measureCost } from "./cost.ts";
import { jobTimeoutMs } from "./subcommands.ts";

export interface ItemsResult {
  readonly items: number;
  readonly startMiB: number;
  readonly scrubPeakMiB: number;
  readonly scrubbedMiB: number;
  readonly restMiB: number;
  /** How far the term has advanced at rest. */
  readonly idleElections: number;
}

const loadSeconds = 10;

export async function measureItems(items: number, restSeconds: number): Promise<ItemsResult> {
  await requireWrk();
  const market = await Market.start({ definition: marketDefinition(items) });
  try {
    // The restart frees the memory that the creation of the market took.
    await market.stop();
    await market.up();
    const isScrubbed = async (): Promise<boolean> =>
      (await market.processes("order")).every(({ scrub }) => scrub?.finishedAtMs !== undefined);
    const scrubs = await measureCost(() => eventually("all scrubs to finish", isScrubbed, jobTimeoutMs));
    for (const { scrub } of await market.processes("order")) assert.equal(scrub?.problem, undefined);
    const scrubbedMiB = marketMiB(market);

    await runWrk({
      url: market.url,
      connections: 64,
      seconds: loadSeconds,
      script: wrkScript(oneItemOrders),
    });
    assert.ok((await countOrders(market)) > 0, "the load placed no orders");
    // The transfer to the preferred leader would advance the term too.
    await market.awaitPreferredLeader();
    const { term } = await market.untilHealthy();
    await sleep(restSeconds * 1_000);
    const restMiB = marketMiB(market);
    const idleElections = (await market.untilHealthy()).term - term;
    return {
      items,
      startMiB: scrubs.beforeMiB,
      scrubPeakMiB: scrubs.peakMiB,
      scrubbedMiB,
      restMiB,
      idleElections,
    };
  } finally {
    await market.close();
  }
}
