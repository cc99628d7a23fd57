import assert from "node:assert/strict";
import { test } from "node:test";
import { replicaId } from "../../lib/units.ts";
import { acknowledge, entry, Replica } from "./one-replica.test-support.ts";
import { raftTimes } from "./raft-times.ts";
import { tickRestMs } from "./tick-rest.ts";

function follower(): Replica {
  const replica = new Replica();
  replica.receive("append", 2, 1);
  return replica;
}

test("a follower skips ticks while it hears from its leader, but not when its election timeout is near", () => {
  assert.equal(tickRestMs(new Replica().raft), 0);
  const replica = follower();
  assert.equal(tickRestMs(replica.raft), raftTimes.electionTimeoutMinMs);
  for (let restMs = tickRestMs(replica.raft); restMs > 0; restMs = tickRestMs(replica.raft))
    replica.tick(restMs);
  assert.ok(replica.now < replica.raft.electionAt);
});

test("a follower stops skipping ticks when its leader's process has ended", () => {
  const replica = follower();
  replica.input({ kind: "peer-gone", peer: replicaId(2) });
  assert.equal(tickRestMs(replica.raft), 0);
});

test("a pending write resumes ticks, and the idle time before it does not count as a disk hang", () => {
  const replica = follower();
  replica.fastDisk = false;
  replica.now += 90;
  replica.receive("append", 2, 1, { entries: [entry(1, 1)] });
  assert.equal(tickRestMs(replica.raft), 0);
  replica.tick(10);
  assert.equal(replica.raft.disk.pendingMs, 10);
});

test("a leader skips ticks only while everything is committed, and never beyond its next heartbeat", () => {
  const replica = new Replica();
  replica.becomeLeader();
  assert.equal(tickRestMs(replica.raft), 0);
  acknowledge(replica, 2);
  assert.equal(tickRestMs(replica.raft), raftTimes.heartbeatMs);
  replica.tick(raftTimes.heartbeatMs - 5);
  assert.equal(tickRestMs(replica.raft), 5);
  replica.propose();
  assert.equal(tickRestMs(replica.raft), 0);
});

test("a leader that skips ticks steps down in time when its followers fall silent", () => {
  const replica = new Replica();
  replica.becomeLeader();
  acknowledge(replica, 2);
  const dueAt = replica.now + raftTimes.electionTimeoutMinMs;
  // A timer fires a little late.
  while (replica.raft.role === "leader")
    replica.tick(Math.max(raftTimes.tickMs, tickRestMs(replica.raft) + 1));
  assert.ok(
    replica.now >= dueAt && replica.now <= dueAt + raftTimes.tickMs,
    `${replica.now - dueAt} ms late`,
  );
});
