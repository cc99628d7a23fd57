/** Checks that the front-end's limits are consistent with each other, and with limits defined elsewhere. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { wireLimits } from "../../../lib/net/frame-limits.ts";
import { openSequencesMax } from "../../../market/tables/rows.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { orderTimes } from "../../../protocol/request-deadlines.ts";
import { leaseTimes } from "../../../replication/raft/lease-times.ts";
import { batchLimits, cacheLimits, httpLimits, outboxLimits, queryLimits, sessionLimits } from "./limits.ts";

const { slowAfterMs, leasedOrderMs, currentOrderMs, staleSwitches, catalogSwitches } = queryLimits;
const { bodyBytes, ordersPerBatch, nameCodePoints } = requestLimits;
const { readDeadlineMs, deadlineMs } = orderTimes;
/** The largest read request: for a page of orders, with its three texts of maximum length in UTF-8. */
const requestBytesMax = 3 * 4 * nameCodePoints + 64;

const relations: Readonly<Record<string, boolean>> = {
  "the largest batch fits an idle outbox": outboxLimits.pendingOrders >= ordersPerBatch,
  "a frame of submissions fits": outboxLimits.frameBytes + bodyBytes < wireLimits.frameBytes,
  "all that is pending can be resent at once": outboxLimits.pendingBytes < wireLimits.queuedBytes,
  "a frame of read requests is small": queryLimits.requestsPerFrame * requestBytesMax <= 1024 * 1024,
  "a replica that lags has a substitute in time": slowAfterMs < leasedOrderMs,
  "there is time left to ask the leader for a barrier": leasedOrderMs < currentOrderMs,
  "there is time left to ask several for the last known value":
    currentOrderMs + slowAfterMs * (staleSwitches + 1) < readDeadlineMs,
  "stopped catalogs leave time to ask a replica": slowAfterMs * (catalogSwitches + 1) < readDeadlineMs,
  "stopped catalogs leave time to ask a replica for a list, too": slowAfterMs * 4 < readDeadlineMs,
  "a valid grant is for a request that is remembered":
    cacheLimits.requestsRemembered * leaseTimes.renewEveryMs >= leaseTimes.leaseMs,
  "several clients may send the largest body at once": httpLimits.partialBodyBytes >= 8 * bodyBytes,
  "a batch that waited is answered before its connection is closed as silent":
    batchLimits.queuedMsMax + 2 * deadlineMs < httpLimits.connectionTimeoutMs,
  "an acknowledgement can be decoded": sessionLimits.open <= openSequencesMax,
  "an order's deadline comes before the connection's": deadlineMs < httpLimits.requestTimeoutMs,
};

for (const [relation, holds] of Object.entries(relations)) test(relation, () => assert.ok(holds));
