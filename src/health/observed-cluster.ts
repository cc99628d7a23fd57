/** A cluster's status together with what the console does not know about it. */
import type { ClusterStatus, ProcessRow } from "../protocol/process.ts";
import type { TierContents } from "../protocol/tier-contents.ts";

export type ProcessIdentity = Pick<ProcessRow, "name" | "role" | "id">;

export interface ObservedCluster extends ClusterStatus {
  /** Processes whose state the logs do not show. They are not among `processes`. */
  readonly unloggedProcesses?: readonly ProcessIdentity[];
  /** Whether the logs lack a process's state, the leader, or the system that ran. A `leader` of `null` is then unknown. */
  readonly hasLogGaps?: boolean;
  /** For a published system, the processes as they were at least `differenceLastsMs` before. */
  readonly earlierProcesses?: readonly ProcessRow[] | undefined;
}

export const unobservedProcesses = (cluster: ObservedCluster): readonly ProcessIdentity[] => [
  ...(cluster.unloggedProcesses ?? []),
  ...(cluster.externalTiers ?? []),
];

/** All servers of a tier, including those that are not observed. */
export const serverNames = (cluster: ObservedCluster, tier: "order" | "catalog"): readonly string[] =>
  [...cluster.processes, ...unobservedProcesses(cluster)]
    .filter(({ role }) => role === tier)
    .sort((a, b) => a.id - b.id)
    .map(({ name }) => name);

/** One part of the contents, by the name of each tier that has reported it. A stopped tier's last report may be outdated. */
export function reportedContents<Part extends keyof TierContents>(
  rows: readonly ProcessRow[],
  part: Part,
): ReadonlyMap<string, NonNullable<TierContents[Part]>> {
  return new Map(
    rows.flatMap(({ name, up, silent, contents }) => {
      const reported = up && !silent ? contents?.[part] : undefined;
      return reported === undefined ? [] : [[name, reported] as const];
    }),
  );
}
