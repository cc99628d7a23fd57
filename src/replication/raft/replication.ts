/** AppendEntries on the follower, and the leader's handling of the replies (§5.3). */
import { assert } from "../../lib/assert.ts";
import { type LogIndex, logIndex, type ReplicaId } from "../../lib/units.ts";
import { progressOf, replicateTo, resetProgress, waitForSnapshot } from "./append-sender.ts";
import { advanceCommit, commitTo } from "./commit.ts";
import { isDiskSuspect } from "./disk-health.ts";
import { rememberRoster } from "./lease-roster.ts";
import { reappendMembership } from "./membership-changes.ts";
import type { Accepted, Append, Readiness, Received, Rejected } from "./message.ts";
import { isHardStateDurable, sendAfterEntries, sendAfterHardState, truncateLog } from "./persistence.ts";
import { pipelineFrom, probeFrom, recordMatch, recordResponseTime } from "./progress.ts";
import { envelope, type Raft, send } from "./raft.ts";
import { confirmRounds } from "./read-index.ts";
import { grantRecoveryBarriers } from "./recovery.ts";

function readinessOf(raft: Raft): Readiness {
  if (raft.recovery !== undefined) return "recovering";
  return raft.stateMachineReady && !isDiskSuspect(raft) && !raft.isStopping ? "ready" : "not-ready";
}

function commonReplyFields(raft: Raft, leader: ReplicaId, round: number) {
  return {
    ...envelope(raft, leader),
    round,
    readiness: readinessOf(raft),
    diskSpace: raft.diskSpace,
    knowsMembers: raft.log.knowsMembersAt(raft.durable),
  };
}

/**
 * Rejects an append from the leader of an older term. The reply carries this replica's higher term, which makes that
 * leader step down.
 *
 * No reply is sent while the higher term is not durable. Otherwise a candidate whose disk hangs, and who therefore
 * cannot win, could depose a working leader.
 */
export function rejectStaleLeader(raft: Raft, { from, prevIndex, prevTerm }: Append): void {
  if (!isHardStateDurable(raft)) return;
  const reply = commonReplyFields(raft, from, 0);
  send(raft, { ...reply, kind: "rejected", prevIndex, hintIndex: logIndex(0), hintTerm: prevTerm });
}

/** Handle an append from the leader of the current term. */
export function handleAppend(raft: Raft, message: Append): void {
  const { log } = raft;
  // Remember the roster first, because even a rejection confirms the round.
  rememberRoster(raft, message.roster);
  const reply = commonReplyFields(raft, message.from, message.round);
  if (!log.matches(message.prevIndex, message.prevTerm)) {
    assert(message.prevIndex > raft.commit, "a leader has everything that is committed");
    const hintIndex = log.lastIndexWithTermAtMost(message.prevIndex, message.prevTerm);
    assert(hintIndex !== undefined, "the leader's log has every entry that is committed here");
    const hintTerm = log.termAt(hintIndex);
    assert(hintTerm !== undefined, "the hint is within the log");
    // The logs do not agree even at the oldest entry that the leader still has, so this follower needs a snapshot.
    if (message.prevIndex <= message.base || hintIndex < message.base)
      raft.effects.push({ kind: "behind", through: message.base });
    send(raft, { ...reply, kind: "rejected", prevIndex: message.prevIndex, hintIndex, hintTerm });
    return;
  }
  // If the disk is full, drop the entries as if they were lost in transit. The reply reports the full disk, and the
  // leader sends no more until there is space.
  const entries = raft.diskSpace === "full" ? [] : message.entries;
  for (const entry of entries) {
    // Skip an entry that this replica has already committed and compacted.
    if (entry.index <= log.base.index) continue;
    const present = log.termAt(entry.index);
    if (present === entry.term) continue;
    // Only a real conflict truncates the log. An old or repeated append must not shorten it.
    if (present !== undefined) truncateLog(raft, entry.index);
    log.append(entry);
  }
  const match = logIndex(message.prevIndex + entries.length);
  commitTo(raft, message.commit < match ? message.commit : match);
  if (message.caughtUpIncarnation === raft.config.incarnation) clearDoubt(raft);
  if (match > raft.durable && recordRoundIfNew(raft, message)) {
    // Answer the leader's heartbeat now, without waiting for the new entries to be durable. That way a slow follower
    // disk neither makes the leader step down nor delays reads.
    sendAfterHardState(raft, { ...reply, kind: "received" });
  }
  // The acknowledgement is sent only once the entries up to `match` are durable. So report whether this replica will
  // know the group's members at that point.
  const knowsMembers = log.knowsMembersAt(match);
  sendAfterEntries(raft, { ...reply, kind: "accepted", knowsMembers, match }, match);
}

/**
 * Whether this is the first append that arrives in its heartbeat round. If so, records the round as answered, because
 * the leader needs only one immediate reply per round.
 */
function recordRoundIfNew(raft: Raft, { term, round }: Append): boolean {
  if (raft.confirmed.term === term && raft.confirmed.round >= round) return false;
  raft.confirmed = { term, round };
  return true;
}

/**
 * Clears the `doubtful` flag, which marks a replica that may have lost entries in a torn write. Call this once the
 * replica holds all such entries again. Its vote then counts fully again.
 */
export function clearDoubt(raft: Raft): void {
  if (!raft.doubtful) return;
  raft.doubtful = false;
  raft.effects.push({ kind: "doubt-cleared" });
}

export function handleAccepted(raft: Raft, message: Accepted): void {
  const progress = progressOf(raft, message.from);
  assert(message.match <= raft.log.lastIndex, "a follower acknowledges no more than it was sent");
  recordReply(raft, message);
  const before = progress.match;
  recordMatch(progress, message.match);
  if (progress.mode === "probe" || progress.mode === "snapshot")
    pipelineFrom(progress, logIndex(progress.match + 1));
  if (progress.match > before) advanceCommit(raft);
  repeatMembershipIfUnknown(raft, message, message.match);
  replicateTo(raft, message.from);
}

/**
 * Appends the current membership to the log again, so that a follower that does not know the members learns them. Does
 * nothing if the follower knows them, or will receive a membership entry after `index` anyway.
 */
function repeatMembershipIfUnknown(raft: Raft, { knowsMembers }: Accepted | Rejected, index: LogIndex): void {
  if (!knowsMembers && index >= raft.log.membersFrom) reappendMembership(raft);
}

export function handleRejected(raft: Raft, message: Rejected): void {
  const progress = progressOf(raft, message.from);
  recordReply(raft, message);
  // Ignore an outdated rejection. For example, the logs are already known to agree up to `match`.
  if (message.prevIndex <= progress.match || message.prevIndex >= progress.next) return;
  const common = raft.log.lastIndexWithTermAtMost(message.hintIndex, message.hintTerm);
  // The last common entry was compacted, so the follower needs a snapshot.
  if (common === undefined) waitForSnapshot(raft, progress);
  else {
    const agreed = logIndex(Math.max(common, progress.match));
    probeFrom(progress, logIndex(agreed + 1));
    // If the follower does not know the group's members, send them without waiting for it to accept an append. If this
    // leader fails, that follower may have the newest log, and it could not campaign without knowing the members.
    repeatMembershipIfUnknown(raft, message, agreed);
  }
  replicateTo(raft, message.from);
}

/** Records the follower's status from any reply of this term. Even a rejection confirms the heartbeat round. */
export function recordReply(raft: Raft, message: Received | Accepted | Rejected): void {
  const progress = progressOf(raft, message.from);
  recordResponseTime(progress, message.round, raft.now);
  progress.lastContactAt = raft.now;
  progress.readiness = message.readiness;
  progress.knowsMembers = message.knowsMembers;
  progress.diskSpace = message.diskSpace;
  if (message.round <= progress.round) return;
  progress.round = message.round;
  confirmRounds(raft);
  if (raft.leaderState !== undefined) grantRecoveryBarriers(raft, raft.leaderState);
}

/**
 * Records the incarnation number in a peer's message. Returns false if a newer one is known already, in which case the
 * message must be dropped.
 */
export function recordIncarnation(raft: Raft, from: Append["from"], incarnation: number): boolean {
  const known = raft.incarnations.get(from) ?? 0;
  if (incarnation < known) return false;
  if (incarnation > known) {
    raft.incarnations.set(from, incarnation);
    if (raft.leaderState !== undefined) resetProgress(raft, from);
  }
  return true;
}
