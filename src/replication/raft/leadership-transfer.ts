/**
 * Leadership transfer (thesis 3.10). A leader prefers to hand over to the follower with the highest id, once that
 * follower has been caught up for long enough without interruption, and if it answers about as fast as the others.
 * The waiting time and a cool-down prevent an unstable replica from moving the leadership back and forth. A leader
 * that cannot serve, or whose disk hangs, transfers to any replica that can. Before each transfer the leader lets its
 * leases expire (leases.ts).
 */
import { present } from "../../lib/assert.ts";
import type { ReplicaId } from "../../lib/units.ts";
import { progressOf, replicateToAll } from "./append-sender.ts";
import { diskHangs } from "./disk-health.ts";
import { allLeasesExpired, formerLeaseWaitMs } from "./leases.ts";
import { voterCount } from "./membership.ts";
import { countsTowardMajority, isResponsive } from "./progress.ts";
import { majority } from "./quorum.ts";
import {
  canServe,
  envelope,
  type LeaderState,
  majorityHasDiskSpace,
  peers,
  type Raft,
  send,
} from "./raft.ts";
import { raftTimes } from "./raft-times.ts";

/** A follower counts as caught up if it lacks at most this many entries. */
const caughtUpEntries = 1_000;
/** How many times longer than the fastest follower the preferred one may take to answer. */
const slowerFactorMax = 2;
const slowerMsMax = 20;
/** How long the target may take to win its election. */
const targetTimeoutMs = raftTimes.electionTimeoutMinMs;
/** After a failed transfer, how long a leader that should not lead waits before it tries again. */
const retryTransferMs = 1_000;

/** Begin, continue or abort a transfer. Called at every tick of a leader. */
export function updateTransfer(raft: Raft, leaderState: LeaderState): void {
  updateCaughtUp(raft, leaderState);
  if (leaderState.transfer !== undefined) {
    if (raft.now < leaderState.transfer.deadline) advanceTransfer(raft, leaderState);
    else abortTransfer(raft, leaderState);
    return;
  }
  if (raft.commit < leaderState.termStartIndex) return;
  const target = chooseTarget(raft, leaderState);
  if (target !== undefined) beginTransfer(raft, leaderState, target);
}

function chooseTarget(raft: Raft, leaderState: LeaderState): ReplicaId | undefined {
  if (diskHangs(raft)) return targetForHungDisk(raft, leaderState);
  return canServe(raft) ? preferredTarget(raft, leaderState) : readyTarget(raft, leaderState);
}

/**
 * Postpone transfers that serve only the preference for a higher id. A transfer in progress continues, and a leader
 * that cannot serve may still transfer.
 */
export function postponeTransfer({ leaderState, now }: Raft, forMs: number): void {
  if (leaderState !== undefined)
    leaderState.nextTransferAt = Math.max(leaderState.nextTransferAt, now + forMs);
}

/** Transfer leadership on request, to a caught-up voter that could serve. */
export function transferLeadership(raft: Raft, leaderState: LeaderState): void {
  if (leaderState.transfer !== undefined || raft.commit < leaderState.termStartIndex) return;
  const target = caughtUpVoter(raft, leaderState);
  if (target !== undefined) beginTransfer(raft, leaderState, target);
}

function beginTransfer(raft: Raft, leaderState: LeaderState, target: ReplicaId): void {
  // No more leases are granted from now on, so all of them will have expired by then.
  leaderState.transfer = {
    to: target,
    stage: "draining",
    deadline: raft.now + formerLeaseWaitMs(raft) + targetTimeoutMs,
  };
  raft.effects.push({ kind: "event", event: { kind: "transfer-started", to: target } });
  if (leaderState.leases.size > 0 && !diskHangs(raft)) raft.effects.push({ kind: "leases-recalled" });
  advanceTransfer(raft, leaderState);
}

function updateCaughtUp(raft: Raft, leaderState: LeaderState): void {
  for (const progress of leaderState.progress.values()) {
    const isReady =
      progress.readiness === "ready" && progress.knowsMembers && progress.diskSpace === "available";
    const isCaughtUp =
      isReady && isResponsive(progress, raft.now) && progress.match + caughtUpEntries >= raft.log.lastIndex;
    if (!isCaughtUp) progress.caughtUpSince = undefined;
    else progress.caughtUpSince ??= raft.now;
  }
}

function preferredTarget(raft: Raft, leaderState: LeaderState): ReplicaId | undefined {
  if (raft.now < leaderState.nextTransferAt) return undefined;
  let target: ReplicaId | undefined;
  for (const peer of peers(raft)) {
    const { voter, caughtUpSince: since } = progressOf(raft, peer);
    if (!voter || since === undefined || raft.now - since < raftTimes.transferStableMs) continue;
    if (peer > (target ?? raft.config.id) && !isSlow(raft, leaderState, peer)) target = peer;
  }
  return target;
}

/**
 * Whether the follower responds much more slowly than another follower, including one that is silent now. As leader it
 * would delay every order, and it would not hand over when the faster follower returns.
 */
function isSlow(raft: Raft, { progress }: LeaderState, peer: ReplicaId): boolean {
  let fastestMs = Number.POSITIVE_INFINITY;
  for (const [other, { voter, answerMs }] of progress)
    if (other !== peer && voter) fastestMs = Math.min(fastestMs, answerMs);
  return progressOf(raft, peer).answerMs > fastestMs * slowerFactorMax + slowerMsMax;
}

/**
 * The target for a leader that cannot serve, because its state machine is incomplete or its disk is full: any voter
 * that can serve, at once. But if most disks are full, a successor could commit nothing either, so this leader stays
 * and at least answers reads.
 */
function readyTarget(raft: Raft, leaderState: LeaderState): ReplicaId | undefined {
  if (raft.now < leaderState.nextForcedTransferAt || (raft.stateMachineReady && !majorityHasDiskSpace(raft)))
    return undefined;
  return caughtUpVoter(raft, leaderState);
}

/** The voter with the highest id that is caught up and could serve. */
function caughtUpVoter(raft: Raft, leaderState: LeaderState): ReplicaId | undefined {
  return peers(raft).findLast((peer) => {
    const progress = leaderState.progress.get(peer);
    return progress?.voter === true && progress.caughtUpSince !== undefined;
  });
}

/**
 * The target for a leader whose disk hangs: the highest id among the replicas whose disks have completed writes that
 * this disk has not. They must form a majority without this replica, whose vote would not become durable. Otherwise
 * the leader stays, and at least confirms reads.
 */
function targetForHungDisk(raft: Raft, leaderState: LeaderState): ReplicaId | undefined {
  if (raft.now < leaderState.nextForcedTransferAt) return undefined;
  const healthy = peers(raft).filter((peer) => {
    const progress = progressOf(raft, peer);
    // Exclude followers that may still lack entries that they had acknowledged: a doubtful vote would not
    // count without this replica's vote.
    const isCaughtUp = progress.match >= progress.catchUpIndex;
    return (
      countsTowardMajority(progress) &&
      isResponsive(progress, raft.now) &&
      progress.match > raft.durable &&
      isCaughtUp
    );
  });
  if (healthy.length < majority(voterCount(present(raft.log.members, "a leader knows the members"))))
    return undefined;
  const ready = healthy.findLast((peer) => progressOf(raft, peer).caughtUpSince !== undefined);
  if (ready !== undefined || raft.disk.pendingMs < raftTimes.diskHangsLongMs) return ready;
  // No healthy replica is ready to lead. Take one that is not ready: it will probably become ready before
  // this disk answers.
  return healthy.at(-1);
}

/** Once all leases have expired, stop appending. Once the target has all entries, tell it to campaign. */
export function advanceTransfer(raft: Raft, leaderState: LeaderState): void {
  const { transfer } = leaderState;
  if (transfer === undefined || transfer.stage === "timeout-now-sent") return;
  if (transfer.stage === "draining") {
    // Only this leader's vote can report that its leases have expired (leases.ts). With a hung disk that vote
    // would come too late, so do not wait for the leases here: the new leader will wait instead.
    if (!diskHangs(raft) && !allLeasesExpired(raft, leaderState)) return;
    transfer.stage = "catching-up";
    transfer.deadline = raft.now + targetTimeoutMs;
    raft.effects.push({ kind: "leadership" });
    replicateToAll(raft);
  }
  if (progressOf(raft, transfer.to).match < raft.log.lastIndex) return;
  transfer.stage = "timeout-now-sent";
  send(raft, { ...envelope(raft, transfer.to), kind: "timeout-now" });
}

/** The target did not take over in time: continue to lead. */
function abortTransfer(raft: Raft, leaderState: LeaderState): void {
  leaderState.transfer = undefined;
  leaderState.nextTransferAt = raft.now + raftTimes.transferCooldownMs;
  leaderState.nextForcedTransferAt = raft.now + retryTransferMs;
  raft.effects.push({ kind: "leadership" });
}
