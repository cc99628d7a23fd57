/** The report of a `shop` run, and its exit code. */

import type { Fault } from "../check/faults.ts";
import { resolveDialect } from "./dialects/all.ts";
import type { LatencySummary } from "./histogram.ts";
import type { ShopOptions } from "./options.ts";
import { htmlPageRefusalReason, type ShopService } from "./port/service.ts";
import { type RequestKind, requestKinds, type ShopTally } from "./tally.ts";

export type ShopReport = ReturnType<typeof buildShopReport> & {
  /** The faults that the recording proves. The command adds them if there are mismatches and a recording. */
  readonly faults?: readonly Fault[];
};

export function buildShopReport(
  tally: ShopTally,
  { counters: { requests: _, ...retries }, query, numbered }: ShopService,
  { dialect, mode, clients, seed, verify, record, alone, order, periodicRestock }: ShopOptions,
  seconds: number,
) {
  const { counts } = tally;
  /** The latencies of each kind of request that occurred. Latencies include retries and their pauses. */
  const requests: Partial<Record<RequestKind, LatencySummary>> = {};
  for (const kind of requestKinds) {
    const summary = tally.latencies[kind].summary();
    if (summary.count > 0) requests[kind] = summary;
  }
  return {
    /** The name of the other system's API that was used; absent for Bazaar's own. */
    ...(dialect !== undefined && { dialect: resolveDialect(dialect).name }),
    mode,
    clients,
    seed,
    /** How long the clients shopped, not counting the final verification of their orders. */
    seconds,
    roundsPerSecond: seconds > 0 ? counts.rounds / seconds : 0,
    requests,
    ...counts,
    ordersRefused: Object.fromEntries(tally.refusals),
    /** With `--restock-every`, the number of confirmed restocks. */
    ...(periodicRestock && { restocks: tally.restocks }),
    /** With `--order`, how many queries found that order, and how many did not. */
    ...(order !== undefined && { givenOrder: { number: order, ...tally.givenOrder } }),
    /**
     * Whether at least one order was placed, and every placed order was later queried and compared with its confirmation.
     */
    everyOrderQueried:
      counts.ordersPlaced > 0 && query !== undefined && verify === "all" && counts.errors === 0,
    /**
     * How much `bazaar verify` can check from this run:
     * - `complete` (`--record` with `--alone`): everything, including stock quantities.
     * - `incomplete`: everything but stock quantities.
     * - `impossible`: nothing, because the API has no order numbers.
     */
    recording: !numbered ? "impossible" : record !== undefined && alone ? "complete" : "incomplete",
    ...retries,
    /** The longest time without a confirmed order, also before the first and after the last; 0 if there was none. */
    writeGapMs: counts.ordersPlaced > 0 ? tally.longestOrderGapNs / 1e6 : 0,
  } as const;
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
