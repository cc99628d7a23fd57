/** The table of everything that `npm run bench` can measure. */
import { startEtcd, startPostgres } from "../test/proof/engine-log.ts";
import { bazaar, bazaarOn, closedBazaar, closedPeer, filledBazaar, forked, type System } from "./servers.ts";
import { hotItemHolds, shopOrders, shopReads } from "./shop-load.ts";
import {
  batches,
  itemQueries,
  oneItemOrders,
  oneItemQueries,
  orderQueries,
  shopItemCount,
  skewedOrders,
  spreadOrders,
} from "./workload.ts";
import {
  alone,
  catchUp,
  closedLoop,
  holds,
  keyedOrders,
  openLoop,
  overNetwork,
  preferredLeader,
  rest,
  startTime,
  storedEverywhere,
  type Work,
  whileOrdering,
  whileWatched,
} from "./works.ts";

/** Systems that do the same work in turn. Each works in the order of the list, and starts anew for each round. */
export interface Group {
  readonly name: string;
  readonly title: string;
  /** The first is the one that the others are compared with. */
  readonly systems: readonly System[];
  readonly works: readonly Work[];
  /** Takes long: only with `--large`. */
  readonly isLarge?: true;
  /** Unless `--rounds` is given. Fewer than the default keep the headline within a quarter of an hour. */
  readonly rounds?: number;
}

const orders = spreadOrders();

const ours = bazaar("Bazaar, 3 copies");
const peers = [
  forked("PostgreSQL, 1 copy", "./peers/postgres.ts"),
  forked("Redis, 1 copy", "./peers/redis.ts"),
  forked("SQLite, 1 copy", "./peers/sqlite.ts"),
];
const bare = forked("bare node:http, no disk", "./bare-server.ts");

/** A bare server's answers show only what HTTP and the load cost, so it does only some of the work. */
const withoutBare = [ours, ...peers].map(({ name }) => name);

const warmUp = (times: number, measure = closedLoop({ requests: orders })): Work => {
  return { name: "warm-up", title: "", isWarmUp: true, times, measure };
};

const start: Work = {
  name: "start",
  title: "start until ready",
  isDuration: true,
  sinceStart: true,
  measure: startTime,
};

export const orderWork: Work = {
  name: "orders-64",
  title: "POST /orders, 64 connections",
  times: 3,
  measure: closedLoop({ requests: orders }),
};

const ordersOver = (connections: number): Work => {
  const title = `POST /orders, ${connections} connection${connections === 1 ? "" : "s"}`;
  const measure = closedLoop({ requests: orders, connections });
  return { name: `orders-${connections}`, title, systems: withoutBare, measure };
};

const ordersAtRate = (perSecond: number): Work => {
  return {
    name: `open-${perSecond}`,
    title: `POST /orders, ${perSecond.toLocaleString("en-US")}/s arrive`,
    measure: openLoop({ requests: orders, perSecond, connections: 128 }),
  };
};

const batchWork = (name: string, size: number, items: string): Work => {
  const title = `orders in batches of ${size.toLocaleString("en-US")}, ${items}, 4 connections`;
  const measure = closedLoop({ requests: batches(size), connections: 4, operationsPerRequest: size });
  return { name, title, measure };
};

const cachedReads: Work = {
  name: "cached-get",
  title: "GET of one of ten items",
  measure: closedLoop({ requests: itemQueries(10) }),
};

const filled = (items: number, count: number): System => {
  const of = (n: number): string => n.toLocaleString("en-US");
  return filledBazaar(`${of(items)} items, ${of(count)} orders`, { items, orders: count });
};

/** Orders of all the items that a server has. */
const ordersOfAll: Work["measure"] = (server, seconds) =>
  closedLoop({ requests: spreadOrders(server.items) })(server, seconds);

const sizeWorks: readonly Work[] = [
  { ...start, name: "sizes-start" },
  warmUp(1, ordersOfAll),
  { name: "sizes-orders", title: orderWork.title, measure: ordersOfAll },
];

const shopWords = ["--items", `${shopItemCount}`];
const standbyWords = [...shopWords, "--standby"];

/** The systems of the headline. */
export const shop = {
  ours: bazaar(ours.name, {}, shopItemCount),
  oneCopy: bazaar("Bazaar, 1 copy, no catalog", { orders: 1, catalogs: 0 }, shopItemCount),
  noCache: bazaar("Bazaar, no cache", { cache: "off" }, shopItemCount),
  onEtcd: bazaarOn("Bazaar, log on 3 etcd members", startEtcd, shopItemCount),
  closed: closedBazaar(ours.name, shopItemCount),
  sqlite: forked("SQLite, 1 copy", "./peers/sqlite.ts", [...shopWords, "--tuned"]),
  untuned: forked("SQLite, default cache and checkpoints", "./peers/sqlite.ts", shopWords),
  postgres: forked("PostgreSQL, 2 copies", "./peers/postgres.ts", standbyWords),
  closedPostgres: closedPeer("PostgreSQL, 2 copies", "./peers/postgres.ts", standbyWords),
  million: filled(1_000_000, 100_000),
  bare,
} as const;

const settled: Work = { ...warmUp(1, preferredLeader), systems: [ours.name] };

const bothCaches = [shop.ours.name, shop.noCache.name];
const readers = [shop.ours.name, bare.name];

export const groups: readonly Group[] = [
  {
    name: "shop",
    title: "Orders with key and customer",
    systems: [shop.ours, shop.sqlite, shop.oneCopy, shop.postgres, shop.onEtcd, shop.untuned],
    works: [
      warmUp(3, shopOrders(64)),
      settled,
      { name: "shop-orders", title: "64 connections", times: 2, measure: shopOrders(64) },
      {
        name: "shop-alone",
        title: "1 connection",
        systems: [shop.ours.name, shop.sqlite.name, shop.untuned.name],
        measure: shopOrders(1),
      },
    ],
  },
  {
    name: "hot-item",
    title: "Holds on one item",
    rounds: 3,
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
    name: "cache",
    title: "What the cache gains and costs",
    rounds: 3,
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
    rounds: 3,
    systems: [ours, ...peers.slice(2)],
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
    rounds: 3,
  },
  {
    name: "orders",
    title: "Orders",
    systems: [ours, ...peers, bare],
    works: [
      { ...orderWork, name: "cold", title: "POST /orders in the first seconds after the start", times: 1 },
      settled,
      warmUp(2),
      orderWork,
      ordersOver(1),
      ordersOver(16),
      ordersOver(256),
      {
        name: "skewed",
        title: "POST /orders, skewed",
        systems: withoutBare,
        measure: closedLoop({ requests: skewedOrders() }),
      },
      {
        name: "one-item",
        title: "POST /orders, one item",
        systems: withoutBare,
        measure: closedLoop({ requests: oneItemOrders }),
      },
      ordersAtRate(1_000),
      ordersAtRate(4_000),
      { ...warmUp(1, keyedOrders), systems: [ours.name] },
      { name: "keyed", title: "POST /orders, each with a key", systems: [ours.name], measure: keyedOrders },
    ],
  },
  {
    name: "reads",
    title: "Reads, batches and holds",
    systems: [ours, ...peers, bare],
    works: [
      warmUp(1),
      warmUp(1, closedLoop({ requests: itemQueries(10) })),
      cachedReads,
      {
        name: "get",
        title: "GET of one of 1,000 items",
        systems: withoutBare,
        measure: closedLoop({ requests: itemQueries(1_000) }),
      },
      {
        name: "get-while-ordered",
        title: "GET of an item that is ordered 500 times/s",
        systems: withoutBare,
        measure: whileOrdering(oneItemOrders, 500, closedLoop({ requests: oneItemQueries })),
      },
      {
        name: "get-order",
        title: "GET of an order",
        systems: withoutBare,
        measure: closedLoop({ requests: orderQueries }),
      },
      { ...batchWork("warm-up", 1_000, ""), isWarmUp: true },
      // PostgreSQL locks the items of a batch until it is on disk, so batches of the same items wait for each other.
      batchWork("batches", 1_000, "all of the same items"),
      batchWork("batches-100", 100, "each of other items"),
      {
        name: "holds",
        title: "holds and their confirmations",
        systems: [ours.name],
        measure: holds(),
      },
    ],
  },
  {
    name: "replicas",
    title: "Numbers of order replicas",
    systems: [
      bazaar("3 order replicas"),
      bazaar("1 order replica", { orders: 1 }),
      bazaar("5 order replicas", { orders: 5 }),
    ],
    works: [start, warmUp(2), { ...orderWork, name: "replicas-orders", times: 2 }],
  },
  {
    name: "front-ends",
    title: "Front-ends and caches",
    systems: [
      bazaar("1 front-end, cache"),
      bazaar("1 front-end, no cache", { cache: "off" }),
      bazaar("2 front-ends, caches", { frontends: 2 }),
      bazaar("2 front-ends, no caches", { frontends: 2, cache: "off" }),
    ],
    works: [
      warmUp(2),
      { ...orderWork, name: "front-ends-orders", times: 1 },
      { ...cachedReads, name: "front-ends-reads" },
    ],
  },
  {
    name: "engines",
    title: "Logs on other engines",
    systems: [
      ours,
      bazaarOn("log on 3 etcd members", startEtcd),
      bazaarOn("log on PostgreSQL, 2 standbys", () => startPostgres(true)),
      ...peers.slice(0, 1),
    ],
    works: [
      warmUp(2),
      { ...orderWork, name: "engines-orders", times: 2 },
      { ...batchWork("engines-batches", 1_000, "all of the same items"), times: 2 },
      { ...cachedReads, name: "engines-reads" },
    ],
  },
  {
    name: "console",
    title: "The console",
    systems: [ours],
    works: [
      warmUp(6),
      { ...orderWork, name: "console-closed", title: `${orderWork.title}, nobody looks` },
      {
        ...orderWork,
        name: "console-open",
        title: `${orderWork.title}, while the console is open`,
        measure: whileWatched(orderWork.measure),
      },
      // The market's code gets faster with time, so this comes before and after.
      { ...orderWork, name: "console-closed-again", title: `${orderWork.title}, nobody looks any more` },
    ],
  },
  {
    name: "limits",
    title: "Limits",
    systems: [forked("one process", "./alone.ts")],
    works: [
      {
        name: "append",
        title: "records of 100 bytes, fdatasync after each",
        measure: alone({ kind: "append", records: 1 }),
      },
      {
        name: "append-100",
        title: "the same, fdatasync after 100",
        measure: alone({ kind: "append", records: 100 }),
      },
      warmUp(1, alone({ kind: "apply", orders: 1_000 })),
      {
        name: "apply",
        title: "orders decoded and applied by the market's rules, in entries of 1,000",
        measure: alone({ kind: "apply", orders: 1_000 }),
      },
    ],
  },
  {
    name: "rest",
    title: "At rest",
    systems: [ours],
    works: [
      warmUp(2, rest),
      { name: "idle", title: "no requests", isDuration: true, times: 4, measure: rest },
    ],
    rounds: 3,
  },
  {
    name: "catch-up",
    title: "Catch-up",
    systems: [ours],
    works: [
      {
        name: "catch-up",
        title: "a replica that missed 50,000 orders",
        isDuration: true,
        measure: catchUp(50_000),
      },
    ],
  },
  {
    name: "sizes",
    title: "Sizes",
    systems: [
      filled(1_000, 100_000),
      filled(10, 100_000),
      filled(100_000, 100_000),
      filled(1_000, 1_000_000),
    ],
    works: sizeWorks,
  },
  {
    name: "sustained",
    title: "A minute of orders",
    systems: [ours, ...peers.slice(0, 2), bare],
    works: [
      warmUp(2),
      { ...orderWork, name: "sustained-orders", times: 30 },
      {
        name: "stored",
        title: "then, until every database has them",
        systems: [ours.name],
        isDuration: true,
        measure: storedEverywhere,
      },
    ],
    isLarge: true,
  },
  {
    name: "large-sizes",
    title: "Large sizes",
    systems: [filled(1_000, 100_000), filled(1_000_000, 100_000), filled(1_000, 10_000_000)],
    works: sizeWorks,
    isLarge: true,
  },
];
