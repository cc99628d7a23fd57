/**
 * The leader's side of a log that is kept in etcd or PostgreSQL (the engine). The leader assigns indexes to entries,
 * and writes them to the engine in batches, one write at a time. It then *releases* (commits) them, which allows
 * replicas to apply them.
 *
 * An entry is released when the engine has stored it and no cache can serve stale data. That requires that every holder
 * of a live lease has acknowledged the entry, and that former leaders' leases have expired or were surrendered.
 */
import { assert } from "../../lib/assert.ts";
import { type FrontendId, type LogIndex, logIndex, type ReplicaId, type Term } from "../../lib/units.ts";
import { within } from "../../lib/waiting.ts";
import { LeaseBook } from "./lease-book.ts";
import type { Chunk, LogRecord } from "./port/engine.ts";
import { engineLimits, engineTimes } from "./port/engine-times.ts";
import type { RecordRoster } from "./record-roster.ts";
import type { RecordWriter } from "./record-writer.ts";
import type { TrimPoint } from "./trim-point.ts";

export interface EngineLeaderOwner {
  readonly writer: RecordWriter;
  /** Called when the entries up to the index `through` are committed, so that replicas may apply them. */
  onReleased(through: LogIndex): void;
  /**
   * Called once, when another replica has taken over as leader, or when no write to etcd or PostgreSQL has succeeded
   * for too long.
   */
  onDeposed(): void;
}

export class EngineLeader {
  readonly term: Term;
  /** The index of the last entry that earlier leaders wrote. */
  readonly inheritedIndex: LogIndex;
  readonly #owner: EngineLeaderOwner;
  readonly #leases = new LeaseBook();
  readonly #roster: RecordRoster;
  /** Set while a front-end waits to be put on the roster. Resolves when the next write has ended. */
  #enrollment: PromiseWithResolvers<void> | undefined;
  /** Resolves when this leader has ended, and no front-end holds one of its leases. */
  readonly #leasesReturned = Promise.withResolvers<void>();
  readonly #heartbeatTimer: NodeJS.Timeout;
  #leaseExpiryTimer: NodeJS.Timeout | undefined;
  /**
   * A new commit index is normally written together with the next entries. If no entries come in time, this timer
   * writes the commit index alone.
   */
  #commitIndexWriteTimer: NodeJS.Timeout | undefined;
  /** Payloads that were appended but are not yet written to etcd or PostgreSQL. */
  #unwrittenPayloads: Uint8Array[] = [];
  #lastIndex: LogIndex;
  /** The index of the newest entry that etcd or PostgreSQL has certainly stored. */
  #durableIndex: LogIndex;
  #releasedIndex: LogIndex;
  /** The send time of the newest write that etcd or PostgreSQL has confirmed. */
  #lastConfirmedWriteSentAt: number;
  #isWriteScheduled = false;
  /** Resolves when the current write has ended. */
  #writeInProgress: Promise<unknown> | undefined;
  #ended = false;

  /**
   * `record` is the log's control record, which this replica has just written to etcd or PostgreSQL to become leader.
   * `sentAt` is when it sent that write.
   */
  constructor(owner: EngineLeaderOwner, record: LogRecord, sentAt: number, roster: RecordRoster) {
    this.#owner = owner;
    this.#roster = roster;
    this.term = record.term;
    this.inheritedIndex = record.last;
    this.#lastIndex = record.last;
    this.#durableIndex = record.last;
    this.#releasedIndex = record.released;
    this.#lastConfirmedWriteSentAt = sentAt;
    this.#heartbeatTimer = setInterval(() => this.#tick(), engineTimes.heartbeatMs / 2);
    this.#releaseEntries();
  }

  /** The index of the newest appended entry, whether or not it has been written to etcd or PostgreSQL. */
  get lastIndex(): LogIndex {
    return this.#lastIndex;
  }

  /** How long this leader has gone without a successful write to etcd or PostgreSQL. */
  get unconfirmedMs(): number {
    return performance.now() - this.#lastConfirmedWriteSentAt;
  }

  append(payload: Uint8Array): LogIndex {
    this.#lastIndex = logIndex(this.#lastIndex + 1);
    this.#unwrittenPayloads.push(payload);
    this.#scheduleWrite();
    return this.#lastIndex;
  }

  /** Resolves when the front-ends that have asked for a lease so far are on the roster, or this leader has ended. */
  get enrolled(): Promise<void> | undefined {
    return this.#enrollment?.promise;
  }

  grantLease(holder: number, fresh: boolean, frontend: FrontendId): number | undefined {
    if (this.#ended) return undefined;
    if (!this.#roster.enroll(frontend)) {
      this.#enrollment ??= Promise.withResolvers();
      this.#scheduleWrite();
      return undefined;
    }
    // Grant no lease until this leader has committed all entries of former leaders. Otherwise the lease holder could
    // cache a state that lacks an entry which a former leader had already committed.
    if (this.#releasedIndex < this.inheritedIndex) return undefined;
    const now = performance.now();
    const remainingMs = this.#lastConfirmedWriteSentAt + engineTimes.leaseMs - now;
    const isGranted = this.#leases.grant(holder, fresh, frontend, remainingMs, now, this.#lastIndex);
    return isGranted ? remainingMs : undefined;
  }

  awaitsSurrender(frontend: FrontendId): boolean {
    return this.#roster.isAwaited(frontend);
  }

  recordSurrender(frontend: FrontendId, term: Term): void {
    this.#roster.recordSurrender(frontend, term);
    this.#releaseEntries();
  }

  acknowledge(holder: number, through: LogIndex): void {
    this.#leases.acknowledge(holder, through);
    this.#releaseEntries();
  }

  endLease(holder: number): void {
    this.#leases.end(holder);
    this.#releaseEntries();
    this.#checkLeasesReturned();
  }

  /**
   * Writes the log's new first index to its control record in etcd or PostgreSQL. The older entries are not deleted
   * yet. Resolves to whether the write succeeded.
   */
  async trim(point: TrimPoint): Promise<boolean> {
    // Do not move this loop into a helper function: awaiting the helper would let another write begin before the next
    // line runs.
    while (this.#writeInProgress !== undefined) await this.#writeInProgress;
    return !this.#ended && (await this.#write(undefined, point));
  }

  /** Stops acting as leader. Appended entries that have not been written yet are dropped. */
  end(): void {
    this.#ended = true;
    clearInterval(this.#heartbeatTimer);
    clearTimeout(this.#leaseExpiryTimer);
    clearTimeout(this.#commitIndexWriteTimer);
    this.#enrollment?.resolve();
    this.#checkLeasesReturned();
  }

  #checkLeasesReturned(): void {
    if (this.#ended && this.#leases.holders(performance.now()).length === 0) this.#leasesReturned.resolve();
  }

  /**
   * Steps down, and marks the log as leaderless so that another replica may take over immediately. The caller recalls
   * the leases. The record's roster names the front-ends that have not given theirs back in time.
   */
  async resign(successor: ReplicaId | undefined): Promise<void> {
    if (this.#ended) return;
    this.end();
    const limit = performance.now() + engineTimes.handOverMs;
    const isLate = (): boolean => performance.now() > limit;
    await Promise.all([this.#writeInProgress, within(engineTimes.recallMs, this.#leasesReturned.promise)]);
    const { writer } = this.#owner;
    // A write that this leader has given up may still take effect, and defeat the first attempt.
    while (writer.newest.term === this.term) {
      const before = writer.newest;
      const roster = this.#roster.withFormerHolders(this.#leases.holders(performance.now()));
      const changes = { leader: undefined, successor, roster, leasesEnded: roster.length === 0 };
      const isWritten = await writer.write(this.#buildNextRecord(changes, before.last), undefined, isLate);
      if (isWritten || writer.newest === before) return;
    }
  }

  /**
   * Whether the log's control record still has this leader's term, and `#durableIndex` as its last index. The leader
   * may write only while this is true. It becomes false if an abandoned write took effect after all.
   */
  get #ownsNewestRecord(): boolean {
    const { newest } = this.#owner.writer;
    return newest.term === this.term && newest.last === this.#durableIndex;
  }

  #tick(): void {
    if (this.unconfirmedMs >= engineTimes.heartbeatMs) this.#writeNext();
  }

  /**
   * Schedules the next write for the end of this turn of the event loop. By then, the commands that were waiting for
   * the previous write have been appended, so they are included in this write.
   */
  #scheduleWrite(): void {
    if (this.#isWriteScheduled || this.#writeInProgress !== undefined || this.#ended) return;
    this.#isWriteScheduled = true;
    setImmediate(() => {
      this.#isWriteScheduled = false;
      if (this.#writeInProgress !== undefined || this.#ended) return;
      const hasNews = this.#unwrittenPayloads.length > 0 || this.#enrollment !== undefined;
      if (hasNews || this.unconfirmedMs >= engineTimes.heartbeatMs) this.#writeNext();
      else if (this.#releasedIndex > this.#owner.writer.newest.released)
        this.#commitIndexWriteTimer ??= setTimeout(() => this.#writeNext(), engineTimes.publishMs);
    });
  }

  #writeNext(): void {
    if (this.#writeInProgress === undefined && !this.#ended) void this.#write(this.#nextChunk(), {});
  }

  #nextChunk(): Chunk | undefined {
    let bytes = 0;
    let count = 0;
    for (; count < Math.min(this.#unwrittenPayloads.length, engineLimits.chunkEntries); count++) {
      const { length } = this.#unwrittenPayloads[count] as Uint8Array;
      if (count > 0 && bytes + length > engineLimits.chunkBytes) break;
      bytes += length;
    }
    if (count === 0) return undefined;
    const payloads = this.#unwrittenPayloads.slice(0, count);
    this.#unwrittenPayloads = this.#unwrittenPayloads.slice(count);
    const bytesBefore = this.#owner.writer.newest.bytes;
    return { first: logIndex(this.#durableIndex + 1), term: this.term, payloads, bytesBefore };
  }

  async #write(chunk: Chunk | undefined, changes: Partial<LogRecord>): Promise<boolean> {
    const { writer } = this.#owner;
    assert(this.#writeInProgress === undefined, "the leader writes one record at a time");
    clearTimeout(this.#commitIndexWriteTimer);
    this.#commitIndexWriteTimer = undefined;
    const sentAt = performance.now();
    const size = chunk?.payloads.reduce((sum, { length }) => sum + length, 0) ?? 0;
    const last = logIndex(this.#durableIndex + (chunk?.payloads.length ?? 0));
    const record = this.#buildNextRecord({ ...changes, roster: this.#roster.startRound() }, last, size);
    const enrollment = this.#enrollment;
    this.#enrollment = undefined;
    const writing = this.#ownsNewestRecord
      ? writer.write(record, chunk, () => this.#shouldGiveUpWrite())
      : Promise.resolve(false);
    this.#writeInProgress = writing;
    const done = await writing;
    this.#writeInProgress = undefined;
    enrollment?.resolve();
    if (done) {
      this.#roster.confirmRound();
      this.#lastConfirmedWriteSentAt = sentAt;
      this.#durableIndex = last;
      this.#releaseEntries();
      this.#scheduleWrite();
    } else if (!this.#ended) {
      this.end();
      this.#owner.onDeposed();
    }
    return done;
  }

  #shouldGiveUpWrite(): boolean {
    return this.#ended || this.unconfirmedMs > engineTimes.unconfirmedMs;
  }

  /**
   * Builds the next version of the log's control record. It copies the newest version, updates the last index, the
   * commit index and the byte count, and then applies `changes`.
   */
  #buildNextRecord(changes: Partial<LogRecord>, last: LogIndex, size = 0): LogRecord {
    const before = this.#owner.writer.newest;
    return {
      ...before,
      sequence: before.sequence + 1,
      last,
      released: this.#releasedIndex,
      bytes: before.bytes + size,
      ...changes,
    };
  }

  /**
   * Commits the durable entries that all lease holders have acknowledged. If a holder has not acknowledged the next
   * entry, tries again when that holder's lease expires.
   */
  #releaseEntries(): void {
    if (this.#ended) return;
    const now = performance.now();
    const isWaiting = now < this.#roster.formerLeasesEndAt;
    const limit = isWaiting ? this.#releasedIndex : this.#leases.acknowledgedThrough(this.#durableIndex, now);
    if (limit > this.#releasedIndex) {
      this.#releasedIndex = limit;
      this.#owner.onReleased(limit);
      this.#scheduleWrite();
    }
    clearTimeout(this.#leaseExpiryTimer);
    if (this.#releasedIndex === this.#durableIndex) return;
    const expiry = isWaiting ? this.#roster.formerLeasesEndAt : this.#leases.nextExpiry(now);
    if (expiry !== undefined)
      this.#leaseExpiryTimer = setTimeout(() => this.#releaseEntries(), Math.max(1, expiry - now + 1));
  }
}
