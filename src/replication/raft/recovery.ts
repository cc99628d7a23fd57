/**
 * How a replica that lost its disk, or found it damaged, rejoins its group. Protocol-Aware Recovery (FAST '18)
 * describes the problem; the solution is this project's own.
 *
 * Such a replica may have voted, and may have acknowledged entries, but no longer knows. So it starts with a new
 * incarnation, does not vote, is not counted in any majority, and requests a *barrier*. A barrier is a round of a
 * leader that every *other* voter has confirmed after the request arrived. It carries the leader's term T and its
 * last index I at that time.
 *
 * - A forgotten vote was given in a term of at most T. A candidate that still holds a vote for a later term is one of
 *   the voters that confirmed the round, and would have replied with that later term instead. From now on the replica
 *   knows T, and in terms up to T votes for nobody except a leader that it has heard.
 * - A forgotten acknowledgement can matter only for an entry that this leader has, at or below I. An older leader can
 *   no longer use the acknowledgement, because a majority without this replica has confirmed T.
 *
 * The replica has recovered once its log durably holds everything up to I, committed without its help, and its hard
 * state holds the term and a vote for the leader that it follows. A simple majority of the others would not be enough
 * with five members: the candidate, or the only other holder of the entry, might be the one that did not answer.
 *
 * If several members have lost their disks, all of them must answer the round, each in its present incarnation, and
 * the members that are counted must form a majority of all. Then every majority that a lost disk was part of shares a
 * member with them. A member that answers as recovering has not been a candidate since it lost its disk. A group of
 * three with two lost disks cannot recover this way: an operator must decide.
 *
 * The other members are those of the leader's log, once a membership entry of the leader's own term is committed
 * (docs/design/membership.md).
 */
import type { ReplicaId } from "../../lib/units.ts";
import { broadcastRound, progressOf } from "./append-sender.ts";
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
    broadcastRound(raft);
    const { round } = raft.leaderState;
    progress.barrier = { incarnation: message.incarnation, round, index: raft.log.lastIndex };
  }
  grantRecoveryBarrier(raft, raft.leaderState, message.from);
}

/**
 * Grants the pending requests of recovering followers whose heartbeat round all other voters have now answered. Called
 * when a follower answers a new round.
 */
export function grantRecoveryBarriers(raft: Raft, leaderState: LeaderState): void {
  for (const [peer, progress] of leaderState.progress) {
    if (progress.barrier !== undefined && progress.readiness === "recovering")
      grantRecoveryBarrier(raft, leaderState, peer);
  }
}

function grantRecoveryBarrier(raft: Raft, leaderState: LeaderState, to: ReplicaId): void {
  const { barrier } = progressOf(raft, to);
  // Wait until the newest membership entry is committed. A replica that this log does not list as a voter need not
  // confirm the barrier. But it might be a voter by its own log, and could be elected, until a majority holds a
  // membership entry of this term. (Such an entry cannot be lost with a torn end of the log.)
  if (barrier === undefined || raft.log.membersFrom > raft.commit) return;
  let voters = 1;
  let confirmed = 1;
  for (const [peer, progress] of leaderState.progress) {
    const { voter, round } = progress;
    if (!voter) continue;
    voters++;
    if (peer === to) continue;
    // Every other voter must have answered the round, even one that was recovering when last heard from: it may have
    // recovered since, and may campaign.
    if (round < barrier.round) return;
    if (countsTowardMajority(progress)) confirmed++;
  }
  if (confirmed < majority(voters)) return;
  const { incarnation: requestIncarnation, index } = barrier;
  send(raft, { ...envelope(raft, to), kind: "recover-grant", requestIncarnation, index });
}

export function handleRecoverGrant(raft: Raft, message: RecoverGrant): void {
  const { recovery } = raft;
  // Ignore grants from older terms, and grants that answer a request from before this replica's last restart.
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
 * Checks whether a recovering replica has copied the log up to the index that the leader granted, and if so emits the
 * `recovered` effect. Once that is on disk, the replica votes and counts towards majorities again. Called at the end of
 * each step.
 */
export function checkRecovered(raft: Raft): void {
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
