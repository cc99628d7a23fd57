/**
 * Ongaro's thesis, "Consensus: Bridging Theory and Practice", where it goes beyond the paper: the first entry of a
 * term (3.6.2), leadership transfer (3.10), check-quorum (6.2), reads without log entries (6.4), pre-vote (9.6).
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, type ReplicaId, replicaId } from "../../lib/units.ts";
import type { Effect } from "./effect.ts";
import { acknowledge, Replica } from "./one-replica.test-support.ts";
import { raftTimes } from "./raft-times.ts";

test("thesis 3.6.2: a new leader's first entry is a no-op that repeats the current membership", () => {
  const replica = new Replica({ log: [1] });
  replica.becomeLeader();
  assert.deepEqual(replica.entryTerms, [1, 2]);
  assert.equal(replica.raft.log.slice(logIndex(2), 1)?.[0]?.kind, "membership");
});

/**
 * Makes `replica` the leader, and advances time until it begins to transfer leadership to `target`, which acknowledges
 * every entry.
 */
function leadUntilTransferBegins(replica: Replica, target: number): void {
  replica.becomeLeader();
  for (let ms = 0; replica.raft.leaderState?.transfer === undefined; ms += 50) {
    assert.ok(ms <= raftTimes.transferCooldownMs, "a transfer begins");
    acknowledge(replica, target);
    acknowledge(replica, 2);
    replica.tick(50);
  }
}

test("thesis 3.10: during a transfer, the leader accepts no new entries, and sends TimeoutNow once the target has caught up", () => {
  const replica = new Replica();
  leadUntilTransferBegins(replica, 3);
  const last = replica.raft.log.lastIndex;
  replica.propose();
  assert.equal(replica.raft.log.lastIndex, last);
  assert.deepEqual(
    replica.takeSentMessages("timeout-now").map((message) => message.to),
    [3],
  );
});

test("thesis 3.10: if the transfer's target does not take over within an election timeout, the leader accepts entries again", () => {
  const replica = new Replica();
  leadUntilTransferBegins(replica, 3);
  for (let ms = 0; ms < raftTimes.electionTimeoutMinMs; ms += 50) {
    acknowledge(replica, 2);
    replica.tick(50);
  }
  const last = replica.raft.log.lastIndex;
  replica.propose();
  assert.equal(replica.raft.log.lastIndex, last + 1);
});

test("thesis 3.10: a leader can be told to postpone leadership transfers for a given time", () => {
  const replica = new Replica();
  replica.becomeLeader();
  const forMs = 2 * raftTimes.transferCooldownMs;
  replica.input({ kind: "postpone-transfer", forMs });
  const follow = (): void => {
    acknowledge(replica, 2);
    acknowledge(replica, 3);
    replica.tick(50);
  };
  for (let ms = 0; ms < forMs - 50; ms += 50) {
    follow();
    assert.equal(replica.raft.leaderState?.transfer, undefined);
  }
  for (let ms = 0; ms < 100; ms += 50) follow();
  assert.equal(replica.raft.leaderState?.transfer?.to, 3);
});

test("thesis 3.10: TimeoutNow starts an election at once, and voters answer it even though they still hear from the leader", () => {
  const target = new Replica();
  target.receive("append", 2, 1);
  target.receive("timeout-now", 2, 1);
  assert.equal(target.raft.role, "candidate");
  assert.ok(target.takeSentMessages("vote-request").every((request) => request.transfer && !request.pre));

  const voter = new Replica();
  voter.receive("append", 2, 1);
  voter.receive("vote-request", 3, 2, { transfer: true });
  assert.equal(voter.takeSentMessages("vote-reply")[0]?.ballot, "granted");
});

test("thesis 3.10: a TimeoutNow that is late, or not from the leader, is ignored", () => {
  const replica = new Replica();
  replica.receive("append", 2, 2);
  replica.receive("timeout-now", 2, 1);
  replica.receive("timeout-now", 3, 2);
  assert.equal(replica.raft.role, "follower");
});

test("thesis 6.2: a leader steps down if no majority answers its heartbeats for an election timeout", () => {
  const replica = new Replica();
  replica.becomeLeader();
  acknowledge(replica, 2);
  for (let ms = 0; ms < raftTimes.electionTimeoutMinMs; ms += raftTimes.heartbeatMs) {
    assert.equal(replica.raft.role, "leader");
    replica.tick(raftTimes.heartbeatMs);
  }
  assert.equal(replica.raft.role, "follower");
});

test("a leader that was itself paused for an election timeout gives its followers time to reply before it steps down", () => {
  const replica = new Replica();
  replica.becomeLeader();
  acknowledge(replica, 2);
  replica.tick(raftTimes.electionTimeoutMinMs);
  replica.tick(10);
  acknowledge(replica, 2);
  replica.tick(raftTimes.heartbeatMs);
  assert.equal(replica.raft.role, "leader");
  replica.tick(raftTimes.electionTimeoutMinMs);
  replica.tick(raftTimes.heartbeatMs + 1);
  assert.equal(replica.raft.role, "follower", "nobody answers, however late its ticks are");
});

test("a leader does not step down for lack of replies merely because its own event loop stalled twice in a row", () => {
  const replica = new Replica();
  replica.becomeLeader();
  acknowledge(replica, 2);
  replica.tick(raftTimes.heartbeatMs + 10);
  replica.tick(raftTimes.electionTimeoutMinMs);
  assert.equal(replica.raft.role, "leader");
  acknowledge(replica, 2);
  replica.tick(raftTimes.heartbeatMs);
  assert.equal(replica.raft.role, "leader");
});

test("thesis 6.2: a vote request is ignored within the minimum election timeout after hearing a leader", () => {
  const replica = new Replica();
  replica.receive("append", 2, 1);
  replica.takeEffects();
  replica.now += raftTimes.electionTimeoutMinMs - 1;
  replica.receive("vote-request", 3, 7);
  assert.equal(replica.raft.term, 1);
  assert.deepEqual(replica.takeSentMessages("vote-reply"), []);
  replica.now += 1;
  replica.receive("vote-request", 3, 7);
  assert.equal(replica.takeSentMessages("vote-reply")[0]?.ballot, "granted");
});

function confirmedReads(effects: readonly Effect[]): readonly (readonly [number, number])[] {
  return effects.flatMap((effect) =>
    effect.kind === "read-ready" ? effect.ids.map((id) => [id, effect.index] as const) : [],
  );
}

test("thesis 6.4: a read waits until the leader has committed an entry of its term", () => {
  const replica = new Replica({ log: [1] });
  replica.becomeLeader();
  replica.input({ kind: "read", id: 1 });
  replica.receive("accepted", 2, 2, { match: logIndex(1), round: 1 });
  assert.deepEqual(confirmedReads(replica.takeEffects()), []);
  acknowledge(replica, 2);
  acknowledge(replica, 2);
  assert.deepEqual(confirmedReads(replica.takeEffects()), [[1, 2]]);
});

test("thesis 6.4: a read is confirmed only by a heartbeat round that began after the read was requested", () => {
  const replica = new Replica();
  replica.becomeLeader();
  acknowledge(replica, 2);
  replica.tick(raftTimes.heartbeatMs);
  const underWay = replica.raft.leaderState?.round ?? 0;
  replica.input({ kind: "read", id: 1 });
  replica.receive("accepted", 2, 1, { match: logIndex(1), round: underWay });
  assert.deepEqual(
    confirmedReads(replica.takeEffects()),
    [],
    "the answer was under way when the read was asked",
  );
  replica.receive("accepted", 2, 1, { match: logIndex(1), round: underWay + 1 });
  assert.deepEqual(confirmedReads(replica.takeEffects()), [[1, 1]]);
});

test("thesis 6.4: a leader that is deposed refuses all its pending reads", () => {
  const replica = new Replica();
  replica.becomeLeader();
  acknowledge(replica, 2);
  replica.input({ kind: "read", id: 1 });
  replica.input({ kind: "read", id: 2 });
  replica.receive("append", 2, 5);
  const refused = replica
    .takeEffects()
    .flatMap((effect) => (effect.kind === "read-refused" ? effect.ids : []));
  assert.deepEqual(refused, [1, 2]);
});

test("thesis 9.6: a replica raises its term only after a majority has granted its pre-vote", () => {
  const replica = new Replica({ term: 1 });
  replica.tick(1_000);
  assert.deepEqual(
    replica.takeSentMessages("vote-request").map((request) => [request.term, request.pre]),
    [
      [2, true],
      [2, true],
    ] as const,
  );
  assert.equal(replica.raft.term, 1);
  replica.receive("vote-reply", 2, 2, { pre: true });
  assert.equal(replica.raft.term, 2);
});

test("thesis 9.6: granting a pre-vote changes neither term nor vote, so several candidates can get one", () => {
  const replica = new Replica({ term: 1 });
  replica.receive("vote-request", 2, 2, { pre: true });
  replica.receive("vote-request", 3, 2, { pre: true });
  const effects = replica.takeEffects();
  assert.ok(effects.every((effect) => effect.kind === "send" && effect.message.kind === "vote-reply"));
  assert.equal(effects.length, 2);
  assert.equal(replica.raft.term, 1);
  assert.equal(replica.raft.votedFor, undefined);
});

test("thesis 9.6: a follower that has recently heard from a leader ignores pre-vote requests", () => {
  const replica = new Replica();
  const leader: ReplicaId = replicaId(2);
  replica.receive("append", leader, 1);
  replica.takeEffects();
  replica.receive("vote-request", 3, 2, { pre: true });
  assert.deepEqual(replica.takeSentMessages("vote-reply"), []);
});

test("the leader of a one-replica group does not leak memory with each heartbeat", () => {
  const replica = new Replica({ members: 1 });
  replica.tick(1);
  for (let i = 0; i < 100; i++) replica.tick(raftTimes.heartbeatMs);
  const { leaderState } = replica.raft;
  assert.ok(leaderState !== undefined, "it leads");
  assert.ok(leaderState.roundsSent.length <= 1);
});
