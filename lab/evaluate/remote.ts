/**
 * `evaluate --url`: runs the latency experiment against markets on other machines. A client cannot switch a market's
 * cache on or off, so a comparison needs two markets. Their replies reveal which of them has the cache.
 */
import { BazaarClient } from "../../src/client/client.ts";
import { ClientFailure } from "../../src/client/failure.ts";
import { CommandFailure, exitCodes, usageFailure } from "../../src/lib/command-line/command-failure.ts";
import { poll } from "../harness/wait.ts";
import { formatNumber } from "./charts.ts";
import { cacheLegend, type EvaluationOptions } from "./experiment-market.ts";
import {
  describeLatency,
  type LatencyMeasurement,
  type MeasuredMarket,
  measureMarketLatencies,
  plannedOrders,
} from "./latency.ts";
import { renderPage, sumField } from "./report.ts";
import { measureWithMetadata, quickRunNotice, type RunMetadata, runMetadataRows } from "./run-facts.ts";
import { workloadClientCount } from "./workload.ts";

/**
 * How many look-ups (each possibly followed by an order) every client makes for one point of a plot. If the stock is
 * small, the number is reduced, but not below `least`.
 */
const roundCounts = { full: 200, quick: 10, least: 5 } as const;
const itemsMax = 10;
/** The experiment uses only items with at least this many units in stock. */
const minItemStock = 20;
const deadlineMs = 10_000;
/** How long to wait for a first cache hit. A front-end bypasses its cache until it has obtained a lease. */
const cacheHitTimeoutMs = 5_000;

export interface RemoteEvaluationOptions extends EvaluationOptions {
  readonly urls: readonly string[];
  readonly token: string | undefined;
  /**
   * Called with a description of the orders that the run will place, so that the user can confirm. No order is placed
   * before it resolves.
   */
  announce(text: string): Promise<void>;
}

export interface RemoteEvaluation extends RunMetadata {
  readonly markets: readonly (Omit<MeasuredMarket, "client"> & {
    readonly url: string;
    readonly plannedOrders: number;
  })[];
  readonly latency: readonly LatencyMeasurement[];
}

interface RemoteMarket extends Omit<MeasuredMarket, "cache"> {
  readonly url: string;
  /** How many look-ups and orders each client can make per measurement before this market's stock runs too low. */
  readonly rounds: number;
}

/**
 * Validates a `--url`, and strips a trailing `/api`, because the client library appends `/api` itself. Under that path
 * a market always serves Bazaar's own API, even if it emulates a course system at `/`.
 */
function parseBaseUrl(address: string): string {
  const url = URL.parse(address);
  if (url === null || !/^https?:$/.test(url.protocol) || url.href !== url.origin + url.pathname) {
    throw usageFailure(
      "--url must be an address such as http://192.0.2.1:8000, without a password or a query.",
      "A key belongs in the environment variable BAZAAR_TOKEN.",
    );
  }
  return url.href.replace(/(\/api)?\/*$/, "");
}

/** Rethrows an error. An error of the client library becomes a command-line error with advice for the user. */
function rethrowWithAdvice(where: string, error: unknown): never {
  if (!(error instanceof ClientFailure)) throw error;
  if (error.code === "not-authorised") {
    throw usageFailure(
      `${where} refuses this caller: ${error.message.trim()}`,
      "Set BAZAAR_TOKEN to the market's token, or to a key with the scope `checkout`. If you measure two markets, both must accept it.",
    );
  }
  const advice =
    error.code === "bad-reply"
      ? "It must be a Bazaar market. `shop --dialect` measures other servers."
      : "Start the market with --host 0.0.0.0, and open its port in the firewall.";
  throw new CommandFailure(exitCodes.unreachable, `${where} cannot be measured: ${error.message}`, [advice]);
}

/**
 * Chooses the items to order from a remote market, and the largest number of iterations that buys at most half of each
 * item's stock. It changes nothing in the market.
 */
async function planRemoteWorkload(
  url: string,
  client: BazaarClient,
  roundsMax: number,
): Promise<RemoteMarket> {
  const stocked = (await client.items()).items
    .filter(({ quantity, uses }) => quantity >= minItemStock && uses === undefined)
    .sort((a, b) => b.quantity - a.quantity)
    .slice(0, itemsMax);
  // Check that the token is allowed to read orders, before any order is placed.
  await client.orderByNumber(0);
  const items = stocked.map(({ name }) => name);
  for (let rounds = roundsMax; rounds >= roundCounts.least && items.length > 0; rounds--) {
    const orders = Map.groupBy(plannedOrders(items, rounds), (item) => item);
    if (stocked.every(({ name, quantity }) => (orders.get(name)?.length ?? 0) <= quantity / 2))
      return { url, client, items, rounds };
  }
  throw usageFailure(
    `${url} has too little stock for the experiment, so no order was placed.`,
    "Give each item 200 units or more, or start a new market with --market examples/evaluation.json --access open.",
  );
}

async function usesCache({ client, items: [item = ""] }: RemoteMarket): Promise<boolean> {
  await client.item(item);
  return (await client.item(item)).facts.cache === "hit";
}

async function detectCachedMarket(
  markets: readonly RemoteMarket[],
): Promise<readonly (RemoteMarket & MeasuredMarket)[]> {
  const cached = new Set<RemoteMarket>();
  await poll(async () => {
    for (const market of markets) if (await usesCache(market)) cached.add(market);
    // A hit at one market says nothing about the other, which may be waiting for its lease.
    return cached.size === markets.length;
  }, cacheHitTimeoutMs);
  if (markets.length === 2 && cached.size !== 1) {
    throw usageFailure(
      `Both markets have their cache ${cached.size === 0 ? "off" : "on"}, but the experiment compares a market that caches with one that does not. No order was placed.`,
      "Start exactly one of them with `--cache off`, or give only one --url.",
    );
  }
  return markets.map((market) => ({ ...market, cache: cached.has(market) ? "cached" : "uncached" }));
}

async function announceAndMeasure(
  targets: readonly (RemoteMarket & MeasuredMarket)[],
  { announce, signal }: RemoteEvaluationOptions,
): Promise<Omit<RemoteEvaluation, keyof RunMetadata>> {
  const rounds = Math.min(...targets.map((target) => target.rounds));
  const markets = targets.map(({ url, cache, items }) => {
    return { url, cache, items, plannedOrders: plannedOrders(items, rounds).length };
  });
  const lines = markets.map(
    ({ url, cache, items, plannedOrders: count }) =>
      `  ${url} (${cacheLegend[cache].name}): ${formatNumber(count)} orders of one unit, for ${items.length} items`,
  );
  signal.throwIfAborted();
  await announce(["This places real orders, and does not cancel them:", ...lines].join("\n"));
  return { markets, latency: await measureMarketLatencies(targets, "remote", rounds, signal) };
}

export async function evaluateRemote(trial: RemoteEvaluationOptions): Promise<RemoteEvaluation> {
  const { urls, token, quick } = trial;
  if (urls.length > 2)
    throw usageFailure(
      "--url was given more than twice. Give it once to measure one market, or twice to compare a market that has a cache with one that has none.",
    );
  const options = { connections: workloadClientCount, deadlineMs, ...(token !== undefined && { token }) };
  const connections = urls.map((url) => ({
    url,
    client: new BazaarClient({ ...options, url: parseBaseUrl(url) }),
  }));
  const roundsMax = quick ? roundCounts.quick : roundCounts.full;
  try {
    return await measureWithMetadata(trial, async () => {
      const markets: RemoteMarket[] = [];
      for (const { url, client } of connections)
        markets.push(
          await planRemoteWorkload(url, client, roundsMax).catch((error: unknown) =>
            rethrowWithAdvice(url, error),
          ),
        );
      return await announceAndMeasure(await detectCachedMarket(markets), trial);
    });
  } catch (error) {
    return rethrowWithAdvice(urls.join(" or "), error);
  } finally {
    for (const { client } of connections) client.close();
  }
}

export function renderRemotePage(evaluation: RemoteEvaluation, version: string, command: string): string {
  const { markets, latency } = evaluation;
  const described = markets.map(({ url, cache, items, plannedOrders: planned }): [string, string] => {
    const orders = latency.flatMap((cell) => (cell.cache === cache && cell.requests.order) || []);
    const counts = `${formatNumber(sumField(orders, "count"))} orders measured, of ${formatNumber(planned)} with the warm-up`;
    return [`Market, ${cacheLegend[cache].name}`, `${url}: ${items.length} items, ${counts}`];
  });
  return renderPage({
    title: "Bazaar over a network",
    introduction: [
      "This page repeats the cloud experiment of the published systems. The machine and the version below are those of the clients.",
      ...(evaluation.quick ? [quickRunNotice] : []),
      ...(markets.length === 1
        ? ["To compare the cache on and off, give a second market with another --url."]
        : []),
    ],
    facts: [...runMetadataRows(evaluation, version, command), ...described],
    sections: [describeLatency(latency)],
  });
}
