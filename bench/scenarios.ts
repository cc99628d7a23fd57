/** Defines every system and workload that `npm run bench` can measure. */

import { resolve } from "node:path";
import type { MarketOptions } from "../lab/harness/market.ts";
import { cacheLimits } from "../src/api/http/request/limits.ts";
import { type EngineServers, startEtcd, startPostgres } from "../test/proof/engine-log.ts";
import { bazaarWithSale, measureBarePolls, measurePolls } from "./queue-load.ts";
import {
  type BenchmarkSystem,
  baselineWithApiKey,
  bazaarSystem,
  bazaarWithApiKeys,
  bazaarWithExternalLog,
  bazaarWithTraces,
  forkedSystem,
  prefilledBazaar,
} from "./servers.ts";
import { hotItemHoldLoad, shopOrderLoad, shopReadLoad } from "./shop-load.ts";
import { buildBatchRequests, shopItemCount } from "./workload.ts";
import {
  closedLoop,
  measureIdle,
  reportStartupTime,
  type Workload,
  waitForPreferredLeader,
  waitForWarmUp,
  withNetworkDelay,
} from "./works.ts";

/**
 * Systems that take turns running the same workloads. All start and warm up once. Then each workload has its rounds.
 */
export interface BenchmarkGroup {
  readonly name: string;
  readonly title: string;
  /** The systems to measure. Neighbours are measured closest in time. The group's table compares all with the first. */
  readonly systems: readonly BenchmarkSystem[];
  /** The share of `--rounds` that the group runs; by default all. */
  readonly roundsShare?: number;
  /**
   * For measurements of a fresh system: the maximum number of rounds. In each, every system starts anew, and runs all
   * workloads in list order while no other system runs.
   */
  readonly restarts?: number;
  readonly works: readonly Workload[];
}

const defaultBazaar = bazaarSystem("Bazaar, 3 copies");
const bareServer = forkedSystem("bare node:http, no disk", "./bare-server.ts");

const warmUpWorkload = (times: number, measure: Workload["measure"]): Workload => {
  return { name: "warm-up", title: "", isWarmUp: true, times, measure };
};

const startupWorkload: Workload = {
  name: "start",
  title: "start until ready",
  isDuration: true,
  sinceStart: true,
  measure: reportStartupTime,
};

const batchWorkload = (name: string, size: number, items: string): Workload => {
  const title = `orders in batches of ${size.toLocaleString("en-US")}, ${items}, 4 connections`;
  const measure = closedLoop({
    requests: buildBatchRequests(size),
    connections: 4,
    operationsPerRequest: size,
  });
  return { name, title, measure };
};

const prefilledSystem = (items: number, count: number): BenchmarkSystem => {
  const of = (n: number): string => n.toLocaleString("en-US");
  return prefilledBazaar(`${of(items)} items, ${of(count)} orders`, { items, orders: count });
};

const shopFlags = ["--items", `${shopItemCount}`];
const replicatedFlags = [...shopFlags, "--replicated"];

/** `BAZAAR_BENCH_BASE` is the path of another built checkout of Bazaar to compare with. */
const baseVersionPath = process.env.BAZAAR_BENCH_BASE;
const baseOptions =
  baseVersionPath === undefined ? undefined : { entry: resolve(baseVersionPath, "bin/bazaar.mjs") };

const openShop = (name: string, options: MarketOptions): BenchmarkSystem =>
  bazaarSystem(name, options, shopItemCount);
const shopWithKeys = (name: string, options: MarketOptions): BenchmarkSystem =>
  bazaarWithApiKeys(name, shopItemCount, options);
const startDurablePostgres = (): Promise<EngineServers> => startPostgres(true);

export const baseVersion = baseOptions && openShop("base version", baseOptions);
const openBaseShop = (name: string, options: MarketOptions): BenchmarkSystem =>
  openShop(name, { ...options, ...baseOptions });
export const baseOnEngines = baseOptions && {
  etcd: bazaarWithExternalLog("base version, log on etcd", startEtcd, openBaseShop),
  postgres: bazaarWithExternalLog("base version, log on PostgreSQL", startDurablePostgres, openBaseShop),
};

/** The Bazaar configurations and the baseline databases that the main results table compares. */
export const shopSystems = {
  ours: bazaarSystem(defaultBazaar.name, {}, shopItemCount),
  standalone: bazaarSystem("Bazaar, standalone", { words: ["--standalone"] }, shopItemCount),
  warmed: bazaarSystem("Bazaar, --warm-up", { words: ["--warm-up"] }, shopItemCount),
  noCache: bazaarSystem("Bazaar, no cache", { cache: "off" }, shopItemCount),
  onEtcd: bazaarWithExternalLog("Bazaar, log on 3 etcd members", startEtcd, openShop),
  onPostgres: bazaarWithExternalLog("Bazaar, log on PostgreSQL", startDurablePostgres, openShop),
  closedOnPostgres: bazaarWithExternalLog("Bazaar, log on PostgreSQL", startDurablePostgres, shopWithKeys),
  closed: bazaarWithApiKeys(defaultBazaar.name, shopItemCount),
  traced: bazaarWithTraces("Bazaar, 1 % traced", shopItemCount),
  sqlite: forkedSystem("SQLite, 1 copy", "./peers/sqlite.ts", [...shopFlags, "--tuned"]),
  postgres: forkedSystem("PostgreSQL, 2 copies", "./peers/postgres.ts", replicatedFlags),
  closedPostgres: baselineWithApiKey("PostgreSQL, 2 copies", "./peers/postgres.ts", replicatedFlags),
  redis: forkedSystem("Redis, 3 copies", "./peers/redis.ts", replicatedFlags),
  closedRedis: baselineWithApiKey("Redis, 3 copies", "./peers/redis.ts", replicatedFlags),
  singleRedis: forkedSystem("Redis, 1 copy", "./peers/redis.ts", shopFlags),
  onSale: bazaarWithSale(defaultBazaar.name, "shop"),
  million: prefilledSystem(1_000_000, 100_000),
  bare: bareServer,
} as const;

const measurePollsOrBaselineRequests: Workload["measure"] = (server, seconds) =>
  (server.market === undefined ? measureBarePolls : measurePolls)(server, seconds);

const namesOf = (...systems: readonly BenchmarkSystem[]): readonly string[] =>
  systems.map(({ name }) => name);

const replicatedBazaars = [shopSystems.ours, ...(baseVersion ? [baseVersion] : [])];
const orderingBazaars = [
  ...replicatedBazaars,
  shopSystems.standalone,
  shopSystems.onEtcd,
  shopSystems.onPostgres,
  ...Object.values(baseOnEngines ?? {}),
];

const secondary = (...systems: readonly BenchmarkSystem[]): readonly BenchmarkSystem[] =>
  systems.map((system) => ({ ...system, isSecondary: true }));

const leaderWarmUp: Workload = {
  ...warmUpWorkload(1, waitForPreferredLeader),
  systems: namesOf(...replicatedBazaars),
};

/** Node goes on compiling Bazaar's code for some 60,000 operations, which is much longer than for a peer's few functions. */
const shopWarmUps = (load: Workload["measure"]): readonly Workload[] => [
  warmUpWorkload(2, load),
  leaderWarmUp,
  { ...warmUpWorkload(3, load), operationsMin: 60_000, systems: namesOf(...orderingBazaars) },
];

const checkoutLoad = hotItemHoldLoad(64);
const tracedCheckoutLoad = hotItemHoldLoad(64, { sendsTraceparent: true });

const systemsWithAndWithoutCache = namesOf(shopSystems.ours, shopSystems.noCache);
const readBenchmarkSystems = namesOf(...replicatedBazaars, bareServer);

export const benchmarkGroups: readonly BenchmarkGroup[] = [
  {
    name: "hot-item",
    title: "Checkouts of one item",
    systems: [
      shopSystems.closedRedis,
      shopSystems.closed,
      ...(baseOptions ? [shopWithKeys("base version", baseOptions)] : []),
      ...secondary(shopSystems.closedOnPostgres, shopSystems.closedPostgres),
    ],
    roundsShare: 0.625,
    works: [
      ...shopWarmUps(checkoutLoad),
      {
        name: "hot-holds",
        title: "a buyer's hold and its confirmation, 64 connections",
        // A turn spans several of the store's transactions.
        times: 3,
        indexPauseMs: 3_000,
        measure: checkoutLoad,
      },
    ],
  },
  {
    name: "tracing",
    title: "What traces cost",
    systems: [shopSystems.closed, shopSystems.traced],
    works: [
      warmUpWorkload(15, tracedCheckoutLoad),
      warmUpWorkload(1, waitForPreferredLeader),
      { name: "traced-holds", title: "checkouts, 64 connections", times: 3, measure: tracedCheckoutLoad },
    ],
  },
  {
    name: "shop",
    title: "Orders with key and customer",
    systems: [
      shopSystems.redis,
      ...replicatedBazaars,
      ...secondary(shopSystems.onPostgres, shopSystems.onEtcd, shopSystems.postgres),
      ...secondary(...Object.values(baseOnEngines ?? {})),
      ...secondary(shopSystems.singleRedis, shopSystems.standalone, shopSystems.sqlite),
    ],
    roundsShare: 0.75,
    works: [
      ...shopWarmUps(shopOrderLoad(64)),
      { name: "shop-orders", title: "64 connections", measure: shopOrderLoad(64) },
      { name: "shop-alone", title: "1 connection", times: 0.5, isLight: true, measure: shopOrderLoad(1) },
    ],
  },
  {
    name: "first-orders",
    title: "Orders after a start",
    systems: [shopSystems.ours, shopSystems.warmed],
    restarts: 4,
    works: [
      { ...warmUpWorkload(1, waitForWarmUp), systems: [shopSystems.warmed.name] },
      { name: "shop-cold", title: "the first seconds, 64 connections", measure: shopOrderLoad(64) },
      warmUpWorkload(5, shopOrderLoad(64)),
      leaderWarmUp,
      { name: "shop-warm", title: "later, 64 connections", measure: shopOrderLoad(64) },
    ],
  },
  {
    name: "polling",
    title: "Polls of a sale's queue",
    systems: [
      bareServer,
      shopSystems.onSale,
      ...(baseOptions ? [bazaarWithSale("base version", "shop", baseOptions)] : []),
    ],
    roundsShare: 0.5,
    works: [
      { ...warmUpWorkload(3, measurePollsOrBaselineRequests), operationsMin: 60_000 },
      { name: "kept-polls", title: "64 connections", times: 0.5, measure: measurePollsOrBaselineRequests },
    ],
  },
  {
    name: "cache",
    title: "What the cache gains and costs",
    systems: [...replicatedBazaars, shopSystems.noCache, bareServer],
    works: [
      {
        ...warmUpWorkload(1, shopOrderLoad(64)),
        systems: namesOf(...replicatedBazaars, shopSystems.noCache),
      },
      { ...warmUpWorkload(2, shopReadLoad(64)), systems: readBenchmarkSystems },
      {
        name: "shop-reads",
        title: "GET of any of 10,000 items",
        systems: readBenchmarkSystems,
        measure: shopReadLoad(64),
      },
      {
        name: "shop-distant",
        title: "orders with key and customer, 1 connection, 20 ms of network",
        systems: systemsWithAndWithoutCache,
        isLight: true,
        measure: withNetworkDelay(20, shopOrderLoad(1)),
      },
    ],
  },
  {
    name: "bulk",
    title: "Batches",
    systems: [defaultBazaar, forkedSystem(shopSystems.sqlite.name, "./peers/sqlite.ts")],
    works: [
      { ...batchWorkload("warm-up", 1_000, ""), isWarmUp: true, times: 3 },
      batchWorkload("bulk-batches", 1_000, "all of the same items"),
    ],
  },
  {
    name: "million",
    title: "A million items",
    systems: [shopSystems.million],
    restarts: 1,
    works: [{ ...startupWorkload, name: "million-start" }],
  },
  {
    name: "footprint",
    title: "A new market",
    systems: [defaultBazaar, bazaarSystem(shopSystems.standalone.name, { words: ["--standalone"] })],
    restarts: 1,
    works: [
      startupWorkload,
      { name: "started", title: "some seconds later", isDuration: true, times: 2, measure: measureIdle },
    ],
  },
  {
    name: "rest",
    title: "At rest",
    restarts: 3,
    systems: [defaultBazaar],
    works: [
      warmUpWorkload(1, (server) => measureIdle(server, cacheLimits.unusedMs / 1_000 + 2)),
      { name: "idle", title: "no requests", isDuration: true, times: 5, measure: measureIdle },
    ],
  },
];
