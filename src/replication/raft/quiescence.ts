/**
 * Quiescence: an idle Raft group suspends its heartbeats, as in CockroachDB. A leader whose followers have all its
 * entries tells them to postpone their election timeouts by `quiesceMs`. Any work, and any doubt about the leader,
 * wakes the group sooner.
 *
 * This only moves timeouts, on which safety does not depend. Leases still count from the last confirmed heartbeat.
 */

import { commitTo } from "./commit.ts";
import { recordLeaderContact } from "./election.ts";
import { allLeasesEnded } from "./leases.ts";
import type { Quiesce } from "./message.ts";
import { isResponsive } from "./progress.ts";
import { canServe, envelope, type LeaderState, type Raft, send } from "./raft.ts";
import { raftTimes } from "./raft-times.ts";

function isIdle(raft: Raft, leaderState: LeaderState): boolean {
  const {
    now,
    log: { lastIndex },
  } = raft;
  if (raft.commit < lastIndex || raft.durable < lastIndex || !canServe(raft)) return false;
  if (leaderState.transfer !== undefined || !allLeasesEnded(raft, leaderState)) return false;
  if (now - leaderState.confirmedAt >= raftTimes.electionTimeoutMinMs / 2) return false;
  return [...leaderState.progress.values()].every(
    (progress) =>
      progress.voter &&
      progress.readiness === "ready" &&
      progress.match === lastIndex &&
      progress.round === leaderState.round &&
      isResponsive(progress, now),
  );
}

/**
 * Suspends the leader's heartbeats if the Raft group is idle and the code that drives this state machine has set
 * `mayQuiesce`. Called at the end of every step.
 */
export function quiesceIfIdle(raft: Raft): void {
  const { leaderState } = raft;
  if (!leaderState?.mayQuiesce || !isIdle(raft, leaderState)) return;
  leaderState.mayQuiesce = false;
  suspendHeartbeatsUntil(leaderState, raft.now + raftTimes.quiesceMs);
  for (const to of leaderState.progress.keys())
    send(raft, { ...envelope(raft, to), kind: "quiesce", commit: raft.commit });
}

function suspendHeartbeatsUntil(leaderState: LeaderState, until: number): void {
  leaderState.quiescedUntil = until;
  leaderState.nextHeartbeatAt = until;
  for (const progress of leaderState.progress.values()) progress.lastContactAt = until;
}

/**
 * Postpones a follower's election timeout when the leader announces that it is suspending its heartbeats. It does so by
 * setting `leaderContactAt` to a future time. The leader's next append resets that time, which restores the normal
 * timeout.
 */
export function handleQuiesce(raft: Raft, { from, term, commit }: Quiesce): void {
  const { lastIndex, lastTerm } = raft.log;
  if (term !== raft.term || from !== raft.leader || lastIndex !== commit || lastTerm !== term) return;
  commitTo(raft, commit);
  recordLeaderContact(raft, from);
  raft.leaderContactAt = raft.now + raftTimes.quiesceMs;
  raft.electionAt += raftTimes.quiesceMs;
}

/**
 * Ends a suspension of heartbeats, so that timeouts count from now. It has no effect if heartbeats are not suspended,
 * so repeated calls cannot postpone an election.
 */
export function endQuiescence(raft: Raft): void {
  const { now, leaderState, leader, leaderContactAt = now } = raft;
  if (leaderState !== undefined) {
    if (now < leaderState.quiescedUntil) suspendHeartbeatsUntil(leaderState, now);
  } else if (now < leaderContactAt && leader !== undefined) {
    raft.leaderContactAt = now;
    raft.electionAt -= leaderContactAt - now;
    // Wake the leader too, so that it resumes its heartbeats before this follower times out.
    send(raft, { ...envelope(raft, leader), kind: "wake" });
  }
}
