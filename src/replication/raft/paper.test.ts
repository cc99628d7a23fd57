/**
 * The rules of Ongaro & Ousterhout, "In Search of an Understandable Consensus Algorithm", §5.1 to §5.4, one test for
 * each sentence. The tests send messages to a single replica, number 1, and check its replies. Tests of whole groups
 * are in `scenarios/`.
 */
import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, term } from "../../lib/units.ts";
import { acknowledge, entry, Replica } from "./one-replica.test-support.ts";
import { raftTimes } from "./raft-times.ts";

const roleSetups: readonly (readonly [string, (replica: Replica) => void])[] = [
  ["follower", () => {}],
  ["candidate", (replica) => replica.becomeCandidate()],
  ["leader", (replica) => replica.becomeLeader()],
];

for (const [role, become] of roleSetups) {
  test(`§5.1: a ${role} that receives a message with a higher term adopts that term and is then a follower`, () => {
    const replica = new Replica({ term: 1 });
    become(replica);
    replica.receive("append", 2, 9);
    assert.equal(replica.raft.term, 9);
    assert.equal(replica.raft.role, "follower");
    assert.equal(replica.raft.votedFor, undefined);
  });
}

test("§5.1: if a server receives a request with a stale term, it rejects it", () => {
  const replica = new Replica({ term: 5 });
  replica.receive("append", 2, 4, { entries: [entry(1, 4)] });
  const [rejected] = replica.takeSentMessages("rejected");
  assert.equal(rejected?.term, 5);
  assert.deepEqual(replica.entryTerms, []);
});

test("§5.2: servers start up as followers", () => {
  assert.equal(new Replica().raft.role, "follower");
});

test("§5.2: a server remains a follower as long as it hears from a leader", () => {
  const replica = new Replica({ term: 1 });
  for (let i = 0; i < 20; i++) {
    replica.receive("append", 2, 1);
    replica.tick(raftTimes.electionTimeoutMinMs - 1);
    assert.equal(replica.raft.role, "follower");
  }
});

test("§5.2: a follower that hears nothing over the election timeout begins an election", () => {
  const replica = new Replica({ term: 1 });
  replica.receive("append", 2, 1);
  replica.tick(1_000);
  assert.notEqual(replica.raft.role, "follower");
});

test("§5.2: to begin an election a follower increments its term, votes for itself, and asks each of the others", () => {
  const replica = new Replica({ term: 1 });
  replica.becomeCandidate();
  const requests = replica.takeSentMessages("vote-request").filter((request) => !request.pre);
  assert.equal(replica.raft.term, 2);
  assert.equal(replica.raft.votedFor, 1);
  assert.deepEqual(
    requests.map((request) => [request.to, request.term]),
    [
      [2, 2],
      [3, 2],
    ] as const,
  );
});

test("§5.2: a candidate wins with the votes of a majority for the same term", () => {
  const replica = new Replica({ members: 5 });
  replica.becomeCandidate();
  replica.receive("vote-reply", 2, 1);
  assert.equal(replica.raft.role, "candidate");
  replica.receive("vote-reply", 2, 1);
  assert.equal(replica.raft.role, "candidate", "a vote that comes twice is one vote");
  replica.receive("vote-reply", 3, 0);
  assert.equal(replica.raft.role, "candidate", "a vote of another term is none");
  replica.receive("vote-reply", 3, 1);
  assert.equal(replica.raft.role, "leader");
});

test("§5.2: each server votes for at most one candidate in a given term, first come first served", () => {
  const replica = new Replica();
  replica.receive("vote-request", 2, 1);
  replica.receive("vote-request", 3, 1);
  replica.receive("vote-request", 2, 1);
  const replies = replica.takeSentMessages("vote-reply").map((reply) => [reply.to, reply.ballot]);
  assert.deepEqual(replies, [
    [2, "granted"],
    [3, "refused"],
    [2, "granted"],
  ] as const);
});

test("§5.2: a server keeps its vote for the term after a restart, and after it steps down as candidate", () => {
  const restarted = new Replica({ term: 4, votedFor: 3 });
  restarted.receive("vote-request", 2, 4);
  assert.equal(restarted.takeSentMessages("vote-reply")[0]?.ballot, "refused");

  const candidate = new Replica({ term: 4 });
  candidate.becomeCandidate();
  candidate.receive("append", 3, 5);
  assert.equal(candidate.raft.role, "follower");
  candidate.tick(1_000);
  candidate.receive("vote-request", 2, 5);
  assert.equal(candidate.raft.votedFor, 1);
});

test("figure 2: a server writes its term and vote to stable storage before it answers a vote request", () => {
  const replica = new Replica();
  replica.fastDisk = false;
  replica.receive("vote-request", 2, 1);
  assert.deepEqual(replica.takeSentMessages("vote-reply"), []);
  replica.completeWrites();
  assert.equal(replica.takeSentMessages("vote-reply")[0]?.ballot, "granted");
});

test("figure 2: a candidate asks for votes only when its own vote is on stable storage", () => {
  const replica = new Replica();
  replica.fastDisk = false;
  replica.becomeCandidate();
  assert.ok(replica.takeSentMessages("vote-request").every((request) => request.pre));
  replica.completeWrites();
  assert.equal(replica.takeSentMessages("vote-request").length, 2);
});

test("§5.2: a candidate becomes a follower when it hears from a leader of the same or a higher term", () => {
  const replica = new Replica();
  replica.becomeCandidate();
  replica.receive("append", 3, replica.raft.term);
  assert.equal(replica.raft.role, "follower");
  assert.equal(replica.raft.leader, 3);
});

test("§5.2: a candidate stays a candidate when it hears from a leader of a lower term", () => {
  const replica = new Replica({ term: 3 });
  replica.becomeCandidate();
  replica.receive("append", 3, 3);
  assert.equal(replica.raft.role, "candidate");
});

test("§5.2: a candidate that neither wins nor loses times out and starts a new election", () => {
  const replica = new Replica();
  replica.becomeCandidate();
  replica.tick(1_000);
  replica.receive("vote-reply", 2, 2, { pre: true });
  assert.equal(replica.raft.role, "candidate");
  assert.equal(replica.raft.term, 2);
});

test("§5.2: a leader sends periodic heartbeats to all followers", () => {
  const replica = new Replica();
  replica.becomeLeader();
  replica.takeEffects();
  replica.tick(raftTimes.heartbeatMs);
  assert.deepEqual(
    replica.takeSentMessages("append").map((append) => append.to),
    [2, 3],
  );
});

test("§5.3: the leader sends a new entry to the others while its own disk is still writing it", () => {
  const replica = new Replica();
  replica.becomeLeader();
  acknowledge(replica, 2);
  acknowledge(replica, 3);
  replica.takeEffects();
  replica.fastDisk = false;
  replica.propose();
  const appends = replica.takeSentMessages("append");
  assert.deepEqual(
    appends.map(({ to, entries }) => [to, entries[0]?.index]),
    [
      [2, 2],
      [3, 2],
    ] as const,
  );
});

test("§5.3: an entry is committed once it is on a majority, and the leader counts itself only once its own disk has it", () => {
  const replica = new Replica({ members: 5 });
  replica.becomeLeader();
  replica.fastDisk = false;
  replica.propose();
  const reply = { match: logIndex(2), round: 1 };
  replica.receive("accepted", 2, 1, reply);
  replica.receive("accepted", 3, 1, reply);
  assert.equal(replica.raft.commit, 1);
  replica.completeWrites();
  assert.equal(replica.raft.commit, 2);
});

test("§5.3: the leader includes its commit index in later AppendEntries messages", () => {
  const replica = new Replica();
  replica.becomeLeader();
  acknowledge(replica, 2);
  replica.takeEffects();
  replica.tick(raftTimes.heartbeatMs);
  assert.ok(replica.takeSentMessages("append").every((append) => append.commit === 1));
});

test("§5.3: a follower passes a committed entry to the state machine only after the entry is on its own disk", () => {
  const replica = new Replica();
  replica.fastDisk = false;
  replica.receive("append", 2, 1, { entries: [entry(1, 1)], commit: logIndex(1) });
  assert.equal(replica.raft.commit, 1);
  assert.ok(replica.takeEffects().every((effect) => effect.kind !== "deliver"));
  replica.completeWrites();
  assert.ok(replica.takeEffects().some((effect) => effect.kind === "deliver" && effect.through === 1));
});

test("§5.3: a follower rejects new entries if its log lacks the entry that precedes them", () => {
  const replica = new Replica({ log: [1, 1] });
  replica.receive("append", 2, 3, { prevIndex: logIndex(2), prevTerm: term(2), entries: [entry(3, 3)] });
  replica.receive("append", 2, 3, { prevIndex: logIndex(3), prevTerm: term(1), entries: [entry(4, 3)] });
  assert.equal(replica.takeSentMessages("rejected").length, 2);
  assert.deepEqual(replica.entryTerms, [1, 1]);
});

/** Figure 7: the leader of term 8 has entries of the terms 1 1 1 4 4 5 5 6 6 6. */
const figure7FollowerLogs: readonly (readonly [string, readonly number[]])[] = [
  ["a", [1, 1, 1, 4, 4, 5, 5, 6, 6]],
  ["b", [1, 1, 1, 4]],
  ["c", [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 6]],
  ["d", [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 7, 7]],
  ["e", [1, 1, 1, 4, 4, 4, 4]],
  ["f", [1, 1, 1, 2, 2, 2, 3, 3, 3, 3, 3]],
];
for (const [name, log] of figure7FollowerLogs) {
  test(`§5.3, figure 7 ${name}: the leader finds where the logs agree and repairs the follower's log`, () => {
    const leader = new Replica({ log: [1, 1, 1, 4, 4, 5, 5, 6, 6, 6], term: 7 });
    const follower = new Replica({ log, term: 7 });
    leader.becomeLeader();
    for (let turn = 0; leader.raft.commit < leader.raft.log.lastIndex; turn++) {
      assert.ok(turn < 10, "no more than a probe a term");
      for (const { term: ofTerm, from, to, incarnation, kind, ...fields } of leader.takeSentMessages(
        "append",
      )) {
        if (to === 2) follower.receive(kind, 2, ofTerm, fields);
      }
      for (const effect of follower.takeEffects()) {
        if (effect.kind !== "send") continue;
        const { message } = effect;
        if (message.kind === "accepted") leader.receive("accepted", 2, message.term, message);
        if (message.kind === "rejected") leader.receive("rejected", 2, message.term, message);
      }
    }
    assert.deepEqual(follower.entryTerms, [1, 1, 1, 4, 4, 5, 5, 6, 6, 6, 8]);
  });
}

test("figure 2: an existing entry that conflicts with a new one is deleted with all that follow it", () => {
  const replica = new Replica({ log: [1, 1, 1, 1] });
  replica.receive("append", 2, 2, { prevIndex: logIndex(1), prevTerm: term(1), entries: [entry(2, 2)] });
  assert.deepEqual(replica.entryTerms, [1, 2]);
});

test("figure 2: a delayed request does not delete entries that the log already has", () => {
  const replica = new Replica();
  replica.receive("append", 2, 1, { entries: [entry(1, 1), entry(2, 1), entry(3, 1)] });
  replica.receive("append", 2, 1, { entries: [entry(1, 1)] });
  assert.deepEqual(replica.entryTerms, [1, 1, 1]);
  const matches = replica.takeSentMessages("accepted").map((accepted) => accepted.match);
  assert.deepEqual(matches, [3, 1], "an acknowledgement says no more than what was in the request");
});

test("figure 2: a follower commits only entries that an append message has shown to match the leader's log", () => {
  const replica = new Replica({ log: [1, 1, 1] });
  replica.receive("append", 2, 2, { prevIndex: logIndex(1), prevTerm: term(1), commit: logIndex(3) });
  assert.equal(replica.raft.commit, 1);
});

const upToDateCases: readonly (readonly [readonly number[], number, number, boolean])[] = [
  [[1, 1], 2, 1, true],
  [[1, 1], 3, 1, true],
  [[1, 1], 1, 1, false],
  [[1, 1], 1, 2, true],
  [[1, 2], 5, 1, false],
  [[], 0, 0, true],
];
for (const [log, lastIndex, lastTerm, granted] of upToDateCases) {
  for (const pre of [false, true]) {
    const what = `${pre ? "pre-vote" : "vote"} for a log that ends with ${lastIndex} of term ${lastTerm}`;
    test(`§5.4.1: a voter whose entries have the terms [${log}] ${granted ? "gives" : "denies"} its ${what}`, () => {
      const replica = new Replica({ log });
      const last = { lastIndex: logIndex(lastIndex), lastTerm: term(lastTerm) };
      replica.receive("vote-request", 2, 9, { ...last, pre });
      assert.equal(replica.takeSentMessages("vote-reply")[0]?.ballot, granted ? "granted" : "refused");
    });
  }
}

test("§5.4.2: entries of older terms are committed only together with one of the current term", () => {
  const replica = new Replica({ log: [1, 2] });
  replica.becomeLeader();
  replica.receive("accepted", 2, 3, { match: logIndex(2), round: 1 });
  assert.equal(replica.raft.commit, 0);
  replica.receive("accepted", 2, 3, { match: logIndex(3), round: 1 });
  assert.equal(replica.raft.commit, 3);
});
