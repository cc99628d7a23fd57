import assert from "node:assert/strict";
import { test } from "node:test";
import { isHandingOver } from "./leadership-transfer.ts";
import { acknowledge, Replica } from "./one-replica.test-support.ts";

/** Replica 1 as the leader of the followers 2 and 3, which have higher ids. */
function leader(): Replica {
  const replica = new Replica();
  replica.becomeLeader();
  for (const follower of [2, 3]) acknowledge(replica, follower);
  return replica;
}

/**
 * Runs the leader for `forMs`, and returns after how many milliseconds it began a transfer. It proposes an entry every
 * `entryEveryMs`. The followers answer at once, but their disks complete a write only every `syncEveryMs`.
 */
function runUntilTransfer(replica: Replica, forMs: number, entryEveryMs: number, syncEveryMs = 10) {
  for (let ms = 10; ms <= forMs; ms += 10) {
    const round = replica.raft.leaderState?.round ?? 0;
    for (const follower of [2, 3])
      if (ms % syncEveryMs === 0) acknowledge(replica, follower);
      else replica.receive("received", follower, replica.raft.term, { round });
    if (ms % entryEveryMs === 0) replica.propose();
    replica.tick(10);
    if (replica.raft.leaderState?.transfer !== undefined) return ms;
  }
  return undefined;
}

test("a leader with a few entries a second hands the leadership to the highest id after ten seconds", () => {
  for (const entryEveryMs of [1_000, 250]) {
    const replica = leader();
    assert.equal(runUntilTransfer(replica, 60_000, entryEveryMs), 10_000);
    assert.equal(replica.raft.leaderState?.transfer?.to, 3);
  }
});

test("a busy leader keeps the leadership, also through a short lull, and hands it back after three quiet seconds", () => {
  const replica = leader();
  assert.equal(runUntilTransfer(replica, 30_000, 100), undefined);
  assert.equal(runUntilTransfer(replica, 2_000, Number.POSITIVE_INFINITY), undefined);
  assert.equal(runUntilTransfer(replica, 5_000, 100), undefined);
  const afterMs = runUntilTransfer(replica, 10_000, Number.POSITIVE_INFINITY) ?? 0;
  assert.ok(Math.abs(afterMs - 3_000) <= 20, `${afterMs} ms`);
});

test("a leader whose commits are so slow that it proposes only two entries a second counts as busy", () => {
  assert.equal(runUntilTransfer(leader(), 60_000, 500, 500), undefined);
});

test("a busy leader that cannot serve, or is told to stop, transfers at once", () => {
  for (const input of [{ kind: "disk-space", diskSpace: "reserve" }, { kind: "stopping" }] as const) {
    const replica = leader();
    runUntilTransfer(replica, 2_000, 10);
    replica.input(input);
    assert.equal(runUntilTransfer(replica, 10, 10), 10, input.kind);
  }
});

test("a stopping leader chooses the follower with the most entries, even if another has a higher id", () => {
  const replica = leader();
  replica.propose();
  acknowledge(replica, 2);
  replica.takeEffects();
  replica.input({ kind: "stopping" });
  assert.deepEqual(
    replica.takeSentMessages("timeout-now").map(({ to }) => to),
    [2],
  );
});

test("a stopping leader is needed until it has written its vote and has heard from its successor", () => {
  const replica = leader();
  replica.input({ kind: "stopping" });
  assert.equal(isHandingOver(replica.raft), true);
  replica.fastDisk = false;
  const { lastIndex, lastTerm } = replica.raft.log;
  replica.receive("vote-request", 3, 2, { transfer: true, lastIndex, lastTerm });
  assert.equal(isHandingOver(replica.raft), true);
  replica.receive("append", 3, 2, { prevIndex: lastIndex, prevTerm: lastTerm });
  assert.equal(isHandingOver(replica.raft), true);
  replica.completeWrites();
  assert.equal(isHandingOver(replica.raft), false);
});

test("a stopping leader does not wait if no follower answers", () => {
  const replica = leader();
  replica.tick(250);
  replica.input({ kind: "stopping" });
  assert.equal(replica.raft.role, "leader");
  assert.equal(isHandingOver(replica.raft), false);
});
