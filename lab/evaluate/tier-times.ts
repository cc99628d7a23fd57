/**
 * The tier experiment of `bazaar evaluate`: measures the time that sequential searches, look-ups and purchases spend in
 * the client, front-end, catalog and order replica, with and without a cache.
 */

import { recordOf } from "../shopper/tally.ts";
import { type BarChart, formatNumber, type LegendEntry, msBars } from "./charts.ts";
import {
  cacheLegend,
  cacheVariants,
  type EvaluationOptions,
  experimentItems,
  itemPath,
  type MarketPair,
  topicPath,
} from "./experiment-market.ts";
import { publishedPygmyTimes } from "./published.ts";
import type { Figure, ReportSection } from "./report.ts";
import {
  averageTimes,
  exactTierCells,
  openTimedClient,
  type TierTimes,
  type TimedClient,
  tierCells,
  tierName,
  tiers,
} from "./timed-client.ts";

const requestCounts = { full: 1_000, quick: 50 } as const;
/**
 * The experiment switches between the cached and the uncached market after this many requests, so that slow periods of
 * the machine affect both.
 */
const requestsPerTurn = 50;

export const readKinds = ["search", "lookup"] as const;
const operations = [...readKinds, "buy"] as const;
export const operationNames = { search: "search", lookup: "look-up", buy: "buy" } as const;

type Operation = (typeof operations)[number];

export interface TierResult {
  readonly count: number;
  readonly times: Readonly<Record<keyof MarketPair, Readonly<Record<Operation, TierTimes>>>>;
}

const [item = { name: "", topic: "" }] = experimentItems(1);

export const tierRequests: Readonly<Record<Operation, Parameters<TimedClient["send"]>>> = {
  search: [topicPath(item.topic)],
  lookup: [itemPath(item.name)],
  buy: ["/orders", { name: item.name, quantity: 1 }],
};

export async function measureTiers(
  pair: MarketPair,
  { quick, signal }: EvaluationOptions,
): Promise<TierResult> {
  const count = quick ? requestCounts.quick : requestCounts.full;
  const clients = recordOf(cacheVariants, (cache) => openTimedClient(pair[cache].url, signal));
  const samples = recordOf(cacheVariants, () => recordOf(operations, (): TierTimes[] => []));
  const takeTurn = async (operation: Operation): Promise<void> => {
    for (const cache of cacheVariants)
      for (let i = 0; i < requestsPerTurn; i++)
        samples[cache][operation].push((await clients[cache].send(...tierRequests[operation])).times);
  };
  // The first turn of each operation is the warm-up.
  for (const operation of operations) await takeTurn(operation);
  for (const operation of operations)
    for (let sent = 0; sent < count; sent += requestsPerTurn) await takeTurn(operation);
  return { count, times: averageLast(count, (cache, operation) => samples[cache][operation]) };
}

/** Averages the last `count` samples of each series. */
export function averageLast(
  count: number,
  samplesOf: (cache: keyof MarketPair, operation: Operation) => readonly TierTimes[],
): TierResult["times"] {
  return recordOf(cacheVariants, (cache) =>
    recordOf(operations, (operation) => averageTimes(samplesOf(cache, operation).slice(-count))),
  );
}

/** Shows the times of several systems, with and without the cache. */
export function tierFigure(
  title: string,
  systems: readonly { name: string; times: TierResult["times"]; cells?: typeof exactTierCells }[],
): Figure {
  const legend = Object.values(cacheLegend);
  const charts = systems.flatMap(({ name, times: { cached, uncached } }) =>
    operations.map((kind) =>
      tierBars(`${name}: ${operationNames[kind]}`, legend, cached[kind], uncached[kind]),
    ),
  );
  const rows = systems.flatMap(({ name, times, cells = tierCells }) =>
    cacheVariants.flatMap((cache) =>
      operations.map((kind) => [
        `${name}, ${cacheLegend[cache].name}: ${operationNames[kind]}`,
        ...cells(times[cache][kind]),
      ]),
    ),
  );
  const columns = ["requests", ...tiers.map(tierName)];
  return { title, legend, charts, table: { caption: "Average time in milliseconds", columns, rows } };
}

export const tierBars = (title: string, legend: readonly LegendEntry[], ...times: TierTimes[]): BarChart =>
  msBars(
    title,
    legend,
    tiers.map((tier) => [tierName(tier), ...times.map((one) => one[tier])]),
  );

export function describeTiers({ count, times }: TierResult): ReportSection {
  const client = (cache: keyof MarketPair, operation: Operation): string =>
    formatNumber(times[cache][operation].client);
  return {
    id: "tiers",
    title: "Time in each tier",
    finding: `A client waits ${client("cached", "lookup")} ms for a look-up with the cache and ${client("uncached", "lookup")} ms without it, and ${client("cached", "buy")} ms for a buy. Pygmy's authors measured ${formatNumber(publishedPygmyTimes.cached.lookup.client)}, ${formatNumber(publishedPygmyTimes.uncached.lookup.client)} and ${formatNumber(publishedPygmyTimes.cached.buy.client)} ms.`,
    reading:
      "A bar is the average time of one request. Compare bars within one plot, because each plot has a scale of its own. The time of the front-end includes the times of the tiers behind it, and that of the client includes everything. A dash means that the tier was never asked.",
    method: `One client sends ${formatNumber(count)} requests of each kind, one after the other, over one connection that stays open, always for the same item. Client: from before the request is sent until the whole reply has been read. Front-end: from the request's arrival until the reply is ready to be sent. Order and catalog: from the moment when the front-end asks that tier until it has the answer, so the way there and back is included. The front-end reports its times in the header Server-Timing of each reply. A request that does not reach a tier counts there as 0. Without a cache, each read asks a catalog, as a miss does. A buy never asks a catalog: the order replicas reduce the stock themselves, and two of three have the order on disk before the client gets its answer.`,
    published:
      "The Pygmy system (tables 2 and 3 of its report): 1,000 sequential requests of each kind. Its five servers ran on three machines of a laboratory, and its client on a fourth. Its catalog time leaves out the way there and back, but for a buy it includes the calls that invalidate the cache. A buy there asked the catalog twice: for the stock, and to change it.",
    figures: [
      tierFigure("Bazaar and the published system", [
        { name: "Bazaar", times },
        { name: "Published", times: publishedPygmyTimes, cells: exactTierCells },
      ]),
    ],
  };
}
