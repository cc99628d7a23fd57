import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, replicaId, term } from "../../lib/units.ts";
import { bootstrapMembership, encodeMembership } from "./membership.ts";
import { acknowledge, Replica } from "./one-replica.test-support.ts";
import { raftTimes } from "./raft-times.ts";

/** A candidate of term 1 whose term and vote are not durable yet. */
function candidateWithSlowDisk(): Replica {
  const replica = new Replica();
  replica.fastDisk = false;
  replica.becomeCandidate();
  replica.takeEffects();
  return replica;
}

test("a candidate starts no new election while it is still saving its own vote to disk", () => {
  const replica = candidateWithSlowDisk();
  for (let i = 0; i < 10; i++) replica.tick(500);
  assert.deepEqual(replica.takeSentMessages("vote-request"), []);
  replica.completeWrites();
  assert.deepEqual(
    replica.takeSentMessages("vote-request").map(({ to, term, pre }) => [to, term, pre]),
    [
      [2, 1, false],
      [3, 1, false],
    ],
  );
});

test("a candidate with a slow disk extends its election timeout to allow for equally slow voters", () => {
  const replica = candidateWithSlowDisk();
  replica.tick(600);
  replica.completeWrites();
  replica.tick(600);
  replica.tick(600);
  replica.receive("vote-reply", 2, 1);
  assert.equal(replica.raft.role, "leader");
});

test("a replica does not start an election while its vote for another candidate is still being written to disk", () => {
  const replica = new Replica();
  replica.fastDisk = false;
  replica.receive("vote-request", 2, 1);
  replica.tick(1_000);
  replica.completeWrites();
  replica.tick(100);
  assert.deepEqual(replica.takeSentMessages("vote-request"), []);
  assert.equal(replica.raft.role, "follower");
  replica.tick(1_000);
  assert.equal(replica.raft.role, "pre-candidate");
});

test("a candidate whose disk hung for 1,000 s campaigns again within seconds after the disk responds", () => {
  const replica = candidateWithSlowDisk();
  replica.tick(1_000_000);
  replica.completeWrites();
  replica.tick(5_000);
  assert.equal(replica.raft.role, "pre-candidate");
});

test("a follower whose disk hangs treats a silent leader as gone after the election timeout, but does not start an election", () => {
  const replica = new Replica();
  replica.fastDisk = false;
  replica.receive("append", 2, 1);
  assert.equal(replica.raft.leader, 2);
  replica.tick(1_000);
  assert.equal(replica.raft.leader, undefined);
  assert.deepEqual(replica.takeSentMessages("vote-request"), []);
});

test("a leader does not step down for messages with a higher term from a replica that is not a member", () => {
  const replica = new Replica();
  replica.becomeLeader();
  acknowledge(replica, 2);
  replica.receive("rejected", 9, 7);
  replica.receive("vote-request", 9, 7, { transfer: true, lastIndex: logIndex(9), lastTerm: term(6) });
  assert.equal(replica.raft.role, "leader");
});

test("a candidate ignores a vote that answers a request from before its restart", () => {
  const replica = new Replica();
  replica.becomeCandidate();
  replica.receive("vote-reply", 2, 1, { requestIncarnation: 0 });
  assert.equal(replica.raft.role, "candidate");
});

test("a learner (non-voting replica) abstains, rather than voting no, if the candidate's log is behind its own", () => {
  const replica = new Replica();
  const members = bootstrapMembership(replica.raft.config.knownReplicas).map((member) =>
    member.id === 1 ? { ...member, role: "learner" as const } : member,
  );
  const payload = encodeMembership(members);
  const entries = [{ index: logIndex(1), term: term(1), kind: "membership", payload }] as const;
  replica.receive("append", 3, 1, { entries });
  replica.tick(1_000);
  replica.receive("vote-request", 2, 2);
  replica.receive("vote-request", 2, 3, { lastIndex: logIndex(1), lastTerm: term(1) });
  const ballots = replica.takeSentMessages("vote-reply").map(({ ballot }) => ballot);
  assert.deepEqual(ballots, ["abstained", "granted"]);
});

test("a replica that lost its log votes again only after it has recorded on disk that it has recovered", () => {
  const replica = new Replica({ recovering: true, log: [1] });
  replica.receive("append", 3, 1, { prevIndex: logIndex(1), prevTerm: term(1), commit: logIndex(1) });
  replica.receive("recover-grant", 3, 1, { index: logIndex(1) });
  assert.ok(replica.takeEffects().some(({ kind }) => kind === "recovered"));
  const asked = { lastIndex: logIndex(1), lastTerm: term(1), transfer: true } as const;
  replica.receive("vote-request", 2, 2, asked);
  replica.input({ kind: "recovered" });
  replica.receive("vote-request", 2, 3, asked);
  const ballots = replica.takeSentMessages("vote-reply").map(({ ballot }) => ballot);
  assert.deepEqual(ballots, ["abstained", "granted"]);
});

test("a pre-candidate gives way to a better rival only once, because that rival may be unable to win", () => {
  const replica = new Replica();
  const rolesAfterRival = [1, 2].map(() => {
    replica.tick(1_000);
    replica.receive("vote-request", 2, 1, { pre: true });
    return replica.raft.role;
  });
  assert.deepEqual(rolesAfterRival, ["follower", "pre-candidate"]);
});

test("a replica that is recovering its log does not campaign when its leader's connection closes", () => {
  const replica = new Replica({ recovering: true, log: [1] });
  replica.receive("append", 3, 1);
  replica.input({ kind: "peer-gone", peer: replicaId(3) });
  replica.tick(100);
  replica.receive("vote-request", 2, 2, { pre: true });
  assert.deepEqual(replica.takeSentMessages("vote-request"), []);
});

test("when all replicas start together, a replica delays its campaign so that the one with the highest id can go first", () => {
  const replica = new Replica({ isCommonStart: true });
  replica.tick(raftTimes.commonStartMs);
  assert.equal(replica.raft.role, "follower");
  replica.tick(100);
  assert.equal(replica.raft.role, "pre-candidate");

  const alone = new Replica({ isCommonStart: true, members: 1 });
  alone.tick(10);
  assert.equal(alone.raft.role, "leader");
});

test("a starting replica stops postponing its own election once it hears from a leader, or learns that the preferred candidate has an outdated log", () => {
  for (const kind of ["vote-request", "append"] as const) {
    const replica = new Replica({ isCommonStart: true, log: [1, 1] });
    replica.receive(kind, 3, 2);
    replica.tick(600);
    assert.equal(replica.raft.role, "pre-candidate", kind);
  }
});
