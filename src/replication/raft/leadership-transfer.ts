/**
 * Leadership transfer (Raft thesis, section 3.10).
 *
 * The follower with the highest id is the preferred leader. The leader hands over to it once it has been caught up for
 * long enough without interruption, and if it answers about as fast as the others. This waiting time, and a cool-down
 * between transfers, keep an unstable replica from moving the leadership back and forth. Every transfer pauses the
 * clients, so this one also waits until the group is nearly at rest.
 *
 * A leader that cannot serve clients, is about to stop, or whose disk hangs, transfers at once to any replica that can
 * serve them. Before each transfer the leader lets its cache leases expire (leases.ts).
 */
import { present } from "../../lib/assert.ts";
import type { ReplicaId } from "../../lib/units.ts";
import { progressOf, replicateToAll } from "./append-sender.ts";
import { isDiskHung } from "./disk-health.ts";
import { longestLeaseMs } from "./lease-times.ts";
import { allLeasesEnded } from "./leases.ts";
import { voterCount } from "./membership.ts";
import { isHardStateDurable } from "./persistence.ts";
import { countsTowardMajority, isResponsive } from "./progress.ts";
import { majority } from "./quorum.ts";
import {
  canServe,
  envelope,
  type LeaderState,
  majorityHasDiskSpace,
  peerIds,
  type Raft,
  send,
} from "./raft.ts";
import { raftTimes } from "./raft-times.ts";

/** A follower counts as caught up if it lacks at most this many entries. */
const caughtUpLagEntriesMax = 1_000;
/**
 * A follower is too slow to become the leader if its response time exceeds `fastest * targetLatencyFactorMax +
 * targetLatencyMarginMs`, where `fastest` is the fastest follower's response time.
 */
const targetLatencyFactorMax = 2;
const targetLatencyMarginMs = 20;
/** How much time the target of a transfer gets to win its election. */
const targetElectionTimeoutMs = raftTimes.electionTimeoutMinMs;
/**
 * The delay before a failed transfer is retried, if the leader is unfit to lead (for example because its disk is full).
 */
const transferRetryDelayMs = 1_000;

/**
 * A leaky bucket measures the load. Each proposed entry adds `perEntryMs` to it, up to `fullMs`, and it drains in real
 * time. The group is nearly at rest while the bucket holds at most `restMs`. So about four entries a second are still
 * rest, and a busy group must be quiet for three seconds first.
 */
const loadBucket = { perEntryMs: 200, restMs: 600, fullMs: 3_600 } as const;

/** Counts a proposed entry towards the load. */
export function recordProposal(raft: Raft, leaderState: LeaderState): void {
  addLoad(raft, leaderState, loadBucket.perEntryMs);
}

function addLoad({ now }: Raft, leaderState: LeaderState, ms: number): void {
  leaderState.busyUntil = Math.min(Math.max(leaderState.busyUntil, now) + ms, now + loadBucket.fullMs);
}

/** Keeps this replica from leading, because its process is about to stop. A leader begins a transfer now. */
export function prepareToStop(raft: Raft): void {
  raft.isStopping = true;
  if (raft.leaderState === undefined) return;
  raft.leaderState.nextForcedTransferAt = raft.now;
  updateTransfer(raft, raft.leaderState);
}

/** Begin, continue or abort a transfer. Called at every tick of a leader. */
export function updateTransfer(raft: Raft, leaderState: LeaderState): void {
  updateCaughtUpTimes(raft, leaderState);
  // An overloaded group proposes few but large entries, so the bucket does not drain while a commit is pending.
  if (raft.commit < raft.log.lastIndex) addLoad(raft, leaderState, raftTimes.tickMs);
  if (leaderState.transfer !== undefined) {
    if (raft.now < leaderState.transfer.deadline) advanceTransfer(raft, leaderState);
    else abortTransfer(raft, leaderState);
    return;
  }
  if (raft.commit < leaderState.termStartIndex) return;
  const target = chooseTransferTarget(raft, leaderState);
  if (target !== undefined) beginTransfer(raft, leaderState, target);
}

function chooseTransferTarget(raft: Raft, leaderState: LeaderState): ReplicaId | undefined {
  if (isDiskHung(raft)) return targetForHungDisk(raft, leaderState);
  return canServe(raft) ? findHigherIdTarget(raft, leaderState) : targetForUnfitLeader(raft, leaderState);
}

/**
 * Postpones by `forMs` any transfer that would only move the leadership to a follower with a higher id. A transfer in
 * progress continues, and a leader that cannot serve clients may still transfer.
 */
export function postponeTransfer({ leaderState, now }: Raft, forMs: number): void {
  if (leaderState !== undefined)
    leaderState.nextTransferAt = Math.max(leaderState.nextTransferAt, now + forMs);
}

/** Starts a requested leadership transfer to a voter that is caught up and able to serve clients, if there is one. */
export function transferLeadership(raft: Raft, leaderState: LeaderState): void {
  if (leaderState.transfer !== undefined || raft.commit < leaderState.termStartIndex) return;
  const target = findCaughtUpVoter(leaderState);
  if (target !== undefined) beginTransfer(raft, leaderState, target);
}

function beginTransfer(raft: Raft, leaderState: LeaderState, target: ReplicaId): void {
  // Set a deadline that leaves time for all cache leases to expire, and then for the target to win its election. No new
  // leases are granted from now on.
  leaderState.transfer = {
    to: target,
    stage: "draining",
    deadline: raft.now + longestLeaseMs(raft.config.leaseMs) + targetElectionTimeoutMs,
  };
  raft.effects.push({ kind: "event", event: { kind: "transfer-started", to: target } });
  if (leaderState.leases.size > 0 && !isDiskHung(raft)) raft.effects.push({ kind: "leases-recalled" });
  advanceTransfer(raft, leaderState);
}

function updateCaughtUpTimes(raft: Raft, leaderState: LeaderState): void {
  for (const progress of leaderState.progress.values()) {
    const isReady =
      progress.readiness === "ready" && progress.knowsMembers && progress.diskSpace === "available";
    const isCaughtUp =
      isReady &&
      isResponsive(progress, raft.now) &&
      progress.match + caughtUpLagEntriesMax >= raft.log.lastIndex;
    if (!isCaughtUp) progress.caughtUpSince = undefined;
    else progress.caughtUpSince ??= raft.now;
  }
}

function findHigherIdTarget(raft: Raft, leaderState: LeaderState): ReplicaId | undefined {
  if (raft.now < leaderState.nextTransferAt || leaderState.busyUntil - raft.now > loadBucket.restMs)
    return undefined;
  let target: ReplicaId | undefined;
  for (const peer of peerIds(raft)) {
    const { voter, caughtUpSince: since } = progressOf(raft, peer);
    if (!voter || since === undefined || raft.now - since < raftTimes.transferStableMs) continue;
    if (peer > (target ?? raft.config.id) && !isFollowerSlow(raft, leaderState, peer)) target = peer;
  }
  return target;
}

/**
 * Whether the follower `peer` responds much more slowly than the fastest other follower, even if that one is currently
 * down. Such a follower makes a bad leader: it would delay every order, and would not give up leadership when the
 * faster one returns.
 */
function isFollowerSlow(raft: Raft, { progress }: LeaderState, peer: ReplicaId): boolean {
  let fastestMs = Number.POSITIVE_INFINITY;
  for (const [other, { voter, answerMs }] of progress)
    if (other !== peer && voter) fastestMs = Math.min(fastestMs, answerMs);
  return progressOf(raft, peer).answerMs > fastestMs * targetLatencyFactorMax + targetLatencyMarginMs;
}

/**
 * Chooses the successor of a leader that cannot serve clients, because its state machine is incomplete, its disk is
 * full, or it is about to stop. Any caught-up voter will do, even one that has only just caught up. If most replicas'
 * disks are full, a successor could not commit anything either. The leader then stays, so that it can at least answer
 * reads.
 */
function targetForUnfitLeader(raft: Raft, leaderState: LeaderState): ReplicaId | undefined {
  if (raft.now < leaderState.nextForcedTransferAt || (raft.stateMachineReady && !majorityHasDiskSpace(raft)))
    return undefined;
  return findCaughtUpVoter(leaderState);
}

/**
 * Returns a voter that is caught up and able to serve clients. Orders wait while the target gets its missing entries,
 * so this is the voter with the most entries, and among those the one with the highest id.
 */
function findCaughtUpVoter({ progress }: LeaderState): ReplicaId | undefined {
  const ready = [...progress].filter(([, { voter, caughtUpSince }]) => voter && caughtUpSince !== undefined);
  return ready.sort(([a, ofA], [b, ofB]) => ofB.match - ofA.match || b - a)[0]?.[0];
}

/**
 * Chooses the successor of a leader whose disk hangs. The candidates are the followers that have stored more entries
 * than the leader's disk, and the one with the highest id is chosen. The leader cannot write a vote, so the candidates
 * must form a majority without it. If they do not, the leader stays, so that it can at least confirm reads.
 */
function targetForHungDisk(raft: Raft, leaderState: LeaderState): ReplicaId | undefined {
  if (raft.now < leaderState.nextForcedTransferAt) return undefined;
  const healthy = peerIds(raft).filter((peer) => {
    const progress = progressOf(raft, peer);
    // Exclude followers that have restarted and may still lack entries that they had acknowledged. Such a follower's
    // vote counts only in a unanimous election, which is impossible while the leader's hung disk keeps it from voting.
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
  // No follower with a working disk is caught up and able to serve clients. Choose one anyway: it will probably be
  // ready before the leader's hung disk responds.
  return healthy.at(-1);
}

/**
 * Moves a leadership transfer to its next stage. Once all leases have expired, the leader stops appending. Once the
 * target has all entries, the leader tells it to campaign.
 */
export function advanceTransfer(raft: Raft, leaderState: LeaderState): void {
  const { transfer } = leaderState;
  if (transfer === undefined || transfer.stage === "timeout-now-sent") return;
  if (transfer.stage === "draining") {
    // Normally the leader waits for its cache leases to expire, and says so in its vote, so that its successor need not
    // wait (leases.ts). With a hung disk, that vote would come too late. So skip the wait here; the successor will wait
    // instead.
    if (!isDiskHung(raft) && !allLeasesEnded(raft, leaderState)) return;
    transfer.stage = "catching-up";
    transfer.deadline = raft.now + targetElectionTimeoutMs;
    raft.effects.push({ kind: "leadership" });
    replicateToAll(raft);
  }
  if (progressOf(raft, transfer.to).match < raft.log.lastIndex) return;
  transfer.stage = "timeout-now-sent";
  send(raft, { ...envelope(raft, transfer.to), kind: "timeout-now" });
}

/**
 * Whether a replica that has begun a transfer is still needed for it. It is needed until it knows its successor and has
 * sent its vote, which may complete the majority, and which reports that its leases have ended.
 */
export function isHandingOver(raft: Raft): boolean {
  if (raft.leaderState !== undefined) return raft.leaderState.transfer !== undefined;
  return raft.leader === undefined || !isHardStateDurable(raft);
}

/** Gives up a transfer whose target did not take over in time. This replica continues to lead. */
function abortTransfer(raft: Raft, leaderState: LeaderState): void {
  leaderState.transfer = undefined;
  leaderState.nextTransferAt = raft.now + raftTimes.transferCooldownMs;
  leaderState.nextForcedTransferAt = raft.now + transferRetryDelayMs;
  raft.effects.push({ kind: "leadership" });
}
