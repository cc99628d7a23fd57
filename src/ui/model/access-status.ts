/** The market's access, as its front-ends on all hosts report it. */
import type { ClusterStatus } from "../../protocol/process.ts";

export interface AccessStatus {
  /** The kinds of access in force: several during a change or an upgrade, and none if no front-end reports one. */
  readonly kinds: readonly string[];
  /** The front-ends' warnings, without duplicates. */
  readonly warnings: readonly string[];
}

export function accessStatus({ processes }: ClusterStatus): AccessStatus {
  // The last status of a paused or silent front-end may be out of date.
  const current = processes.filter(({ up, silent }) => up && !silent);
  return {
    kinds: [...new Set(current.flatMap(({ access }) => access ?? []))],
    warnings: [...new Set(current.flatMap(({ warnings }) => warnings ?? []))],
  };
}
