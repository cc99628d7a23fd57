/** The report of a `shop` run, and its exit code. */
import type { Fault } from "../check/faults.ts";
import { resolveDialect } from "./dialects/all.ts";
import type { LatencySummary } from "./histogram.ts";
import type { ShopMode, ShopOptions } from "./options.ts";
import { htmlPageRefusalReason, type ShopService } from "./port/service.ts";
import { type Mismatch, type RequestKind, requestKinds, type ShopTally } from "./tally.ts";

export interface ShopReport {
  /** The name of the other system's API that was used; absent for Bazaar's own. */
  readonly dialect?: string;
  readonly mode: ShopMode;
  readonly clients: number;
  readonly seed: number;
  /** How long the clients shopped, not counting the final verification of their orders. */
  readonly seconds: number;
  readonly rounds: number;
  readonly roundsPerSecond: number;
  /** The latencies of each kind of request that occurred. Latencies include retries and their pauses. */
  readonly requests: Partial<Record<RequestKind, LatencySummary>>;
  readonly ordersPlaced: number;
  readonly ordersRefused: Readonly<Record<string, number>>;
  readonly ordersReplayed: number;
  /** With `--restock-every`, the number of confirmed restocks. */
  readonly restocks?: number;
  /** With `--order`, how many queries found that order, and how many did not. */
  readonly givenOrder?: { readonly number: number; readonly found: number; readonly missing: number };
  /**
   * The number of orders with unknown outcome. Each also counts as an error, unless the API has no idempotency keys
   * with which to retry.
   */
  readonly ordersUnknown: number;
  /** The number of order queries whose answer was compared with the order's confirmation. */
  readonly ordersVerified: number;
  /**
   * Whether at least one order was placed, and every placed order was later queried and compared with its confirmation.
   */
  readonly everyOrderQueried: boolean;
  /** The number of order confirmations that were checked against their requests. */
  readonly confirmationsCompared: number;
  /**
   * The number of item reads that were checked for staleness, by comparing their log position with that of an earlier
   * answer.
   */
  readonly positionsCompared: number;
  /**
   * How much `bazaar verify` can check from this run:
   * - `complete` (`--record` with `--alone`): everything, including stock quantities.
   * - `incomplete`: everything but stock quantities.
   * - `impossible`: nothing, because the API has no order numbers.
   */
  readonly recording: "complete" | "incomplete" | "impossible";
  /** With another system's API: the first refused order's request and reply, as text. */
  readonly firstRefusal?: string;
  /** What happened to the first order of unknown outcome. */
  readonly firstUnknown?: string;
  /** Why the run ended early, if the server stopped answering. */
  readonly gaveUp?: string;
  readonly ordersInFlight: number;
  readonly retriesLost: number;
  readonly retries503: number;
  readonly retries504: number;
  readonly retries429: number;
  readonly ordersResent: number;
  /** The number of failures that a user would have seen. Bazaar promises 0 while a majority of replicas is alive. */
  readonly errors: number;
  readonly errorMessages: readonly string[];
  /** The longest time without a confirmed order, also before the first and after the last; 0 if there was none. */
  readonly writeGapMs: number;
  readonly mismatches: readonly Mismatch[];
  readonly mismatchesTotal: number;
  /** The faults that the recording proves. The command adds them if there are mismatches and a recording. */
  readonly faults?: readonly Fault[];
}

export function buildShopReport(
  tally: ShopTally,
  { counters, query, numbered }: ShopService,
  { dialect, mode, clients, seed, verify, record, alone, order, periodicRestock }: ShopOptions,
  seconds: number,
): ShopReport {
  const requests: Partial<Record<RequestKind, LatencySummary>> = {};
  for (const kind of requestKinds) {
    const summary = tally.latencies[kind].summary();
    if (summary.count > 0) requests[kind] = summary;
  }
  return {
    ...(dialect !== undefined && { dialect: resolveDialect(dialect).name }),
    mode,
    clients,
    seed,
    seconds,
    rounds: tally.rounds,
    roundsPerSecond: seconds > 0 ? tally.rounds / seconds : 0,
    requests,
    ordersPlaced: tally.placed,
    ordersRefused: Object.fromEntries(tally.refusals),
    ordersReplayed: tally.replayedCount,
    ...(periodicRestock && { restocks: tally.restocks }),
    ...(order !== undefined && { givenOrder: { number: order, ...tally.givenOrder } }),
    ordersUnknown: tally.unknownOutcomeCount,
    ordersVerified: tally.verified,
    everyOrderQueried: tally.placed > 0 && query !== undefined && verify === "all" && tally.errors === 0,
    confirmationsCompared: tally.confirmationsCompared,
    positionsCompared: tally.positionsCompared,
    recording: !numbered ? "impossible" : record !== undefined && alone ? "complete" : "incomplete",
    ...(tally.firstRefusal !== undefined && { firstRefusal: tally.firstRefusal }),
    ...(tally.firstUnknown !== undefined && { firstUnknown: tally.firstUnknown }),
    ...(tally.gaveUp !== undefined && { gaveUp: tally.gaveUp }),
    ordersInFlight: tally.ordersInFlight,
    retriesLost: counters.retriesLost,
    retries503: counters.retries503,
    retries504: counters.retries504,
    retries429: counters.retries429,
    ordersResent: counters.ordersResent,
    errors: tally.errors,
    errorMessages: tally.errorMessages,
    writeGapMs: tally.placed > 0 ? tally.longestOrderGapNs / 1e6 : 0,
    mismatches: tally.mismatches,
    mismatchesTotal: tally.mismatchesTotal,
  };
}

/**
 * Whether no order is known to have been placed, and at least one had an unknown outcome or got an HTML error page.
 * With another system's API, a few unknown outcomes are normal as long as other orders succeed.
 */
export function noOrderSucceeded({ ordersPlaced, ordersUnknown, ordersRefused }: ShopReport): boolean {
  return ordersPlaced === 0 && (ordersUnknown > 0 || htmlPageRefusalReason in ordersRefused);
}

/** The exit code of `bazaar shop`. */
export function shopExitCode(report: ShopReport): 0 | 1 | 3 {
  if (report.mismatchesTotal > 0) return 3;
  return report.errors > 0 || noOrderSucceeded(report) ? 1 : 0;
}
