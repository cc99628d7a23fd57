/**
 * What a member does while it leads: it numbers entries, writes them in groups, one write at a time, and *releases*
 * them. An entry is released when the engine has it and no lease can be affected: every live lease has acknowledged it,
 * and the leases of former leaders have expired. Only then may any member deliver it.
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
  /** Called when the entries up to `through` may be delivered. */
  onReleased(through: LogIndex): void;
  /** Called once, when another member has taken over, or the engine has not confirmed this leadership for too long. */
  onDeposed(): void;
}

export class EngineLeader {
  readonly term: Term;
  /** The newest entry of earlier terms. */
  readonly inherited: LogIndex;
  readonly #host: EngineLeaderHost;
  readonly #leases = new LeaseBook();
  readonly #formerLeasesExpireAt: number;
  readonly #heartbeat: NodeJS.Timeout;
  #nextExpiry: NodeJS.Timeout | undefined;
  /** This timer runs while a new `released` index waits to be published with the next write of entries. */
  #publishing: NodeJS.Timeout | undefined;
  /** Payloads that were appended but are not yet written to the engine. */
  #queue: Uint8Array[] = [];
  #last: LogIndex;
  /** The newest entry that the engine has for certain. */
  #durable: LogIndex;
  #released: LogIndex;
  /** When the newest successful write was sent. */
  #confirmedAt: number;
  #scheduled = false;
  /** Resolves when the current write has ended. */
  #writing: Promise<unknown> | undefined;
  #ended = false;

  /**
   * `record` is the record with which this member has just taken over. `leasesEnded` says that all leases of former
   * leaders have expired.
   */
  constructor(host: EngineLeaderHost, record: LogRecord, sentAt: number, leasesEnded: boolean) {
    this.#host = host;
    this.term = record.term;
    this.inherited = record.last;
    this.#last = record.last;
    this.#durable = record.last;
    this.#released = record.released;
    this.#confirmedAt = sentAt;
    const waitMs = leasesEnded ? 0 : engineTimes.leaseMs * leaseTimes.driftMargin;
    this.#formerLeasesExpireAt = performance.now() + waitMs;
    this.#heartbeat = setInterval(() => this.#tick(), engineTimes.heartbeatMs / 2);
    this.#release();
  }

  /** The newest entry, written or not. */
  get last(): LogIndex {
    return this.#last;
  }

  /** How long this leader has gone without a successful write to the engine. */
  get unconfirmedMs(): number {
    return performance.now() - this.#confirmedAt;
  }

  append(payload: Uint8Array): LogIndex {
    this.#last = logIndex(this.#last + 1);
    this.#queue.push(payload);
    this.#schedule();
    return this.#last;
  }

  grant(holder: number, fresh: boolean): number | undefined {
    const now = performance.now();
    // A lease holder must not start from a state that lacks an entry which a former leader may have released.
    if (this.#ended || this.#released < this.inherited) return undefined;
    const remainingMs = this.#confirmedAt + engineTimes.leaseMs - now;
    return this.#leases.grant(holder, fresh, remainingMs, now, this.#last) ? remainingMs : undefined;
  }

  acknowledge(holder: number, through: LogIndex): void {
    this.#leases.acknowledge(holder, through);
    this.#release();
  }

  endLease(holder: number): void {
    this.#leases.end(holder);
    this.#release();
  }

  /** Records the point up to which entries may be removed, without removing any. Resolves to whether the write succeeded. */
  async trim(point: TrimPoint): Promise<boolean> {
    // Keep this wait inline. In a separate async function, another write could begin before the caller resumes.
    while (this.#writing !== undefined) await this.#writing;
    return !this.#ended && (await this.#write(undefined, point));
  }

  /** Ends the leadership. Entries that are not written yet never will be. */
  end(): void {
    this.#ended = true;
    clearInterval(this.#heartbeat);
    clearTimeout(this.#nextExpiry);
    clearTimeout(this.#publishing);
  }

  /** Tells the other members that they may take over at once. Leases that this leader granted may still be valid. */
  async resign(): Promise<void> {
    if (this.#ended) return;
    this.end();
    while (this.#writing !== undefined) await this.#writing;
    if (!this.#isCurrent) return;
    const now = performance.now();
    const leasesEnded = now >= this.#formerLeasesExpireAt && this.#leases.nextExpiry(now) === undefined;
    await this.#host.writer.write(this.#record({ leader: undefined, leasesEnded }), undefined, () => true);
  }

  /**
   * Whether this leader wrote the newest record, and knows everything in it. That is not so if an abandoned write took
   * effect after all. The leader may write the next record only while this is true.
   */
  get #isCurrent(): boolean {
    const { newest } = this.#host.writer;
    return newest.term === this.term && newest.last === this.#durable;
  }

  #tick(): void {
    if (this.unconfirmedMs >= engineTimes.heartbeatMs) this.#writeNext();
  }

  /**
   * Defers the next write to the end of this turn of the event loop. By then, the entries that the last write released
   * have made room for waiting commands, which join the next write instead of the one after it.
   */
  #schedule(): void {
    if (this.#scheduled || this.#writing !== undefined || this.#ended) return;
    this.#scheduled = true;
    setImmediate(() => {
      this.#scheduled = false;
      if (this.#writing !== undefined || this.#ended) return;
      if (this.#queue.length > 0 || this.unconfirmedMs >= engineTimes.heartbeatMs) this.#writeNext();
      else if (this.#released > this.#host.writer.newest.released)
        this.#publishing ??= setTimeout(() => this.#writeNext(), engineTimes.publishMs);
    });
  }

  #writeNext(): void {
    if (this.#writing === undefined && !this.#ended) void this.#write(this.#nextChunk(), {});
  }

  #nextChunk(): Chunk | undefined {
    let bytes = 0;
    let count = 0;
    for (; count < Math.min(this.#queue.length, engineLimits.chunkEntries); count++) {
      const { length } = this.#queue[count] as Uint8Array;
      if (count > 0 && bytes + length > engineLimits.chunkBytes) break;
      bytes += length;
    }
    if (count === 0) return undefined;
    const payloads = this.#queue.slice(0, count);
    this.#queue = this.#queue.slice(count);
    const bytesBefore = this.#host.writer.newest.bytes;
    return { first: logIndex(this.#durable + 1), term: this.term, payloads, bytesBefore };
  }

  async #write(chunk: Chunk | undefined, changes: Partial<LogRecord>): Promise<boolean> {
    const { writer } = this.#host;
    assert(this.#writing === undefined, "the leader writes one record at a time");
    clearTimeout(this.#publishing);
    this.#publishing = undefined;
    const sentAt = performance.now();
    const size = chunk?.payloads.reduce((sum, { length }) => sum + length, 0) ?? 0;
    const last = logIndex(this.#durable + (chunk?.payloads.length ?? 0));
    const record = this.#record(changes, last, size);
    const writing = this.#isCurrent
      ? writer.write(record, chunk, () => this.#isCutOff())
      : Promise.resolve(false);
    this.#writing = writing;
    const done = await writing;
    this.#writing = undefined;
    if (done) {
      this.#confirmedAt = sentAt;
      this.#durable = last;
      this.#release();
      this.#schedule();
    } else if (!this.#ended) {
      this.end();
      this.#host.onDeposed();
    }
    return done;
  }

  #isCutOff(): boolean {
    return this.#ended || this.unconfirmedMs > engineTimes.unconfirmedMs;
  }

  /** Builds the successor of the newest record, with these changes. */
  #record(changes: Partial<LogRecord>, last = this.#durable, size = 0): LogRecord {
    const before = this.#host.writer.newest;
    return {
      ...before,
      sequence: before.sequence + 1,
      last,
      released: this.#released,
      bytes: before.bytes + size,
      ...changes,
    };
  }

  /** Releases the entries that no lease blocks, and does so again when the next lease expires. */
  #release(): void {
    if (this.#ended) return;
    const now = performance.now();
    const isWaiting = now < this.#formerLeasesExpireAt;
    const limit = isWaiting ? this.#released : this.#leases.limit(this.#durable, now);
    if (limit > this.#released) {
      this.#released = limit;
      this.#host.onReleased(limit);
      this.#schedule();
    }
    clearTimeout(this.#nextExpiry);
    if (this.#released === this.#durable) return;
    const expiry = isWaiting ? this.#formerLeasesExpireAt : this.#leases.nextExpiry(now);
    if (expiry !== undefined)
      this.#nextExpiry = setTimeout(() => this.#release(), Math.max(1, expiry - now + 1));
  }
}
