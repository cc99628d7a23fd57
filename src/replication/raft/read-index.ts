/**
 * Linearizable reads without log entries (ReadIndex, thesis 6.4). The leader records its commit index, waits until a
 * majority confirms its leadership, and serves the read once that index is applied. Reads that arrive during a round
 * wait for the next round and share it.
 */
import { assert } from "../../lib/assert.ts";
import { startHeartbeatRound } from "./append-sender.ts";
import { type LeaderState, type Raft, reachedByMajority } from "./raft.ts";

export function requestReadIndex(raft: Raft, id: number): void {
  if (raft.leaderState === undefined) {
    raft.effects.push({ kind: "read-refused", ids: [id] });
    return;
  }
  raft.leaderState.readsWaiting.push(id);
  startReads(raft);
}

/**
 * Starts a heartbeat round to confirm the waiting reads, unless such a round is in progress. Reads wait until the
 * leader has committed an entry of its own term. Before that, its commit index may be behind what an earlier leader has
 * already served (thesis 6.4).
 */
export function startReads(raft: Raft): void {
  const { leaderState } = raft;
  assert(leaderState !== undefined, "only a leader confirms reads");
  if (leaderState.readsInRound !== undefined || leaderState.readsWaiting.length === 0) return;
  if (raft.commit < leaderState.termStartIndex) return;
  const ids = leaderState.readsWaiting;
  leaderState.readsWaiting = [];
  leaderState.readsInRound = { ids, index: raft.commit, round: leaderState.round + 1 };
  startHeartbeatRound(raft);
  confirmRounds(raft);
}

/** Finds the newest heartbeat round that a majority has answered, and completes the reads that waited for it. */
export function confirmRounds(raft: Raft): void {
  const { leaderState } = raft;
  assert(leaderState !== undefined, "only a leader confirms rounds");
  const confirmed = reachedByMajority(leaderState.round, leaderState, ({ round }) => round);
  if (confirmed <= leaderState.confirmedRound) return;
  recordConfirmedRound(leaderState, confirmed);
  const reads = leaderState.readsInRound;
  if (reads === undefined || reads.round > confirmed) return;
  leaderState.readsInRound = undefined;
  raft.effects.push({ kind: "read-ready", ids: reads.ids, index: reads.index });
  startReads(raft);
}

function recordConfirmedRound(leaderState: LeaderState, round: number): void {
  leaderState.confirmedRound = round;
  let passed = 0;
  for (const sent of leaderState.roundsSent) {
    if (sent.round > round) break;
    leaderState.confirmedAt = sent.at;
    passed++;
  }
  leaderState.roundsSent.splice(0, passed);
}

/** The leadership has ended: refuse all pending reads. */
export function refuseReads(raft: Raft, leaderState: LeaderState): void {
  const ids = [...(leaderState.readsInRound?.ids ?? []), ...leaderState.readsWaiting];
  if (ids.length > 0) raft.effects.push({ kind: "read-refused", ids });
}
