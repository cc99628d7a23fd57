import assert from "node:assert/strict";
import { test } from "node:test";
import { frontendId, logIndex } from "../../lib/units.ts";
import { acknowledge, entry, Replica } from "./one-replica.test-support.ts";

function advanceTime(replica: Replica, ms: number): void {
  for (let left = ms; left > 0; left -= 10) replica.tick(10);
}

/** Creates a leader whose followers have all its entries, after the leases of former leaders have expired. */
function idleLeader(): Replica {
  const replica = new Replica({ leaseMs: 250 });
  replica.becomeLeader();
  for (let i = 0; i < 6; i++) {
    advanceTime(replica, 50);
    for (const from of [2, 3]) acknowledge(replica, from);
  }
  replica.takeEffects();
  return replica;
}

function quiescedFollower(commit = 1): Replica {
  const replica = new Replica();
  replica.receive("append", 2, 1, { entries: [entry(1, 1)] });
  replica.receive("quiesce", 2, 1, { commit: logIndex(commit) });
  replica.takeEffects();
  return replica;
}

test("a leader that stopped sending heartbeats while idle still steps down if no follower acknowledges its next entry", () => {
  const replica = idleLeader();
  replica.propose();
  acknowledge(replica, 2);
  replica.input({ kind: "quiesce" });
  assert.equal(replica.takeSentMessages("quiesce").length, 0);
  acknowledge(replica, 3);
  assert.equal(replica.takeSentMessages("quiesce").length, 2);
  advanceTime(replica, 1_000);
  assert.deepEqual(replica.takeEffects(), []);
  replica.propose();
  advanceTime(replica, 310);
  assert.equal(replica.raft.role, "follower");
});

test("an idle leader's heartbeats are never suspended while a front-end has permission to answer from its cache", () => {
  const replica = idleLeader();
  replica.input({ kind: "lease", holder: 1, fresh: true, frontend: frontendId(1) });
  replica.input({ kind: "quiesce" });
  assert.equal(replica.takeSentMessages("quiesce").length, 0);
  replica.input({ kind: "lease-ended", holder: 1 });
  assert.equal(replica.takeSentMessages("quiesce").length, 2);
  advanceTime(replica, 500);
  replica.input({ kind: "lease", holder: 2, fresh: true, frontend: frontendId(1) });
  assert.deepEqual(replica.takeEffects(), [{ kind: "lease-refused", holder: 2 }]);
});

test("a pre-vote request to an idle group wins no vote, and makes the leader resume its heartbeats", () => {
  const [leading, following] = [idleLeader(), quiescedFollower()];
  leading.input({ kind: "quiesce" });
  leading.takeEffects();
  const sent = [leading, following].map((replica) => {
    advanceTime(replica, 800);
    replica.receive("vote-request", 3, 9, { pre: true });
    advanceTime(replica, 10);
    return replica.takeEffects().map((effect) => effect.kind === "send" && effect.message.kind);
  });
  assert.deepEqual(sent, [["append", "append"], ["wake"]]);
});

test("after an idle leader suspends its heartbeats, a follower starts an election only if it is woken or the suspension expires", () => {
  const [woken, alone] = [quiescedFollower(), quiescedFollower()];
  for (let i = 0; i < 10; i++) {
    woken.input({ kind: "wake" });
    advanceTime(woken, 50);
  }
  advanceTime(alone, 1_400);
  assert.deepEqual([woken.raft.role, alone.raft.role], ["pre-candidate", "follower"]);
  advanceTime(alone, 200);
  assert.equal(alone.raft.role, "pre-candidate");
});

test("when the leader suspends its heartbeats, a follower adopts the leader's commit index only if their logs match", () => {
  assert.deepEqual([quiescedFollower(1).raft.commit, quiescedFollower(2).raft.commit], [1, 0]);
});
