/** The table of everything that `npm run bench` can measure. */

import { resolve } from "node:path";
import { cacheLimits } from "../src/api/http/request/limits.ts";
import { startEtcd } from "../test/proof/engine-log.ts";
import { crowd, polls, saleBazaar } from "./queue-load.ts";
import { bazaar, bazaarOn, closedBazaar, closedPeer, filledBazaar, forked, type System } from "./servers.ts";
import { hotItemHolds, shopOrders, shopReads } from "./shop-load.ts";
import { batches, oneItemOrders, shopItemCount } from "./workload.ts";
import { closedLoop, overNetwork, ownWarmUp, preferredLeader, rest, startTime, type Work } from "./works.ts";

/**
 * Systems that take turns running the same workloads. Each system is restarted for each round, and runs the workloads
 * in list order.
 */
export interface Group {
  readonly name: string;
  readonly title: string;
  /** The first system is the baseline with which the others are compared. */
  readonly systems: readonly System[];
  /** Limits the rounds for a group whose round takes minutes. */
  readonly roundsMax?: number;
  readonly works: readonly Work[];
}

const ours = bazaar("Bazaar, 3 copies");
const bare = forked("bare node:http, no disk", "./bare-server.ts");

const warmUp = (times: number, measure: Work["measure"]): Work => {
  return { name: "warm-up", title: "", isWarmUp: true, times, measure };
};

const start: Work = {
  name: "start",
  title: "start until ready",
  isDuration: true,
  sinceStart: true,
  measure: startTime,
};

const batchWork = (name: string, size: number, items: string): Work => {
  const title = `orders in batches of ${size.toLocaleString("en-US")}, ${items}, 4 connections`;
  const measure = closedLoop({ requests: batches(size), connections: 4, operationsPerRequest: size });
  return { name, title, measure };
};

const filled = (items: number, count: number): System => {
  const of = (n: number): string => n.toLocaleString("en-US");
  return filledBazaar(`${of(items)} items, ${of(count)} orders`, { items, orders: count });
};

const shopWords = ["--items", `${shopItemCount}`];
const standbyWords = [...shopWords, "--standby"];

/** The systems of the headline. */
export const shop = {
  ours: bazaar(ours.name, {}, shopItemCount),
  standalone: bazaar("Bazaar, standalone", { words: ["--standalone"] }, shopItemCount),
  warmed: bazaar("Bazaar, --warm-up", { words: ["--warm-up"] }, shopItemCount),
  noCache: bazaar("Bazaar, no cache", { cache: "off" }, shopItemCount),
  onEtcd: bazaarOn("Bazaar, log on 3 etcd members", startEtcd, shopItemCount),
  closed: closedBazaar(ours.name, shopItemCount),
  sqlite: forked("SQLite, 1 copy", "./peers/sqlite.ts", [...shopWords, "--tuned"]),
  untuned: forked("SQLite at its defaults", "./peers/sqlite.ts", shopWords),
  postgres: forked("PostgreSQL, 2 copies", "./peers/postgres.ts", standbyWords),
  closedPostgres: closedPeer("PostgreSQL, 2 copies", "./peers/postgres.ts", standbyWords),
  million: filled(1_000_000, 100_000),
  bare,
} as const;

/** `BAZAAR_BENCH_BASE` names a built checkout of another version to compare with. Without it, the base is this checkout. */
const basePath = process.env.BAZAAR_BENCH_BASE;
const base = basePath === undefined ? {} : { entry: resolve(basePath, "bin/bazaar.mjs") };

/** The systems of the waiting room's rows. */
export const queue = {
  open: saleBazaar("Bazaar, open", "open"),
  closed: saleBazaar(ours.name, "shop"),
  tls: saleBazaar("Bazaar, TLS", "tls"),
  basePolled: basePath === undefined ? undefined : saleBazaar("base version", "shop", base),
  baseOrdered: bazaar(
    `${basePath === undefined ? "Bazaar" : "base version"}, 64 ordering connections`,
    base,
    shopItemCount,
  ),
} as const;

const polled = [queue.open, queue.closed, ...(queue.basePolled ? [queue.basePolled] : [])];
const pollsOrPosts: Work["measure"] = (server, seconds) =>
  (server.market === undefined ? closedLoop({ requests: oneItemOrders }) : polls)(server, seconds);

const settled: Work = { ...warmUp(1, preferredLeader), systems: [ours.name] };

const bothCaches = [shop.ours.name, shop.noCache.name];
const readers = [shop.ours.name, bare.name];

export const groups: readonly Group[] = [
  {
    name: "shop",
    title: "Orders with key and customer",
    systems: [shop.ours, shop.sqlite, shop.standalone, shop.postgres, shop.onEtcd, shop.untuned, shop.warmed],
    works: [
      { ...warmUp(1, ownWarmUp), systems: [shop.warmed.name] },
      { name: "shop-cold", title: "the first seconds, 64 connections", measure: shopOrders(64) },
      warmUp(5, shopOrders(64)),
      settled,
      { name: "shop-orders", title: "64 connections", times: 2, measure: shopOrders(64) },
      { name: "shop-512", title: "512 connections", times: 2, measure: shopOrders(512) },
      {
        name: "shop-alone",
        title: "1 connection",
        systems: [shop.ours.name, shop.standalone.name, shop.sqlite.name, shop.untuned.name],
        measure: shopOrders(1),
      },
    ],
  },
  {
    name: "hot-item",
    title: "Holds on one item",
    systems: [shop.closed, shop.closedPostgres],
    works: [
      warmUp(3, hotItemHolds(64)),
      settled,
      {
        name: "hot-holds",
        title: "a buyer's hold and its confirmation, 64 connections",
        measure: hotItemHolds(64),
      },
    ],
  },
  {
    name: "polling",
    title: "Polls of a sale's queue",
    systems: [bare, ...polled],
    works: [
      warmUp(3, pollsOrPosts),
      { name: "kept-polls", title: "64 connections", times: 2, measure: pollsOrPosts },
    ],
  },
  {
    name: "browsers",
    title: "Checkout beside waiting buyers",
    systems: [queue.closed, queue.tls, queue.baseOrdered],
    roundsMax: 1,
    works: [
      { ...warmUp(3, shopOrders(64)), systems: [queue.baseOrdered.name] },
      warmUp(1, preferredLeader),
      {
        name: "busy-orders",
        title: "orders, 64 connections",
        systems: [queue.baseOrdered.name],
        times: 2,
        measure: shopOrders(64),
      },
      {
        name: "browser-polls",
        title: "polls; latencies of checkout",
        systems: [queue.closed.name],
        times: 30,
        measure: crowd,
      },
      {
        name: "browser-polls-tls",
        title: "the same with TLS",
        systems: [queue.tls.name],
        times: 10,
        measure: crowd,
      },
    ],
  },
  {
    name: "cache",
    title: "What the cache gains and costs",
    systems: [shop.ours, shop.noCache, bare],
    works: [
      { ...warmUp(1, shopOrders(64)), systems: bothCaches },
      { ...warmUp(2, shopReads(64)), systems: readers },
      { name: "shop-reads", title: "GET of any of 10,000 items", systems: readers, measure: shopReads(64) },
      {
        name: "shop-distant",
        title: "orders with key and customer, 1 connection, 20 ms of network",
        systems: bothCaches,
        measure: overNetwork(20, shopOrders(1)),
      },
    ],
  },
  {
    name: "bulk",
    title: "Batches",
    systems: [ours, forked(shop.sqlite.name, "./peers/sqlite.ts")],
    works: [
      { ...batchWork("warm-up", 1_000, ""), isWarmUp: true, times: 3 },
      batchWork("bulk-batches", 1_000, "all of the same items"),
    ],
  },
  {
    name: "million",
    title: "A million items",
    systems: [shop.million],
    works: [{ ...start, name: "million-start" }],
  },
  {
    name: "footprint",
    title: "A new market",
    systems: [ours, bazaar(shop.standalone.name, { words: ["--standalone"] })],
    works: [
      start,
      { name: "started", title: "some seconds later", isDuration: true, times: 2, measure: rest },
    ],
  },
  {
    name: "rest",
    title: "At rest",
    systems: [ours],
    works: [
      warmUp(1, (server) => rest(server, cacheLimits.unusedMs / 1_000 + 2)),
      { name: "idle", title: "no requests", isDuration: true, times: 5, measure: rest },
    ],
  },
];
