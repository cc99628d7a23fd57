/**
 * The entry point of the Raft core: takes one input and returns its effects, in the order in which they must be carried
 * out. It is deterministic: the same state, clock, random numbers and input give the same effects.
 */
import { assert, present, unreachable } from "../../lib/assert.ts";
import { logIndex } from "../../lib/units.ts";
import { replicateToAll, sendFetchedEntries, startHeartbeatRound } from "./append-sender.ts";
import { advanceCommit, deliverCommittedEntries } from "./commit.ts";
import { checkForHungDisk, isDiskHung } from "./disk-health.ts";
import type { Effect, Input } from "./effect.ts";
import {
  becomeFollower,
  campaignIfDue,
  extendElectionTimeout,
  handlePeerGone,
  handleVoteReply,
  handleVoteRequest,
  recordLeaderContact,
  recountVotesIfCandidate,
  startElection,
} from "./election.ts";
import {
  advanceTransfer,
  postponeTransfer,
  prepareToStop,
  recordProposal,
  updateTransfer,
} from "./leadership-transfer.ts";
import { recordSurrender } from "./lease-roster.ts";
import { acknowledgeLease, grantLease, releaseLease } from "./leases.ts";
import { voterCount } from "./membership.ts";
import { changeMembership, promoteLearner } from "./membership-changes.ts";
import type { Message } from "./message.ts";
import { handlePersisted, isHardStateDurable, restoreLog, writeChanges } from "./persistence.ts";
import { endQuiescence, handleQuiesce, quiesceIfIdle } from "./quiescence.ts";
import {
  envelope,
  type LeaderState,
  majorityHasDiskSpace,
  majoritySilentSince,
  mayAppend,
  mayCampaign,
  type Raft,
  send,
} from "./raft.ts";
import { raftTimes } from "./raft-times.ts";
import { confirmRounds, requestReadIndex } from "./read-index.ts";
import {
  finishRecoveryIfCaughtUp,
  handleRecoverGrant,
  handleRecoverRequest,
  requestRecoveryBarrier,
} from "./recovery.ts";
import {
  handleAccepted,
  handleAppend,
  handleRejected,
  recordIncarnation,
  recordReply,
  rejectStaleLeader,
} from "./replication.ts";

/** Processes one input. `now` is the driver's monotonic clock in milliseconds, which must never go back. */
export function step(raft: Raft, now: number, input: Input): readonly Effect[] {
  assert(now >= raft.now, () => `the clock went back from ${raft.now} to ${now}`);
  raft.now = now;
  raft.effects = [];
  if (raft.leaderState !== undefined && input.kind !== "tick") endQuiescence(raft);
  dispatchInput(raft, input);
  finishRecoveryIfCaughtUp(raft);
  reportMembershipChange(raft);
  writeChanges(raft);
  deliverCommittedEntries(raft);
  quiesceIfIdle(raft);
  raft.log.trim(raft.durable);
  return raft.effects;
}

function dispatchInput(raft: Raft, input: Input): void {
  switch (input.kind) {
    case "tick":
      return tick(raft);
    case "message":
      return receive(raft, input.message);
    case "propose":
      return propose(raft, input.payload);
    case "change-membership":
      return changeMembership(raft, input.change);
    case "postpone-transfer":
      return postponeTransfer(raft, input.forMs);
    case "quiesce":
      if (raft.leaderState !== undefined) raft.leaderState.mayQuiesce = true;
      return;
    case "wake":
      return endQuiescence(raft);
    case "persisted": {
      const wasDurable = isHardStateDurable(raft);
      handlePersisted(raft, input.ticket);
      if (!wasDurable && isHardStateDurable(raft)) extendElectionTimeout(raft, raft.now - raft.hardStateAt);
      return recountVotesIfCandidate(raft);
    }
    case "fetched":
      return sendFetchedEntries(raft, input.peer, input.from, input.entries);
    case "read":
      return requestReadIndex(raft, input.id);
    case "peer-gone":
      return handlePeerGone(raft, input.peer);
    case "lease":
      return grantLease(raft, input.holder, input.fresh, input.frontend);
    case "lease-surrendered":
      recordSurrender(raft, input.frontend, input.term);
      return advanceCommit(raft);
    case "send-rosters":
      raft.sendsRosters = true;
      return;
    case "lease-acknowledged":
      acknowledgeLease(raft, input.holder, input.through);
      return advanceCommit(raft);
    case "lease-ended":
      releaseLease(raft, input.holder);
      return advanceCommit(raft);
    case "compacted":
      return raft.log.compact(input.base);
    case "restored":
      // Adopt the snapshot's term if it is newer, because a replica's current term must never be below the last term in
      // its log.
      if (input.base.term > raft.term) becomeFollower(raft, input.base.term, undefined);
      restoreLog(raft, input.base);
      // If the snapshot emptied the log, this replica no longer knows the membership, and so cannot stay a candidate or
      // leader.
      if (raft.role !== "follower" && !mayCampaign(raft)) becomeFollower(raft, raft.term, undefined);
      return;
    case "recovered":
      raft.recovery = undefined;
      return;
    case "state-machine":
      raft.stateMachineReady = input.ready;
      return;
    case "stopping":
      return prepareToStop(raft);
    case "disk-space":
      raft.diskSpace = input.diskSpace;
      return;
    default:
      return unreachable(input);
  }
}

function tick(raft: Raft): void {
  const passedMs = raft.now - raft.tickedAt;
  raft.tickedAt = raft.now;
  // A gap of more than one heartbeat interval between ticks means that this process was paused or busy, so it does not
  // count as running time. Messages that arrived meanwhile are handled after this tick.
  const ranMs = Math.min(passedMs, raftTimes.heartbeatMs);
  checkForHungDisk(raft, Math.min(ranMs, raft.now - raft.disk.busySince));
  if (raft.leaderState !== undefined) tickLeader(raft, raft.leaderState, ranMs < passedMs);
  else if (raft.recovery !== undefined) requestRecoveryBarrier(raft, raft.recovery);
  else campaignIfDue(raft);
}

function reportMembershipChange(raft: Raft): void {
  const { members } = raft.log;
  if (members === raft.members) return;
  raft.members = members;
  raft.effects.push({ kind: "membership", members });
}

/**
 * A leader's work at every tick: check-quorum (thesis 6.2), heartbeats, leadership transfers, and promoting learners.
 * `isLate` means that this process was paused or busy before the tick.
 */
function tickLeader(raft: Raft, leaderState: LeaderState, isLate: boolean): void {
  const alone = voterCount(present(raft.log.members, "a leader knows the members")) === 1;
  const isSilent = raft.now - majoritySilentSince(leaderState) >= raftTimes.electionTimeoutMinMs;
  // If this process was paused, the followers may only seem to be silent. So give them one heartbeat interval to answer
  // before stepping down.
  //
  // After an election timeout of silence, only one more grace period is allowed until a majority confirms another
  // heartbeat.
  if (isLate && !(isSilent && leaderState.grace.round === leaderState.confirmedRound))
    leaderState.grace = {
      round: isSilent ? leaderState.confirmedRound : undefined,
      until: raft.now + raftTimes.heartbeatMs,
    };
  if (!alone && isSilent && raft.now >= leaderState.grace.until) {
    raft.effects.push({ kind: "event", event: { kind: "quorum-lost", term: raft.term } });
    becomeFollower(raft, raft.term, undefined);
    return;
  }
  if (raft.now >= leaderState.nextHeartbeatAt) {
    startHeartbeatRound(raft);
    // A leader that is the only voter gets no replies, so it confirms its heartbeat rounds itself.
    confirmRounds(raft);
  }
  updateTransfer(raft, leaderState);
  if (leaderState.transfer !== undefined) endQuiescence(raft);
  promoteLearner(raft, leaderState);
  // A commit waits for every holder of a cache lease. One of those leases may have expired, so try to commit again.
  advanceCommit(raft);
}

function propose(raft: Raft, payload: Uint8Array): void {
  if (!mayAppend(raft) || raft.diskSpace !== "available" || !majorityHasDiskSpace(raft)) return;
  assert(payload.length > 0, "a command must have a payload");
  raft.log.append({ index: logIndex(raft.log.lastIndex + 1), term: raft.term, kind: "command", payload });
  const leaderState = present(raft.leaderState, "a leader's state");
  leaderState.mayQuiesce = false;
  recordProposal(raft, leaderState);
  if (leaderState.nextHeartbeatAt === leaderState.quiescedUntil) {
    // The leader had suspended its heartbeats while it was idle. Resume them, and send the new entry with the first
    // heartbeat.
    startHeartbeatRound(raft);
    confirmRounds(raft);
  } else replicateToAll(raft);
}

function receive(raft: Raft, message: Message): void {
  assert(
    message.to === raft.config.id,
    () => `replica ${raft.config.id} got a message for replica ${message.to}`,
  );
  if (!recordIncarnation(raft, message.from, message.incarnation))
    return reportStaleIncarnation(raft, message);
  switch (message.kind) {
    case "quiesce":
      return handleQuiesce(raft, message);
    case "wake":
      return endQuiescence(raft);
    case "vote-request":
      endQuiescence(raft);
      return handleVoteRequest(raft, message);
    case "vote-reply":
      return handleVoteReply(raft, message);
    case "append":
      if (message.term < raft.term) return rejectStaleLeader(raft, message);
      if (message.term > raft.term) becomeFollower(raft, message.term, message.from);
      recordLeaderContact(raft, message.from);
      return handleAppend(raft, message);
    case "received":
    case "accepted":
    case "rejected":
      // Ignore replies from replicas that are not members. Their term may have grown in elections that they could not
      // win, and that higher term must not make this leader step down.
      if (raft.leaderState?.progress.has(message.from) === false) return;
      if (message.term > raft.term) return becomeFollower(raft, message.term, undefined);
      if (message.term < raft.term || raft.leaderState === undefined) return;
      if (message.kind === "received") return recordReply(raft, message);
      if (message.kind === "rejected") return handleRejected(raft, message);
      handleAccepted(raft, message);
      return raft.leaderState === undefined ? undefined : advanceTransfer(raft, raft.leaderState);
    case "timeout-now":
      if (message.term !== raft.term || raft.leader !== message.from) return;
      if (!mayCampaign(raft) || isDiskHung(raft)) return;
      return startElection(raft, true);
    case "stale-incarnation":
      if (message.newestKnown > raft.config.incarnation)
        raft.effects.push({ kind: "stale-incarnation", newestKnown: message.newestKnown });
      return;
    case "recover-request":
      return handleRecoverRequest(raft, message);
    case "recover-grant":
      if (message.term > raft.term) becomeFollower(raft, message.term, message.from);
      return handleRecoverGrant(raft, message);
    default:
      return unreachable(message);
  }
}

/**
 * Tells a peer that its message carried an outdated incarnation number (the number of the sender's process start).
 * Usually the message was only delayed from before a restart, and the peer then ignores this reply.
 */
function reportStaleIncarnation(raft: Raft, { kind, from: to }: Message): void {
  if (kind === "stale-incarnation") return;
  const newestKnown = present(raft.incarnations.get(to), "a newer incarnation");
  send(raft, { ...envelope(raft, to), kind: "stale-incarnation", newestKnown });
}
