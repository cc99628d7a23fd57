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

export class ShopTally {
  readonly latencies = {
    lookup: new Histogram(),
    search: new Histogram(),
    order: new Histogram(),
    query: new Histogram(),
  } as const satisfies Record<RequestKind, Histogram>;
  readonly refusals = new Map<string, number>();
  readonly mismatches: Mismatch[] = [];
  readonly errorMessages: string[] = [];
  mismatchesTotal = 0;
  errors = 0;
  placed = 0;
  /** The number of orders whose retry got the stored reply of an earlier attempt with the same idempotency key. */
  replayedCount = 0;
  unknownOutcomeCount = 0;
  verified = 0;
  restocks = 0;
  /** How the queries for the order number in the options were answered. */
  readonly givenOrder = { found: 0, missing: 0 };
  /**
   * The number of order confirmations that were compared with their request. That is possible only if a confirmation
   * repeats some field of the request.
   */
  confirmationsCompared = 0;
  /**
   * The number of item reads that were checked for staleness, by comparing their log position with that of an earlier
   * answer.
   */
  positionsCompared = 0;
  firstRefusal: string | undefined;
  firstUnknown: string | undefined;
  /** Why the run ended early, if the server stopped answering. */
  gaveUp: string | undefined;
  rounds = 0;
  ordersInFlight = 0;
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
    this.placed++;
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
    this.mismatchesTotal++;
    if (this.mismatches.length < mismatchesMax) this.mismatches.push(mismatch);
  }

  recordError(message: string): void {
    this.errors++;
    if (this.errorMessages.length < errorMessagesMax) this.errorMessages.push(message);
  }
}
