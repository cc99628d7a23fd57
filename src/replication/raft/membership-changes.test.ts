/** When a leader begins a membership change, and when it refuses. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, replicaId } from "../../lib/units.ts";
import type { MembershipChange } from "./membership.ts";
import { findChangeRefusal } from "./membership-changes.ts";
import { acknowledge, Replica } from "./one-replica.test-support.ts";

const addReplica4: MembershipChange = { kind: "add", id: replicaId(4), address: "" };
const removeReplica = (id: number): MembershipChange => ({ kind: "remove", id: replicaId(id) });

/** Creates a leader whose followers have acknowledged all its entries. */
function establishedLeader(): Replica {
  const replica = new Replica();
  replica.becomeLeader();
  for (const from of [2, 3]) acknowledge(replica, from);
  return replica;
}

function requestChange(replica: Replica, change: MembershipChange) {
  const refusal = findChangeRefusal(replica.raft, change);
  replica.input({ kind: "change-membership", change });
  return refusal;
}

function voterIds(replica: Replica): readonly number[] {
  return (replica.raft.log.members ?? []).filter(({ role }) => role === "voter").map(({ id }) => id);
}

test("only a leader changes the membership, and only after it has committed an entry of its own term", () => {
  const replica = new Replica();
  assert.equal(requestChange(replica, addReplica4), "not-leading");
  replica.becomeLeader();
  assert.equal(requestChange(replica, addReplica4), "too-early");
  acknowledge(replica, 2);
  assert.equal(requestChange(replica, addReplica4), undefined);
  assert.equal(replica.raft.log.members?.length, 4);
});

test("a membership change is refused until the previous one is committed", () => {
  const replica = establishedLeader();
  assert.equal(requestChange(replica, addReplica4), undefined);
  assert.equal(requestChange(replica, removeReplica(3)), "too-early");
  acknowledge(replica, 2);
  assert.equal(requestChange(replica, removeReplica(3)), undefined);
  assert.deepEqual(voterIds(replica), [1, 2]);
});

test("the log entry that removes a member commits without that member's acknowledgement", () => {
  const replica = establishedLeader();
  requestChange(replica, removeReplica(3));
  const { commit } = replica.raft;
  acknowledge(replica, 2);
  assert.equal(replica.raft.commit, commit + 1);
  assert.equal(replica.raft.leaderState?.progress.has(replicaId(3)), false);
});

test("removing a member is refused if too few of the remaining voters are responsive and ready", () => {
  const silent = establishedLeader();
  silent.tick(250);
  acknowledge(silent, 3);
  assert.equal(requestChange(silent, removeReplica(3)), "no-majority");
  assert.equal(requestChange(silent, removeReplica(2)), undefined);
  const stateless = establishedLeader();
  stateless.receive("received", 2, stateless.raft.term, { readiness: "not-ready", round: 1 });
  assert.equal(requestChange(stateless, removeReplica(3)), "no-majority");
  assert.equal(requestChange(stateless, addReplica4), undefined);
});

test("a leader that is asked to remove itself transfers leadership instead", () => {
  const replica = establishedLeader();
  replica.tick(20);
  assert.equal(requestChange(replica, removeReplica(1)), "leads");
  assert.deepEqual(voterIds(replica), [1, 2, 3]);
  assert.equal(replica.raft.leaderState?.transfer?.to, 3);
});

test("a new member stays a learner until its addition is committed and it has caught up, and then becomes a voter", () => {
  const replica = establishedLeader();
  requestChange(replica, addReplica4);
  acknowledge(replica, 4);
  replica.tick(20);
  assert.deepEqual(voterIds(replica), [1, 2, 3]);
  acknowledge(replica, 2);
  acknowledge(replica, 4);
  replica.tick(20);
  assert.deepEqual(voterIds(replica), [1, 2, 3, 4]);
});

test("a follower that does not know the group's members does not count towards a majority, and the leader appends the member list again", () => {
  const replica = establishedLeader();
  replica.propose();
  const { lastIndex } = replica.raft.log;
  replica.takeEffects();
  replica.receive("accepted", 2, replica.raft.term, { match: lastIndex, knowsMembers: false });
  assert.ok(replica.raft.commit < lastIndex);
  assert.equal(replica.raft.log.membersFrom, lastIndex + 1);
});

test("a replica cannot be removed if too few up-to-date replicas would remain to form a majority", () => {
  const replica = new Replica({ log: [1, 1] });
  replica.becomeLeader();
  acknowledge(replica, 2);
  const { lastIndex: index, lastTerm: term } = replica.raft.log;
  replica.input({ kind: "compacted", base: { index, term } });
  replica.receive("rejected", 3, term, { prevIndex: logIndex(2) });
  assert.equal(requestChange(replica, removeReplica(2)), "no-majority");
  assert.equal(requestChange(replica, removeReplica(3)), undefined);
});
