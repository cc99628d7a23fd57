/** Hosts of one market. They share this machine, so each has a data directory and ports of its own. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import type { Market, MarketOptions } from "../../lab/harness/market.ts";
import { startMarket } from "./market.test-support.ts";

export const secretOf = ({ data }: Pick<Market, "data">): string =>
  readFileSync(join(data, "secret"), "utf8").trim();

/** Starts the host `a`, with the replica order-1. */
export function firstHost(t: TestContext, url: string, options: MarketOptions = {}): Promise<Market> {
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
