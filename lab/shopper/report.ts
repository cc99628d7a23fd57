/** The report of a `shop` run, and its exit code. */

import type { ClientCounters } from "../../src/client/types.ts";
import type { Fault } from "../check/faults.ts";
import { resolveDialect } from "./dialects/all.ts";
import type { LatencySummary } from "./histogram.ts";
import type { ShopMode, ShopOptions } from "./options.ts";
import { htmlPageRefusalReason, type ShopService } from "./port/service.ts";
import { type RequestKind, requestKinds, type ShopCounts, type ShopTally } from "./tally.ts";

export interface ShopReport extends Readonly<ShopCounts>, Readonly<Omit<ClientCounters, "requests">> {
  /** The name of the other system's API that was used; absent for Bazaar's own. */
  readonly dialect?: string;
  readonly mode: ShopMode;
  readonly clients: number;
  readonly seed: number;
  /** How long the clients shopped, not counting the final verification of their orders. */
  readonly seconds: number;
  readonly roundsPerSecond: number;
  /** The latencies of each kind of request that occurred. Latencies include retries and their pauses. */
  readonly requests: Partial<Record<RequestKind, LatencySummary>>;
  readonly ordersRefused: Readonly<Record<string, number>>;
  /** With `--restock-every`, the number of confirmed restocks. */
  readonly restocks?: number;
  /** With `--order`, how many queries found that order, and how many did not. */
  readonly givenOrder?: { readonly number: number; readonly found: number; readonly missing: number };
  /**
   * Whether at least one order was placed, and every placed order was later queried and compared with its confirmation.
   */
  readonly everyOrderQueried: boolean;
  /**
   * How much `bazaar verify` can check from this run:
   * - `complete` (`--record` with `--alone`): everything, including stock quantities.
   * - `incomplete`: everything but stock quantities.
   * - `impossible`: nothing, because the API has no order numbers.
   */
  readonly recording: "complete" | "incomplete" | "impossible";
  /** The longest time without a confirmed order, also before the first and after the last; 0 if there was none. */
  readonly writeGapMs: number;
  /** The faults that the recording proves. The command adds them if there are mismatches and a recording. */
  readonly faults?: readonly Fault[];
}

export function buildShopReport(
  tally: ShopTally,
  { counters: { requests: _, ...retries }, query, numbered }: ShopService,
  { dialect, mode, clients, seed, verify, record, alone, order, periodicRestock }: ShopOptions,
  seconds: number,
): ShopReport {
  const { counts } = tally;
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
    roundsPerSecond: seconds > 0 ? counts.rounds / seconds : 0,
    requests,
    ...counts,
    ordersRefused: Object.fromEntries(tally.refusals),
    ...(periodicRestock && { restocks: tally.restocks }),
    ...(order !== undefined && { givenOrder: { number: order, ...tally.givenOrder } }),
    everyOrderQueried:
      counts.ordersPlaced > 0 && query !== undefined && verify === "all" && counts.errors === 0,
    recording: !numbered ? "impossible" : record !== undefined && alone ? "complete" : "incomplete",
    ...retries,
    writeGapMs: counts.ordersPlaced > 0 ? tally.longestOrderGapNs / 1e6 : 0,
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
