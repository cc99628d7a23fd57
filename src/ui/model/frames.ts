/**
 * What the console's page shows, as data: a sequence of frames. They come from a running market, or from a recording.
 * The page does not know which, so whoever can produce frames can use its screens.
 */
import type { ClusterStatus } from "../../protocol/process.ts";

/** An event as `watch` prints it. */
export interface ShownEvent {
  /** Unix milliseconds, with a fraction. */
  readonly at: number;
  readonly process: string;
  /** The kind of the event on the timeline (protocol/timeline.ts), such as `process-killed`. */
  readonly kind: string;
  readonly topic: string;
  readonly tone: "good" | "bad" | "notable" | "quiet";
  readonly text: string;
}

/** Measurements of one period. `null`: not known, for example because no process answered. */
export interface Sample {
  /** The end of the period, in Unix milliseconds. */
  readonly at: number;
  readonly ordersPerSecond: number | null;
  /** How long clients waited for the answers to their orders. */
  readonly p50Ms: number | null;
  readonly p99Ms: number | null;
  /** The longest time between two commits with orders; known only while orders arrive steadily. */
  readonly gapMs: number | null;
}

/** What the console may change. The server enforces it; the page only shows it. */
export interface Rights {
  /** Whether the console may place orders and change items. */
  readonly control: boolean;
  /** Whether the console may inject faults and run simulated shoppers. */
  readonly lab: boolean;
}

export const promiseNames = [
  "durable",
  "exactly-once",
  "never-oversold",
  "linearizable",
  "identical",
  "available",
  "honest",
] as const;
export type PromiseName = (typeof promiseNames)[number];

export interface PromiseVerdict {
  readonly name: PromiseName;
  readonly verdict: "holds" | "not-judged" | "broken";
  /** What was examined, such as `412 operations`. */
  readonly evidence: string;
  /** When the guarantee was last checked, in Unix milliseconds. */
  readonly judgedAt: number | null;
  /** The smallest history that shows a broken promise, as text. */
  readonly history?: string;
}

export interface ShopperState {
  readonly running: boolean;
  /** Rounds per second, summed over all clients. */
  readonly rate: number;
  readonly placed: number;
  /** How many of the placed orders the checkers have examined. */
  readonly judged: number;
  /** Requests that failed although a majority of the replicas worked. */
  readonly errors: number;
}

/** The latency of an order, as measured by one of the console's clients. */
export interface TimedOrder {
  readonly number: number;
  readonly item: string;
  readonly quantity: number;
  /** Unix milliseconds. */
  readonly sentAt: number;
  readonly tookMs: number;
  readonly by: string;
}

/** Facts about the market that do not change while the console runs. */
export interface MarketFacts {
  /** The path of the market's items in the API, such as `stocks`. */
  readonly resource: string;
  readonly rights: Rights;
  /** All topics of events. */
  readonly topics: readonly string[];
  /** How to type a command of Bazaar, with `VERB` for the subcommand and its operands. */
  readonly command: string;
  /** The path of the data directory, as for a shell. */
  readonly data: string;
  /** Number of decimal places in the market's currency: a price of 9.50 is 950 minor units with two decimals. */
  readonly decimals: number;
}

export type Frame =
  /** `market` is the market's name. */
  | ({ readonly kind: "market"; readonly at: number; readonly market: string } & MarketFacts)
  | { readonly kind: "status"; readonly at: number; readonly cluster: ClusterStatus }
  | { readonly kind: "events"; readonly at: number; readonly events: readonly ShownEvent[] }
  | { readonly kind: "sample"; readonly at: number; readonly sample: Sample }
  | { readonly kind: "promises"; readonly at: number; readonly promises: readonly PromiseVerdict[] }
  | { readonly kind: "shoppers"; readonly at: number; readonly shoppers: ShopperState }
  | { readonly kind: "orders"; readonly at: number; readonly orders: readonly TimedOrder[] }
  /** A message to show until the next notice. An empty text clears it. */
  | { readonly kind: "notice"; readonly at: number; readonly message: string }
  /** The market has stopped. */
  | { readonly kind: "ended"; readonly at: number };
