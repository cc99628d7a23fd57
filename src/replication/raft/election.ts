/**
 * Leader election (§5.2, §5.4.1), with pre-vote and check-quorum (thesis 9.6, 6.2). Replicas with higher ids have
 * shorter election timeouts, so the highest id usually leads; no vote is ever refused for that reason. A leader can
 * ask a follower to campaign (TimeoutNow, thesis 3.10).
 */
import { assert, present } from "../../lib/assert.ts";
import { logIndex, type ReplicaId, type Term, term } from "../../lib/units.ts";
import { startHeartbeatRound } from "./append-sender.ts";
import { advanceCommit } from "./commit.ts";
import { isDiskHung } from "./disk-health.ts";
import { rememberRoster, rosterForVote } from "./lease-roster.ts";
import { hasDrainedLeases } from "./leases.ts";
import { encodeMembership, isVoter } from "./membership.ts";
import type { Ballot, VoteReply, VoteRequest } from "./message.ts";
import { isHardStateDurable, sendAfterHardState } from "./persistence.ts";
import { markUnreachable, newProgress } from "./progress.ts";
import { tallyElection } from "./quorum.ts";
import {
  canServe,
  countVotersWithHigherId,
  envelope,
  majoritySilentSince,
  mayCampaign,
  peerIds,
  type Raft,
  send,
} from "./raft.ts";
import { raftTimes } from "./raft-times.ts";
import { refuseReads } from "./read-index.ts";
import { clearDoubt } from "./replication.ts";

/**
 * When the leader's connection closes, followers skip the election timeout. The one with the highest id campaigns
 * immediately, and each lower id waits this many milliseconds longer.
 */
const leaderGoneStaggerMs = 20;
/**
 * The interval between pre-vote attempts. It is short because a pre-vote changes no state, and other replicas may
 * notice a dead leader only slightly later.
 */
const preVoteRetryMs = 50;
/** How long a replica that has given way to a better candidate waits before it campaigns again. */
const giveWayMs = 2 * preVoteRetryMs;
const notReadyElectionDelayMs = 2 * raftTimes.electionTimeoutSpreadMs;
/** The longest back-off after failed elections, in units of `electionTimeoutSpreadMs`: about 5 s. */
const backoffFactorMax = 31;
/**
 * A candidate assumes that the voters' disks are as slow as its own, but only up to this write latency. A slower write
 * suggests that its own disk hung, which says nothing about theirs.
 */
const assumedWriteMsMax = 1_500;

function countHigherIdVoters({ log, config }: Raft, without: ReplicaId | undefined): number {
  return countVotersWithHigherId(log.members, config.id, without);
}

/**
 * Returns the extra election delay for a replica that is not ready to serve clients, so that others campaign first. If
 * none of them can win, this replica still becomes leader, and transfers the leadership when it can.
 */
function extraElectionDelayMs(raft: Raft): number {
  return canServe(raft) ? 0 : notReadyElectionDelayMs;
}

function resetElectionTimer(raft: Raft): void {
  const spread = raftTimes.electionTimeoutSpreadMs;
  const bias = (countHigherIdVoters(raft, undefined) * spread) / 2;
  const timeoutMs = raftTimes.electionTimeoutMinMs + bias + (raft.config.random() * spread) / 2;
  raft.electionAt = raft.now + timeoutMs + extraElectionDelayMs(raft);
}

/**
 * Returns the extra election timeout after `candidacies` failed elections; it doubles with each failure. Without it,
 * slow votes would keep arriving after their election has timed out, and each new election would cost the voters
 * further disk writes.
 */
function electionBackoffMs(candidacies: number): number {
  return Math.min(2 ** candidacies - 1, backoffFactorMax) * raftTimes.electionTimeoutSpreadMs;
}

/** Moves to a higher term, and clears this replica's vote. Nothing else ever clears the vote. */
function adoptTerm(raft: Raft, newer: Term): void {
  assert(newer > raft.term, () => `term ${raft.term} cannot become ${newer}`);
  raft.term = newer;
  raft.votedFor = undefined;
  raft.leasesDrained = false;
  raft.hasGivenWay = false;
  raft.hardStateChanged = true;
}

export function becomeFollower(raft: Raft, newTerm: Term, leader: ReplicaId | undefined): void {
  const changed = raft.role !== "follower" || raft.term !== newTerm || raft.leader !== leader;
  if (newTerm > raft.term) adoptTerm(raft, newTerm);
  if (raft.leaderState !== undefined) refuseReads(raft, raft.leaderState);
  raft.leaderState = undefined;
  raft.role = "follower";
  raft.leader = leader;
  raft.ballots = new Map();
  if (leader === undefined) raft.leaderContactAt = undefined;
  else raft.electionAttempts = 0;
  if (changed) {
    resetElectionTimer(raft);
    raft.effects.push({ kind: "leadership" });
  }
}

/** Records that a message from the current leader has arrived, and resets the election timer. */
export function recordLeaderContact(raft: Raft, leader: ReplicaId): void {
  assert(raft.role !== "leader", () => `two leaders in term ${raft.term}: ${raft.config.id} and ${leader}`);
  if (raft.role !== "follower" || raft.leader !== leader) becomeFollower(raft, raft.term, leader);
  raft.leaderContactAt = raft.now;
  raft.yieldsUntil = raft.now;
  raft.hasGivenWay = false;
  resetElectionTimer(raft);
}

/** Starts a pre-vote after the election timeout. A replica that may not campaign only forgets its silent leader. */
export function campaignIfDue(raft: Raft): void {
  if (raft.now < raft.electionAt) return;
  if (mayCampaign(raft) && isHardStateDurable(raft) && !isDiskHung(raft)) startPreVote(raft);
  else if (raft.leader !== undefined) becomeFollower(raft, raft.term, undefined);
}

/** Ask whether an election could be won, without disturbing the group (PreVote). */
function startPreVote(raft: Raft): void {
  if (raft.now < raft.yieldsUntil) return;
  const changed = raft.role !== "pre-candidate" || raft.leader !== undefined;
  raft.role = "pre-candidate";
  raft.leader = undefined;
  raft.leaderContactAt = undefined;
  raft.electionAt = raft.now + preVoteRetryMs * (1 + raft.config.random());
  if (changed) raft.effects.push({ kind: "leadership" });
  requestVotes(raft, true, false);
}

/** Begin an election in a new term. `transfer` says that the current leader has requested it. */
export function startElection(raft: Raft, transfer: boolean): void {
  adoptTerm(raft, term(raft.term + 1));
  raft.votedFor = raft.config.id;
  raft.role = "candidate";
  raft.leader = undefined;
  raft.leaderContactAt = undefined;
  resetElectionTimer(raft);
  raft.electionAt += electionBackoffMs(raft.electionAttempts++);
  raft.effects.push({ kind: "leadership" });
  requestVotes(raft, false, transfer);
}

function requestVotes(raft: Raft, pre: boolean, transfer: boolean): void {
  raft.ballots = new Map([[raft.config.id, raft.doubtful ? "doubtful" : "granted"]]);
  for (const to of peerIds(raft)) {
    if (!isVoter(raft.log.members, to)) continue;
    const request = {
      ...envelope(raft, to),
      kind: "vote-request",
      term: pre ? term(raft.term + 1) : raft.term,
      pre,
      lastIndex: raft.log.lastIndex,
      lastTerm: raft.log.lastTerm,
      transfer,
    } as const;
    // The candidate's own vote must be durable before it can form a majority with the votes of others.
    if (pre) send(raft, request);
    else sendAfterHardState(raft, request);
  }
  decideElection(raft);
}

/**
 * Extends the election timeout by `tookMs`, the time that it took to write the current term and vote to disk. Other
 * replicas hear of the term only after that write. Without the extension, a candidate with a slow disk would start one
 * election after another before anyone had heard of the previous one.
 *
 * A candidate adds another two times `tookMs` for the voters' disks. A voter may need two writes: one for its own
 * candidacy, and one for its vote.
 */
export function extendElectionTimeout(raft: Raft, tookMs: number): void {
  if (raft.leader !== undefined) return;
  raft.electionAt += tookMs;
  if (raft.role === "candidate") raft.electionAt += 2 * Math.min(tookMs, assumedWriteMsMax);
}

/** Counts the votes again after a candidate's own vote has become durable. If it is the only voter, it wins now. */
export function recountVotesIfCandidate(raft: Raft): void {
  if (raft.role === "candidate") decideElection(raft);
}

function decideElection(raft: Raft): void {
  // Do not become leader before the new term is on disk. Otherwise a learner could receive messages of this term, and
  // after a crash this replica could forget the term and lead it a second time.
  if (raft.role === "candidate" && !isHardStateDurable(raft)) return;
  const result = tallyElection(raft.ballots, present(raft.log.members, "a candidate knows the members"));
  if (result === "open") return;
  if (result === "lost") becomeFollower(raft, raft.term, undefined);
  else if (raft.role === "pre-candidate") startElection(raft, false);
  else becomeLeader(raft);
}

function becomeLeader(raft: Raft): void {
  assert(raft.role === "candidate", () => `a ${raft.role} cannot win`);
  assert(mayCampaign(raft), "a leader is a voter of its own log");
  const last = raft.log.lastIndex;
  const termStartIndex = logIndex(last + 1);
  raft.role = "leader";
  raft.leader = raft.config.id;
  raft.electionAttempts = 0;
  raft.leaderState = {
    progress: new Map(
      peerIds(raft).map((peer) => [peer, newProgress(last, raft.now, isVoter(raft.log.members, peer))]),
    ),
    round: 0,
    roundsSent: [],
    confirmedRound: 0,
    confirmedAt: raft.now,
    grace: { round: undefined, until: raft.now },
    nextHeartbeatAt: raft.now,
    mayQuiesce: false,
    quiescedUntil: Number.NEGATIVE_INFINITY,
    readsInRound: undefined,
    readsWaiting: [],
    termStartIndex,
    transfer: undefined,
    nextTransferAt: raft.now + raftTimes.transferCooldownMs,
    busyUntil: raft.now,
    nextForcedTransferAt: raft.now,
    leases: new Map(),
    formerHolders: new Map(raft.leasesDrained ? [] : raft.possibleHolders),
    enrolled: new Map(),
    roster: [],
  };
  // A new leader's first entry repeats the current membership, instead of being Raft's usual no-op. Every replica that
  // holds it then knows the members. Also, a replica cannot lose such an entry unnoticed when the end of its log is
  // torn (recovery.ts).
  const payload = encodeMembership(present(raft.log.members, "a leader knows the members"));
  raft.log.append({ index: termStartIndex, term: raft.term, kind: "membership", payload });
  // Winning proves that this replica has all committed entries, even if the end of its log was damaged. A replica with
  // such damage can win in only two ways: without counting its own vote, or unanimously apart from abstentions.
  clearDoubt(raft);
  raft.effects.push({ kind: "leadership" });
  startHeartbeatRound(raft);
  advanceCommit(raft);
}

/**
 * Whether this vote request is part of a leadership transfer. A leader ignores the request's `transfer` flag if the
 * sender is no longer a member.
 */
function isTransferElection({ leaderState }: Raft, { transfer, from }: VoteRequest): boolean {
  return transfer && (leaderState === undefined || leaderState.progress.has(from));
}

/**
 * Whether this replica has recently heard from a leader (or, as leader, from a majority). If so, it ignores candidates
 * (Raft thesis 6.2).
 */
function hasRecentLeaderContact(raft: Raft): boolean {
  const since = raft.leaderState === undefined ? raft.leaderContactAt : majoritySilentSince(raft.leaderState);
  return since !== undefined && raft.now - since < raftTimes.electionTimeoutMinMs;
}

/**
 * Handles a vote request of any term. This function, not its caller, adopts the request's newer term, so that an
 * ignored request does not raise the term.
 *
 * The request is answered even if this replica's log does not list the candidate as a member, or this replica as a
 * voter. The log may simply lack the latest membership entry.
 */
export function handleVoteRequest(raft: Raft, message: VoteRequest): void {
  if (!isTransferElection(raft, message) && hasRecentLeaderContact(raft)) return;
  const leasesDrained = !message.pre && hasDrainedLeases(raft, message.term);
  if (!message.pre && message.term > raft.term) becomeFollower(raft, message.term, undefined);
  const ballot = decideBallot(raft, message);
  // At startup, replicas wait for the preferred leader to campaign first. Stop waiting after refusing a vote, because
  // the preferred leader's log may be too old to win.
  if (ballot === "refused") raft.yieldsUntil = raft.now;
  const reply = {
    ...envelope(raft, message.from),
    kind: "vote-reply",
    term: ballot === "refused" ? raft.term : message.term,
    pre: message.pre,
    requestIncarnation: message.incarnation,
    ballot,
    leasesDrained,
    roster: rosterForVote(raft),
  } as const;
  if (message.pre || ballot === "refused") {
    send(raft, reply);
    if (message.pre) reactToRival(raft, message);
    return;
  }
  if (ballot !== "abstained" && raft.votedFor === undefined) {
    raft.votedFor = message.from;
    raft.hardStateChanged = true;
    resetElectionTimer(raft);
    raft.effects.push({ kind: "event", event: { kind: "vote-granted", term: raft.term, to: message.from } });
  }
  // Even an abstention is sent only after the new term is durable, because the candidate relies on it. It promises that
  // this replica will not complete a recovery, or acknowledge entries, in an older term.
  sendAfterHardState(raft, reply);
}

/**
 * Decides when this replica campaigns, after a rival has asked for a pre-vote. No ballot depends on this.
 *
 * - If the rival's log is older, this replica campaigns now instead of waiting for its turn.
 * - If two pre-votes cross, both could pass, and the votes would then be split. So the pre-candidate with the older
 *   log, or else with the lower id, gives way. It does so only once, because its rival may be unable to win.
 */
function reactToRival(raft: Raft, { from, term: asked, lastIndex, lastTerm }: VoteRequest): void {
  const { log, config, role } = raft;
  if (asked !== raft.term + 1 || role === "candidate" || role === "leader") return;
  if (!log.isUpToDate(lastIndex, lastTerm)) {
    if (canServe(raft)) raft.electionAt = raft.now;
    campaignIfDue(raft);
    return;
  }
  const isRivalBetter = from > config.id || lastIndex !== log.lastIndex || lastTerm !== log.lastTerm;
  if (role !== "pre-candidate" || !isRivalBetter || raft.hasGivenWay) return;
  becomeFollower(raft, raft.term, undefined);
  raft.hasGivenWay = true;
  raft.electionAt = raft.now + giveWayMs;
}

function decideBallot(raft: Raft, { pre, from, term: asked, lastIndex, lastTerm }: VoteRequest): Ballot {
  const { term: own, votedFor, recovery, log, config, doubtful } = raft;
  if (pre ? asked <= own : asked < own) return "refused";
  // A replica that is recovering from a lost disk must not vote: it may already have voted in this term, and lost that
  // vote.
  if (recovery !== undefined) return "abstained";
  const free = pre || votedFor === undefined || votedFor === from;
  if (!free) return "refused";
  if (log.isUpToDate(lastIndex, lastTerm)) return doubtful ? "doubtful" : "granted";
  // This replica's log is newer than the candidate's, so a voter refuses. A learner abstains instead: it cannot
  // campaign itself, so its refusal could block the election forever.
  //
  // Abstaining is safe. If any of the newer entries is committed, a majority of the voters holds the first entry of
  // that term, and refuses anyway. A torn write at the end of a log cannot lose that first entry.
  const { members } = log;
  return members !== undefined && !isVoter(members, config.id) ? "abstained" : "refused";
}

/** Handle a reply to a vote request of this replica. */
export function handleVoteReply(raft: Raft, message: VoteReply): void {
  if (message.requestIncarnation !== raft.config.incarnation) return;
  const refused = message.ballot === "refused";
  if (refused && message.term > raft.term) {
    becomeFollower(raft, message.term, undefined);
    return;
  }
  if (!refused && message.leasesDrained && message.term === raft.term) {
    raft.leasesDrained = true;
    // The former leader's vote reports that its leases have expired. Even if that vote arrives after the election was
    // won, the new leader can stop waiting for those leases.
    raft.leaderState?.formerHolders.clear();
    advanceCommit(raft);
  }
  const asked = message.pre ? "pre-candidate" : "candidate";
  const expected = !refused && message.pre ? raft.term + 1 : raft.term;
  if (raft.role !== asked || message.term !== expected) return;
  if (!message.pre) rememberRoster(raft, message.roster);
  raft.ballots.set(message.from, message.ballot);
  decideElection(raft);
}

/**
 * Handles a hint that a peer's process has exited. If the peer was the leader, this follower campaigns without
 * waiting for the election timeout. If this replica is the leader, it treats the peer as unreachable until the peer
 * answers again.
 *
 * A false hint costs at most an election. It never ends a lease, permits a commit or confirms a read.
 */
export function handlePeerGone(raft: Raft, peer: ReplicaId): void {
  const progress = raft.leaderState?.progress.get(peer);
  if (progress !== undefined) markUnreachable(progress);
  if (raft.leader !== peer || raft.role === "leader") return;
  becomeFollower(raft, raft.term, undefined);
  raft.electionAt =
    raft.now + leaderGoneStaggerMs * countHigherIdVoters(raft, peer) + extraElectionDelayMs(raft);
  campaignIfDue(raft);
}
