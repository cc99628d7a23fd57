/**
 * Membership changes (Ongaro's thesis, 4.1, with the correction of 2015). A change adds or removes one voter at a
 * time, begins only when the previous change is committed, and not before the leader has committed an entry of its
 * own term. So any two configurations that can be in force at the same time have overlapping majorities.
 * docs/design/membership.md explains why the rules that rest on majorities stay true.
 *
 * A leader never removes itself: it transfers leadership, and its successor removes it. So a leader is always a voter
 * by its own log.
 */
import { assert, present } from "../../lib/assert.ts";
import { logIndex } from "../../lib/units.ts";
import { replicateToAll } from "./append-sender.ts";
import { advanceCommit } from "./commit.ts";
import { transferLeadership } from "./leadership-transfer.ts";
import {
  applyChange,
  encodeMembership,
  isVoter,
  type Membership,
  type MembershipChange,
  voterCount,
} from "./membership.ts";
import { isResponsive, newProgress, type Progress } from "./progress.ts";
import { majority } from "./quorum.ts";
import { type LeaderState, mayAppend, type Raft } from "./raft.ts";

/** Why a change cannot begin now. */
export type ChangeRefusal =
  | "not-leading"
  /** No entry of the current term is committed yet, or the previous change is not. */
  | "too-early"
  /** The change would have no effect, or leave no voter. */
  | "pointless"
  /** The learner has not caught up, or has no complete state. */
  | "not-ready"
  /** After the change, no majority of the voters would answer, or have a complete state. */
  | "no-majority"
  /** The change would remove the leader. The leader transfers leadership instead; ask its successor. */
  | "leads";

export function changeRefusal(raft: Raft, change: MembershipChange): ChangeRefusal | undefined {
  const { leaderState, log } = raft;
  if (leaderState === undefined || leaderState.transfer !== undefined || !mayAppend(raft))
    return "not-leading";
  const after = applyChange(membersOf(raft), change);
  if (after === undefined) return "pointless";
  // The first entry of a term is a membership entry, so this also waits for the first commit of the term.
  if (log.membersFrom > raft.commit) return "too-early";
  if (change.kind === "promote" && !isPromotable(leaderState.progress.get(change.id))) return "not-ready";
  // Check this before the leader's own removal: a change that is impossible anyway must not cause a transfer.
  if (!majorityAnswers(raft, leaderState, after, change.kind === "remove")) return "no-majority";
  return isVoter(after, raft.config.id) ? undefined : "leads";
}

/**
 * Whether the learner has caught up, has a complete state, and holds every entry that it may have acknowledged before
 * a restart.
 */
function isPromotable(progress: Progress | undefined): boolean {
  return progress?.caughtUpSince !== undefined && progress.match >= progress.catchUpIndex;
}

function membersOf({ log }: Raft): Membership {
  return present(log.members, "a leader knows the members");
}

/**
 * Whether a majority of the voters is responsive. With `needsState`, only voters with a complete state count. Before a
 * removal this matters, because the removed member may have the only other copy.
 */
function majorityAnswers(
  raft: Raft,
  leaderState: LeaderState,
  members: Membership,
  needsState: boolean,
): boolean {
  let answering = 0;
  for (const { id, role } of members) {
    if (role === "learner") continue;
    if (id === raft.config.id) {
      if (raft.stateMachineReady || !needsState) answering++;
      continue;
    }
    const progress = leaderState.progress.get(id);
    if (progress === undefined || !isResponsive(progress, raft.now) || !progress.knowsMembers) continue;
    // This follower accepts no entry until it has installed a snapshot.
    if (progress.mode === "snapshot") continue;
    if (progress.readiness === "ready" || (progress.readiness === "not-ready" && !needsState)) answering++;
  }
  return answering >= majority(voterCount(members));
}

/** Begin the change, unless `changeRefusal` gives a reason against it. */
export function changeMembership(raft: Raft, change: MembershipChange): void {
  const refusal = changeRefusal(raft, change);
  if (refusal === "leads" && raft.leaderState !== undefined) transferLeadership(raft, raft.leaderState);
  if (refusal !== undefined) return;
  appendMembership(raft, present(applyChange(membersOf(raft), change), "a change with an effect"));
}

/** Called at every tick of a leader: promote a learner that has caught up and could serve. */
export function promoteLearner(raft: Raft, leaderState: LeaderState): void {
  for (const [id, progress] of leaderState.progress) {
    if (progress.voter || !isPromotable(progress)) continue;
    const change: MembershipChange = { kind: "promote", id };
    if (changeRefusal(raft, change) !== undefined) continue;
    changeMembership(raft, change);
    return;
  }
}

/**
 * Append the current members again, for a follower whose log has compacted the newest membership entry. This changes
 * nothing, so it need not wait for an earlier change.
 */
export function repeatMembership(raft: Raft): void {
  if (mayAppend(raft)) appendMembership(raft, membersOf(raft));
}

/** Does not check whether the change is allowed: the caller must have done so. */
export function appendMembership(raft: Raft, members: Membership): void {
  const { leaderState, log } = raft;
  assert(leaderState !== undefined, "only a leader appends");
  const index = logIndex(log.lastIndex + 1);
  log.append({ index, term: raft.term, kind: "membership", payload: encodeMembership(members) });
  // The change takes effect now. A removed member is sent nothing more, not even this entry.
  const gone = new Set(leaderState.progress.keys());
  for (const { id, role } of members) {
    gone.delete(id);
    if (id === raft.config.id) continue;
    const progress = leaderState.progress.get(id);
    if (progress === undefined) leaderState.progress.set(id, newProgress(index, raft.now, role === "voter"));
    else progress.voter = role === "voter";
  }
  for (const id of gone) leaderState.progress.delete(id);
  replicateToAll(raft);
  // A smaller majority may be enough now.
  advanceCommit(raft);
}
