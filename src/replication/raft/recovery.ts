/**
 * How a replica that lost its disk, or found it damaged, rejoins its group. Protocol-Aware Recovery (FAST '18)
 * describes the problem; the solution is this project's own.
 *
 * Such a replica has forgotten which votes it gave and which entries it acknowledged. So it starts with a new
 * incarnation number, does not vote, and is not counted in any majority. It asks the leader for a *barrier*: a round of
 * the leader's messages that every *other* voter has confirmed after the request arrived. The barrier carries the
 * leader's term T and its last log index I at that time. This makes the forgotten promises harmless:
 *
 * - A forgotten vote matters only in a term of at most T. A candidate that still held a vote for a later term would be
 *   among the voters that answered the round, and would have replied with that later term. From now on the replica
 *   knows T. In terms up to T, it votes only for a leader that it has heard from.
 * - A forgotten acknowledgement matters only for an entry in this leader's log, at or below I. An older leader can no
 *   longer use the acknowledgement, because a majority without this replica has confirmed T.
 *
 * The replica has recovered once two things are on its disk: all entries up to I, which the others must have committed
 * without it; and the term, with a vote for the leader that it follows.
 *
 * Why must every other voter confirm the round, and not just a majority? With five members, the one that did not answer
 * might be the candidate, or the only other holder of the entry.
 *
 * If several members have lost their disks, all of them must answer the round, each in its present incarnation. The
 * members that are not recovering must form a majority of the whole group. Then they overlap with every earlier
 * majority that included a lost disk. A member that answers while recovering has not been a candidate since it lost its
 * disk. A group of three with two lost disks cannot recover this way: an operator must decide.
 *
 * The leader takes the list of voters from its own log, once a membership entry of its own term is committed
 * (docs/internals/membership.md).
 *
 * The incarnation number comes from the wall clock. If the clock was set back, the peers report that they have seen a
 * newer incarnation, and the replica restarts with a higher number.
 */
import type { ReplicaId } from "../../lib/units.ts";
import { progressOf, startHeartbeatRound } from "./append-sender.ts";
import type { RecoverGrant, RecoverRequest } from "./message.ts";
import { isHardStateDurable } from "./persistence.ts";
import { countsTowardMajority } from "./progress.ts";
import { majority } from "./quorum.ts";
import { envelope, type LeaderState, peerIds, type Raft, type Recovery, send } from "./raft.ts";

const barrierRequestIntervalMs = 100;

/**
 * Asks for a recovery barrier: the index up to which this replica must copy the log. Called at every tick of a
 * recovering replica, which repeats the request until it is granted in the current term. The leader is unknown, so all
 * peers are asked; only the leader answers.
 */
export function requestRecoveryBarrier(raft: Raft, recovery: Recovery): void {
  const { barrier, nextRequestAt } = recovery;
  if (barrier?.term === raft.term || raft.now < nextRequestAt) return;
  recovery.nextRequestAt = raft.now + barrierRequestIntervalMs;
  for (const to of peerIds(raft)) send(raft, { ...envelope(raft, to), kind: "recover-request" });
}

export function handleRecoverRequest(raft: Raft, message: RecoverRequest): void {
  if (raft.leaderState === undefined) return;
  const progress = raft.leaderState.progress.get(message.from);
  if (progress === undefined) return;
  progress.readiness = "recovering";
  if (progress.barrier?.incarnation !== message.incarnation) {
    startHeartbeatRound(raft);
    const { round } = raft.leaderState;
    progress.barrier = { incarnation: message.incarnation, round, index: raft.log.lastIndex };
  }
  grantRecoveryBarrier(raft, raft.leaderState, message.from);
}

/**
 * Grants each pending recovery request once all other voters have answered a heartbeat round that began after the
 * request arrived. Called whenever a follower answers a new round.
 */
export function grantRecoveryBarriers(raft: Raft, leaderState: LeaderState): void {
  for (const [peer, progress] of leaderState.progress) {
    if (progress.barrier !== undefined && progress.readiness === "recovering")
      grantRecoveryBarrier(raft, leaderState, peer);
  }
}

function grantRecoveryBarrier(raft: Raft, leaderState: LeaderState, to: ReplicaId): void {
  const { barrier } = progressOf(raft, to);
  // Wait until the newest membership entry is committed. Only the voters listed in this leader's log must confirm the
  // barrier (the round of messages that lets a replica recover). Another replica might still be a voter according to
  // its own log, and could be elected. That becomes impossible once a majority holds a membership entry of this term.
  // (A torn write at the end of the log cannot lose such an entry.)
  if (barrier === undefined || raft.log.membersFrom > raft.commit) return;
  let voters = 1;
  let confirmed = 1;
  for (const [peer, progress] of leaderState.progress) {
    const { voter, round } = progress;
    if (!voter) continue;
    voters++;
    if (peer === to) continue;
    // Every other voter must have answered the leader's latest round of messages. That includes a voter that was
    // recovering when last heard from: it may have recovered since, and may start an election.
    if (round < barrier.round) return;
    if (countsTowardMajority(progress)) confirmed++;
  }
  if (confirmed < majority(voters)) return;
  const { incarnation: requestIncarnation, index } = barrier;
  send(raft, { ...envelope(raft, to), kind: "recover-grant", requestIncarnation, index });
}

export function handleRecoverGrant(raft: Raft, message: RecoverGrant): void {
  const { recovery } = raft;
  // A grant is the leader's answer to this replica's recovery request. Ignore grants from older terms, and grants that
  // answer a request from before this replica's last restart.
  if (
    recovery === undefined ||
    message.term < raft.term ||
    message.requestIncarnation !== raft.config.incarnation
  )
    return;
  const before = recovery.barrier?.index;
  const index = before !== undefined && before < message.index ? before : message.index;
  recovery.barrier = { index, term: message.term };
}

/**
 * Ends the recovery of a replica that lost its disk, once it has copied the log up to the index that the leader named.
 * It emits the `recovered` effect. When the recovery is recorded on disk, the replica votes and counts towards
 * majorities again. Called at the end of each step of the Raft state machine.
 */
export function finishRecoveryIfCaughtUp(raft: Raft): void {
  const { recovery, leader } = raft;
  if (recovery?.barrier === undefined || recovery.caughtUp || leader === undefined) return;
  const { index } = recovery.barrier;
  if (raft.commit < index || raft.durable < index) return;
  if (!raft.log.knowsMembersAt(raft.durable)) return;
  if (raft.votedFor === undefined) {
    raft.votedFor = leader;
    raft.hardStateChanged = true;
  }
  if (!isHardStateDurable(raft)) return;
  recovery.caughtUp = true;
  raft.effects.push({ kind: "recovered" });
}
