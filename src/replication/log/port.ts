/**
 * The replicated log as the order service sees it: a totally ordered, durable list of opaque entries on which
 * a group of processes agrees. It follows the shared log of Delos (Balakrishnan et al., OSDI 2020): its users
 * know indexes, fences, barriers and leadership, but nothing about the consensus protocol.
 *
 * Every adapter proves the following contract with the conformance suite in `conformance.test-support.ts`. An entry is
 * *delivered* when `committed` returns it.
 *
 * 1. *Agreement*: no two members deliver different entries at the same index.
 * 2. *Order*: a member delivers indexes without a gap, and each index once for each `committed` call.
 * 3. *Durability*: a delivered entry survives a crash of all members.
 * 4. *Fencing*: `append` with a fence that is not the term of this member's current leadership appends
 *    nothing.
 * 5. *Barrier*: `barrier()` returns an index that covers every entry that any member delivered before the
 *    call. It also covers every entry of an earlier term that will ever be delivered.
 * 6. *Leases*: while a lease is live, no member delivers an entry that was appended after the lease was
 *    granted until the holder has acknowledged it. This also holds under a later leader.
 */
import type { LogIndex, ReplicaId, Term } from "../../lib/units.ts";

/** Identifies an entry of the log. */
export interface EntryId {
  readonly index: LogIndex;
  readonly term: Term;
}

export interface LogEntry extends EntryId {
  /** The payload. It is empty for the log's internal entries, which readers ignore. */
  readonly payload: Uint8Array;
}

export interface CommittedEntry extends LogEntry {
  /**
   * The token that this member passed to `append` for this entry, unless it has restarted since. Only the
   * first reader that is given the entry gets it.
   */
  readonly token: number | undefined;
}

export interface Leadership {
  readonly term: Term;
  /** The leader, as far as this member knows. */
  readonly leader: ReplicaId | undefined;
  /** Whether this member is the leader *and may append*. */
  readonly leading: boolean;
}

/**
 * Leases for clients outside the group that cache what they read. A holder acts like one more voter until its
 * lease expires: an entry is committed once a majority holds it *and* every live lease has acknowledged it.
 * Only the leader grants leases, and they expire before a later leader commits anything.
 */
export interface Leases {
  /**
   * Grant a lease, or renew it. `fresh`: a new lease. Its holder number must never have been used before, and
   * it need not acknowledge entries that were appended earlier. Without `fresh` the lease must still be live.
   *
   * Returns for how many milliseconds from now the holder may rely on the lease. `undefined` if no lease can
   * be granted; a lease that was to be renewed has then ended.
   */
  grant(holder: number, fresh: boolean): number | undefined;
  /** The holder has processed all entries up to here. */
  acknowledge(holder: number, through: LogIndex): void;
  /** The holder has released its lease. */
  end(holder: number): void;
  /** Called before a leadership transfer: every holder should release its lease. Supports one listener. */
  onRecall(listener: () => void): void;
}

export interface ReplicatedLog {
  readonly leadership: Leadership;
  readonly leases: Leases;

  /** The highest index that this member knows to be committed. */
  readonly commitIndex: LogIndex;

  /** Called at every change of `leadership`, in order. Supports one listener. */
  onLeadership(listener: (leadership: Leadership) => void): void;

  /**
   * Append one entry, and return its index at once. If it is committed, `committed` returns it with `token`.
   * If leadership changes first, the caller cannot know whether it will be committed (*indefinite*).
   *
   * Throws `OperatingFailure`, always definite: `not-leader` if `fence` is not the term of this member's
   * current leadership; `unavailable` if too many bytes wait to be committed, or to be read here, or a disk
   * is full.
   */
  append(payload: Uint8Array, fence: Term, token: number): LogIndex;

  /**
   * Returns a linearizable read index: whoever has applied it sees every write acknowledged before the call.
   * Rejects with a definite `OperatingFailure`: `not-leader`, or `unavailable` without a majority.
   */
  barrier(): Promise<LogIndex>;

  /**
   * The committed entries after `after`, in batches as they become available, until `close` or until the
   * member is `behind`. The reader sets the pace: no more than one batch is read ahead. A member has one
   * reader at a time.
   */
  committed(after: LogIndex): AsyncIterable<readonly CommittedEntry[]>;

  /**
   * Set when this member lacks entries that every log has compacted. The user must then copy a snapshot that
   * includes this index from another member, and call `restore`.
   */
  readonly behind: LogIndex | undefined;

  /**
   * The user has durably installed a snapshot whose last entry is at `index`, of `term`. The log continues
   * from there.
   */
  restore(index: LogIndex, term: Term): Promise<void>;

  /**
   * The user's state includes all entries up to here durably. The log may remove them, except those that it
   * keeps for other members.
   */
  compact(through: LogIndex): void;

  /**
   * Signals that no entry is expected for a second, so a leader may suspend its heartbeats. All members must be of
   * version 0.4 or later.
   */
  quiesce?(): void;

  /**
   * Ends quiescence because a client is waiting. If the leader is hung, the group then replaces it within the usual
   * timeout.
   */
  wake?(): void;

  /**
   * Makes a leader send its commit index now instead of with the next heartbeat, because a reader is waiting at another
   * member.
   */
  announceCommit?(): void;

  /**
   * For traces: a leader calls the listener when it learns that a member, or itself, has the entries up to `through` on disk.
   * Supports one listener, which must not call the log.
   */
  onStored?(listener: (member: ReplicaId, through: LogIndex) => void): void;

  close(): Promise<void>;
}
