/**
 * An in-memory `ReplicatedLog`. It serves to test code that uses a log, and is the simplest implementation of the
 * interface.
 *
 * All replicas share one array, so an entry is on a majority as soon as it is appended. Entries last only as long as
 * the group object. A commit waits only for the holders of cache leases, and nothing is ever compacted.
 */
import { assert } from "../../lib/assert.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import { type LogIndex, logIndex, type ReplicaId, type Term, term } from "../../lib/units.ts";
import { leaseTimes } from "../raft/lease-times.ts";
import type { CommittedEntry, Leadership, Leases, ReplicatedLog } from "./port.ts";

interface StoredEntry {
  readonly term: Term;
  readonly payload: Uint8Array;
  readonly by: MemoryLog;
  /**
   * The number by which the caller of `append` recognises this entry as its own. It is cleared once the entry has been
   * delivered to a reader.
   */
  token: number | undefined;
}

interface Lease {
  /**
   * The replica that granted the lease. A lease is identified by `by` and `holder` together, because each replica
   * numbers its lease holders independently.
   */
  readonly by: MemoryLog;
  readonly holder: number;
  /**
   * The time by which the lease has certainly expired. To allow for clock drift, it is later than the expiry that the
   * holder assumes.
   */
  expiresAt: number;
  acknowledged: number;
}

const entriesPerBatch = 1_000;

/** The state that the members of a group share. */
export class MemoryLogGroup {
  readonly #now: () => number;
  readonly #entries: StoredEntry[] = [];
  readonly #members = new Set<MemoryLog>();
  /** All unexpired leases, including those that former leaders granted, because they block commits too. */
  readonly #leases = new Set<Lease>();
  #commitIndex = 0;
  #leaseExpiryTimer: NodeJS.Timeout | undefined;
  #term: Term = term(0);
  #leader: ReplicaId | undefined;
  /** The length of the log when the current term began. */
  #lengthAtTermStart = 0;

  /** `now` is a monotonic clock in milliseconds. */
  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  /** The number of committed entries. Only these are delivered to readers. */
  get commit(): number {
    return this.#commitIndex;
  }

  /** Whether all entries of earlier terms are committed. */
  get earlierTermsCommitted(): boolean {
    return this.#commitIndex >= this.#lengthAtTermStart;
  }

  /** Adds a replica to the group, and returns its view of the log. The replica has no state besides the shared log. */
  join(id: ReplicaId): MemoryLog {
    const member = new MemoryLog(id, this);
    this.#members.add(member);
    this.updateCommit();
    return member;
  }

  leave(member: MemoryLog): void {
    this.#members.delete(member);
    if (this.#leader === member.id) this.elect(undefined);
    this.updateCommit();
  }

  /** Begin a new term with this leader, or without one. */
  elect(leader: ReplicaId | undefined): void {
    this.#term = term(this.#term + 1);
    this.#leader = leader;
    this.#lengthAtTermStart = this.#entries.length;
    for (const member of this.#members) member.announceLeadership();
  }

  leadershipOf(id: ReplicaId): Leadership {
    return { term: this.#term, leader: this.#leader, leading: this.#leader === id };
  }

  add(payload: Uint8Array, by: MemoryLog, token: number): LogIndex {
    this.#entries.push({ term: this.#term, payload, by, token });
    this.updateCommit();
    return logIndex(this.#entries.length);
  }

  /** Returns one batch of the committed entries that follow the index `after`. */
  read(after: number): readonly StoredEntry[] {
    return this.#entries.slice(after, Math.min(after + entriesPerBatch, this.#commitIndex));
  }

  grant(by: MemoryLog, holder: number, fresh: boolean): number | undefined {
    if (!this.leadershipOf(by.id).leading || !this.earlierTermsCommitted) return undefined;
    const now = this.#now();
    let lease = this.leaseOf(by, holder);
    if (fresh) {
      assert(lease === undefined, () => `holder number ${holder} was used before`);
      lease = { by, holder, expiresAt: now, acknowledged: this.#entries.length };
      this.#leases.add(lease);
    } else if (lease === undefined || lease.expiresAt <= now) return undefined;
    // A real leader extends a lease only once a majority has confirmed its leadership. Here all replicas share one
    // process, so that is unnecessary.
    lease.expiresAt = now + leaseTimes.leaseMs * leaseTimes.driftMargin;
    return leaseTimes.leaseMs;
  }

  leaseOf(by: MemoryLog, holder: number): Lease | undefined {
    for (const lease of this.#leases) if (lease.by === by && lease.holder === holder) return lease;
    return undefined;
  }

  endLease(lease: Lease): void {
    this.#leases.delete(lease);
    this.updateCommit();
  }

  /**
   * Advances the commit index to the last entry that every holder of an unexpired cache lease has acknowledged. Runs
   * again when the next lease expires.
   */
  updateCommit(): void {
    clearTimeout(this.#leaseExpiryTimer);
    const now = this.#now();
    let through = this.#entries.length;
    let nextOver = Number.POSITIVE_INFINITY;
    for (const lease of this.#leases) {
      if (lease.expiresAt <= now) this.#leases.delete(lease);
      else {
        through = Math.min(through, lease.acknowledged);
        nextOver = Math.min(nextOver, lease.expiresAt);
      }
    }
    if (through > this.#commitIndex) {
      this.#commitIndex = through;
      for (const member of this.#members) member.wake();
    }
    if (this.#commitIndex === this.#entries.length || this.#members.size === 0) return;
    this.#leaseExpiryTimer = setTimeout(() => this.updateCommit(), nextOver - now);
  }
}

export class MemoryLog implements ReplicatedLog {
  readonly id: ReplicaId;
  readonly leases: Leases;
  /** This log is never compacted, so a replica never falls so far behind that it needs a snapshot. */
  readonly behind = undefined;
  readonly #group: MemoryLogGroup;
  #leadershipListener: (leadership: Leadership) => void = () => {};
  #moreEntriesAvailable: PromiseWithResolvers<void> = Promise.withResolvers();
  #closed = false;
  #reading = false;

  constructor(id: ReplicaId, group: MemoryLogGroup) {
    this.id = id;
    this.#group = group;
    this.leases = {
      grant: (holder, fresh) => (this.#closed ? undefined : group.grant(this, holder, fresh)),
      acknowledge: (holder, through) => {
        const lease = group.leaseOf(this, holder);
        if (lease === undefined || lease.acknowledged >= through) return;
        lease.acknowledged = through;
        group.updateCommit();
      },
      end: (holder) => {
        const lease = group.leaseOf(this, holder);
        if (lease !== undefined) group.endLease(lease);
      },
      // A real leader asks front-ends to give up their cache leases before it hands over leadership. This log changes
      // leaders abruptly, so it never asks.
      onRecall: () => {},
    };
  }

  get leadership(): Leadership {
    return this.#group.leadershipOf(this.id);
  }

  get commitIndex(): LogIndex {
    return logIndex(this.#group.commit);
  }

  onLeadership(listener: (leadership: Leadership) => void): void {
    this.#leadershipListener = listener;
  }

  append(payload: Uint8Array, fence: Term, token: number): LogIndex {
    assert(payload.length > 0, "a command must have a payload");
    const { leading, term: current } = this.leadership;
    if (this.#closed || !leading || current !== fence) throw notLeaderFailure();
    return this.#group.add(payload, this, token);
  }

  async barrier(): Promise<LogIndex> {
    const { term: asked } = this.leadership;
    for (;;) {
      const { leading, term: current } = this.leadership;
      if (this.#closed || !leading || current !== asked) throw notLeaderFailure();
      if (this.#group.earlierTermsCommitted) return this.commitIndex;
      await this.#moreEntriesAvailable.promise;
    }
  }

  async *committed(after: LogIndex): AsyncGenerator<readonly CommittedEntry[], void, undefined> {
    assert(!this.#reading, "a member has one reader at a time");
    this.#reading = true;
    try {
      let next: number = after;
      while (!this.#closed) {
        const batch = this.#group.read(next);
        if (batch.length === 0) {
          await this.#moreEntriesAvailable.promise;
          continue;
        }
        const first = next + 1;
        next += batch.length;
        yield batch.map((stored, i) => ({
          index: logIndex(first + i),
          term: stored.term,
          payload: stored.payload,
          token: this.#takeToken(stored),
        }));
      }
    } finally {
      this.#reading = false;
    }
  }

  #takeToken(stored: StoredEntry): number | undefined {
    if (stored.by !== this) return undefined;
    const { token } = stored;
    stored.token = undefined;
    return token;
  }

  /** This log needs no adjustment after a snapshot is installed, because `committed` can start reading at any index. */
  restore(): Promise<void> {
    return Promise.resolve();
  }

  compact(): void {}

  close(): Promise<void> {
    if (!this.#closed) {
      this.#closed = true;
      this.#group.leave(this);
      this.#moreEntriesAvailable.resolve();
    }
    return Promise.resolve();
  }

  announceLeadership(): void {
    this.#leadershipListener(this.leadership);
    // Wake all waiters, so that linearizable reads (`barrier` calls) left over from the old term reject.
    this.wake();
  }

  wake(): void {
    const { resolve } = this.#moreEntriesAvailable;
    this.#moreEntriesAvailable = Promise.withResolvers();
    resolve();
  }
}

function notLeaderFailure(): OperatingFailure {
  return new OperatingFailure("not-leader", "This replica is not the leader.");
}
