/**
 * Judges a cluster's state, for the live screens and for Replay. Bazaar's own markets are judged by the rules of their log,
 * and published systems by what their tiers hold and answer. A conclusion that needs an unknown fact is left out.
 */
import {
  type ObservedCluster,
  reportedContents,
  unobservedProcesses,
} from "../../health/observed-cluster.ts";
import {
  bySeverity,
  findProblems,
  majorityProblem,
  type Problem,
  unsafeProtocolProblem,
} from "../../health/problems.ts";
import { tierProblems } from "./tier-verdicts.ts";

export interface Judgment {
  /** What clients notice, or the first finding in published tiers, in a few words. Undefined if there is neither. */
  readonly outage: string | undefined;
  /** The most severe first. */
  readonly problems: readonly Problem[];
}

const partialStateProblem: Problem = {
  severity: "warning",
  title: "This state is partly unknown",
  meaning:
    "The logs do not show whether orders continued. Their oldest lines may be gone, or a server ran elsewhere.",
};

const isFrontendDown = (cluster: ObservedCluster): boolean =>
  !cluster.silentHosts?.length &&
  ![...cluster.processes.filter(({ life }) => life === "ready"), ...unobservedProcesses(cluster)].some(
    ({ role }) => role === "frontend",
  );

const noFrontendProblem: Problem = {
  severity: "critical",
  title: "Clients are not served: no front-end works",
  outage: "Clients are not served",
  meaning: "Every request needs a front-end.",
};

function orderProblems(cluster: ObservedCluster): readonly Problem[] {
  if (cluster.hasLogGaps) return [partialStateProblem];
  return [...(isFrontendDown(cluster) ? [noFrontendProblem] : []), ...majorityProblem(cluster)];
}

const deadTierProblems = ({ processes }: ObservedCluster): readonly Problem[] =>
  [...reportedContents(processes, "deadTiers").values()].flat().map((tier) => ({
    severity: "critical",
    title: `Orders fail: the front-end takes every ${tier} server for dead`,
    outage: "Orders fail",
    meaning: "None has answered its last heartbeat. It sends them no request until one answers the next.",
  }));

function judgePublished(cluster: ObservedCluster): Judgment {
  const seen = [...tierProblems(cluster), ...deadTierProblems(cluster)].toSorted(bySeverity);
  const isDown = isFrontendDown(cluster);
  // Only Replay has `unknown`. The live screens name a user's own front-end as such.
  const isUnknown = cluster.unloggedProcesses?.some(({ role }) => role === "frontend");
  const ofFrontend = isDown ? [noFrontendProblem] : isUnknown ? [partialStateProblem] : [];
  const problems = findProblems(cluster, [...ofFrontend, ...seen]).filter(
    (each) => each !== unsafeProtocolProblem,
  );
  return { outage: isDown ? noFrontendProblem.outage : (seen[0]?.outage ?? seen[0]?.title), problems };
}

export function judgeCluster(cluster: ObservedCluster): Judgment {
  if (cluster.engine === "course") return judgePublished(cluster);
  const ofOrders = orderProblems(cluster);
  const problems = findProblems(cluster, ofOrders);
  const worst = [...ofOrders, ...problems].find(({ severity }) => severity === "critical");
  return { outage: worst?.outage ?? worst?.title, problems };
}
