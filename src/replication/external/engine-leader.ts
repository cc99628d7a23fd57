/**
 * The leader's side of a log that is kept in etcd or PostgreSQL (the engine). The leader assigns indexes to entries,
 * writes them to the engine in batches, one write at a time, and then *releases* them. Replicas may apply only released
 * entries.
 *
 * An entry is released when the engine has stored it and no cache can serve stale data: every holder of a live lease
 * has acknowledged the entry, and the leases granted by former leaders have expired.
 */
import { assert } from "../../lib/assert.ts";
import { type LogIndex, logIndex, type Term } from "../../lib/units.ts";
import { leaseTimes } from "../raft/lease-times.ts";
import { LeaseBook } from "./lease-book.ts";
import type { Chunk, LogRecord } from "./port/engine.ts";
import { engineLimits, engineTimes } from "./port/engine-times.ts";
import type { RecordWriter } from "./record-writer.ts";
import type { TrimPoint } from "./trim-point.ts";

export interface EngineLeaderHost {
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
  readonly #host: EngineLeaderHost;
  readonly #leases = new LeaseBook();
  readonly #formerLeasesExpireAt: number;
  readonly #heartbeatTimer: NodeJS.Timeout;
  #leaseExpiryTimer: NodeJS.Timeout | undefined;
  /**
   * Pending while a new commit index (`released`) waits to be sent along with the next write of entries. If none comes
   * in time, this timer writes the index alone.
   */
  #publishTimer: NodeJS.Timeout | undefined;
  /** Payloads that were appended but are not yet written to the engine. */
  #unwrittenPayloads: Uint8Array[] = [];
  #lastIndex: LogIndex;
  /** The index of the newest entry that etcd or PostgreSQL has certainly stored. */
  #durableIndex: LogIndex;
  #releasedIndex: LogIndex;
  /** When the newest successful write was sent. */
  #confirmedAt: number;
  #isWriteScheduled = false;
  /** Resolves when the current write has ended. */
  #writeInProgress: Promise<unknown> | undefined;
  #ended = false;

  /**
   * `record` is the log record that this replica has just written to become leader, and `sentAt` is when it sent that
   * write. `leasesEnded` says that all leases of former leaders have expired.
   */
  constructor(host: EngineLeaderHost, record: LogRecord, sentAt: number, leasesEnded: boolean) {
    this.#host = host;
    this.term = record.term;
    this.inheritedIndex = record.last;
    this.#lastIndex = record.last;
    this.#durableIndex = record.last;
    this.#releasedIndex = record.released;
    this.#confirmedAt = sentAt;
    const waitMs = leasesEnded ? 0 : engineTimes.leaseMs * leaseTimes.driftMargin;
    this.#formerLeasesExpireAt = performance.now() + waitMs;
    this.#heartbeatTimer = setInterval(() => this.#tick(), engineTimes.heartbeatMs / 2);
    this.#releaseEntries();
  }

  /** The index of the newest appended entry, whether or not it has been written to etcd or PostgreSQL. */
  get lastIndex(): LogIndex {
    return this.#lastIndex;
  }

  /** How long this leader has gone without a successful write to the engine. */
  get unconfirmedMs(): number {
    return performance.now() - this.#confirmedAt;
  }

  append(payload: Uint8Array): LogIndex {
    this.#lastIndex = logIndex(this.#lastIndex + 1);
    this.#unwrittenPayloads.push(payload);
    this.#scheduleWrite();
    return this.#lastIndex;
  }

  grantLease(holder: number, fresh: boolean): number | undefined {
    const now = performance.now();
    // Grant no lease until all entries of former leaders are committed here. Otherwise the holder could start from a
    // state that lacks an entry which a former leader has already committed.
    if (this.#ended || this.#releasedIndex < this.inheritedIndex) return undefined;
    const remainingMs = this.#confirmedAt + engineTimes.leaseMs - now;
    return this.#leases.grant(holder, fresh, remainingMs, now, this.#lastIndex) ? remainingMs : undefined;
  }

  acknowledge(holder: number, through: LogIndex): void {
    this.#leases.acknowledge(holder, through);
    this.#releaseEntries();
  }

  endLease(holder: number): void {
    this.#leases.end(holder);
    this.#releaseEntries();
  }

  /**
   * Writes the log's new start to the log record, without deleting the older entries yet. Resolves to whether the write
   * succeeded.
   */
  async trim(point: TrimPoint): Promise<boolean> {
    // Keep this wait inline. In a separate async function, another write could begin before the caller resumes.
    while (this.#writeInProgress !== undefined) await this.#writeInProgress;
    return !this.#ended && (await this.#write(undefined, point));
  }

  /** Stops acting as leader. Appended entries that have not been written yet are dropped. */
  end(): void {
    this.#ended = true;
    clearInterval(this.#heartbeatTimer);
    clearTimeout(this.#leaseExpiryTimer);
    clearTimeout(this.#publishTimer);
  }

  /**
   * Steps down, and marks the log as leaderless so that another replica may take over immediately. Leases that this
   * leader granted may still be valid.
   */
  async resign(): Promise<void> {
    if (this.#ended) return;
    this.end();
    while (this.#writeInProgress !== undefined) await this.#writeInProgress;
    if (!this.#ownsNewestRecord) return;
    const now = performance.now();
    const leasesEnded = now >= this.#formerLeasesExpireAt && this.#leases.nextExpiry(now) === undefined;
    await this.#host.writer.write(
      this.#buildNextRecord({ leader: undefined, leasesEnded }),
      undefined,
      () => true,
    );
  }

  /**
   * Whether the newest log record is from this leader's term, and ends at the entry that this leader knows to be
   * durable. That is false if a write that was given up took effect after all. The leader may write the next record
   * only while this is true.
   */
  get #ownsNewestRecord(): boolean {
    const { newest } = this.#host.writer;
    return newest.term === this.term && newest.last === this.#durableIndex;
  }

  #tick(): void {
    if (this.unconfirmedMs >= engineTimes.heartbeatMs) this.#writeNext();
  }

  /**
   * Defers the next write to the end of this turn of the event loop. By then, the last write's commit has let waiting
   * commands into the queue, so they join the next write instead of the one after it.
   */
  #scheduleWrite(): void {
    if (this.#isWriteScheduled || this.#writeInProgress !== undefined || this.#ended) return;
    this.#isWriteScheduled = true;
    setImmediate(() => {
      this.#isWriteScheduled = false;
      if (this.#writeInProgress !== undefined || this.#ended) return;
      if (this.#unwrittenPayloads.length > 0 || this.unconfirmedMs >= engineTimes.heartbeatMs)
        this.#writeNext();
      else if (this.#releasedIndex > this.#host.writer.newest.released)
        this.#publishTimer ??= setTimeout(() => this.#writeNext(), engineTimes.publishMs);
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
    const bytesBefore = this.#host.writer.newest.bytes;
    return { first: logIndex(this.#durableIndex + 1), term: this.term, payloads, bytesBefore };
  }

  async #write(chunk: Chunk | undefined, changes: Partial<LogRecord>): Promise<boolean> {
    const { writer } = this.#host;
    assert(this.#writeInProgress === undefined, "the leader writes one record at a time");
    clearTimeout(this.#publishTimer);
    this.#publishTimer = undefined;
    const sentAt = performance.now();
    const size = chunk?.payloads.reduce((sum, { length }) => sum + length, 0) ?? 0;
    const last = logIndex(this.#durableIndex + (chunk?.payloads.length ?? 0));
    const record = this.#buildNextRecord(changes, last, size);
    const writing = this.#ownsNewestRecord
      ? writer.write(record, chunk, () => this.#shouldGiveUpWrite())
      : Promise.resolve(false);
    this.#writeInProgress = writing;
    const done = await writing;
    this.#writeInProgress = undefined;
    if (done) {
      this.#confirmedAt = sentAt;
      this.#durableIndex = last;
      this.#releaseEntries();
      this.#scheduleWrite();
    } else if (!this.#ended) {
      this.end();
      this.#host.onDeposed();
    }
    return done;
  }

  #shouldGiveUpWrite(): boolean {
    return this.#ended || this.unconfirmedMs > engineTimes.unconfirmedMs;
  }

  /** Builds the next log record to write: a copy of the newest one, with this leader's progress and with `changes`. */
  #buildNextRecord(changes: Partial<LogRecord>, last = this.#durableIndex, size = 0): LogRecord {
    const before = this.#host.writer.newest;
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
   * Commits the durable entries that all lease holders have acknowledged. If a lease blocks further entries, tries
   * again when that lease expires.
   */
  #releaseEntries(): void {
    if (this.#ended) return;
    const now = performance.now();
    const isWaiting = now < this.#formerLeasesExpireAt;
    const limit = isWaiting ? this.#releasedIndex : this.#leases.acknowledgedThrough(this.#durableIndex, now);
    if (limit > this.#releasedIndex) {
      this.#releasedIndex = limit;
      this.#host.onReleased(limit);
      this.#scheduleWrite();
    }
    clearTimeout(this.#leaseExpiryTimer);
    if (this.#releasedIndex === this.#durableIndex) return;
    const expiry = isWaiting ? this.#formerLeasesExpireAt : this.#leases.nextExpiry(now);
    if (expiry !== undefined)
      this.#leaseExpiryTimer = setTimeout(() => this.#releaseEntries(), Math.max(1, expiry - now + 1));
  }
}
