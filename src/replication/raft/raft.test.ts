import assert from "node:assert/strict";
import { test } from "node:test";
import { logIndex, replicaId, term } from "../../lib/units.ts";
import { LogView, zeroBase } from "./log-view.ts";
import { bootstrapMembership } from "./membership.ts";
import { createRaft, type Raft } from "./raft.ts";

function createRestartedRaft(doubtful: boolean, commit: number): Raft {
  const members = [replicaId(1), replicaId(2), replicaId(3)];
  const memberships = [{ from: logIndex(0), members: bootstrapMembership(members) }];
  const entry = { index: logIndex(1), term: term(1), kind: "command", payload: new Uint8Array(1) } as const;
  const log = new LogView(
    zeroBase,
    [{ from: logIndex(1), term: term(1) }],
    memberships,
    logIndex(1),
    [entry],
    1_000,
  );
  const hardState = { term: term(2), votedFor: undefined };
  const config = { id: replicaId(1), knownReplicas: members, incarnation: 1, random: () => 0.5, leaseMs: 0 };
  const restored = {
    hardState,
    log,
    commit: logIndex(commit),
    doubtful,
    recovering: false,
    stateMachineReady: true,
  };
  return createRaft(config, restored, 0);
}

test("after a restart, the commit index starts at the last entry that the store has applied", () => {
  assert.equal(createRestartedRaft(false, 1).commit, 1);
});

test("a replica that restarts after an incomplete log write begins with commit index 0, even if it has already applied entries", () => {
  assert.equal(createRestartedRaft(true, 1).commit, 0);
  assert.equal(createRestartedRaft(true, 5).commit, 0);
});

test("`createRaft` fails an assertion if the store has applied entries beyond the end of an undamaged log", () => {
  assert.throws(() => createRestartedRaft(false, 5), /the store is not ahead of the log/);
});
