/** When a leader begins a membership change, and when it refuses. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, replicaId } from "../../lib/units.ts";
import type { MembershipChange } from "./membership.ts";
import { changeRefusal } from "./membership-changes.ts";
import { acknowledge, Replica } from "./one-replica.test-support.ts";

const add: MembershipChange = { kind: "add", id: replicaId(4), address: "" };
const remove = (id: number): MembershipChange => ({ kind: "remove", id: replicaId(id) });

/** A leader whose followers answer and whose entries are all committed. */
function settled(): Replica {
  const replica = new Replica();
  replica.becomeLeader();
  for (const from of [2, 3]) acknowledge(replica, from);
  return replica;
}

function ask(replica: Replica, change: MembershipChange) {
  const refusal = changeRefusal(replica.raft, change);
  replica.input({ kind: "change-membership", change });
  return refusal;
}

function voters(replica: Replica): readonly number[] {
  return (replica.raft.log.members ?? []).filter(({ role }) => role === "voter").map(({ id }) => id);
}

test("only a leader changes the members, and only after it has committed an entry of its term", () => {
  const replica = new Replica();
  assert.equal(ask(replica, add), "not-leading");
  replica.becomeLeader();
  assert.equal(ask(replica, add), "too-early");
  acknowledge(replica, 2);
  assert.equal(ask(replica, add), undefined);
  assert.equal(replica.raft.log.members?.length, 4);
});

test("a change waits for the previous one", () => {
  const replica = settled();
  assert.equal(ask(replica, add), undefined);
  assert.equal(ask(replica, remove(3)), "too-early");
  acknowledge(replica, 2);
  assert.equal(ask(replica, remove(3)), undefined);
  assert.deepEqual(voters(replica), [1, 2]);
});

test("a change takes effect when it is appended: the removed member is no longer needed for a majority", () => {
  const replica = settled();
  ask(replica, remove(3));
  const { commit } = replica.raft;
  acknowledge(replica, 2);
  assert.equal(replica.raft.commit, commit + 1);
  assert.equal(replica.raft.leaderState?.progress.has(replicaId(3)), false);
});

test("a change that would leave no responsive majority, or none with a complete state, is refused", () => {
  const silent = settled();
  silent.tick(250);
  acknowledge(silent, 3);
  assert.equal(ask(silent, remove(3)), "no-majority");
  assert.equal(ask(silent, remove(2)), undefined);
  const stateless = settled();
  stateless.receive("received", 2, stateless.raft.term, { readiness: "not-ready", round: 1 });
  assert.equal(ask(stateless, remove(3)), "no-majority");
  assert.equal(ask(stateless, add), undefined);
});

test("a leader does not remove itself, but transfers leadership", () => {
  const replica = settled();
  replica.tick(20);
  assert.equal(ask(replica, remove(1)), "leads");
  assert.deepEqual(voters(replica), [1, 2, 3]);
  assert.equal(replica.raft.leaderState?.transfer?.to, 3);
});

test("a learner is not counted, and is promoted once it has all entries", () => {
  const replica = settled();
  ask(replica, add);
  acknowledge(replica, 4);
  replica.tick(20);
  assert.deepEqual(voters(replica), [1, 2, 3]);
  acknowledge(replica, 2);
  acknowledge(replica, 4);
  replica.tick(20);
  assert.deepEqual(voters(replica), [1, 2, 3, 4]);
});

test("a follower that does not know the members is not counted, and is sent them again", () => {
  const replica = settled();
  replica.propose();
  const { lastIndex } = replica.raft.log;
  replica.takeEffects();
  replica.receive("accepted", 2, replica.raft.term, { match: lastIndex, knowsMembers: false });
  assert.ok(replica.raft.commit < lastIndex);
  assert.equal(replica.raft.log.membersFrom, lastIndex + 1);
});

test("a follower that needs a snapshot does not count as responsive", () => {
  const replica = new Replica({ log: [1, 1] });
  replica.becomeLeader();
  acknowledge(replica, 2);
  const { lastIndex: index, lastTerm: term } = replica.raft.log;
  replica.input({ kind: "compacted", base: { index, term } });
  replica.receive("rejected", 3, term, { prevIndex: logIndex(2) });
  assert.equal(ask(replica, remove(2)), "no-majority");
  assert.equal(ask(replica, remove(3)), undefined);
});
