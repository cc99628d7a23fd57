/**
 * Judges a cluster's state, for the live screens and for Replay. The console states only what it has observed, by the
 * rules of the system that runs. A conclusion that needs an unknown fact is left out.
 */
import { type Design, designs } from "../../protocol/designs.ts";
import type { ProcessRow } from "../../protocol/process.ts";
import { type ObservedCluster, unknownProcesses } from "./observed-cluster.ts";
import { findProblems, majorityProblem, type Problem } from "./problems.ts";

export interface Judgment {
  /** What clients notice, in a few words. Undefined if no problem is known to affect them. */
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

const isTierDown = (cluster: ObservedCluster, tier: ProcessRow["role"]): boolean =>
  !cluster.silentHosts?.length &&
  ![...cluster.processes.filter(({ life }) => life === "ready"), ...unknownProcesses(cluster)].some(
    ({ role }) => role === tier,
  );

const critical = (title: string, meaning: string): Problem => ({ severity: "critical", title, meaning });

function publishedOrderProblems(cluster: ObservedCluster, design: Design): readonly Problem[] {
  if (isTierDown(cluster, "order")) return majorityProblem(cluster);
  if (isTierDown(cluster, "catalog"))
    return [critical("Orders fail: no catalog works", "Every order takes its stock from a catalog.")];
  const seesFrontend = cluster.processes.some(({ role, up }) => role === "frontend" && up);
  if (design.replicates !== "orders" || cluster.leader !== null || !seesFrontend) return [];
  if (design.attemptsMax === 1)
    return [
      critical("Orders fail: no replica leads", "The front-end chooses a leader at its next heartbeat."),
    ];
  const meaning = "At the next order or query, the front-end chooses a leader and resends the request.";
  return [{ severity: "notice", title: "No replica leads", meaning }];
}

function orderProblems(cluster: ObservedCluster): readonly Problem[] {
  const { isPartial, protocol } = cluster;
  if (isPartial) return [partialStateProblem];
  const behind = protocol ? publishedOrderProblems(cluster, designs[protocol]) : majorityProblem(cluster);
  return isTierDown(cluster, "frontend")
    ? [critical("Clients are not served: no front-end works", "Every request needs a front-end."), ...behind]
    : behind;
}

export function judgeCluster(cluster: ObservedCluster): Judgment {
  const ofOrders = orderProblems(cluster);
  const problems = findProblems(cluster, ofOrders);
  const worst = [...ofOrders, ...problems].find(({ severity }) => severity === "critical");
  // A title has the form "effect: cause", except for that of Bazaar's election.
  return { outage: worst?.title.replace("No replica leads", "Orders wait").split(":")[0], problems };
}
