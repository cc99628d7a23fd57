/**
 * Measures the latency that cache coherence adds to a purchase, and to the first read after the purchase has
 * invalidated the item.
 */
import { assert } from "../../src/lib/assert.ts";
import type { BarChart } from "./charts.ts";
import { formatNumber } from "./charts.ts";
import {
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

const buyCounts = { full: 1_000, quick: 20 } as const;
const buysBeforeSwitchingMarket = 20;
const readKinds = ["search", "lookup"] as const;

export interface CoherenceResult {
  readonly buys: number;
  readonly buy: Readonly<Record<keyof MarketPair, TierTimes>>;
  /**
   * The client's latency for a read that was answered from the cache. `firstRead` is that of the first read after a
   * purchase.
   */
  readonly hit: Readonly<Record<(typeof readKinds)[number], number | undefined>>;
  readonly firstRead: Readonly<Record<(typeof readKinds)[number], number | undefined>>;
  /** The percentage of first reads after a purchase that the cache answered. */
  readonly firstReadHits: Readonly<Record<(typeof readKinds)[number], number | undefined>>;
}

const mean = (values: readonly number[]): number | undefined =>
  values.length === 0 ? undefined : values.reduce((sum, value) => sum + value, 0) / values.length;

const [item = { name: "", topic: "" }] = experimentItems(1);
const readPaths = { search: topicPath(item.topic), lookup: itemPath(item.name) } as const;

/**
 * The URLs for reads from the uncached market. With `consistency=stale`, its front-end takes no cache lease, so the
 * measurement includes no invalidations.
 */
const staleReadPaths = {
  search: `${readPaths.search}&consistency=stale`,
  lookup: `${readPaths.lookup}?consistency=stale`,
} as const;

/**
 * Measures how much latency cache invalidation adds to a purchase and to the next read. `pair` is one market with a
 * cache and one without. The latter must not have served a read yet, or its front-end would hold a lease and receive
 * invalidations.
 */
export async function measureCoherence(pair: MarketPair, trial: EvaluationOptions): Promise<CoherenceResult> {
  // Warm up, because the first requests of a process are slow.
  if (!trial.quick) await buyAndRead(pair, trial);
  const result = await buyAndRead(pair, trial);
  const metrics = await (await fetch(`${pair.uncached.url}/metrics`)).text();
  assert(/^bazaar_lease_held\S* 0$/m.test(metrics), "the market without a cache gets no invalidations");
  return result;
}

async function buyAndRead(pair: MarketPair, { quick, signal }: EvaluationOptions): Promise<CoherenceResult> {
  const count = quick ? buyCounts.quick : buyCounts.full;
  const clients = { cached: new TimedClient(pair.cached.url), uncached: new TimedClient(pair.uncached.url) };
  const buys = { cached: [] as TierTimes[], uncached: [] as TierTimes[] };
  const hits = { search: [] as number[], lookup: [] as number[] };
  const firstReads = { search: [] as number[], lookup: [] as number[] };
  const firstReadHits = { search: [] as number[], lookup: [] as number[] };
  try {
    while (buys.uncached.length < count) {
      for (const cache of cacheVariants) {
        const client = clients[cache];
        for (let i = 0; i < buysBeforeSwitchingMarket; i++) {
          signal.throwIfAborted();
          const kind = readKinds[i % readKinds.length] ?? "lookup";
          const path = (cache === "cached" ? readPaths : staleReadPaths)[kind];
          const first = await client.send(path);
          // The first read has filled the cache, so this one measures a hit, and the next purchase has an entry to
          // invalidate.
          const second = await client.send(path);
          // Skip the first iteration: the experiment has just switched markets, so this read does not directly follow a
          // purchase.
          if (cache === "cached" && i > 0) {
            firstReads[kind].push(first.times.client);
            firstReadHits[kind].push(first.cache === "hit" ? 100 : 0);
            if (second.cache === "hit") hits[kind].push(second.times.client);
          }
          buys[cache].push((await client.send("/orders", { name: item.name, quantity: 1 })).times);
        }
      }
    }
  } finally {
    for (const cache of cacheVariants) clients[cache].close();
  }
  const of = (times: Record<(typeof readKinds)[number], readonly number[]>) => ({
    search: mean(times.search),
    lookup: mean(times.lookup),
  });
  return {
    buys: buys.cached.length,
    buy: { cached: averageTimes(buys.cached), uncached: averageTimes(buys.uncached) },
    hit: of(hits),
    firstRead: of(firstReads),
    firstReadHits: of(firstReadHits),
  };
}

const cachedLegend = { name: "with coherent caches", tone: "first" } as const;
const uncachedLegend = { name: "without", tone: "second" } as const;
const hitLegend = { name: "from the cache", tone: "first" } as const;
const afterBuyLegend = { name: "first read after a buy", tone: "third" } as const;

function buyChart(title: string, cached: TierTimes, uncached: TierTimes): BarChart {
  const groups = tiers.map((tier) => ({
    label: tierNames[tier],
    bars: [
      { ...cachedLegend, value: cached[tier] },
      { ...uncachedLegend, value: uncached[tier] },
    ],
  }));
  return { kind: "bars", title, unit: "ms", groups };
}

type ReadTimes = CoherenceResult["hit"];

function readChart(title: string, hit: ReadTimes, firstRead: ReadTimes): BarChart {
  const groups = readKinds.map((kind) => ({
    label: kind === "lookup" ? "look-up" : kind,
    bars: [
      { ...hitLegend, value: hit[kind] },
      { ...afterBuyLegend, value: firstRead[kind] },
    ],
  }));
  return { kind: "bars", title, unit: "ms", groups };
}

/**
 * How much slower, in percent, a purchase is in one tier (client, front-end, catalog or replica) with caches than
 * without.
 */
function cacheOverheadPercent(
  cached: TierTimes,
  uncached: TierTimes,
  tier: (typeof tiers)[number],
): number | undefined {
  const [on, off] = [cached[tier], uncached[tier]];
  return on === undefined || off === undefined ? undefined : (on / off - 1) * 100;
}

export function describeCoherence({
  buys,
  buy,
  hit,
  firstRead,
  firstReadHits,
}: CoherenceResult): ReportSection {
  const { buyWithInvalidation, buyWithoutInvalidation } = publishedPygmyTimes;
  const publishedHit = {
    search: publishedPygmyTimes.cached.search.client,
    lookup: publishedPygmyTimes.cached.lookup.client,
  };
  const percent = (cached: TierTimes, uncached: TierTimes): string =>
    `${formatNumber(cacheOverheadPercent(cached, uncached, "client") ?? 0)} %`;
  const change = percent(buy.cached, buy.uncached);
  const result =
    buy.cached.client > buy.uncached.client
      ? `took ${change} longer with a cache to invalidate than without one`
      : `took no longer with a cache to invalidate than without one (${change})`;
  const ms = (time: number | undefined): string => (time === undefined ? "–" : `${formatNumber(time)} ms`);
  const buyRows = (
    system: string,
    cells: (times: TierTimes) => Table["rows"][number],
    cached: TierTimes,
    uncached: TierTimes,
  ) => [
    [`${system}: with coherent caches, ms`, ...cells(cached)],
    [`${system}: without, ms`, ...cells(uncached)],
    [`${system}: difference, %`, ...tiers.map((tier) => cacheOverheadPercent(cached, uncached, tier))],
  ];
  return {
    id: "coherence",
    title: "What coherent caches cost",
    finding: `A purchase ${result}. In Pygmy's report, it took ${percent(buyWithInvalidation, buyWithoutInvalidation)} longer. The first search after a buy took ${ms(firstRead.search)}, and a cached one ${ms(hit.search)}. Pygmy's authors measured ${ms(publishedPygmyTimes.firstRead.search)} and ${ms(publishedHit.search)}.`,
    reading:
      "In the first plots, compare the two bars of each tier: the difference is what it costs to keep the caches correct. The other plots show what a reader pays who comes right after a buy. Each plot has a scale of its own.",
    method: `${formatNumber(buys)} buys of one item in each of two markets, one with a cache and one without, in turns of ${buysBeforeSwitchingMarket}. Before each buy the item is read, so that it is in the cache and has to be removed. Bazaar confirms a buy only after every cache has dropped the item, so that no later read is stale. Right after that, the leader sends the new stock of the item to the caches, so the next look-up is often answered by the cache again; a search has to ask a catalog. The tiers are measured as in the section above.`,
    published:
      "The Pygmy system (table 4 and section 4.3 of its report): 1,000 sequential buys with and without the calls that invalidate the cache, and the first read after one, which was always a miss. Bazaar cannot switch invalidations off while it has a cache, so here the cache itself is off, and that market is read without a lease. The times from the cache are those of table 3. Section 4.3 also gives 48.2 ms for a look-up, which seems to mean a buy.",
    figures: [
      {
        title: "A buy",
        legend: [cachedLegend, uncachedLegend],
        charts: [
          buyChart("Bazaar", buy.cached, buy.uncached),
          buyChart("Published", buyWithInvalidation, buyWithoutInvalidation),
        ],
        table: {
          caption: "Average time of a buy",
          columns: ["buys", ...tiers.map((tier) => tierNames[tier])],
          rows: [
            ...buyRows("Bazaar", tierCells, buy.cached, buy.uncached),
            ...buyRows("Published", exactTierCells, buyWithInvalidation, buyWithoutInvalidation),
          ],
        },
      },
      {
        title: "The first read after a buy",
        legend: [hitLegend, afterBuyLegend],
        charts: [
          readChart("Bazaar", hit, firstRead),
          readChart("Published", publishedHit, publishedPygmyTimes.firstRead),
        ],
        table: {
          caption: "Average time that the client waited, in milliseconds",
          columns: ["reads", "search", "look-up"],
          rows: [
            ["Bazaar: from the cache", hit.search, hit.lookup],
            ["Bazaar: first read after a buy", firstRead.search, firstRead.lookup],
            ["Bazaar: cache hits among those, %", firstReadHits.search, firstReadHits.lookup],
            ["Published: from the cache", `${publishedHit.search}`, `${publishedHit.lookup}`],
            [
              "Published: first read after a buy",
              `${publishedPygmyTimes.firstRead.search}`,
              `${publishedPygmyTimes.firstRead.lookup}`,
            ],
          ],
        },
      },
    ],
  };
}
