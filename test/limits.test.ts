/** The limits of different folders fit together. Each limit is defined beside its rule. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { requestLimits } from "../src/market/request-limits.ts";
import { leaseTimes } from "../src/raft/lease-times.ts";
import { logLimits } from "../src/raft/log-limits.ts";
import { raftTimes } from "../src/raft/raft-times.ts";
import { wireLimits } from "../src/wire/frame-limits.ts";
import { orderTimes } from "../src/wire/request-deadlines.ts";

const { heartbeatMs, electionTimeoutMinMs } = raftTimes;
const { leaseMs, renewEveryMs, driftMargin } = leaseTimes;
const { linesPerOrder, quantityMax, stockMax, bodyBytes } = requestLimits;

const relations: Readonly<Record<string, boolean>> = {
  "an election needs several lost heartbeats": heartbeatMs * 5 <= electionTimeoutMinMs,
  "a leader's last rest, and the grace after it, end before check-quorum is due":
    2 * heartbeatMs + 2 * raftTimes.tickMs < electionTimeoutMinMs / 2,
  "a lease survives the loss of a renewal or two": renewEveryMs * 3 < leaseMs,
  "a leader that lost its majority outlives its leases before it steps down":
    leaseMs * driftMargin < electionTimeoutMinMs,
  "one entry fits one frame": logLimits.entryBytes + 1024 <= wireLimits.frameBytes,
  "the largest batch fits one entry": bodyBytes < logLimits.entryBytes,
  "one order's units fit the stock's range": linesPerOrder * quantityMax <= stockMax,
  "a refusal comes before the read deadline": orderTimes.leaderlessMs < orderTimes.readDeadlineMs,
  "reads give up before orders do": orderTimes.readDeadlineMs < orderTimes.deadlineMs,
};

for (const [relation, holds] of Object.entries(relations)) test(relation, () => assert.ok(holds));
