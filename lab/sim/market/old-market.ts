/**
 * A market whose rules are older than any that are served, opened while one replica is dead. It must adopt newer rules
 * without that replica, and serve nothing before.
 */
import { oldestServedRules, surrendersSince } from "../../../src/market/versions.ts";
import { serviceFrames } from "../../../src/protocol/service.ts";
import { foundingRulesByMachine } from "../modules/known-rules.ts";
import { watchFrames } from "../modules/net.ts";
import type { SimCluster } from "./cluster.ts";
import { shareOfSeeds } from "./simulated-feature.ts";

/** The frames that no replica may send under the old rules: a catalog's items, and the vote and append with a roster. */
const forbiddenFrameKinds: readonly number[] = [serviceFrames.feedItems.kind, 44, 45];

/** Whether a run that has a rolling upgrade begins with an old market. */
export const hasOldMarket = shareOfSeeds(0.5, 0x6f_6c64);

/** Starts the cluster, and resolves when every front-end serves the market. */
export async function openOldMarket(
  cluster: SimCluster,
  until: (what: string, condition: () => boolean) => Promise<void>,
): Promise<void> {
  const { replicas, frontends, schedule, coverage } = cluster;
  for (const { machine } of replicas) foundingRulesByMachine.set(machine, surrendersSince - 1);
  watchFrames((from, to, kind) => {
    if (!forbiddenFrameKinds.includes(kind)) return;
    const rules = cluster.replicaAt(from)?.process.running?.status().rules ?? oldestServedRules;
    if (rules < oldestServedRules)
      schedule.fail(new Error(`${from.name} sent ${to.name} a frame of kind ${kind} under rules ${rules}`));
  });
  await cluster.begin();
  const dead = replicas.length >= 3 ? schedule.pick(replicas).machine : undefined;
  if (dead !== undefined) cluster.kill(dead);
  await until("a market with old rules opens", () => frontends.every(({ running }) => running !== undefined));
  watchFrames(undefined);
  if (dead === undefined) return;
  coverage.reached("a market with old rules opened without one replica");
  cluster.start(dead);
}
