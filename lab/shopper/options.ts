/** Options of `bazaar shop`: a plain object that the command line, tests and benchmarks fill. */

import type { DialectChoice } from "./dialects/all.ts";
import type { Restock } from "./dialects/dialect.ts";

export type ShopMode = "session" | "mixed" | "search" | "lookup" | "order" | "query";

export interface ShopOptions {
  readonly url: string;
  /** The API of another system; `undefined`: our public API. */
  readonly dialect: DialectChoice | undefined;
  readonly token: string | undefined;
  /** Number of concurrent clients; each sends one request at a time. */
  readonly clients: number;
  /** Probability that a client orders an item that it found in stock. */
  readonly p: number;
  /** Rounds of each client; `undefined`: until `seconds` are over or `stop` is called. */
  readonly iterations: number | undefined;
  readonly seconds: number | undefined;
  /** Rounds a second of all clients together, evenly spaced; `undefined`: as fast as answers come. */
  readonly rate: number | undefined;
  /** Determines all choices of items, quantities, sides and queries, but not the keys, which are always new. */
  readonly seed: number;
  /** Whether clients buy or sell. `mix` draws both with equal probability, unless the market allows only one side. */
  readonly sides: "buy" | "sell" | "mix";
  /** Units per order, both bounds included. */
  readonly quantity: { readonly low: number; readonly high: number };
  /** How items are chosen. `zipf` chooses the k-th item with a probability proportional to 1/k. */
  readonly items: "uniform" | "zipf" | readonly string[];
  /**
   * - `session`: look an item up; if it is in stock, order it with probability `p`
   * - `mixed`: with probability `p` an order, otherwise a lookup or, where items have topics, as often a search
   * - `search`, `lookup`, `order`: only that
   * - `query`: place a few orders, then ask for own orders by number
   */
  readonly mode: ShopMode;
  /** Whether a client queries all its orders at the end, or only a sample during the run. */
  readonly verify: "all" | "sample";
  /** File for the history, in the format of `bazaar verify`. */
  readonly record: string | undefined;
  /** State in the recording that nobody else changes these items, so that `verify` checks values exactly. */
  readonly alone: boolean;
  /** How the market refills items by itself, for the recording. `undefined`: as the dialect's system does, if at all. */
  readonly restock: Restock | undefined;
  /** Time limit of a request, including all its retries. */
  readonly deadlineMs: number;
}

export const defaultShopOptions: ShopOptions = {
  url: "http://127.0.0.1:8000",
  dialect: undefined,
  token: undefined,
  clients: 5,
  p: 0.8,
  iterations: undefined,
  seconds: undefined,
  rate: undefined,
  seed: 1,
  sides: "mix",
  quantity: { low: 1, high: 10 },
  items: "uniform",
  mode: "session",
  verify: "all",
  record: undefined,
  alone: false,
  restock: undefined,
  deadlineMs: 30_000,
};

/** Rounds of each client where neither `iterations` nor `seconds` was given. */
export const defaultIterations = 100;

/** Errors in the options, one sentence each. */
export function shopOptionFaults(options: ShopOptions): string[] {
  const faults: string[] = [];
  const need = (condition: boolean, fault: string): void => {
    if (!condition) faults.push(fault);
  };
  const { clients, p, iterations, seconds, rate, quantity, items } = options;
  need(
    URL.canParse(options.url) && new URL(options.url).protocol === "http:",
    "url must be http://host:port",
  );
  need(Number.isSafeInteger(clients) && clients >= 1 && clients <= 10_000, "clients must be 1 to 10000");
  need(p >= 0 && p <= 1, "p must be between 0 and 1");
  need(
    iterations === undefined || (Number.isSafeInteger(iterations) && iterations >= 0),
    "iterations must be a non-negative integer",
  );
  need(seconds === undefined || seconds > 0, "seconds must be positive");
  need(rate === undefined || rate > 0, "rate must be positive");
  need(Number.isSafeInteger(options.seed) && options.seed >= 0, "seed must be a non-negative integer");
  need(quantity.low >= 1 && quantity.low <= quantity.high, "quantity must be LOW..HIGH, from 1");
  need(typeof items === "string" || items.length > 0, "items must name at least one item");
  return faults;
}
