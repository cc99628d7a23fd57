/**
 * Deliberate protocol bugs that a simulated run can inject from outside the Raft core. They show that the invariant
 * checks work, because a check that never fails proves nothing.
 */

import {
  applyChange,
  isVoter,
  type MembershipChange,
  voterCount,
} from "../../src/replication/raft/membership.ts";
import { appendMembership } from "../../src/replication/raft/membership-changes.ts";
import { countsTowardMajority } from "../../src/replication/raft/progress.ts";
import { type LeaderState, mayAppend, type Raft } from "../../src/replication/raft/raft.ts";
import type { LogCluster } from "./cluster.ts";
import type { SimReplica } from "./replica.ts";

export const brokenRules = [
  /** Deliberate bug: a crash that truncates the log's tail may also lose the stored term or vote. */
  "forgets votes",
  /**
   * Deliberate bug: a crash that truncates the log's tail may also lose a membership entry. This is detected only once
   * in hundreds of runs, so no test relies on it.
   */
  "forgets members",
  /**
   * Deliberate bug: a holder counts its lease from when the grant arrives, instead of from when it sent the request.
   */
  "counts from the answer",
  /** Deliberate bug: the lease holders' clocks run slower than the safety margin for drift allows. */
  "slow clocks",
  /** Deliberate bug: the leader ends a lease as soon as its connection closes, before the holder knows. */
  "ends with its connection",
  /** Deliberate bug: a new leader does not wait for the leases granted by former leaders to expire. */
  "does not wait",
  /** Deliberate bug: a holder that has surrendered to a new leader accepts another lease from the former one. */
  "returns after its surrender",
  /** Deliberate bug: a leader does not notice that its disk hangs. */
  "leads with a hung disk",
  /** Deliberate bug: a replica that lost its log starts as if it were new, instead of recovering first. */
  "starts as if new",
  /**
   * Deliberate bug: a leader changes the membership before it has committed an entry of its own term. This flaw in
   * Raft's single-server changes was found in 2015.
   */
  "changes before its term",
  /** Deliberate bug: a membership change starts before the previous one is committed. */
  "changes at once",
  /** Deliberate bug: learners count toward a majority as if they were voters. */
  "learners count",
  /**
   * Deliberate bug: a promoted learner counts as a voter only once its promotion is committed, not once it is appended.
   */
  "counts by the old members",
  /** Deliberate bug: a replica whose log does not record the membership assumes the group's initial membership. */
  "believes the bootstrap members",
  /**
   * Deliberate bug: the leader lets a replica that lost its log rejoin while a membership change is in progress. This
   * is rarely detected, so no test relies on it.
   */
  "recovers amid a change",
  /**
   * Deliberate bug: the leader lets a replica that lost its log rejoin after hearing from only a majority, instead of
   * all other voters. This is detected once in thousands of runs with five members, so no test relies on it.
   */
  "recovers by a majority",
] as const;
export type BrokenRule = (typeof brokenRules)[number];

/** Injects the run's deliberate bug by tampering with a leader's state. It is called after each step of a replica. */
export function breakRule(raft: Raft, cluster: LogCluster): void {
  const { leaderState } = raft;
  if (leaderState === undefined) return;
  if (cluster.broken === "leads with a hung disk") raft.disk.pendingMs = 0;
  if (cluster.broken === "does not wait") leaderState.formerHolders.clear();
  if (cluster.broken === "recovers by a majority") grantRecoveryEarly(raft, leaderState, cluster, false);
  if (cluster.broken === "recovers amid a change") grantRecoveryEarly(raft, leaderState, cluster, true);
  if (cluster.broken === "learners count")
    for (const progress of leaderState.progress.values()) progress.voter = true;
  if (cluster.broken === "counts by the old members") ignoreUncommittedPromotion(raft, leaderState);
}

function ignoreUncommittedPromotion(raft: Raft, leaderState: LeaderState): void {
  const { log, commit } = raft;
  const before = log.membersFrom > commit ? log.membersAt(commit) : log.members;
  for (const [id, progress] of leaderState.progress) progress.voter = isVoter(before, id);
}

/**
 * Asks a leader for a membership change. With one of the deliberate membership bugs, it appends the change even when
 * the leader should wait.
 */
export function requestMembershipChange(
  { broken }: LogCluster,
  leader: SimReplica,
  change: MembershipChange,
): void {
  const { running: raft } = leader;
  const { log, commit, leaderState } = raft;
  const begun = leaderState !== undefined && commit >= leaderState.termStartIndex;
  // Whether a membership change is still uncommitted. A membership entry at the start of the term does not count,
  // because it only repeats the current members.
  const changing = log.membersFrom > Math.max(commit, leaderState?.termStartIndex ?? 0);
  const early =
    (broken === "changes before its term" && !begun && !changing) ||
    (broken === "changes at once" && begun && changing);
  const after = log.members === undefined ? undefined : applyChange(log.members, change);
  if (
    early &&
    !leader.machine.isPaused &&
    mayAppend(raft) &&
    isVoter(after, raft.config.id) &&
    after !== undefined
  ) {
    appendMembership(raft, after);
    leader.handle({ kind: "tick" });
  } else leader.handle({ kind: "change-membership", change });
}

function grantRecoveryEarly(raft: Raft, leaderState: LeaderState, cluster: LogCluster, all: boolean): void {
  if (raft.commit < leaderState.termStartIndex) return;
  const { id: from, incarnation } = raft.config;
  const voters = voterCount(raft.log.members ?? []);
  for (const [to, { barrier }] of leaderState.progress) {
    if (barrier === undefined) continue;
    let confirmed = 1;
    let lacking = 0;
    for (const [peer, progress] of leaderState.progress) {
      if (countsTowardMajority(progress) && progress.round >= barrier.round) confirmed++;
      if (peer !== to && progress.voter && progress.round < barrier.round) lacking++;
    }
    if (confirmed <= voters / 2 || (all && lacking > 0)) continue;
    const { incarnation: requestIncarnation, index } = barrier;
    cluster.send({
      kind: "recover-grant",
      from,
      to,
      incarnation,
      term: raft.term,
      requestIncarnation,
      index,
    });
  }
}
