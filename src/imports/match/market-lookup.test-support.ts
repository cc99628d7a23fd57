/** A lookup for tests, of a market whose items have no sources. */
import type { MarketLookup } from "./market-lookup.ts";

export const lookupWithoutSources = (items: MarketLookup["items"]): MarketLookup => ({
  items,
  sources: async () => [],
  sourcesWithAllVariants: async () => [],
});
