/** Measures the cache's hit rate for different cache sizes. */

import { createRandomChoices } from "../shopper/choices.ts";
import { defaultShopOptions } from "../shopper/options.ts";
import { formatNumber, type LineSeries } from "./charts.ts";
import {
  type EvaluationOptions,
  experimentItems,
  experimentMarketOptions,
  itemPath,
  withMarkets,
} from "./experiment-market.ts";
import type { ReportSection } from "./report.ts";
import { openTimedClient, type TimedClient } from "./timed-client.ts";

/** How many different items clients ask for. */
const itemCount = 100;

const experimentSizes = {
  full: { sizes: [5, 10, 20, 35, 50, 75, 100], lookUps: 1_000 },
  quick: { sizes: [10, 50], lookUps: 100 },
} as const;

/** The probability that a look-up is followed by an order of the same item, in the run with orders. */
const orderProbability = 0.2;

const workloadKinds = ["popular", "uniform", "ordering"] as const;
const workloadLabels = {
  popular: "some items are popular",
  uniform: "all items alike",
  ordering: "all items alike, with orders",
} as const;

type WorkloadKind = (typeof workloadKinds)[number];

export type CacheSizeResult = Awaited<ReturnType<typeof measureCacheSizes>>;

async function measureHitRate(load: WorkloadKind, client: TimedClient, lookUps: number): Promise<number> {
  const items = load === "popular" ? "zipf" : "uniform";
  const limits = { oneSide: () => undefined, quantityMax: 1 };
  const names = experimentItems(itemCount).map(({ name }) => name);
  const choices = createRandomChoices({ ...defaultShopOptions, items }, 0, names, limits);
  let hits = 0;
  // Fill the cache, with the most popular items last.
  for (const name of names.toReversed()) await client.send(itemPath(name));
  for (let i = 0; i < lookUps; i++) {
    const name = choices.item();
    const { cache } = await client.send(itemPath(name));
    if (cache === "hit") hits++;
    if (load === "ordering" && choices.chance(orderProbability)) {
      await client.send("/orders", { name, quantity: 1 });
    }
  }
  return hits / lookUps;
}

/**
 * Measures the hit rates, starting a new market for each cache size. A standalone market is enough, because only the
 * front-end's cache matters.
 */
export async function measureCacheSizes(trial: EvaluationOptions) {
  const { quick, signal } = trial;
  const { sizes, lookUps } = quick ? experimentSizes.quick : experimentSizes.full;
  /** For each cache size and workload, the fraction of look-ups (0 to 1) that the cache answered. */
  const rows = [];
  for (const size of sizes) {
    const small = experimentMarketOptions(itemCount, { cache: size, words: ["--standalone"] });
    const rates = await withMarkets({ small }, trial, async (markets) => {
      const client = openTimedClient(markets.small.url, signal);
      const popular = await measureHitRate("popular", client, lookUps);
      const uniform = await measureHitRate("uniform", client, lookUps);
      return { popular, uniform, ordering: await measureHitRate("ordering", client, lookUps) };
    });
    rows.push({ size, hitRate: rates });
  }
  return { lookUps, rows };
}

const toPercent = (share: number): number => share * 100;

export function describeCacheSizes({ lookUps, rows }: CacheSizeResult): ReportSection {
  const tones = { popular: "first", uniform: "second", ordering: "third" } as const;
  const measured = workloadKinds.map((load): LineSeries => {
    const values = rows.map(({ hitRate }) => toPercent(hitRate[load]));
    return { name: workloadLabels[load], tone: tones[load], values };
  });
  const expected: LineSeries = {
    name: "expected for all items alike",
    tone: "reference",
    values: rows.map(({ size }) => Math.min(100, (size / itemCount) * 100)),
  };
  const series = [expected, ...measured];
  const half = rows.find(({ size }) => size * 2 >= itemCount);
  return {
    id: "cache-size",
    title: "Hit rate by cache size",
    finding:
      half === undefined
        ? "Not measured."
        : `A cache for ${half.size} of ${itemCount} items answers ${formatNumber(toPercent(half.hitRate.uniform))} % of the look-ups if clients ask for all items alike, and ${formatNumber(toPercent(half.hitRate.popular))} % if some items are popular.`,
    reading:
      "Further right, the cache has room for more items. Higher is better: more look-ups are answered by the front-end alone. The dashed line is what arithmetic predicts for clients that ask for all items alike: half of the items, half of the look-ups.",
    method: `One client looks up ${itemCount} items in random order, ${formatNumber(lookUps)} times for each point, after the cache has been filled. The front-end says in each reply whether it came from the cache (X-Cache). With popular items, the second is asked for half as often as the first, the third a third as often, and so on. With orders, one look-up in five is followed by an order of the same item. The cache drops the item and receives its new stock from the leader.`,
    published:
      "None of the four systems measured this. The course's assignment asks for a cache that is smaller than the catalog, and the toy store's cache replaces the least recently used item.",
    figures: [
      {
        title: `Share of look-ups that the cache answered`,
        legend: series.map(({ name, tone }) => ({ name, tone })),
        charts: [
          {
            kind: "lines",
            title: `Hit rate, ${itemCount} items`,
            x: rows.map(({ size }) => size),
            xTicks: "scale",
            xLabel: "size of the cache, in items",
            yLabel: "% of look-ups",
            series,
          },
        ],
        table: {
          caption: "Share of look-ups that the cache answered, in percent",
          columns: ["size of the cache", ...series.map(({ name }) => name)],
          rows: rows.map(({ size }, i) => [String(size), ...series.map(({ values }) => values[i])]),
        },
      },
    ],
  };
}
