/**
 * Measures the latency that cache coherence adds to a purchase, and to the first read after the purchase has
 * invalidated the item.
 */
import { assert } from "../../src/lib/assert.ts";
import { recordOf } from "../shopper/tally.ts";
import { type BarChart, formatNumber, msBars } from "./charts.ts";
import { cacheVariants, type EvaluationOptions, type MarketPair } from "./experiment-market.ts";
import { publishedPygmyTimes } from "./published.ts";
import type { ReportSection, Table } from "./report.ts";
import { operationNames, readKinds, tierBars, tierRequests } from "./tier-times.ts";
import {
  averageTimes,
  exactTierCells,
  openTimedClient,
  type TierTimes,
  type TimedReply,
  tierCells,
  tierName,
  tiers,
} from "./timed-client.ts";

const buyCounts = { full: 1_000, quick: 20 } as const;
const buysBeforeSwitchingMarket = 20;

type ReadTimes = Readonly<Record<(typeof readKinds)[number], number | undefined>>;

export interface CoherenceResult {
  readonly buys: number;
  readonly buy: Readonly<Record<keyof MarketPair, TierTimes>>;
  /**
   * The client's latency for a read that was answered from the cache. `firstRead` is that of the first read after a
   * purchase.
   */
  readonly hit: ReadTimes;
  readonly firstRead: ReadTimes;
  /** The percentage of first reads after a purchase that the cache answered. */
  readonly firstReadHits: ReadTimes;
}

const mean = (values: readonly number[]): number | undefined =>
  values.length === 0 ? undefined : values.reduce((sum, value) => sum + value, 0) / values.length;

/**
 * The URL for a read from the uncached market. With `consistency=stale`, its front-end takes no cache lease, so the
 * measurement includes no invalidations.
 */
const stalePath = (path: string): string => `${path}${path.includes("?") ? "&" : "?"}consistency=stale`;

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
  const clients = recordOf(cacheVariants, (cache) => openTimedClient(pair[cache].url, signal));
  const buys = recordOf(cacheVariants, (): TierTimes[] => []);
  const reads = recordOf(readKinds, (): { first: TimedReply; second: TimedReply }[] => []);
  while (buys.uncached.length < count) {
    for (const cache of cacheVariants) {
      const client = clients[cache];
      for (let i = 0; i < buysBeforeSwitchingMarket; i++) {
        const kind = readKinds[i % readKinds.length] ?? "lookup";
        const path = cache === "cached" ? tierRequests[kind][0] : stalePath(tierRequests[kind][0]);
        const first = await client.send(path);
        // The first read has filled the cache, so this one measures a hit, and the next purchase has an entry to
        // invalidate.
        const second = await client.send(path);
        // Skip the first iteration: the experiment has just switched markets, so this read does not directly follow a
        // purchase.
        if (cache === "cached" && i > 0) reads[kind].push({ first, second });
        buys[cache].push((await client.send(...tierRequests.buy)).times);
      }
    }
  }
  const meanOf = (value: (read: (typeof reads.search)[number]) => number | []): ReadTimes =>
    recordOf(readKinds, (kind) => mean(reads[kind].flatMap(value)));
  return {
    buys: buys.cached.length,
    buy: recordOf(cacheVariants, (cache) => averageTimes(buys[cache])),
    hit: meanOf(({ second }) => (second.cache === "hit" ? second.times.client : [])),
    firstRead: meanOf(({ first }) => first.times.client),
    firstReadHits: meanOf(({ first }) => (first.cache === "hit" ? 100 : 0)),
  };
}

const buyLegend = [
  { name: "with coherent caches", tone: "first" },
  { name: "without", tone: "second" },
] as const;
const readLegend = [
  { name: "from the cache", tone: "first" },
  { name: "first read after a buy", tone: "third" },
] as const;

function readChart(title: string, hit: ReadTimes, firstRead: ReadTimes): BarChart {
  const rows = readKinds.map((kind) => [operationNames[kind], hit[kind], firstRead[kind]] as const);
  return msBars(title, readLegend, rows);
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
  const publishedHit = recordOf(readKinds, (kind) => publishedPygmyTimes.cached[kind].client);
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
        legend: buyLegend,
        charts: [
          tierBars("Bazaar", buyLegend, buy.cached, buy.uncached),
          tierBars("Published", buyLegend, buyWithInvalidation, buyWithoutInvalidation),
        ],
        table: {
          caption: "Average time of a buy",
          columns: ["buys", ...tiers.map(tierName)],
          rows: [
            ...buyRows("Bazaar", tierCells, buy.cached, buy.uncached),
            ...buyRows("Published", exactTierCells, buyWithInvalidation, buyWithoutInvalidation),
          ],
        },
      },
      {
        title: "The first read after a buy",
        legend: readLegend,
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
            ["Published: from the cache", ...Object.values(publishedHit).map(String)],
            [
              "Published: first read after a buy",
              ...Object.values(publishedPygmyTimes.firstRead).map(String),
            ],
          ],
        },
      },
    ],
  };
}
