/**
 * The console's page is driven by a sequence of JSON updates, called frames. They come from a running market or from a
 * recording. The page cannot tell the difference, so any source of frames can reuse its screens.
 */

import type { ClusterStatus } from "../../protocol/process.ts";
import { requestTopic } from "../../protocol/request-events.ts";

/** A timeline event, formatted as `bazaar watch` prints it. */
export interface FormattedEvent {
  /** Unix milliseconds, with a fraction. */
  readonly at: number;
  readonly process: string;
  /** The kind of the event on the timeline (protocol/timeline.ts), such as `process-killed`. */
  readonly kind: string;
  readonly topic: string;
  readonly tone: "good" | "bad" | "notable" | "quiet";
  readonly text: string;
}

/** Keeps the last `max` steps of requests and the last `max` other events, so that requests displace no failure. */
export function lastEvents(events: readonly FormattedEvent[], max: number): readonly FormattedEvent[] {
  let [steps, others] = [0, 0];
  return events
    .toReversed()
    .filter(({ topic }) => (topic === requestTopic ? ++steps : ++others) <= max)
    .reverse();
}

/** The measurements of one sampling period. A value is `null` if unknown, for example because no process answered. */
export interface Sample {
  /** The end of the period, in Unix milliseconds. */
  readonly at: number;
  readonly ordersPerSecond: number | null;
  /** The median latency of orders, holds and confirmations, as seen by clients. */
  readonly p50Ms: number | null;
  readonly p99Ms: number | null;
  /** The longest pause between committed orders, in milliseconds. It is `null` unless orders arrive steadily. */
  readonly gapMs: number | null;
}

/** What the console may change. The console's server enforces these permissions; the page only displays them. */
export interface ConsolePermissions {
  /** Whether the console may place orders and change items. */
  readonly control: boolean;
  /** Whether the console may inject faults and run simulated shoppers (`--lab`). */
  readonly lab: boolean;
  /** Set if the console has these permissions because its market is a sample. */
  readonly isSample?: true;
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
  /** What was checked to reach the verdict on this promise, such as `412 operations`. */
  readonly evidence: string;
  /** When the guarantee was last checked, in Unix milliseconds. */
  readonly judgedAt: number | null;
  /** If the guarantee was violated: the shortest history of operations that proves it, as text. */
  readonly history?: string;
}

export interface ShopperState {
  readonly running: boolean;
  /** Shopping rounds per second, summed over all simulated shoppers. */
  readonly rate: number;
  readonly placed: number;
  /** How many of the placed orders have been checked for violations of the market's promises. */
  readonly judged: number;
  /** The number of requests that failed although a majority of the replicas worked. */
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

/** Facts about the market that do not change while the console runs, except that a status may update `rights`. */
export interface StaticMarketInfo {
  /** The path of the market's items in the API, such as `stocks`. */
  readonly resource: string;
  /** Set if the market runs a published system. */
  readonly isPublished?: true;
  readonly rights: ConsolePermissions;
  /** Where the running market serves the manual. */
  readonly manualUrl?: string;
  /** All topics by which the timeline's events can be filtered. */
  readonly topics: readonly string[];
  /** A template for Bazaar's command line, in which `SUBCOMMAND` stands for the subcommand and its arguments. */
  readonly command: string;
  /** The path of the data directory, ready to paste into a shell command. */
  readonly data: string;
  /** Number of decimal places in the market's currency: a price of 9.50 is 950 minor units with two decimals. */
  readonly decimals: number;
}

export type Frame =
  /** Describes the market. The field `market` is its name. */
  | ({ readonly kind: "market"; readonly at: number; readonly market: string } & StaticMarketInfo)
  | {
      readonly kind: "status";
      readonly at: number;
      readonly cluster: ClusterStatus;
      readonly rights?: ConsolePermissions;
    }
  | { readonly kind: "events"; readonly at: number; readonly events: readonly FormattedEvent[] }
  | { readonly kind: "sample"; readonly at: number; readonly sample: Sample }
  | { readonly kind: "promises"; readonly at: number; readonly promises: readonly PromiseVerdict[] }
  | { readonly kind: "shoppers"; readonly at: number; readonly shoppers: ShopperState }
  | { readonly kind: "orders"; readonly at: number; readonly orders: readonly TimedOrder[] }
  /** A message to show until the next notice. An empty text clears it. */
  | { readonly kind: "notice"; readonly at: number; readonly message: string }
  /** The market has stopped. */
  | { readonly kind: "ended"; readonly at: number };
