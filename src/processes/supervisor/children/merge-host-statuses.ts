/** Merges the statuses of all hosts of a market into one. */

import { withMemberships } from "../../../protocol/leader.ts";
import type { ClusterStatus } from "../../../protocol/process.ts";

export interface HostStatus {
  readonly host: string;
  /** The host's status, or `undefined` if the host did not answer. */
  readonly cluster: ClusterStatus | undefined;
}

const roles = ["order", "catalog", "frontend", "course"];

/**
 * Merges this host's status (`own`) with those of the other hosts. Within each role, this host's processes are listed
 * first. If hosts disagree about the leader, the highest term wins, because a former leader may not know yet that it
 * was replaced.
 */
export function mergeHostStatuses(own: ClusterStatus, others: readonly HostStatus[]): ClusterStatus {
  if (others.length === 0) return own;
  const answered = others.flatMap(({ host, cluster }) => (cluster === undefined ? [] : [{ host, cluster }]));
  const leading = [own, ...answered.map(({ cluster }) => cluster)]
    .filter(({ leader }) => leader !== null)
    .sort((a, b) => b.term - a.term)
    .at(0);
  const processes = [
    ...own.processes,
    ...answered.flatMap(({ host, cluster }) => cluster.processes.map((row) => ({ ...row, host }))),
  ].sort((a, b) => roles.indexOf(a.role) - roles.indexOf(b.role));
  const silent = others.filter(({ cluster }) => cluster === undefined).map(({ host }) => host);
  const disks = [
    ...(own.disks ?? []),
    ...answered.flatMap(({ host, cluster }) => cluster.disks?.map((disk) => ({ ...disk, host })) ?? []),
  ];
  const leader = leading?.processes.find(({ name }) => name === leading.leader);
  return {
    ...own,
    leader: leading?.leader ?? null,
    term: Math.max(own.term, ...answered.map(({ cluster }) => cluster.term)),
    ...(silent.length > 0 && { silentHosts: silent }),
    ...(disks.length > 0 && { disks }),
    processes: withMemberships(processes, leader),
  };
}
