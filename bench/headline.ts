/** The rows that `npm run bench` measures without flags: the work that shops send, beside what they would use instead. */
import type { HeadlineRow } from "./headline-table.ts";
import { shop } from "./scenarios.ts";

const ours = shop.ours.name;
const sqlite = shop.sqlite.name;
const postgres = shop.postgres.name;

export const headline: readonly HeadlineRow[] = [
  {
    name: "vs-sqlite",
    title: "orders, 3 copies",
    work: "shop-orders",
    system: ours,
    peer: sqlite,
    shows: "rate",
  },
  {
    name: "vs-default-sqlite",
    title: "orders, 3 copies",
    work: "shop-orders",
    system: ours,
    peer: shop.untuned.name,
    shows: "rate",
  },
  {
    name: "one-copy",
    title: "orders, 1 copy and no catalog",
    work: "shop-orders",
    system: shop.oneCopy.name,
    peer: sqlite,
    shows: "rate",
  },
  {
    name: "vs-postgres",
    title: "orders, 3 copies",
    work: "shop-orders",
    system: ours,
    peer: postgres,
    shows: "rate",
  },
  {
    name: "sale",
    title: "confirmed holds on one item",
    work: "hot-holds",
    system: ours,
    peer: postgres,
    shows: "rate",
  },
  {
    name: "alone",
    title: "one order at a time",
    work: "shop-alone",
    system: ours,
    peer: sqlite,
    shows: "rate",
  },
  {
    name: "network",
    title: "an order over 20 ms of network",
    work: "shop-distant",
    system: ours,
    peer: shop.noCache.name,
    shows: "latency",
  },
  {
    name: "vs-bare",
    title: "reads of any item",
    work: "shop-reads",
    system: ours,
    peer: shop.bare.name,
    shows: "rate",
  },
  {
    name: "etcd",
    title: "orders, log on etcd",
    work: "shop-orders",
    system: shop.onEtcd.name,
    peer: ours,
    shows: "rate",
  },
  {
    name: "in-batches",
    title: "orders in batches of 1,000",
    work: "bulk-batches",
    system: ours,
    peer: sqlite,
    shows: "rate",
  },
  {
    name: "million-items",
    title: "a million items: memory, start",
    work: "million-start",
    system: shop.million.name,
    shows: "start",
  },
  { name: "at-rest", title: "at rest", work: "idle", system: ours, shows: "processor" },
];
