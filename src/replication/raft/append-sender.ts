/** The leader's side of Raft's AppendEntries (§5.3): decides which entries to send to each follower, and when. */
import { assert, present } from "../../lib/assert.ts";
import { type LogIndex, logIndex, type ReplicaId } from "../../lib/units.ts";
import { startRoster } from "./lease-roster.ts";
import { logLimits } from "./log-limits.ts";
import { type Entry, unknownRoster } from "./message.ts";
import { isResponsive, type Progress, probeFrom, recordSent, windowHasRoom } from "./progress.ts";
import { envelope, type LeaderState, type Raft, send } from "./raft.ts";
import { raftTimes } from "./raft-times.ts";

function leaderStateOf(raft: Raft): LeaderState {
  return present(raft.leaderState, "the leader's state");
}

export function progressOf(raft: Raft, peer: ReplicaId): Progress {
  return present(leaderStateOf(raft).progress.get(peer), "a member's progress");
}

function sendAppend(raft: Raft, to: ReplicaId, progress: Progress, entries: readonly Entry[]): void {
  const prevIndex = logIndex(progress.next - 1);
  const incarnation = raft.incarnations.get(to) ?? 0;
  const { round, roster } = leaderStateOf(raft);
  send(raft, {
    ...envelope(raft, to),
    kind: "append",
    prevIndex,
    prevTerm: present(raft.log.termAt(prevIndex), "the term of the entry before the append"),
    entries,
    commit: raft.commit,
    base: raft.log.base.index,
    round,
    caughtUpIncarnation: progress.match >= progress.catchUpIndex ? incarnation : 0,
    // A silent follower may have restarted with an older program, which cannot read a roster. If it lacks only recent
    // entries, it then still gets the one that adopts the newer rules, where it stops and tells the operator why.
    roster: isResponsive(progress, raft.now) ? roster : unknownRoster,
  });
  const last = entries.at(-1);
  if (last === undefined) return;
  let bytes = 0;
  for (const entry of entries) bytes += entry.payload.length;
  recordSent(progress, last.index, bytes);
}

/**
 * Send the entries that the follower lacks, as far as its in-flight window allows. Returns true if anything was sent.
 */
export function replicateTo(raft: Raft, to: ReplicaId): boolean {
  const progress = progressOf(raft, to);
  // A follower that needs compacted entries must wait for a snapshot. Check that even while its entries are being read
  // from disk, because they may have been compacted meanwhile.
  if (progress.next <= raft.log.base.index) waitForSnapshot(raft, progress);
  if (progress.diskSpace === "full" || progress.mode === "fetch" || progress.mode === "snapshot")
    return false;
  if (progress.mode === "probe" && progress.probeSent) return false;
  let sent = false;
  while (progress.next <= raft.log.lastIndex && windowHasRoom(progress)) {
    const entries = raft.log.slice(progress.next, logLimits.appendBytes);
    if (entries === undefined) {
      progress.mode = "fetch";
      progress.fetchFrom = progress.next;
      raft.effects.push({ kind: "fetch", peer: to, from: progress.next });
      return sent;
    }
    sendAppend(raft, to, progress, entries);
    sent = true;
    if (progress.mode === "probe") {
      progress.probeSent = true;
      return true;
    }
  }
  return sent;
}

export function replicateToAll(raft: Raft): void {
  for (const peer of leaderStateOf(raft).progress.keys()) replicateTo(raft, peer);
}

/**
 * Called when the entry that a follower needs next has been compacted. Until the follower has a snapshot, it gets only
 * heartbeats, which tell it where the leader's log begins.
 */
export function waitForSnapshot(raft: Raft, progress: Progress): void {
  probeFrom(progress, logIndex(raft.log.base.index + 1));
  progress.mode = "snapshot";
}

/** Sends a follower the old entries that were read from disk for it, unless it needs different ones by now. */
export function sendFetchedEntries(
  raft: Raft,
  peer: ReplicaId,
  from: LogIndex,
  entries: readonly Entry[],
): void {
  const progress = raft.leaderState?.progress.get(peer);
  if (progress === undefined || progress.mode !== "fetch" || progress.fetchFrom !== from) return;
  progress.mode = "pipeline";
  // The disk read may have begun in an earlier term, and its entries may have been overwritten since.
  const present = entries.every(({ index, term }) => raft.log.termAt(index) === term);
  if (
    progress.next === from &&
    entries.length > 0 &&
    present &&
    progress.diskSpace !== "full" &&
    windowHasRoom(progress)
  ) {
    assert(entries[0]?.index === from, "the disk returns the requested entries");
    sendAppend(raft, peer, progress, entries);
  }
  replicateTo(raft, peer);
}

/**
 * Starts a new heartbeat round: sends every follower the entries that it lacks, or an empty append. Replies from a
 * majority prove that this replica was the leader when the round began.
 */
export function startHeartbeatRound(raft: Raft): void {
  const leaderState = leaderStateOf(raft);
  leaderState.round++;
  startRoster(raft, leaderState);
  leaderState.roundsSent.push({ round: leaderState.round, at: raft.now });
  leaderState.nextHeartbeatAt = raft.now + raftTimes.heartbeatMs;
  for (const [peer, progress] of leaderState.progress) {
    progress.timedRound ??= { round: leaderState.round, sentAt: raft.now };
    // While the leader is still probing for the follower's log position, it sends one probe at a time. Allow another in
    // each heartbeat round, because the previous one may have been lost.
    progress.probeSent = false;
    // If the follower is waiting for a snapshot, refresh its next index, because the log may have been compacted
    // further since the last round.
    if (progress.mode === "snapshot") waitForSnapshot(raft, progress);
    if (!replicateTo(raft, peer)) sendAppend(raft, peer, progress, []);
  }
}

/**
 * Resets the leader's record of a follower that has restarted. Acknowledgements from before the restart no longer
 * count, and the follower must catch up again.
 */
export function resetProgress(raft: Raft, peer: ReplicaId): void {
  const progress = raft.leaderState?.progress.get(peer);
  if (progress === undefined) return;
  progress.match = logIndex(0);
  progress.round = 0;
  progress.knowsMembers = false;
  progress.barrier = undefined;
  progress.caughtUpSince = undefined;
  progress.catchUpIndex = raft.log.lastIndex;
  probeFrom(progress, logIndex(raft.log.lastIndex + 1));
}
