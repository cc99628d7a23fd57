/** Checks that limits from different folders are consistent. Each limit is defined beside its rule. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { wireLimits } from "../src/lib/net/frame-limits.ts";
import { requestLimits } from "../src/market/values/request-limits.ts";
import { orderTimes } from "../src/protocol/request-deadlines.ts";
import { leaseTimes } from "../src/replication/raft/lease-times.ts";
import { logLimits } from "../src/replication/raft/log-limits.ts";
import { raftTimes } from "../src/replication/raft/raft-times.ts";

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
