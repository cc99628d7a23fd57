import assert from "node:assert/strict";
import { test } from "node:test";
import { frontendId, logIndex } from "../../lib/units.ts";
import { awaitsSurrender } from "./lease-roster.ts";
import { unknownRoster } from "./message.ts";
import { acknowledge, Replica } from "./one-replica.test-support.ts";

const [seven, eight] = [frontendId(7), frontendId(8)];

/** A replica that has run for longer than a lease lasts, so that it has no unknown holder. */
function settledReplica(sendsRosters = true): Replica {
  const replica = new Replica({ leaseMs: 250 });
  if (sendsRosters) replica.input({ kind: "send-rosters" });
  replica.now = 1_000;
  return replica;
}

function leaderWithoutFormerLeases(): Replica {
  const replica = settledReplica();
  replica.becomeCandidate();
  replica.receive("vote-reply", 2, 1, { roster: [] });
  for (const follower of [2, 3]) acknowledge(replica, follower);
  return replica;
}

const rosterOfVote = (replica: Replica, term: number) => {
  replica.receive("vote-request", 2, term, { transfer: true });
  return replica.takeSentMessages("vote-reply").at(-1)?.roster;
};

test("a voter reports the front-ends of all rosters of the last 275 ms, also those of earlier terms and rejected appends", () => {
  const replica = settledReplica();
  replica.receive("append", 3, 1, { roster: [seven] });
  replica.now += 200;
  replica.receive("append", 2, 2, { roster: [eight], prevIndex: logIndex(5) });
  assert.deepEqual(rosterOfVote(replica, 3), [seven, eight]);
  replica.now += 76;
  assert.deepEqual(rosterOfVote(replica, 4), [eight]);
});

test("a leader that votes for its successor reports its own holders", () => {
  const replica = leaderWithoutFormerLeases();
  replica.input({ kind: "lease", holder: 1, fresh: true, frontend: seven });
  replica.tick(50);
  assert.deepEqual(rosterOfVote(replica, 2), [seven]);
});

test("before all replicas understand rosters, votes and appends name no front-end", () => {
  const replica = settledReplica(false);
  replica.receive("append", 3, 1, { roster: [seven] });
  assert.deepEqual(rosterOfVote(replica, 2), unknownRoster);
  replica.becomeLeader();
  assert.deepEqual(replica.takeSentMessages("append").at(-1)?.roster, unknownRoster);
});

test("a new leader commits at once if no voter knows a holder", () => {
  assert.equal(leaderWithoutFormerLeases().raft.commit, 1);
});

test("a new leader waits for a silent holder until its lease has expired", () => {
  const replica = settledReplica();
  replica.becomeCandidate();
  replica.receive("vote-reply", 2, 1, { roster: [seven] });
  acknowledge(replica, 2);
  replica.tick(270);
  assert.deepEqual([replica.raft.commit, awaitsSurrender(replica.raft, seven)], [0, true]);
  replica.tick(10);
  assert.deepEqual([replica.raft.commit, awaitsSurrender(replica.raft, seven)], [1, false]);
});

test("a silent follower gets appends without a roster, which an older program can read", () => {
  const replica = leaderWithoutFormerLeases();
  for (let i = 0; i < 5; i++) {
    replica.takeEffects();
    acknowledge(replica, 2);
    replica.tick(50);
  }
  const sent = replica.takeSentMessages("append").map(({ to, roster }) => [to, roster]);
  assert.deepEqual(sent, [
    [2, []],
    [3, unknownRoster],
  ]);
});
