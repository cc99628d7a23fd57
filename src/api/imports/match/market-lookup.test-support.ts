/** A lookup for tests, of a market that stores no sources. */
import type { MarketLookup } from "./market-lookup.ts";

export const lookupWithoutSources = (items: MarketLookup["items"]): MarketLookup => ({
  items,
  storesSources: false,
  allowsCorrections: false,
  sources: async () => [],
  sourcesWithAllVariants: async () => [],
});
