/**
 * Formats the main ("headline") benchmark results as one table. Each row compares a configuration of Bazaar with a
 * peer: a baseline system such as SQLite or PostgreSQL.
 */
import type { BenchmarkResult, RoundSample } from "./measurement.ts";
import { formatSignificant, median } from "./numbers.ts";
import { formatRatio } from "./ratio.ts";
import {
  appendErrorCount,
  formatCaption,
  operationsPerSecond,
  processorUsPerOperation,
  type RunInfo,
  ratiosPerRound,
  type Table,
  totalMemoryMiB,
} from "./report.ts";

export interface HeadlineRow {
  /** The name by which the `--only` flag selects this row. */
  readonly name: string;
  readonly title: string;
  /**
   * The name of the workload to measure. Exactly one group of benchmarks must define it. That group must also contain
   * the two systems to compare, `system` and `peer`.
   */
  readonly work: string;
  readonly system: string;
  readonly peer?: string;
  /** The workload of the baseline system (`peer`), if it differs from Bazaar's workload `work`. */
  readonly peerWork?: string;
  readonly shows: keyof typeof displayedMetrics;
}

/**
 * A row of the main benchmark table, with its measured results. `ratios` is empty if the row has no baseline system
 * (`peer`) to compare with.
 */
export interface RowComparison {
  readonly row: HeadlineRow;
  readonly own: BenchmarkResult;
  readonly peer: BenchmarkResult | undefined;
  /** For each round of the benchmark, Bazaar's result divided by the baseline system's. */
  readonly ratios: readonly number[];
}

const displayedMetrics = {
  rate: { of: operationsPerSecond, unit: "/s" },
  latency: { of: ({ p50Ms = Number.NaN }: RoundSample): number => p50Ms, unit: " ms" },
  start: { of: ({ seconds }: RoundSample): number => seconds, unit: " s" },
  time: { of: ({ seconds }: RoundSample): number => seconds, unit: " s" },
  memory: { of: totalMemoryMiB, unit: " MiB" },
  processor: {
    of: (sample: RoundSample): number =>
      (processorUsPerOperation(sample) * operationsPerSecond(sample)) / 1e4,
    unit: " % of a core",
  },
} as const;

/**
 * Lists the pairs of workload and system that must be measured for a table row: first Bazaar's, then the baseline
 * system's.
 */
export const listRequiredMeasurements = ({
  work,
  system,
  peer,
  peerWork = work,
}: HeadlineRow): readonly Pick<BenchmarkResult, "work" | "system">[] => [
  { work, system },
  ...(peer === undefined ? [] : [{ work: peerWork, system: peer }]),
];

export function buildComparisons(
  rows: readonly HeadlineRow[],
  results: readonly BenchmarkResult[],
): readonly RowComparison[] {
  return rows.flatMap((row) => {
    const [own, peer] = listRequiredMeasurements(row).map((side) =>
      results.find(({ work, system }) => work === side.work && system === side.system),
    );
    if (own === undefined || peer?.system !== row.peer) return [];
    return {
      row,
      own,
      peer,
      ratios: ratiosPerRound(own.samples, peer?.samples ?? [], displayedMetrics[row.shows].of),
    };
  });
}

function formatResultCell({ shows }: HeadlineRow, { samples }: BenchmarkResult): string {
  const { of, unit } = displayedMetrics[shows];
  const memory =
    shows === "start" ? `${formatSignificant(median(samples.map(totalMemoryMiB)) / 1_024)} GiB, ` : "";
  return appendErrorCount(`${memory}${formatSignificant(median(samples.map(of)))}${unit}`, samples);
}

export function headlineTable(comparisons: readonly RowComparison[], facts: RunInfo): Table {
  const rows = comparisons.map(({ row, own, peer, ratios: ofRounds }) => {
    const latency = (name: "p50Ms" | "p99Ms"): string =>
      [own, peer]
        .map((result) => result?.samples.flatMap((sample) => sample[name] ?? []) ?? [])
        .filter((values) => values.length > 0)
        .map((values) => formatSignificant(median(values)))
        .join(" / ");
    return [
      row.title,
      formatResultCell(row, own),
      row.peer ?? "",
      peer === undefined ? "" : formatResultCell(row, peer),
      ofRounds.length === 0
        ? ""
        : `${formatRatio(ofRounds)}${displayedMetrics[row.shows].unit === " ms" ? " of the time" : ""}`,
      latency("p50Ms"),
      latency("p99Ms"),
    ];
  });
  const head = ["work", "Bazaar", "peer", "peer's result", "ratio", "p50, ms", "p99, ms"];
  const results = comparisons.flatMap(({ own, peer }) => (peer === undefined ? [own] : [own, peer]));
  return { title: "Results", head, rows, caption: formatCaption(results, facts) };
}
