/**
 * The messages between replicas. There is one kind for each purpose, and no optional fields.
 *
 * Every message carries its sender's *incarnation*, which counts the sender's starts. A replica that crashed may have
 * lost what it had acknowledged, so its peers ignore messages of an older incarnation once they know a newer one.
 */
import type { LogIndex, ReplicaId, Term } from "../../lib/units.ts";

export interface Entry {
  readonly index: LogIndex;
  readonly term: Term;
  /** `membership`: the payload lists the members that are in force from this entry on (membership.ts). */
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
 * RequestVote (Raft §5.2, figure 2). Also PreVote (thesis 9.6), whose `term` is the one that the candidate would
 * begin.
 */
export interface VoteRequest extends Envelope {
  readonly kind: "vote-request";
  readonly pre: boolean;
  readonly lastIndex: LogIndex;
  readonly lastTerm: Term;
  /**
   * The current leader asked for this election, so voters do not ignore it although they still hear that leader
   * (thesis 3.10).
   */
  readonly transfer: boolean;
}

/**
 * A voter's answer.
 *
 * - `doubtful`: the vote is granted, but the voter has cut a torn tail and may lack entries that it had acknowledged
 *   (see `tally`).
 * - `abstained`: the voter cannot vote, so the candidate must not wait for it. Either it lost its disk and has not
 *   recovered (recovery.ts), or it is a learner with a newer log.
 */
export type Ballot = "granted" | "doubtful" | "refused" | "abstained";

export interface VoteReply extends Envelope {
  readonly kind: "vote-reply";
  readonly pre: boolean;
  /**
   * The incarnation that requested the vote. A candidate that lost its disk may campaign again in the same term, with
   * another log.
   */
  readonly requestIncarnation: number;
  readonly ballot: Ballot;
  /**
   * The voter led the term just before, and all leases have expired: the new leader need not wait for them
   * (leases.ts).
   */
  readonly leasesDrained: boolean;
}

/** AppendEntries (§5.3). Without entries it is a heartbeat, which also detects missing entries. */
export interface Append extends Envelope {
  readonly kind: "append";
  readonly prevIndex: LogIndex;
  readonly prevTerm: Term;
  readonly entries: readonly Entry[];
  readonly commit: LogIndex;
  /** The base of the leader's log. A follower that lacks entries up to here needs a snapshot. */
  readonly base: LogIndex;
  /** Returned in the reply, to show which round of the leader it confirms (thesis 6.4). */
  readonly round: number;
  /**
   * The receiver's incarnation if it again holds every entry that it may have acknowledged in earlier incarnations;
   * otherwise 0.
   */
  readonly caughtUpIncarnation: number;
}

/**
 * Whether a replica could lead.
 *
 * - `ready`: it could.
 * - `not-ready`: it votes and is counted, but should not lead, because its state machine is incomplete or its disk
 *   hangs or hung recently.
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
   * Whether the durable part of the follower's log contains the membership. If not, the follower is not counted in any
   * majority.
   */
  readonly knowsMembers: boolean;
}

/**
 * The follower accepts the leader's term. Its entries are still being written, so this confirms the round but
 * acknowledges no entry.
 */
export interface Received extends Reply {
  readonly kind: "received";
}

export interface Accepted extends Reply {
  readonly kind: "accepted";
  /**
   * The follower holds the leader's entries up to here durably. Never more than what the acknowledged message
   * contained.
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
 * Sent by a recovering replica to all others: it requests a barrier that every other member has confirmed
 * (recovery.ts).
 */
export interface RecoverRequest extends Envelope {
  readonly kind: "recover-request";
}

export interface RecoverGrant extends Envelope {
  readonly kind: "recover-grant";
  /** The incarnation that requested the barrier. */
  readonly requestIncarnation: number;
  /** The leader's last index when it began the round that all others have confirmed. */
  readonly index: LogIndex;
}

/**
 * The receiver sent a message with an outdated incarnation: it has lost count of its starts. Its peers ignore it
 * until it restarts with a newer incarnation.
 */
export interface StaleIncarnation extends Envelope {
  readonly kind: "stale-incarnation";
  /** The newest incarnation of the receiver that the sender knows. */
  readonly newestKnown: number;
}

/** The leader has committed all its entries, and suspends its heartbeats (quiescence.ts). */
export interface Quiesce extends Envelope {
  readonly kind: "quiesce";
  readonly commit: LogIndex;
}

/** A follower expects heartbeats again. */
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
