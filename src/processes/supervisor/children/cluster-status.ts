/** Builds the cluster status from the supervisor's own records and the latest status that each process has reported. */
import type { LinkRules } from "../../../lib/net/link-faults.ts";
import type { ClusterStatus, ProcessRow } from "../../../protocol/process.ts";
import type { SupervisedProcess } from "./supervised-process.ts";

/**
 * The market's name, the API path segment of its items (such as `stocks`), and how its log is replicated (such as
 * `embedded` or `etcd`).
 */
export interface MarketDescription extends Pick<ClusterStatus, "protocol" | "externalTiers"> {
  readonly name: string;
  readonly resource: string;
  readonly engine: string;
  readonly isLeaderless?: boolean;
}

/** Builds the cluster status. `responded` contains the processes that have just sent their status. */
export function clusterStatus(
  market: MarketDescription,
  processes: readonly SupervisedProcess[],
  responded: ReadonlySet<SupervisedProcess>,
  links: LinkRules,
): ClusterStatus {
  const rows = processes.map((process): ProcessRow => {
    const { plan, name, role, life, pid = null, restarts, failure, certificateProblem } = process;
    const { failedEntry, crashing } = process;
    return {
      ...{ name, role, id: plan.id, pid, address: plan.host, port: plan.port, up: life === "ready", life },
      ...(life === "ready" && !responded.has(process) && { silent: true }),
      ...(process.isDraining && { draining: true }),
      ...(certificateProblem !== undefined && { certificateProblem }),
      restarts,
      ...(failure !== undefined && { failure }),
      ...(failedEntry !== undefined && { failedEntry }),
      ...(crashing !== undefined && { crashing }),
      // The last status of a process that has exited or is starting is out of date.
      ...((life === "ready" || life === "paused") && process.lastStatus),
    };
  });
  // A former leader may not know yet that it was replaced. If several ready replicas report being the leader, choose
  // the one with the highest term.
  const [leader] = rows
    .filter(({ up, state }) => up && state === "leader")
    .sort((a, b) => (b.term ?? 0) - (a.term ?? 0));
  const { protocol, externalTiers = [] } = market;
  // In a published protocol, an external leader reports nothing, and a restarted one does not know that it still leads.
  // The front-end, which is the last row, knows it best, and otherwise a follower.
  const followed = rows.findLast((row) => row.up && row.leader !== undefined)?.leader;
  const choosable = market.engine === "course" ? [...externalTiers, ...rows.filter(({ up }) => up)] : [];
  const chosen = choosable.find(({ role, id }) => role === "order" && id === followed);
  return {
    market: market.name,
    resource: market.resource,
    engine: market.engine,
    ...(market.isLeaderless === true && { isLeaderless: true }),
    ...(protocol && { protocol }),
    ...(externalTiers.length > 0 && { externalTiers }),
    leader: (chosen ?? leader)?.name ?? null,
    term: Math.max(0, ...rows.map(({ term = 0 }) => term)),
    ...((links.cuts.length > 0 || links.slows.length > 0) && { links }),
    processes: withMemberships(rows, leader),
  };
}

/** Adds to each order replica's status row its membership in the Raft group, if the leader has reported the members. */
export function withMemberships(
  rows: readonly ProcessRow[],
  leader: ProcessRow | undefined,
): readonly ProcessRow[] {
  const members = leader?.members;
  return rows.map((row) => {
    const membership = members?.find(({ id }) => id === row.id)?.role ?? "none";
    return row.role === "order" && members ? { ...row, membership } : row;
  });
}
