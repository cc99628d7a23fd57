/** A lookup for tests, of a market whose items have no sources. */
import type { MarketLookup } from "./candidate-items.ts";

export const lookupWithoutSources = (items: MarketLookup["items"]): MarketLookup => ({
  items,
  sources: async () => [],
  sourcesWithAllVariants: async () => [],
  async *itemEvents() {},
});
