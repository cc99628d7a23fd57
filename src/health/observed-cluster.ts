/** A cluster's status together with what the console does not know about it. */
import type { ClusterStatus, ProcessRow } from "../protocol/process.ts";

export type ProcessIdentity = Pick<ProcessRow, "name" | "role" | "id">;

export interface ObservedCluster extends ClusterStatus {
  /** Processes whose state the logs do not show. They are not among `processes`. */
  readonly unknown?: readonly ProcessIdentity[];
  /** Whether the logs lack a process's state, the leader, or the system that ran. A `leader` of `null` is then unknown. */
  readonly isPartial?: boolean;
  /** For a published system, the processes as they were at least `differenceLastsMs` before. */
  readonly earlier?: readonly ProcessRow[] | undefined;
}

export const unknownProcesses = (cluster: ObservedCluster): readonly ProcessIdentity[] => [
  ...(cluster.unknown ?? []),
  ...(cluster.externalTiers ?? []),
];
