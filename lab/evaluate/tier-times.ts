/**
 * The tier experiment of `bazaar evaluate`: measures the time that sequential searches, look-ups and purchases spend in
 * the client, front-end, catalog and order replica, with and without a cache.
 */
import type { BarChart } from "./charts.ts";
import { formatNumber } from "./charts.ts";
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
import type { ReportSection, Table } from "./report.ts";
import {
  averageTimes,
  exactTierCells,
  type TierTimes,
  TimedClient,
  tierCells,
  tierNames,
  tiers,
} from "./timed-client.ts";

const requestCounts = { full: 1_000, quick: 50 } as const;
/**
 * The experiment switches between the cached and the uncached market after this many requests, so that slow periods of
 * the machine affect both.
 */
const requestsPerTurn = 50;

export const operations = ["search", "lookup", "buy"] as const;
export const operationNames = { search: "search", lookup: "look-up", buy: "buy" } as const;

type Operation = (typeof operations)[number];

export interface TierResult {
  readonly count: number;
  readonly times: Readonly<Record<keyof MarketPair, Readonly<Record<Operation, TierTimes>>>>;
}

const [item = { name: "", topic: "" }] = experimentItems(1);

const sendByOperation: Readonly<Record<Operation, (client: TimedClient) => ReturnType<TimedClient["send"]>>> =
  {
    search: (client) => client.send(topicPath(item.topic)),
    lookup: (client) => client.send(itemPath(item.name)),
    buy: (client) => client.send("/orders", { name: item.name, quantity: 1 }),
  };

export async function measureTiers(
  pair: MarketPair,
  { quick, signal }: EvaluationOptions,
): Promise<TierResult> {
  const count = quick ? requestCounts.quick : requestCounts.full;
  const clients = { cached: new TimedClient(pair.cached.url), uncached: new TimedClient(pair.uncached.url) };
  const measure = async (operation: Operation): Promise<Record<keyof MarketPair, TierTimes>> => {
    const samples = { cached: [] as TierTimes[], uncached: [] as TierTimes[] };
    while (samples.uncached.length < count) {
      for (const cache of cacheVariants) {
        for (let i = 0; i < requestsPerTurn; i++) {
          signal.throwIfAborted();
          samples[cache].push((await sendByOperation[operation](clients[cache])).times);
        }
      }
    }
    return { cached: averageTimes(samples.cached), uncached: averageTimes(samples.uncached) };
  };
  try {
    for (const operation of operations) {
      for (const cache of cacheVariants)
        for (let i = 0; i < requestsPerTurn; i++) await sendByOperation[operation](clients[cache]);
    }
    const search = await measure("search");
    const lookup = await measure("lookup");
    const buy = await measure("buy");
    const of = (cache: keyof MarketPair) => ({
      search: search[cache],
      lookup: lookup[cache],
      buy: buy[cache],
    });
    return { count, times: { cached: of("cached"), uncached: of("uncached") } };
  } finally {
    for (const cache of cacheVariants) clients[cache].close();
  }
}

const legend = cacheVariants.map((cache) => cacheLegend[cache]);

type TierTimesByCacheAndOperation = Readonly<
  Record<keyof MarketPair, Readonly<Record<Operation, TierTimes>>>
>;

export function tierCharts(system: string, times: TierTimesByCacheAndOperation): readonly BarChart[] {
  return operations.map((operation) => ({
    kind: "bars",
    title: `${system}: ${operationNames[operation]}`,
    unit: "ms",
    groups: tiers.map((tier) => ({
      label: tierNames[tier],
      bars: legend.map((entry, i) => ({
        ...entry,
        value: times[cacheVariants[i] ?? "cached"][operation][tier],
      })),
    })),
  }));
}

export function describeTiers({ count, times }: TierResult): ReportSection {
  const rowsOf = (
    system: string,
    all: TierTimesByCacheAndOperation,
    cells: (times: TierTimes) => Table["rows"][number],
  ) =>
    cacheVariants.flatMap((cache) =>
      operations.map((operation) => [
        `${system}, cache ${cache === "cached" ? "on" : "off"}: ${operationNames[operation]}`,
        ...cells(all[cache][operation]),
      ]),
    );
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
      {
        title: "Bazaar and the published system",
        legend,
        charts: [...tierCharts("Bazaar", times), ...tierCharts("Published", publishedPygmyTimes)],
        table: {
          caption: "Average time in milliseconds",
          columns: ["requests", ...tiers.map((tier) => tierNames[tier])],
          rows: [
            ...rowsOf("Bazaar", times, tierCells),
            ...rowsOf("Published", publishedPygmyTimes, exactTierCells),
          ],
        },
      },
    ],
  };
}
