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
 * 6. *Leases*: until a lease has expired or was given up, no member delivers an entry that was appended after the lease was
 *    granted until the holder has acknowledged it. This also holds under a later leader.
 */
import type { FrontendId, LogIndex, ReplicaId, Term } from "../../lib/units.ts";

/** Identifies an entry of the log. */
export interface EntryId {
  readonly index: LogIndex;
  readonly term: Term;
}

export interface LogEntry extends EntryId {
  /** The entry's content. It is empty for the log's internal entries, which readers must ignore. */
  readonly payload: Uint8Array;
}

export interface CommittedEntry extends LogEntry {
  /**
   * The number that this member passed to `append` to recognize the entry later. `undefined` if another member appended
   * the entry, if this one has restarted since, or if the entry was delivered before.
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
 * Leases for clients outside the Raft group that cache what they read. Until its lease expires, a holder must
 * acknowledge every entry: an entry is committed only once a majority has it *and* every holder has acknowledged it.
 * Only the leader grants leases, and they end before a later leader commits anything.
 */
export interface Leases {
  /**
   * Grants a new lease (`fresh`), or renews one that is still live. A new lease needs a `holder` number that was never
   * used before. Its holder need not acknowledge entries that were appended earlier.
   *
   * Returns the lease's remaining duration in milliseconds, or `undefined` if no lease can be granted. A failed renewal
   * means that the lease has ended. A `frontend` that has not asked recently may get no lease before the next `barrier`.
   */
  grant(holder: number, fresh: boolean, frontend: FrontendId): number | undefined;
  /** Reports that the lease holder has processed all entries up to the index `through`. */
  acknowledge(holder: number, through: LogIndex): void;
  /** Reports that the holder has given up its lease. */
  end(holder: number): void;
  /**
   * Registers a listener that is called before a leadership transfer, when every holder should give up its lease. Only
   * one listener is supported.
   */
  onRecall(listener: () => void): void;
  /** Lets a new leader commit before the leases of former leaders have expired. */
  readonly surrenders?: Surrenders;
}

export interface Surrenders {
  /** Signals that all members understand the messages that name the holders of leases. It cannot be undone. */
  enable(): void;
  /** Whether this member has won an election, and waits because the front-end may hold a lease of an earlier term. */
  isAwaited(frontend: FrontendId): boolean;
  /** Reports that the front-end has no lease of a term before `term`, and will not accept one. */
  record(frontend: FrontendId, term: Term): void;
}

export interface ReplicatedLog {
  readonly leadership: Leadership;
  readonly leases: Leases;

  /** The highest index that this member knows to be committed. */
  readonly commitIndex: LogIndex;

  /** Registers a listener that is called at every change of `leadership`, in order. Only one listener is supported. */
  onLeadership(listener: (leadership: Leadership) => void): void;

  /**
   * Appends one entry, and returns its index immediately. `fence` is the term in which the caller believes that this
   * member leads. Once the entry is committed, `committed` delivers it together with `token`. If leadership changes
   * first, the caller cannot know whether it will be committed.
   *
   * Throws `OperatingFailure`, in which case nothing was appended: `not-leader` if this member does not lead in the
   * term `fence`; `unavailable` if a disk is full, or too many bytes are waiting to be committed or delivered.
   */
  append(payload: Uint8Array, fence: Term, token: number): LogIndex;

  /**
   * Returns a linearizable read index: a replica that has applied the log up to it sees every write acknowledged before
   * this call. Rejects with an `OperatingFailure`: `not-leader`, or `unavailable` without a majority.
   */
  barrier(): Promise<LogIndex>;

  /**
   * Yields the committed entries after the index `after`, in batches as they become available. Ends when the log is
   * closed, or when this member needs a snapshot (see `behind`). The consumer sets the pace: at most one batch is read
   * ahead. Only one consumer may iterate at a time.
   */
  committed(after: LogIndex): AsyncIterable<readonly CommittedEntry[]>;

  /**
   * Set when this member lacks entries that all other members have compacted. The caller must then copy a snapshot that
   * includes this index from another member, and call `restore`.
   */
  readonly behind: LogIndex | undefined;

  /**
   * Reports that the caller has durably installed a snapshot whose last entry has this `index` and `term`. The log
   * continues from there.
   */
  restore(index: LogIndex, term: Term): Promise<void>;

  /**
   * Reports that the caller's state durably includes all entries up to `through`. The log may then remove them, except
   * those that it keeps for other members.
   */
  compact(through: LogIndex): void;

  /**
   * Signals that no entry is expected for a second, so a leader may suspend its heartbeats (quiesce).
   */
  quiesce?(): void;

  /**
   * Resumes the heartbeats and timeouts that `quiesce` suspended, because a client is waiting. If the leader is hung,
   * the group then replaces it within the usual timeout.
   */
  wake?(): void;

  /**
   * Makes a leader send its commit index now instead of with the next heartbeat, because a reader is waiting at another
   * member.
   */
  announceCommit?(): void;

  /**
   * Registers a listener for request tracing. The leader calls it when it learns that a member (possibly itself) has
   * the entries up to `through` on disk. Only one listener is supported, and it must not call the log.
   */
  onStored?(listener: (member: ReplicaId, through: LogIndex) => void): void;

  close(): Promise<void>;
}
