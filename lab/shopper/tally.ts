/** The counters of a run; report.ts turns them into the report. */
import { Histogram } from "./histogram.ts";

export const requestKinds = ["lookup", "search", "order", "query"] as const;

export type RequestKind = (typeof requestKinds)[number];

export interface Mismatch {
  readonly client: number;
  readonly what: "own-order" | "backward-read" | "wrong-answer" | "negative-stock";
  readonly message: string;
  readonly orderNumber?: number;
  readonly expected?: unknown;
  readonly got?: unknown;
}

/** The maximum number of mismatches that are reported in detail. Further ones are only counted. */
const mismatchesMax = 100;
const errorMessagesMax = 20;
/**
 * How many recent order numbers are remembered in order to detect duplicates. A duplicate of an older number goes
 * unnoticed.
 */
const recentNumbersMax = 2 ** 16;

/** The counters that the report shows unchanged. */
class ShopCounts {
  rounds = 0;
  ordersPlaced = 0;
  /** Orders whose retry got the stored reply of an earlier attempt with the same idempotency key. */
  ordersReplayed = 0;
  /** Orders of unknown outcome. Each is also an error, unless the API has no idempotency keys with which to retry. */
  ordersUnknown = 0;
  /** Order queries whose answer was compared with the order's confirmation. */
  ordersVerified = 0;
  ordersInFlight = 0;
  /** Confirmations that were compared with their request, which is possible if they repeat one of its fields. */
  confirmationsCompared = 0;
  /** Item reads that were checked for staleness, by comparing their log position with that of an earlier answer. */
  positionsCompared = 0;
  /** With another system's API: the first refused order's request and reply, as text. */
  firstRefusal?: string | undefined;
  /** What happened to the first order of unknown outcome. */
  firstUnknown?: string | undefined;
  /** Why the run ended early, if the server stopped answering. */
  gaveUp?: string | undefined;
  /** The failures that a user would have seen. Bazaar promises 0 while a majority of replicas is alive. */
  errors = 0;
  readonly errorMessages: string[] = [];
  readonly mismatches: Mismatch[] = [];
  mismatchesTotal = 0;
}

export class ShopTally {
  readonly counts = new ShopCounts();
  readonly latencies = recordOf(requestKinds, () => new Histogram());
  readonly refusals = new Map<string, number>();
  restocks = 0;
  /** How the queries for the order number in the options were answered. */
  readonly givenOrder = { found: 0, missing: 0 };
  /** True while the clients are shopping; false during the final verification of their orders. */
  isShopping = true;
  longestOrderGapNs = 0;
  #gapBeganNs: number | undefined;
  readonly #recentNumbers = new Map<number, number>();

  /** Notes the number of a placed order. Returns false if an earlier order had it too. */
  recordOrderNumber(number: number): boolean {
    const slot = number % recentNumbersMax;
    const isNew = this.#recentNumbers.get(slot) !== number;
    this.#recentNumbers.set(slot, number);
    return isNew;
  }

  recordPlacedOrder(ns: number): void {
    this.counts.ordersPlaced++;
    this.markOrderGap(ns);
  }

  /** Ends a time without a new order, and begins the next. The start and the end of shopping are such marks too. */
  markOrderGap(ns: number): void {
    this.longestOrderGapNs = Math.max(this.longestOrderGapNs, ns - (this.#gapBeganNs ?? ns));
    this.#gapBeganNs = ns;
  }

  recordRefusal(reason: string): void {
    this.refusals.set(reason, (this.refusals.get(reason) ?? 0) + 1);
  }

  recordMismatch(mismatch: Mismatch): void {
    this.counts.mismatchesTotal++;
    if (this.counts.mismatches.length < mismatchesMax) this.counts.mismatches.push(mismatch);
  }

  recordError(message: string): void {
    this.counts.errors++;
    if (this.counts.errorMessages.length < errorMessagesMax) this.counts.errorMessages.push(message);
  }
}

/** Builds a record with a value for each of the `keys`. */
export const recordOf = <Key extends string, Value>(keys: readonly Key[], make: (key: Key) => Value) =>
  Object.fromEntries(keys.map((key) => [key, make(key)])) as Record<Key, Value>;
