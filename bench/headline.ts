/** The rows that `npm run bench` measures without flags: the work that shops send, beside what they would use instead. */
import type { HeadlineRow } from "./headline-table.ts";
import { shop } from "./scenarios.ts";

const ours = shop.ours.name;
const sqlite = shop.sqlite.name;
const untuned = shop.untuned.name;
const standalone = shop.standalone.name;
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
    peer: untuned,
    shows: "rate",
  },
  {
    name: "crowd",
    title: "3 copies, 512 connections",
    work: "shop-512",
    system: ours,
    peer: untuned,
    shows: "rate",
  },
  {
    name: "standalone",
    title: "orders, standalone",
    work: "shop-orders",
    system: standalone,
    peer: untuned,
    shows: "rate",
  },
  {
    name: "one-copy",
    title: "orders, standalone",
    work: "shop-orders",
    system: standalone,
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
    name: "standalone-alone",
    title: "one at a time, standalone",
    work: "shop-alone",
    system: standalone,
    peer: untuned,
    shows: "rate",
  },
  {
    name: "cold",
    title: "the first 2 s, of the warm rate",
    work: "shop-cold",
    system: ours,
    peer: ours,
    peerWork: "shop-orders",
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
  {
    name: "standalone-memory",
    title: "memory, standalone",
    work: "started",
    system: standalone,
    peer: ours,
    shows: "memory",
  },
  {
    name: "standalone-start",
    title: "time to ready, standalone",
    work: "start",
    system: standalone,
    peer: ours,
    shows: "time",
  },
  { name: "at-rest", title: "at rest", work: "idle", system: ours, shows: "processor" },
];
