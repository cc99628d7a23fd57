/** Latency by order probability, with and without the cache, on a published protocol and on Bazaar. */
import type { DialectName } from "../../../src/protocol/dialects.ts";
import { startShop } from "../../shopper/main.ts";
import type { ShopReport } from "../../shopper/report.ts";
import { formatCount } from "../../shopper/report-text.ts";
import { formatNumber } from "../charts.ts";
import { cacheLegend, cacheVariants, type EvaluationOptions, type MarketPair } from "../experiment-market.ts";
import { latencyChart, orderProbabilities, requestKindLabels } from "../latency.ts";
import { type Figure, type ReportSection, sumField } from "../report.ts";
import { type RequestKind, requestKinds, workloadClientCount } from "../workload.ts";
import {
  type ClientCounts,
  type ComparedMarkets,
  clientCounts,
  clientOptions,
  type System,
  systemName,
  systems,
} from "./systems.ts";

export interface LatencyRun extends ClientCounts, Pick<ShopReport, "requests"> {
  readonly system: System;
  readonly cache: keyof MarketPair;
  readonly probability: number | "warm-up";
}

export async function compareLatency(
  markets: ComparedMarkets,
  protocol: DialectName,
  { quick, signal }: EvaluationOptions,
): Promise<readonly LatencyRun[]> {
  const runs: LatencyRun[] = [];
  for (const probability of ["warm-up", ...orderProbabilities] as const) {
    const workload = { p: probability === "warm-up" ? 0.5 : probability, iterations: quick ? 8 : 200 };
    for (const system of systems) {
      for (const cache of cacheVariants) {
        signal.throwIfAborted();
        const report = await startShop({ ...clientOptions(markets[system][cache], protocol), ...workload })
          .done;
        runs.push({ system, cache, probability, requests: report.requests, ...clientCounts(report) });
      }
    }
  }
  return runs;
}

export function describeLatencyRuns(runs: readonly LatencyRun[], protocol: DialectName): ReportSection {
  const runsOf = (system: System) => runs.filter((run) => run.system === system);
  const means = (system: System, cache: keyof MarketPair, kind: RequestKind) =>
    runsOf(system)
      .filter((run) => run.cache === cache && run.probability !== "warm-up")
      .map(({ requests }) => requests[kind]?.meanMs);
  const figures = requestKinds.map((kind): Figure => {
    const lines = systems.flatMap((system) =>
      cacheVariants.map((cache) => ({ system, ...cacheLegend[cache], values: means(system, cache, kind) })),
    );
    const seriesOf = (system: System) => lines.filter((line) => line.system === system);
    const yMax = Math.max(...lines.flatMap(({ values }) => values.map((ms) => ms ?? 0)));
    return {
      title: `Latency of each ${requestKindLabels[kind]}`,
      legend: Object.values(cacheLegend),
      charts: systems.map((system) => latencyChart(systemName(system, protocol), seriesOf(system), yMax)),
      table: {
        caption: `Average time of each ${requestKindLabels[kind]}, in milliseconds`,
        columns: ["order probability", ...orderProbabilities.map(String)],
        rows: lines.map(({ system, name, values }) => [
          `${systemName(system, protocol)}, ${name}`,
          ...values,
        ]),
      },
    };
  });
  const findings = systems.map((system) => {
    const ms = (cache: keyof MarketPair, kind: RequestKind): string => {
      const mean = means(system, cache, kind).at(-1);
      return mean === undefined ? "–" : `${formatNumber(mean)} ms`;
    };
    const own = runsOf(system);
    return `${systemName(system, protocol)}: at probability 0.8, a look-up takes ${ms("cached", "lookup")} with the cache and ${ms("uncached", "lookup")} without it, and an order ${ms("cached", "order")} and ${ms("uncached", "order")}. Clients saw ${formatCount(sumField(own, "errors"), "error")} and ${formatCount(sumField(own, "mismatches"), "wrong answer")}.`;
  });
  return {
    id: "latency",
    title: "Latency by order probability",
    finding: findings.join(" "),
    reading:
      "Further right, clients order more often. Lower is faster. The two plots of a row share their scale.",
    method: `${workloadClientCount} clients of bazaar shop look up a random item, order it with the given probability, and query their orders. The four markets take turns, after a warm-up that is not plotted.`,
    published:
      "The course's assignment asks for this experiment, and the Asterix design document describes it, with servers on AWS. None of the documents that we have gives its results.",
    figures,
  };
}
