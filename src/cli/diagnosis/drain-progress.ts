/**
 * Uses a draining host's cluster status to determine what must still happen before the host can be stopped. This module
 * does no I/O.
 */
import type { ClusterStatus, ProcessRow } from "../../protocol/process.ts";
import { countWithNoun } from "../../protocol/process-events.ts";

/**
 * How long a drain waits for another host to announce that it can become the leader. A host that has just started needs
 * a few status messages to do so.
 */
const successorDiscoveryMs = 5_000;

function requestBlockers({ name, silent, requests }: ProcessRow): readonly string[] {
  if (silent) return [`${name} does not respond`];
  if (requests === undefined) return [`${name} has not begun to drain`];
  return requests === 0 ? [] : [`${name} has ${countWithNoun(requests, "request")} in progress`];
}

function leadershipBlockers({ leader, processes, drain }: ClusterStatus): readonly string[] {
  if (drain?.hasSuccessor !== true) {
    const isEarly =
      (drain?.forMs ?? 0) < successorDiscoveryMs &&
      processes.some(({ role, host }) => role === "order" && host !== undefined);
    return isEarly ? ["no other host has announced yet that it can lead"] : [];
  }
  if (leader === null) return ["no other host leads yet"];
  return processes.some(({ name, host }) => name === leader && host === undefined)
    ? [`${leader} still leads`]
    : [];
}

/**
 * Describes each thing that the drain still waits for. An empty list means that the host is drained. Stopped front-ends
 * are ignored.
 */
export function drainBlockers(cluster: ClusterStatus): readonly string[] {
  const own = cluster.processes.filter(
    ({ role, host, up }) => role === "frontend" && host === undefined && up,
  );
  return [...leadershipBlockers(cluster), ...own.flatMap(requestBlockers)];
}
