/** Starts several hosts of one market on this machine, each with its own data directory and ports. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { Market, MarketOptions } from "../../lab/harness/market.ts";
import { startMarket } from "./market.test-support.ts";

export const readMarketSecret = ({ data }: Pick<Market, "data">): string =>
  readFileSync(join(data, "secret"), "utf8").trim();

/**
 * Creates a market by starting its first host, `a`, which runs the replica order-1. `url` is the external log's
 * address.
 */
export function startFirstHost(t: TestContext, url: string, options: MarketOptions = {}): Promise<Market> {
  const words = ["--log", url, "--host-name", "a", ...(options.words ?? [])];
  return startMarket(t, { orders: 1, catalogs: 0, ...options, words });
}

export function joinMarket(
  t: TestContext,
  name: string,
  url: string,
  secret: string,
  options: MarketOptions = {},
): Promise<Market> {
  return startMarket(t, {
    catalogs: 0,
    ...options,
    words: ["--join", url, "--host-name", name, ...(options.words ?? [])],
    environment: { ...options.environment, BAZAAR_SECRET: secret },
  });
}
