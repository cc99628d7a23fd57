/**
 * The Raft messages between replicas. There is one kind for each purpose, and no optional fields.
 *
 * Every message carries its sender's *incarnation*, a number that increases with each start of the sender's process. A
 * replica that crashed may have lost what it had acknowledged, so its peers ignore messages of an older incarnation
 * once they know a newer one.
 */
import { type FrontendId, frontendId, type LogIndex, type ReplicaId, type Term } from "../../lib/units.ts";

/** The front-ends that may hold a cache lease (lease-roster.ts). */
export type Roster = readonly FrontendId[];

/** In a roster, this id means that any front-end may hold a lease. */
export const unknownFrontend = frontendId(0);
export const unknownRoster: Roster = [unknownFrontend];

export interface Entry {
  readonly index: LogIndex;
  readonly term: Term;
  /** A `membership` entry's payload lists the members that are in force from this entry on (membership.ts). */
  readonly kind: "command" | "membership";
  /** The payload, which is never empty for a command. */
  readonly payload: Uint8Array;
}

export interface Envelope {
  readonly from: ReplicaId;
  readonly to: ReplicaId;
  readonly incarnation: number;
  readonly term: Term;
}

/**
 * Raft's RequestVote (§5.2, figure 2). With `pre`, it is a PreVote (thesis 9.6), whose `term` is the one that the
 * candidate would begin.
 */
export interface VoteRequest extends Envelope {
  readonly kind: "vote-request";
  readonly pre: boolean;
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  /**
   * Set if the current leader asked for this election, to transfer leadership. Voters then answer the request even
   * though they still hear from that leader (thesis 3.10).
   */
  readonly transfer: boolean;
}

/**
 * A voter's answer to a vote request. Besides Raft's `granted` and `refused`, there are:
 *
 * - `doubtful`: the vote is granted, but the voter found the end of its log damaged, so it may lack entries that it had
 *   acknowledged (see `tally`).
 * - `abstained`: the voter cannot vote, so the candidate must not wait for it. Either it lost its disk and has not
 *   recovered (recovery.ts), or it is a learner with a newer log.
 */
export type Ballot = "granted" | "doubtful" | "refused" | "abstained";

export interface VoteReply extends Envelope {
  readonly kind: "vote-reply";
  readonly pre: boolean;
  /**
   * The candidate's incarnation number, copied from its vote request. A candidate that lost its disk may campaign again
   * in the same term with a different log, and must not count votes meant for its earlier incarnation.
   */
  readonly requestIncarnation: number;
  readonly ballot: Ballot;
  /**
   * Set if the voter was the leader of the previous term, and all its leases have expired. The new leader then need not
   * wait for them (leases.ts).
   */
  readonly leasesDrained: boolean;
  /** The front-ends that may still hold a lease, as far as the voter knows. */
  readonly roster: Roster;
}

/** AppendEntries (§5.3). Without entries it is a heartbeat, which also detects missing entries. */
export interface Append extends Envelope {
  readonly kind: "append";
  readonly prevIndex: LogIndex;
  readonly prevTerm: Term;
  readonly entries: readonly Entry[];
  readonly commit: LogIndex;
  /** The index up to which the leader's log is compacted. A follower that lacks entries up to here needs a snapshot. */
  readonly base: LogIndex;
  /**
   * The number of the leader's heartbeat round. The follower echoes it, so that the leader knows which round a reply
   * confirms (thesis 6.4).
   */
  readonly round: number;
  /**
   * Set to a restarted follower's incarnation number to tell it that it has caught up: it again holds every entry that
   * it may have acknowledged before the restart. Otherwise 0.
   */
  readonly caughtUpIncarnation: number;
  /** The front-ends that may get a lease that is based on this round. */
  readonly roster: Roster;
}

/**
 * Whether a replica could lead.
 *
 * - `ready`: it could.
 * - `not-ready`: it votes and is counted, but should not lead, because its state machine is incomplete, its disk
 *   hangs or hung recently, or it is about to stop.
 * - `recovering`: it is not counted in any majority (recovery.ts).
 */
export type Readiness = "ready" | "not-ready" | "recovering";

/**
 * How much disk space there is for entries.
 *
 * - `available`: enough.
 * - `reserve`: a leader accepts no new proposals, but followers still accept its entries, because these may let the group free space.
 * - `full`: followers accept no entries either.
 */
export type DiskSpace = "available" | "reserve" | "full";

interface Reply extends Envelope {
  readonly round: number;
  readonly readiness: Readiness;
  readonly diskSpace: DiskSpace;
  /**
   * Whether the follower has durably stored a log entry that lists the cluster's members. A follower without one is not
   * counted in any majority.
   */
  readonly knowsMembers: boolean;
}

/**
 * An immediate reply to an append whose entries are still being written to disk. It confirms the leader's term and
 * heartbeat round, but acknowledges no entry.
 */
export interface Received extends Reply {
  readonly kind: "received";
}

export interface Accepted extends Reply {
  readonly kind: "accepted";
  /**
   * The index up to which the follower durably holds the leader's entries. It never exceeds the last index of the
   * append message that this answers.
   */
  readonly match: LogIndex;
}

export interface Rejected extends Reply {
  readonly kind: "rejected";
  /** The `prevIndex` that did not match. */
  readonly prevIndex: LogIndex;
  /**
   * The last entry at which the two logs may agree: the follower's last entry at or before `prevIndex` whose term is
   * at most `prevTerm`.
   */
  readonly hintIndex: LogIndex;
  readonly hintTerm: Term;
}

/** TimeoutNow (thesis 3.10): the receiver has all entries and must campaign at once. */
export interface TimeoutNow extends Envelope {
  readonly kind: "timeout-now";
}

/**
 * Sent to all other replicas by a replica that has lost its log. It asks for a *recovery barrier*: the log index up to
 * which the sender must copy the log before it may vote again. Every other member must have confirmed that index
 * (recovery.ts).
 */
export interface RecoverRequest extends Envelope {
  readonly kind: "recover-request";
}

export interface RecoverGrant extends Envelope {
  readonly kind: "recover-grant";
  /** The recovering replica's incarnation number, copied from the `RecoverRequest` that this message answers. */
  readonly requestIncarnation: number;
  /**
   * The index up to which the recovering replica must copy the log before it may vote again. It is the leader's last
   * log index at the start of a heartbeat round that all other members acknowledged.
   */
  readonly index: LogIndex;
}

/**
 * Tells a replica that it has used a higher incarnation number before, so it must have lost the counter of its starts.
 * Its peers ignore it until it restarts with a higher number.
 */
export interface StaleIncarnation extends Envelope {
  readonly kind: "stale-incarnation";
  /** The highest incarnation number (which counts a replica's starts) that the sender has seen from the receiver. */
  readonly newestKnown: number;
}

/** Tells followers that the leader has committed all its entries, and is suspending its heartbeats (quiescence.ts). */
export interface Quiesce extends Envelope {
  readonly kind: "quiesce";
  readonly commit: LogIndex;
}

/** Sent by a follower to ask an idle leader to resume its heartbeats. */
interface Wake extends Envelope {
  readonly kind: "wake";
}

export type Message =
  | Quiesce
  | Wake
  | VoteRequest
  | VoteReply
  | Append
  | Received
  | Accepted
  | Rejected
  | TimeoutNow
  | RecoverRequest
  | RecoverGrant
  | StaleIncarnation;
