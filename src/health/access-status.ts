/** The market's access mode (for example, open or API keys required), as reported by the front-ends on all hosts. */
import type { ClusterStatus } from "../protocol/process.ts";

export interface AccessStatus {
  /** The distinct access modes reported. There may be several during a change or an upgrade, or none at all. */
  readonly kinds: readonly string[];
  /** The front-ends' warnings, without duplicates. */
  readonly warnings: readonly string[];
  readonly warnsOfOpenMarket: boolean;
}

export function accessStatus({ processes }: ClusterStatus): AccessStatus {
  // The last status of a paused or silent front-end may be out of date.
  const current = processes.filter(({ up, silent }) => up && !silent);
  return {
    kinds: [...new Set(current.flatMap(({ access }) => access ?? []))],
    warnings: [...new Set(current.flatMap(({ warnings }) => warnings ?? []))],
    warnsOfOpenMarket: current.some((row) => row.warnsOfOpenMarket),
  };
}
