import assert from "node:assert/strict";
import { test } from "node:test";
import { replicaId } from "../../lib/units.ts";
import { acknowledge, entry, Replica } from "./one-replica.test-support.ts";
import { raftTimes } from "./raft-times.ts";
import { allowedTickSleepMs } from "./tick-rest.ts";

function followerWithLeader(): Replica {
  const replica = new Replica();
  replica.receive("append", 2, 1);
  return replica;
}

test("an idle follower may sleep between heartbeats, but always wakes before its election timeout", () => {
  assert.equal(allowedTickSleepMs(new Replica().raft), 0);
  const replica = followerWithLeader();
  assert.equal(allowedTickSleepMs(replica.raft), raftTimes.electionTimeoutMinMs);
  for (let restMs = allowedTickSleepMs(replica.raft); restMs > 0; restMs = allowedTickSleepMs(replica.raft))
    replica.tick(restMs);
  assert.ok(replica.now < replica.raft.electionAt);
});

test("once the leader's process has exited, an idle follower stops skipping Raft timer ticks", () => {
  const replica = followerWithLeader();
  replica.input({ kind: "peer-gone", peer: replicaId(2) });
  assert.equal(allowedTickSleepMs(replica.raft), 0);
});

test("a replica keeps its timer running during a disk write, and tracks how long the write has been pending", () => {
  const replica = followerWithLeader();
  replica.fastDisk = false;
  replica.now += 90;
  replica.receive("append", 2, 1, { entries: [entry(1, 1)] });
  assert.equal(allowedTickSleepMs(replica.raft), 0);
  replica.tick(10);
  assert.equal(replica.raft.disk.pendingMs, 10);
});

test("a leader's timer may sleep until the next heartbeat, but only if all log entries are committed", () => {
  const replica = new Replica();
  replica.becomeLeader();
  assert.equal(allowedTickSleepMs(replica.raft), 0);
  acknowledge(replica, 2);
  assert.equal(allowedTickSleepMs(replica.raft), raftTimes.heartbeatMs);
  replica.tick(raftTimes.heartbeatMs - 5);
  assert.equal(allowedTickSleepMs(replica.raft), 5);
  replica.propose();
  assert.equal(allowedTickSleepMs(replica.raft), 0);
});

test("a leader that pauses its tick timer while idle still steps down on time when its followers stop answering", () => {
  const replica = new Replica();
  replica.becomeLeader();
  acknowledge(replica, 2);
  const dueAt = replica.now + raftTimes.electionTimeoutMinMs;
  // Add 1 ms to each sleep, because real timers fire a little late.
  while (replica.raft.role === "leader")
    replica.tick(Math.max(raftTimes.tickMs, allowedTickSleepMs(replica.raft) + 1));
  assert.ok(
    replica.now >= dueAt && replica.now <= dueAt + raftTimes.tickMs,
    `${replica.now - dueAt} ms late`,
  );
});
