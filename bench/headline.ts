/** The rows of the results table: typical shop workloads, on Bazaar and on its alternatives. */
import type { HeadlineRow } from "./headline-table.ts";
import { baseOnEngines, baseVersion, shopSystems } from "./scenarios.ts";
import type { BenchmarkSystem } from "./servers.ts";

const { ours, standalone, warmed, noCache, onEtcd, onPostgres, million } = shopSystems;
const { redis, singleRedis, postgres, sqlite, bare } = shopSystems;

const rateRow = (
  name: string,
  title: string,
  work: string,
  system: BenchmarkSystem,
  peer: BenchmarkSystem,
): HeadlineRow => {
  return { name, title, work, system: system.name, peer: peer.name, shows: "rate" };
};

/** The rows that `npm run bench` measures without flags. */
export const headline: readonly HeadlineRow[] = [
  rateRow("sale-redis", "checkouts, 3 copies", "hot-holds", ours, redis),
  rateRow("sale", "checkouts, 3 copies", "hot-holds", ours, postgres),
  ...(baseVersion ? [rateRow("sale-base", "checkouts, 3 copies", "hot-holds", ours, baseVersion)] : []),
  rateRow("sale-postgres-log", "checkouts, log on PostgreSQL", "hot-holds", onPostgres, ours),
  rateRow("vs-redis", "orders, 3 copies", "shop-orders", ours, redis),
  rateRow("vs-postgres", "orders, 3 copies", "shop-orders", ours, postgres),
  ...(baseVersion ? [rateRow("vs-base", "orders, 3 copies", "shop-orders", ours, baseVersion)] : []),
  rateRow("postgres-log", "orders, log on PostgreSQL", "shop-orders", onPostgres, ours),
  rateRow("standalone", "orders, standalone", "shop-orders", standalone, singleRedis),
  rateRow("vs-sqlite", "orders, standalone", "shop-orders", standalone, sqlite),
  rateRow("alone", "one order at a time", "shop-alone", ours, redis),
  ...(baseVersion ? [rateRow("alone-base", "one order at a time", "shop-alone", ours, baseVersion)] : []),
  rateRow("standalone-alone", "one at a time, standalone", "shop-alone", standalone, sqlite),
  rateRow("polls", "polls of a queue", "kept-polls", ours, bare),
  ...(baseVersion ? [rateRow("polls-base", "polls of a queue", "kept-polls", ours, baseVersion)] : []),
  {
    name: "million-items",
    title: "a million items: memory, start",
    work: "million-start",
    system: million.name,
    shows: "start",
  },
  { ...rateRow("standalone-memory", "memory, standalone", "started", standalone, ours), shows: "memory" },
  { ...rateRow("standalone-start", "time to ready, standalone", "start", standalone, ours), shows: "time" },
];

/** All rows that `--only` can select. */
export const allRows: readonly HeadlineRow[] = [
  ...headline,
  rateRow("vs-bare", "reads of any item", "shop-reads", ours, bare),
  ...(baseVersion ? [rateRow("reads-base", "reads of any item", "shop-reads", ours, baseVersion)] : []),
  rateRow("in-batches", "orders in batches of 1,000", "bulk-batches", ours, sqlite),
  rateRow("traced", "checkouts, 1 % traced", "traced-holds", shopSystems.traced, shopSystems.closed),
  rateRow("etcd", "orders, log on etcd", "shop-orders", onEtcd, ours),
  ...(baseOnEngines
    ? [
        rateRow("etcd-base", "orders, log on etcd", "shop-orders", onEtcd, baseOnEngines.etcd),
        rateRow(
          "postgres-log-base",
          "orders, log on PostgreSQL",
          "shop-orders",
          onPostgres,
          baseOnEngines.postgres,
        ),
      ]
    : []),
  { ...rateRow("cold", "the first 2 s, of the warm rate", "shop-cold", ours, ours), peerWork: "shop-warm" },
  { ...rateRow("warmed", "the same after a warm-up", "shop-cold", warmed, warmed), peerWork: "shop-warm" },
  {
    ...rateRow("network", "an order over 20 ms of network", "shop-distant", ours, noCache),
    shows: "latency",
  },
  { name: "at-rest", title: "at rest", work: "idle", system: ours.name, shows: "processor" },
];
