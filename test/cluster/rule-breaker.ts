/**
 * Rules that a history can break on purpose, from outside the core, to check that the invariants detect it. A
 * check that never fails proves nothing.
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
  /** A cut tail may lose a term or a vote. */
  "forgets votes",
  /**
   * A cut tail may lose a membership entry. Rarely detected (once in hundreds of histories), so no test
   * relies on it.
   */
  "forgets members",
  /** Holders measure a lease from when the grant arrives. */
  "counts from the answer",
  /** The holders' clocks are slower than the safety margin allows. */
  "slow clocks",
  /** When a connection ends, its leases end at once, before the holder knows. */
  "ends with its connection",
  /** A new leader does not wait for the leases of former leaders. */
  "does not wait",
  /** A leader does not notice that its disk hangs. */
  "leads with a hung disk",
  /** A replica that lost its log starts as if it were new. */
  "starts as if new",
  /** A leader changes the members before it has committed an entry of its own term (the bug of 2015). */
  "changes before its term",
  /** A change does not wait for the previous one. */
  "changes at once",
  /** Learners are counted like voters. */
  "learners count",
  /** A promoted member is counted only once its promotion is committed. */
  "counts by the old members",
  /** If the log does not contain the members, the bootstrap members are assumed. */
  "believes the bootstrap members",
  /**
   * A barrier does not wait for a membership change in progress. Rarely detected, so no test relies on it.
   */
  "recovers amid a change",
  /**
   * A barrier needs only a majority. Rarely detected (once in thousands of histories with five members), so
   * no test relies on it.
   */
  "recovers by a majority",
] as const;
export type BrokenRule = (typeof brokenRules)[number];

/** Called after a step of a replica. */
export function breakRule(raft: Raft, cluster: LogCluster): void {
  const { leaderState } = raft;
  if (leaderState === undefined) return;
  if (cluster.broken === "leads with a hung disk") raft.disk.pendingMs = 0;
  if (cluster.broken === "does not wait") leaderState.formerLeasesExpireAt = raft.now;
  if (cluster.broken === "recovers by a majority") grantEarly(raft, leaderState, cluster, false);
  if (cluster.broken === "recovers amid a change") grantEarly(raft, leaderState, cluster, true);
  if (cluster.broken === "learners count")
    for (const progress of leaderState.progress.values()) progress.voter = true;
  if (cluster.broken === "counts by the old members") forgetPromotion(raft, leaderState);
}

function forgetPromotion(raft: Raft, leaderState: LeaderState): void {
  const { log, commit } = raft;
  const before = log.membersFrom > commit ? log.membersAt(commit) : log.members;
  for (const [id, progress] of leaderState.progress) progress.voter = isVoter(before, id);
}

/** Request a change from a leader. If a rule is broken, begin the change without waiting. */
export function askForChange({ broken }: LogCluster, leader: SimReplica, change: MembershipChange): void {
  const { running: raft } = leader;
  const { log, commit, leaderState } = raft;
  const begun = leaderState !== undefined && commit >= leaderState.termStartIndex;
  // The first entry of a term does not change the members.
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

function grantEarly(raft: Raft, leaderState: LeaderState, cluster: LogCluster, all: boolean): void {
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
