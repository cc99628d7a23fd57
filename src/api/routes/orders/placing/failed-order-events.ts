/**
 * Reports orders that were answered with 503 or 504, so that the timeline shows how long an outage lasted for
 * clients.
 */

import type { ProcessEvent } from "../../../../protocol/process.ts";
import type { WriteOutcomeCounts } from "../../../http/request/metrics.ts";

const reportIntervalMs = 1_000;

/**
 * Returns a function to call often, with the monotonic time in milliseconds. It emits at most one `orders-failed` event
 * per second, which counts all failures since the previous event.
 */
export function createFailedOrderReporter(
  orders: Readonly<Pick<WriteOutcomeCounts, "unavailable" | "unknown">>,
  emit: (event: ProcessEvent) => void,
): (nowMs: number) => void {
  let reported = { unavailable: 0, unknown: 0 };
  let reportedMs = Number.NEGATIVE_INFINITY;
  return (nowMs) => {
    const unavailable = orders.unavailable - reported.unavailable;
    const unknown = orders.unknown - reported.unknown;
    if (unavailable + unknown === 0 || nowMs - reportedMs < reportIntervalMs) return;
    reported = { unavailable: orders.unavailable, unknown: orders.unknown };
    reportedMs = nowMs;
    emit({ kind: "orders-failed", unavailable, unknown });
  };
}
