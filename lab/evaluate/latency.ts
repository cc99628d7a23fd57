/**
 * The latency experiment of `bazaar evaluate`: measures look-ups, orders and order queries, with and without a cache,
 * for several probabilities that a look-up is followed by an order.
 */
import { BazaarClient } from "../../src/client/client.ts";
import { CommandFailure, exitCodes } from "../../src/lib/command-line/command-failure.ts";
import { formatNumber, type LineChart } from "./charts.ts";
import {
  cacheLegend,
  cacheVariants,
  type EvaluationOptions,
  experimentItems,
  type MarketPair,
} from "./experiment-market.ts";
import { publishedAsterixTimes } from "./published.ts";
import { type Figure, type ReportSection, sumField } from "./report.ts";
import {
  drawWorkload,
  type RequestKind,
  requestKinds,
  runWorkload,
  type WorkloadResult,
  workloadClientCount,
} from "./workload.ts";

export const orderProbabilities = [0, 0.2, 0.4, 0.6, 0.8] as const;
const warmUpOrderProbability = 0.5;
/** The network delay that the experiment injects in each direction, so that a round trip takes 20 ms. */
const oneWayDelayMs = 10;
export const requestKindLabels = { lookup: "look-up", order: "order", query: "order query" } as const;
/** How many look-ups (each possibly followed by an order) every client makes for one point of a plot. */
const roundCounts = { full: { loopback: 500, distant: 100 }, quick: { loopback: 10, distant: 3 } } as const;
const networkTitles = {
  loopback: "All processes on one machine",
  distant: "With 20 ms of network between the front-end and the other tiers",
  remote: "With the network between the clients and the market",
} as const;

type Network = keyof typeof networkTitles;

export interface LatencyMeasurement extends WorkloadResult {
  readonly network: Network;
  readonly cache: keyof MarketPair;
  readonly probability: number;
}

/** A market to measure. */
export interface MeasuredMarket {
  readonly cache: keyof MarketPair;
  readonly client: BazaarClient;
  readonly items: readonly string[];
}

/** Lists the item name of every order that `measureMarketLatencies` will place in one market, including the warm-up. */
export function plannedOrders(items: readonly string[], rounds: number): readonly string[] {
  return [warmUpOrderProbability, ...orderProbabilities]
    .flatMap((probability) => drawWorkload(items, probability, rounds).flat())
    .flatMap(({ item, orders }) => (orders ? [item] : []));
}

/**
 * Measures the latencies at each order probability, alternating between the markets. Stops after the first measurement
 * in which a client saw an error.
 */
export async function measureMarketLatencies(
  targets: readonly MeasuredMarket[],
  network: Network,
  rounds: number,
  signal: AbortSignal,
): Promise<readonly LatencyMeasurement[]> {
  const run = ({ client, items }: MeasuredMarket, probability: number): Promise<WorkloadResult> =>
    runWorkload(client, drawWorkload(items, probability, rounds), signal);
  for (const target of targets) {
    // Warm up, because the first requests of a process or a connection are slow.
    const {
      errors,
      mismatches,
      firstError = "an answer was wrong",
    } = await run(target, warmUpOrderProbability);
    if (errors + mismatches > 0)
      throw new CommandFailure(exitCodes.verification, `The warm-up failed: ${firstError}.`);
  }
  const cells: LatencyMeasurement[] = [];
  for (const probability of orderProbabilities) {
    for (const target of targets) {
      const result = await run(target, probability);
      cells.push({ network, cache: target.cache, probability, ...result });
      if (result.errors > 0) return cells;
    }
  }
  return cells;
}

export async function measureLatency(
  pair: MarketPair,
  { quick, signal }: EvaluationOptions,
): Promise<readonly LatencyMeasurement[]> {
  const rounds = quick ? roundCounts.quick : roundCounts.full;
  const items = experimentItems(10).map(({ name }) => name);
  const targets = cacheVariants.map((cache) => {
    const client = new BazaarClient({ url: pair[cache].url, connections: workloadClientCount });
    return { cache, items, client };
  });
  try {
    const near = await measureMarketLatencies(targets, "loopback", rounds.loopback, signal);
    for (const cache of cacheVariants)
      await pair[cache].ask({ verb: "slow", name: "frontends", delayMs: oneWayDelayMs, loss: 0 });
    const far = await measureMarketLatencies(targets, "distant", rounds.distant, signal);
    for (const cache of cacheVariants) await pair[cache].ask({ verb: "heal" });
    return [...near, ...far];
  } finally {
    for (const { client } of targets) client.close();
  }
}

export function latencyChart(title: string, series: LineChart["series"], yMax = 0): LineChart {
  const labels = { xTicks: "values", xLabel: "order probability", yLabel: "ms" } as const;
  return { kind: "lines", title, x: orderProbabilities, ...labels, yMax, series };
}

/** Builds the figure for the measurements of one network. */
function latencyFigure(cells: readonly LatencyMeasurement[], title: string): Figure {
  const byCache = [...Map.groupBy(cells, ({ cache }) => cache)];
  const charts = requestKinds.map((kind): LineChart => {
    const series = byCache.map(([cache, own]) => ({
      ...cacheLegend[cache],
      values: own.map(({ requests }) => requests[kind]?.meanMs),
    }));
    return latencyChart(requestKindLabels[kind], series);
  });
  const columns = [
    "order probability",
    ...requestKinds.map((kind) => `${requestKindLabels[kind]}, ms`),
    ...["look-ups", "cache hits", "orders", "errors", "wrong answers"],
  ];
  const rows = cells.map(({ probability, cache, requests, hits, errors, mismatches }) => [
    `${probability}, ${cacheLegend[cache].name}`,
    ...requestKinds.map((kind) => requests[kind]?.meanMs),
    ...[requests.lookup?.count ?? 0, hits, requests.order?.count ?? 0, errors, mismatches],
  ]);
  const legend = byCache.map(([cache]) => cacheLegend[cache]);
  return {
    title,
    legend,
    charts,
    table: { caption: `Average latency (${title.toLowerCase()})`, columns, rows },
  };
}

/** Summarises the measurements of one network in words. */
function summarizeLatencies(cells: readonly LatencyMeasurement[], title: string): string {
  const times = (kind: RequestKind, at: number): string =>
    cells
      .flatMap(({ probability, cache, requests: { [kind]: measured } }) =>
        probability === at && measured
          ? `${formatNumber(measured.meanMs)} ms with the ${cacheLegend[cache].name}`
          : [],
      )
      .join(" and ");
  const error = cells.at(-1)?.firstError;
  if (error !== undefined) return `${title}: the run ended early (${error}).`;
  return `${title}: if nobody orders, a look-up takes ${times("lookup", 0)}. In the same setup, if 80 % of look-ups lead to orders, an order takes ${times("order", 0.8)}.`;
}

const formatMsList = (values: readonly number[]): string => `${values.map(formatNumber).join(" and ")} ms`;

export function describeLatency(cells: readonly LatencyMeasurement[]): ReportSection {
  const byNetwork = [...Map.groupBy(cells, ({ network }) => networkTitles[network])];
  const findings = byNetwork.map(([title, own]) => summarizeLatencies(own, title));
  const network = cells.some((cell) => cell.network === "remote")
    ? "Each time includes a round trip over a connection that stays open."
    : `For the second row of plots, everything between the front-end and the tiers behind it is delayed by ${oneWayDelayMs} ms in each direction. The front-end claims the item ahead of each order, so an order does not wait for the cache to drop it. The connections of the clients are not delayed: evaluate --url measures over your own network.`;
  const { lookup, order, query } = publishedAsterixTimes;
  return {
    id: "latency",
    title: "Latency by order probability",
    finding: `${findings.join(" ")} Clients saw ${sumField(cells, "errors")} errors and ${sumField(cells, "mismatches")} wrong answers.`,
    reading:
      "Each plot shows one kind of request. Further right, clients order more often. Lower is faster. Each plot has a scale of its own. With probability 0 there are no orders, so their lines begin at 0.2.",
    method: `${workloadClientCount} clients run in parallel, after a warm-up that is not shown. Each looks up a random item, buys one unit of it with the given probability, and repeats this without a pause. In the end it queries all its orders and compares them with their confirmations. The figures are averages, as the client measured them. ${network}`,
    published: `The Asterix design document describes this experiment: the same probabilities, with and without the cache, the servers on AWS, and five clients on a local machine. Its results are in a document that we do not have. The output document has only the log of one client on the servers' machine: ${formatMsList(lookup)} for look-ups of two different stocks, of which the first also opened the connection, ${formatMsList(order)} for two orders, and ${formatMsList(query)} for two order queries.`,
    figures: byNetwork.map(([title, own]) => latencyFigure(own, title)),
  };
}
