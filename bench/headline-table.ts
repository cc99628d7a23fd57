/**
 * Formats the main ("headline") benchmark results as one table. Each row compares a configuration of Bazaar with a
 * peer: a baseline system such as SQLite or PostgreSQL.
 */
import type { Result, Sample } from "./measurement.ts";
import { formatSignificant, median } from "./numbers.ts";
import {
  caption,
  formatMedianAndRange,
  memoryOf,
  processorUs,
  type RunFacts,
  rateOf,
  ratios,
  type Table,
  withErrors,
} from "./report.ts";

export interface HeadlineRow {
  /** The name by which the `--only` flag selects this row. */
  readonly name: string;
  readonly title: string;
  /**
   * The workload's name. Exactly one benchmark group must define it, and that group must contain `system` and `peer`.
   */
  readonly work: string;
  readonly system: string;
  readonly peer?: string;
  /** The peer's workload, if it differs from `work`. */
  readonly peerWork?: string;
  readonly shows: keyof typeof quantities;
}

/** A row of the headline table with its measured results. `ratios` is empty if the row has no peer to compare with. */
export interface Comparison {
  readonly row: HeadlineRow;
  readonly own: Result;
  readonly peer: Result | undefined;
  /** For each round, the system's result divided by the peer's. */
  readonly ratios: readonly number[];
}

const quantities = {
  rate: { of: rateOf, unit: "/s" },
  latency: { of: ({ p50Ms = Number.NaN }: Sample): number => p50Ms, unit: " ms" },
  p99: { of: ({ p99Ms = Number.NaN }: Sample): number => p99Ms, unit: " ms" },
  start: { of: ({ seconds }: Sample): number => seconds, unit: " s" },
  time: { of: ({ seconds }: Sample): number => seconds, unit: " s" },
  memory: { of: memoryOf, unit: " MiB" },
  processor: {
    of: (sample: Sample): number => (processorUs(sample) * rateOf(sample)) / 1e4,
    unit: " % of a core",
  },
} as const;

/** Lists the pairs of workload and system that must be measured for a table row: first Bazaar's, then the peer's. */
export const measurementsFor = ({
  work,
  system,
  peer,
  peerWork = work,
}: HeadlineRow): readonly Pick<Result, "work" | "system">[] => [
  { work, system },
  ...(peer === undefined ? [] : [{ work: peerWork, system: peer }]),
];

export function compare(rows: readonly HeadlineRow[], results: readonly Result[]): readonly Comparison[] {
  return rows.flatMap((row) => {
    const [own, peer] = measurementsFor(row).map((side) =>
      results.find(({ work, system }) => work === side.work && system === side.system),
    );
    if (own === undefined || peer?.system !== row.peer) return [];
    return { row, own, peer, ratios: ratios(own.samples, peer?.samples ?? [], quantities[row.shows].of) };
  });
}

function crowdText(samples: readonly Sample[]): string {
  const crowds = samples.flatMap(({ crowd, seconds }) => (crowd ? { ...crowd, seconds } : []));
  if (crowds.length === 0) return "";
  const opened = median(crowds.map(({ connections, seconds }) => connections / seconds));
  return `${formatSignificant(median(crowds.map(({ buyers }) => buyers)))} buyers who need ${formatSignificant(median(crowds.map(({ demand }) => demand)))} polls/s and got ${formatSignificant(median(samples.map(rateOf)))}, ${formatSignificant(opened)} new connections/s, `;
}

function resultCell({ shows }: HeadlineRow, { samples }: Result): string {
  const { of, unit } = quantities[shows];
  const memory = shows === "start" ? `${formatSignificant(median(samples.map(memoryOf)) / 1_024)} GiB, ` : "";
  return withErrors(
    `${memory}${crowdText(samples)}${formatSignificant(median(samples.map(of)))}${unit}`,
    samples,
  );
}

export function headlineTable(comparisons: readonly Comparison[], facts: RunFacts): Table {
  const rows = comparisons.map(({ row, own, peer, ratios: ofRounds }) => {
    const latency = (name: "p50Ms" | "p99Ms"): string =>
      [own, peer]
        .map((result) => result?.samples.flatMap((sample) => sample[name] ?? []) ?? [])
        .filter((values) => values.length > 0)
        .map((values) => formatSignificant(median(values)))
        .join(" / ");
    return [
      row.title,
      resultCell(row, own),
      row.peer ?? "",
      peer === undefined ? "" : resultCell(row, peer),
      ofRounds.length === 0
        ? ""
        : `${formatMedianAndRange(ofRounds)}${quantities[row.shows].unit === " ms" ? " of the time" : ""}`,
      latency("p50Ms"),
      latency("p99Ms"),
    ];
  });
  const head = ["work", "Bazaar", "peer", "peer's result", "ratio", "p50, ms", "p99, ms"];
  const results = comparisons.flatMap(({ own, peer }) => (peer === undefined ? [own] : [own, peer]));
  return { title: "Results", head, rows, caption: caption(results, facts) };
}
