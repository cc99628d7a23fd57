/** Checks that the front-end's limits are consistent with each other, and with limits defined elsewhere. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { wireLimits } from "../../../lib/net/frame-limits.ts";
import { openSequencesMax } from "../../../market/tables/rows.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { requestTimeouts } from "../../../protocol/request-deadlines.ts";
import { leaseTimes } from "../../../replication/raft/lease-times.ts";
import { batchLimits, cacheLimits, httpLimits, outboxLimits, queryLimits, sessionLimits } from "./limits.ts";

const { slowAfterMs, leasedOrderMs, staleSwitches, catalogSwitches } = queryLimits;
const { bodyBytes, ordersPerBatch, nameCodePoints } = requestLimits;
const { readDeadlineMs, deadlineMs } = requestTimeouts;
/**
 * The size of the largest read request: a query for a page of orders, with three strings of maximum length in UTF-8.
 */
const readRequestBytesMax = 3 * 4 * nameCodePoints + 64;

const limitInvariants: Readonly<Record<string, boolean>> = {
  "the largest batch does not exceed the limit on orders in flight":
    outboxLimits.pendingOrders >= ordersPerBatch,
  "a full frame of commands plus the largest body fits the protocol's frame limit":
    outboxLimits.frameBytes + bodyBytes < wireLimits.frameBytes,
  "all orders in flight fit a connection's send queue, so they can be resent at once":
    outboxLimits.pendingBytes < wireLimits.queuedBytes,
  "a full frame of read requests takes at most 1 MiB":
    queryLimits.requestsPerFrame * readRequestBytesMax <= 1024 * 1024,
  "an order lookup under a lease has time to switch away from a slow replica": slowAfterMs < leasedOrderMs,
  "an order lookup that fails under a lease has time left to ask the leader, and then two replicas":
    leasedOrderMs + 2 * slowAfterMs < readDeadlineMs,
  "a stale read has time to ask several replicas": slowAfterMs * (staleSwitches + 1) < readDeadlineMs,
  "a read that waited for stopped catalogs has time left to ask a replica":
    slowAfterMs * (catalogSwitches + 1) < readDeadlineMs,
  "a list request that waited for stopped catalogs has time left to ask a replica":
    slowAfterMs * 4 < readDeadlineMs,
  "a lease request is remembered for as long as its grant can be valid":
    cacheLimits.requestsRemembered * leaseTimes.renewEveryMs >= leaseTimes.leaseMs,
  "several clients may send the largest body at once": httpLimits.partialBodyBytes >= 8 * bodyBytes,
  "a queued batch is answered before its connection is closed for inactivity":
    batchLimits.queuedMsMax + 2 * deadlineMs < httpLimits.connectionTimeoutMs,
  "a session's open sequence numbers fit into one acknowledgement": sessionLimits.open <= openSequencesMax,
  "an order's deadline is shorter than the HTTP request timeout": deadlineMs < httpLimits.requestTimeoutMs,
};

for (const [relation, holds] of Object.entries(limitInvariants)) test(relation, () => assert.ok(holds));
