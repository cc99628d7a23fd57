/** Options of `bazaar shop`: a plain object that the command line, tests and benchmarks fill. */

import type { RestockRule } from "../check/restocks.ts";
import type { DialectChoice } from "./dialects/all.ts";
import type { Patience } from "./silence-watch.ts";

export type ShopMode = "session" | "mixed" | "search" | "lookup" | "order" | "query";

/** What a client learned about an order. `refused` includes every failure that rules out an effect. */
export interface OrderOutcome {
  readonly outcome: "confirmed" | "refused" | "unknown";
  readonly name: string;
  readonly side: "buy" | "sell";
  readonly quantity: number;
  /** The number in the confirmation, if the API has order numbers. */
  readonly number?: number | undefined;
}

export interface ShopOptions {
  readonly url: string;
  /** The API to speak if the server is another system; `undefined` for Bazaar's own API. */
  readonly dialect?: DialectChoice | undefined;
  readonly token?: string | undefined;
  /** Number of concurrent clients; each sends one request at a time. */
  readonly clients: number;
  /** Probability that a client orders an item that it found in stock. */
  readonly p: number;
  /**
   * How many iterations (see `mode`) each client runs. If `undefined`, it runs until `seconds` have passed or `stop` is
   * called.
   */
  readonly iterations?: number | undefined;
  readonly seconds?: number | undefined;
  /**
   * Iterations per second over all clients, evenly spaced. If `undefined`, the clients run as fast as they get answers.
   */
  readonly rate?: number | undefined;
  /**
   * Seeds the random choices of items, quantities, sides and queries. Idempotency keys do not depend on it, and are new
   * in every run.
   */
  readonly seed: number;
  /** Whether clients buy or sell. `mix` draws both with equal probability, unless the market allows only one side. */
  readonly sides: "buy" | "sell" | "mix";
  /** Units per order, both bounds included. */
  readonly quantity: { readonly low: number; readonly high: number };
  /** How items are chosen. `zipf` chooses the k-th item with a probability proportional to 1/k. */
  readonly items: "uniform" | "zipf" | readonly string[];
  /**
   * What a client does in each iteration:
   * - `session`: looks an item up and, if it is in stock, orders it with probability `p`
   * - `mixed`: orders with probability `p`; otherwise looks an item up or, equally often if items have topics, searches
   * - `search`, `lookup`, `order`: sends only that kind of request
   * - `query`: queries one of its own orders by number, having placed a few at the start
   */
  readonly mode: ShopMode;
  /** In query mode, the order number to query. The clients then place no orders. */
  readonly order?: number | undefined;
  /** Receives a line without control characters for each request of a client, and for each order's comparison. */
  readonly trace?: ((line: string) => void) | undefined;
  /** Is called once for each order that a client has tried to place. */
  readonly onOrder?: (outcome: OrderOutcome) => void;
  /** Restocks as Pygmy's client does: at the catalog with this `url`, or else at the front-end. */
  readonly periodicRestock?: { readonly seconds: number; readonly url: string | undefined } | undefined;
  /** Whether a client queries all its orders at the end, or only a sample during the run. */
  readonly verify: "all" | "sample";
  /** File for the history, in the format of `bazaar verify`. */
  readonly record?: string | undefined;
  /**
   * Declares in the recorded history that no other client changes these items, so that `bazaar verify` can check values
   * exactly.
   */
  readonly alone: boolean;
  /**
   * The market's automatic restock rule, to be written into the recorded history. If `undefined`, the dialect's rule is
   * used, if it has one.
   */
  readonly restock?: RestockRule | undefined;
  /** Time limit of a request, including all its retries. */
  readonly deadlineMs: number;
  /** When to give up on a silent server. If `undefined`, the run waits out every outage, as fault injection needs. */
  readonly patience?: Patience | undefined;
}

export const defaultShopOptions: ShopOptions = {
  url: "http://127.0.0.1:8000",
  clients: 5,
  p: 0.8,
  seed: 1,
  sides: "mix",
  quantity: { low: 1, high: 10 },
  items: "uniform",
  mode: "session",
  verify: "all",
  alone: false,
  deadlineMs: 30_000,
};

/** The number of iterations per client if neither `iterations` nor `seconds` is given. */
export const defaultIterations = 100;

/** Validates the options of `bazaar shop`. Returns one message for each invalid option. */
export function findShopOptionErrors(options: ShopOptions): string[] {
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
