/** Selects the systems and workloads to run from the names given to `--only`. */
import type { HeadlineRow } from "./headline-table.ts";
import { listRequiredMeasurements } from "./headline-table.ts";
import type { BenchmarkGroup } from "./scenarios.ts";
import type { Workload } from "./works.ts";

/** Lists the names that `--only` accepts: those of table rows, benchmark groups and workloads. */
export function listBenchmarkNames(
  groups: readonly BenchmarkGroup[],
  rows: readonly HeadlineRow[],
): readonly string[] {
  return [...rows, ...groups, ...groups.flatMap(({ works }) => works)].map(({ name }) => name);
}

/**
 * Returns only the benchmarks that `names` selects, and all warm-ups. A name can refer to a group of benchmarks, to one
 * workload, or to a row of the results table.
 */
export function selectBenchmarks(
  groups: readonly BenchmarkGroup[],
  rows: readonly HeadlineRow[],
  names: readonly string[],
): readonly BenchmarkGroup[] {
  const narrowed = (work: Workload): Workload | readonly Workload[] => {
    if (work.isWarmUp || names.includes(work.name)) return work;
    const systems = rows
      .filter((row) => names.includes(row.name))
      .flatMap(listRequiredMeasurements)
      .flatMap((side) => (side.work === work.name ? side.system : []));
    return systems.length === 0 ? [] : { ...work, systems };
  };
  return groups.flatMap((group) => {
    if (names.includes(group.name)) return group;
    const works = group.works.flatMap(narrowed);
    return works.every(({ isWarmUp }) => isWarmUp) ? [] : { ...group, works };
  });
}
