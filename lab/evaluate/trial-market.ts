/** The markets on which the experiments run. Their items have so much stock that none sells out. */
import { Market, type MarketOptions } from "../harness/market.ts";

/** What an experiment needs besides its markets. */
export interface Trial {
  /** The short form, with few requests: it shows that everything works, but its figures are rough. */
  readonly quick: boolean;
  /** Aborted when the user stops the run. */
  readonly signal: AbortSignal;
}

const resource = "items";
const ampleStock = 50_000_000;

/** Half of the items belong to each of two topics, for searches. */
export function trialItems(count: number): readonly { readonly name: string; readonly topic: string }[] {
  return Array.from({ length: count }, (_, i) => ({
    name: `Item ${i + 1}`,
    topic: i % 2 === 0 ? "even" : "odd",
  }));
}

export function trialMarket(itemCount: number, options: MarketOptions = {}): MarketOptions {
  const items = trialItems(itemCount).map((item) => ({ ...item, priceMinor: 100, quantity: ampleStock }));
  return { definition: { name: "evaluation", resource, items }, ...options };
}

export const itemPath = (name: string): string => `/${resource}/${encodeURIComponent(name)}`;
export const topicPath = (topic: string): string => `/${resource}?topic=${encodeURIComponent(topic)}`;

/** Start these markets, use them, and stop them, whatever happens. */
export async function withMarkets<Result, Name extends string>(
  options: Readonly<Record<Name, MarketOptions>>,
  { quick, signal }: Trial,
  use: (markets: Readonly<Record<Name, Market>>) => Promise<Result>,
): Promise<Result> {
  const started: Market[] = [];
  try {
    const markets = {} as Record<Name, Market>;
    for (const name of Object.keys(options) as Name[]) {
      signal.throwIfAborted();
      markets[name] = await Market.start(options[name]);
      started.push(markets[name]);
    }
    // A transfer of leadership would disturb the figures. The figures of a quick run are rough anyway.
    if (!quick) for (const market of started) await market.awaitPreferredLeader();
    signal.throwIfAborted();
    return await use(markets);
  } finally {
    await Promise.all(started.map((market) => market.close()));
  }
}

/** The two markets that most experiments compare. Both run all the time, so that both have the same conditions. */
export type MarketPair = Readonly<Record<"cached" | "uncached", Market>>;
export const caches = ["cached", "uncached"] as const;
export const cacheLegend = {
  cached: { name: "cache on", tone: "first" },
  uncached: { name: "cache off", tone: "second" },
} as const;
