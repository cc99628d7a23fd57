/** The markets on which the experiments run. Their items have so much stock that none sells out. */
import { Market, type MarketOptions } from "../harness/market.ts";

/** The options that all experiments of one `bazaar evaluate` run share. */
export interface EvaluationOptions {
  /**
   * Whether `--quick` was given. The run then sends few requests: it shows that everything works, but its figures are
   * rough.
   */
  readonly quick: boolean;
  /** Aborted when the user stops the run. */
  readonly signal: AbortSignal;
}

const resource = "items";
export const ampleStock = 50_000_000;

/**
 * Generates the names and topics of the experiments' items. The items alternate between two topics, so that a search
 * finds half of them.
 */
export function experimentItems(count: number): readonly { readonly name: string; readonly topic: string }[] {
  return Array.from({ length: count }, (_, i) => ({
    name: `Item ${i + 1}`,
    topic: i % 2 === 0 ? "even" : "odd",
  }));
}

export function experimentMarketOptions(itemCount: number, options: MarketOptions = {}): MarketOptions {
  const items = experimentItems(itemCount).map((item) => ({
    ...item,
    priceMinor: 100,
    quantity: ampleStock,
  }));
  return { definition: { name: "evaluation", resource, items }, ...options };
}

export const itemPath = (name: string): string => `/${resource}/${encodeURIComponent(name)}`;
export const topicPath = (topic: string): string => `/${resource}?topic=${encodeURIComponent(topic)}`;

/**
 * Starts a market for each entry of `options`, passes them to `use`, and stops them afterwards, even if `use` throws.
 */
export async function withMarkets<Result, Name extends string>(
  options: Readonly<Record<Name, MarketOptions>>,
  { quick, signal }: EvaluationOptions,
  use: (markets: Readonly<Record<Name, Market>>) => Promise<Result>,
): Promise<Result> {
  const markets = {} as Record<Name, Market>;
  try {
    for (const name of Object.keys(options) as Name[]) {
      signal.throwIfAborted();
      markets[name] = await Market.start(options[name]);
    }
    // Wait for the initial transfer of leadership, which would disturb the measurements. A quick run skips this, since
    // its figures are rough anyway.
    if (!quick) for (const market of Object.values<Market>(markets)) await market.awaitPreferredLeader();
    signal.throwIfAborted();
    return await use(markets);
  } finally {
    await Promise.all(Object.values<Market>(markets).map((market) => market.close()));
  }
}

/**
 * The market with a cache and the one without, which most experiments compare. Both run throughout, so that they share
 * the same machine load.
 */
export type MarketPair = Readonly<Record<"cached" | "uncached", Market>>;
export const cacheVariants = ["cached", "uncached"] as const;
export const cacheLegend = {
  cached: { name: "cache on", tone: "first" },
  uncached: { name: "cache off", tone: "second" },
} as const;
