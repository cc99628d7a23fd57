/** When a leader begins a membership change, and when it refuses. */
import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, replicaId } from "../../lib/units.ts";
import type { MembershipChange } from "./membership.ts";
import { changeRefusal } from "./membership-changes.ts";
import { acknowledge, Replica } from "./one-replica.test-support.ts";

const add: MembershipChange = { kind: "add", id: replicaId(4), address: "" };
const remove = (id: number): MembershipChange => ({ kind: "remove", id: replicaId(id) });

/** Creates a leader whose followers have acknowledged all its entries. */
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

test("only a leader changes the membership, and only after it has committed an entry of its own term", () => {
  const replica = new Replica();
  assert.equal(ask(replica, add), "not-leading");
  replica.becomeLeader();
  assert.equal(ask(replica, add), "too-early");
  acknowledge(replica, 2);
  assert.equal(ask(replica, add), undefined);
  assert.equal(replica.raft.log.members?.length, 4);
});

test("a membership change is refused until the previous one is committed", () => {
  const replica = settled();
  assert.equal(ask(replica, add), undefined);
  assert.equal(ask(replica, remove(3)), "too-early");
  acknowledge(replica, 2);
  assert.equal(ask(replica, remove(3)), undefined);
  assert.deepEqual(voters(replica), [1, 2]);
});

test("a removal takes effect when its entry is appended, so it commits without the removed member's acknowledgement", () => {
  const replica = settled();
  ask(replica, remove(3));
  const { commit } = replica.raft;
  acknowledge(replica, 2);
  assert.equal(replica.raft.commit, commit + 1);
  assert.equal(replica.raft.leaderState?.progress.has(replicaId(3)), false);
});

test("removing a member is refused if too few of the remaining voters are responsive and have a complete state", () => {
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

test("a leader that is asked to remove itself transfers leadership instead", () => {
  const replica = settled();
  replica.tick(20);
  assert.equal(ask(replica, remove(1)), "leads");
  assert.deepEqual(voters(replica), [1, 2, 3]);
  assert.equal(replica.raft.leaderState?.transfer?.to, 3);
});

test("a new member stays a learner until its addition is committed and it has caught up, and then becomes a voter", () => {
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

test("a follower whose log lacks the membership does not count towards a commit, and the leader appends the membership again", () => {
  const replica = settled();
  replica.propose();
  const { lastIndex } = replica.raft.log;
  replica.takeEffects();
  replica.receive("accepted", 2, replica.raft.term, { match: lastIndex, knowsMembers: false });
  assert.ok(replica.raft.commit < lastIndex);
  assert.equal(replica.raft.log.membersFrom, lastIndex + 1);
});

test("removing a member is refused if the remaining majority would depend on a follower that needs a snapshot", () => {
  const replica = new Replica({ log: [1, 1] });
  replica.becomeLeader();
  acknowledge(replica, 2);
  const { lastIndex: index, lastTerm: term } = replica.raft.log;
  replica.input({ kind: "compacted", base: { index, term } });
  replica.receive("rejected", 3, term, { prevIndex: logIndex(2) });
  assert.equal(ask(replica, remove(2)), "no-majority");
  assert.equal(ask(replica, remove(3)), undefined);
});
