/**
 * Membership changes (Ongaro's thesis, 4.1, with the correction of 2015). A change adds or removes one voter at a
 * time, begins only when the previous change is committed, and not before the leader has committed an entry of its
 * own term. So any two configurations that can be in force at the same time have overlapping majorities.
 * docs/internals/membership.md explains why the rules that rest on majorities stay true.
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

/** The reasons for which a membership change can be refused. */
export type ChangeRefusal =
  | "not-leading"
  /** No entry of the current term is committed yet, or the previous change is not. */
  | "too-early"
  /** The change would have no effect, or would leave the group without voters. */
  | "pointless"
  /** The learner has not caught up, or its state machine is incomplete. */
  | "not-ready"
  /**
   * After the change, fewer than a majority of the voters would be responsive. For a removal, they must also have a
   * complete state machine.
   */
  | "no-majority"
  /** The change would remove the leader. The leader transfers leadership instead; ask its successor. */
  | "leads";

export function findChangeRefusal(raft: Raft, change: MembershipChange): ChangeRefusal | undefined {
  const { leaderState, log } = raft;
  if (leaderState === undefined || leaderState.transfer !== undefined || !mayAppend(raft))
    return "not-leading";
  const after = applyChange(currentMembers(raft), change);
  if (after === undefined) return "pointless";
  // Refuse until the newest membership entry is committed. A term's first entry is a membership entry, so this also
  // waits for the term's first commit.
  if (log.membersFrom > raft.commit) return "too-early";
  if (change.kind === "promote" && !isPromotable(leaderState.progress.get(change.id))) return "not-ready";
  // Check the majority first. Otherwise a request to remove the leader would trigger a leadership transfer even if the
  // removal is impossible.
  if (!isMajorityResponsive(raft, leaderState, after, change.kind === "remove")) return "no-majority";
  return isVoter(after, raft.config.id) ? undefined : "leads";
}

/**
 * Whether a learner may become a voter. It must have caught up, have a complete state, and hold every entry that it may
 * have acknowledged before a restart.
 */
function isPromotable(progress: Progress | undefined): boolean {
  return progress?.caughtUpSince !== undefined && progress.match >= progress.catchUpIndex;
}

function currentMembers({ log }: Raft): Membership {
  return present(log.members, "a leader knows the members");
}

/**
 * Whether a majority of the voters in `members` is responsive. With `needsState`, only voters with a complete state
 * machine count. That matters before a removal, because the removed member may have the only other copy of the state.
 */
function isMajorityResponsive(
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
    // Do not count a follower that needs a snapshot: it accepts no entry until it has installed one.
    if (progress.mode === "snapshot") continue;
    if (progress.readiness === "ready" || (progress.readiness === "not-ready" && !needsState)) answering++;
  }
  return answering >= majority(voterCount(members));
}

/** Starts a membership change, unless `findChangeRefusal` refuses it. */
export function changeMembership(raft: Raft, change: MembershipChange): void {
  const refusal = findChangeRefusal(raft, change);
  if (refusal === "leads" && raft.leaderState !== undefined) transferLeadership(raft, raft.leaderState);
  if (refusal !== undefined) return;
  appendMembership(raft, present(applyChange(currentMembers(raft), change), "a change with an effect"));
}

/** Promotes a learner to voter if it has caught up and is able to serve clients. Called at every tick of a leader. */
export function promoteLearner(raft: Raft, leaderState: LeaderState): void {
  for (const [id, progress] of leaderState.progress) {
    if (progress.voter || !isPromotable(progress)) continue;
    const change: MembershipChange = { kind: "promote", id };
    if (findChangeRefusal(raft, change) !== undefined) continue;
    changeMembership(raft, change);
    return;
  }
}

/**
 * Appends the current membership again, for a follower whose log no longer contains a membership entry. The entry
 * changes nothing, so it need not wait for an earlier change to commit.
 */
export function reappendMembership(raft: Raft): void {
  if (mayAppend(raft)) appendMembership(raft, currentMembers(raft));
}

/**
 * Appends a membership entry, and starts or stops replicating to the affected members. The caller must have checked
 * that the change is allowed.
 */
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
  // After a removal the majority is smaller, so more entries may be committed now.
  advanceCommit(raft);
}
