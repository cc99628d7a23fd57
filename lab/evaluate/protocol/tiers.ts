/** Pygmy's measurements (sections 4.2 and 4.3 of its report), on its own protocol and on Bazaar. */

import { recordOf } from "../../shopper/tally.ts";
import { formatNumber, msBars } from "../charts.ts";
import { cacheVariants, type EvaluationOptions } from "../experiment-market.ts";
import { publishedPygmyTimes } from "../published.ts";
import type { ReportSection } from "../report.ts";
import { averageLast, operationNames, readKinds, type TierResult, tierFigure } from "../tier-times.ts";
import { averageTimes, openTimedClient, type TierTimes, type TimedClient } from "../timed-client.ts";
import { type ComparedMarkets, type System, systemName, systems } from "./systems.ts";

const paths = { search: "/search?topic=even", lookup: "/lookup?item=1", buy: "/buy?item=1" } as const;

export interface TierRun extends TierResult {
  readonly system: System;
  /** The client's time in milliseconds for the first read after a buy, with the cache. */
  readonly firstRead: Readonly<Record<(typeof readKinds)[number], number>>;
}

export async function compareTiers(
  markets: ComparedMarkets,
  { quick, signal }: EvaluationOptions,
): Promise<readonly TierRun[]> {
  const count = quick ? 30 : 1_000;
  const warmUpCount = count / 5;
  const samples = new Map<string, TierTimes[]>();
  const clients = systems.flatMap((system) =>
    cacheVariants.map((cache) => {
      const client = openTimedClient(markets[system][cache].url, signal, system === "protocol");
      return { system, cache, client };
    }),
  );
  const sample = async (series: string, client: TimedClient, path: string): Promise<void> => {
    const { times } = await client.send(path);
    samples.set(series, [...(samples.get(series) ?? []), times]);
  };
  // Buys come first: after a read, Bazaar's front-end holds a lease and gets invalidations even without a cache.
  for (const operation of ["buy", ...readKinds] as const) {
    for (let i = 0; i < warmUpCount + count; i++) {
      for (const { system, cache, client } of clients) {
        await sample(`${system} ${cache} ${operation}`, client, paths[operation]);
        if (operation !== "buy" || cache !== "cached") continue;
        const read = i % 2 === 0 ? "search" : "lookup";
        await sample(`${system} first ${read}`, client, paths[read]);
      }
    }
  }
  return systems.map((system) => {
    const of = (series: string): readonly TierTimes[] => samples.get(`${system} ${series}`) ?? [];
    const firstRead = recordOf(
      readKinds,
      (kind) => averageTimes(of(`first ${kind}`).slice(-count / 2)).client,
    );
    return { system, count, times: averageLast(count, (cache, kind) => of(`${cache} ${kind}`)), firstRead };
  });
}

export function describeTierRuns(runs: readonly TierRun[]): readonly ReportSection[] {
  const { buyWithInvalidation, buyWithoutInvalidation, firstRead } = publishedPygmyTimes;
  const results = [
    ...runs.map((run) => ({
      ...run,
      name: systemName(run.system, "pygmy"),
      buyWith: run.times.cached.buy,
      buyWithout: run.times.uncached.buy,
    })),
    {
      name: "Published",
      times: publishedPygmyTimes,
      firstRead,
      buyWith: buyWithInvalidation,
      buyWithout: buyWithoutInvalidation,
    },
  ];
  const ms = ({ client }: Pick<TierTimes, "client">): string => `${formatNumber(client)} ms`;
  const without = { name: "without an invalidation", tone: "first" } as const;
  const invalidated = { name: "with or after an invalidation", tone: "third" } as const;
  const costs = results.map(({ name, times, firstRead, buyWith, buyWithout }) => ({
    name,
    rows: [
      ["buy", buyWithout.client, buyWith.client] as const,
      ...readKinds.map((kind) => [operationNames[kind], times.cached[kind].client, firstRead[kind]] as const),
    ],
  }));
  return [
    {
      id: "tiers",
      title: "Time in each tier",
      finding: results
        .map(
          ({ name, times: { cached, uncached } }) =>
            `${name}: a look-up takes ${ms(cached.lookup)} with the cache and ${ms(uncached.lookup)} without it, and a buy ${ms(cached.buy)}.`,
        )
        .join(" "),
      reading:
        "A bar is the average time of one request, including the tiers behind. Each plot has a scale of its own. A dash means that the tier was never asked.",
      method: `After a warm-up, one client sends ${formatNumber(runs[0]?.count ?? 0)} sequential requests of each kind to each market, in turns, always for the same book. The tiers' times come from the header Server-Timing. Bazaar's times for a catalog and an order replica include the way there and back.`,
      published:
        "Tables 2 and 3 of Pygmy's report: 1,000 sequential requests of each kind, with the servers on three machines and the client on a fourth.",
      figures: [tierFigure("With and without the cache", results)],
    },
    {
      id: "coherence",
      title: "What cache consistency costs",
      finding: results
        .map(
          ({ name, buyWith, buyWithout, firstRead }) =>
            `${name}: a buy takes ${ms(buyWith)} with invalidations and ${ms(buyWithout)} without them, and the next search ${ms({ client: firstRead.search })}.`,
        )
        .join(" "),
      reading:
        "The difference between two bars is what an invalidation costs the buyer, or the next reader. Each plot has a scale of its own.",
      method:
        "The buys are those of the section above. Without a cache, no invalidations are sent. With it, each buy is followed by a search or a look-up, which is compared with a cached one.",
      published: "Table 4 and section 4.3 of Pygmy's report. The cached reads are those of table 3.",
      figures: [
        {
          title: "A buy, and the first read after it",
          legend: [without, invalidated],
          charts: costs.map(({ name, rows }) => msBars(name, [without, invalidated], rows)),
          table: {
            caption: "Average time that the client waited, in milliseconds",
            columns: ["requests", without.name, invalidated.name],
            rows: costs.flatMap(({ name, rows }) =>
              rows.map(([label, ...times]) => [`${name}: ${label}`, ...times]),
            ),
          },
        },
      ],
    },
  ];
}
