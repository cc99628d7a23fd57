/** Selects the systems and workloads to run from the names given to `--only`. */
import type { HeadlineRow } from "./headline-table.ts";
import { measurementsFor } from "./headline-table.ts";
import type { Group } from "./scenarios.ts";
import type { Workload } from "./works.ts";

/** Lists the names that `--only` accepts: those of table rows, benchmark groups and workloads. */
export function knownNames(groups: readonly Group[], rows: readonly HeadlineRow[]): readonly string[] {
  return [...rows, ...groups, ...groups.flatMap(({ works }) => works)].map(({ name }) => name);
}

/**
 * Narrows the benchmark groups to what `names` selects. A name can select a group, a workload, or the systems that one
 * row of the results table compares. Warm-ups are always included.
 */
export function selectBenchmarks(
  groups: readonly Group[],
  rows: readonly HeadlineRow[],
  names: readonly string[],
): readonly Group[] {
  const narrowed = (work: Workload): Workload | readonly Workload[] => {
    if (work.isWarmUp || names.includes(work.name)) return work;
    const systems = rows
      .filter((row) => names.includes(row.name))
      .flatMap(measurementsFor)
      .flatMap((side) => (side.work === work.name ? side.system : []));
    return systems.length === 0 ? [] : { ...work, systems };
  };
  return groups.flatMap((group) => {
    if (names.includes(group.name)) return group;
    const works = group.works.flatMap(narrowed);
    return works.every(({ isWarmUp }) => isWarmUp) ? [] : { ...group, works };
  });
}
