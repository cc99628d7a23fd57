/**
 * Reads, caches and writes the log's *control record* in etcd or PostgreSQL, for one replica. That record names the
 * leader and the extent of the log, and every write replaces it.
 *
 * If the reply to a write is lost, the stored record shows whether the write happened: no other replica can write a
 * record with the same leader and sequence number. If the write has not happened yet, it is repeated unchanged. At most
 * one of the attempts can succeed.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { DurationHistogram } from "../../lib/duration-histogram.ts";
import type { Chunk, Engine, LogRecord } from "./port/engine.ts";
import { engineTimes } from "./port/engine-times.ts";

function isSameWrite(a: LogRecord, b: LogRecord): boolean {
  return (
    a.sequence === b.sequence && a.term === b.term && a.leader === b.leader && a.incarnation === b.incarnation
  );
}

export interface RecordWriterEvents {
  /** Called when another replica has written a new version of the log's control record. */
  news(record: LogRecord): void;
  /** Called when etcd or PostgreSQL becomes reachable or unreachable. */
  reachable(isReachable: boolean): void;
  /**
   * Called if etcd or PostgreSQL has lost the log's control record, or returns an older version of it than before. The
   * `RecordWriter` is already closed by then.
   */
  wentBack(): void;
}

export class RecordWriter {
  /** The latencies of successful writes, including retries. */
  readonly writeDurations = new DurationHistogram();
  readonly #engine: Engine;
  readonly #events: RecordWriterEvents;
  #newest: LogRecord;
  #newestSeenAt = performance.now();
  /**
   * The version of the log's control record that this replica is currently writing. A watch or a read may return it
   * before the reply to the write arrives.
   */
  #recordBeingWritten: LogRecord | undefined;
  #lastAnswerAt = performance.now();
  #isReachable = true;
  #closed = false;

  constructor(engine: Engine, newest: LogRecord, events: RecordWriterEvents) {
    this.#newest = newest;
    this.#engine = engine;
    this.#events = events;
  }

  /** The newest version of the log's control record that this replica has seen. */
  get newest(): LogRecord {
    return this.#newest;
  }

  /** The approximate size of the entries that have not been trimmed from the log. */
  get keptBytes(): number {
    return this.#newest.bytes - this.#newest.baseBytes;
  }

  /** When this replica first saw `newest`. */
  get newestSeenAt(): number {
    return this.#newestSeenAt;
  }

  /** The time since this replica last saw the log's control record change. */
  get silentMs(): number {
    return performance.now() - this.#newestSeenAt;
  }

  /**
   * Updates the cached control record of the log with `record`, if that is newer. It may be older, because a watch on
   * etcd or PostgreSQL can deliver old versions again.
   */
  observeRecord(record: LogRecord): void {
    if (record.sequence <= this.#newest.sequence || this.#closed) return;
    if (this.#recordBeingWritten !== undefined && isSameWrite(record, this.#recordBeingWritten)) return;
    this.#setNewestRecord(record);
    this.#events.news(record);
  }

  /**
   * Reads the log's control record again, to update the cached copy. Resolves to whether etcd or PostgreSQL answered.
   */
  async refresh(): Promise<boolean> {
    const record = await this.#read();
    if (record !== undefined) this.observeRecord(record);
    return record !== undefined && !this.#closed;
  }

  /**
   * Reads the log's control record. Returns `undefined` if etcd or PostgreSQL does not answer, or if its data was
   * rolled back.
   */
  async #read(): Promise<LogRecord | undefined> {
    const before = this.#newest;
    const record = await this.#engine.read().catch(() => null);
    if (record === null || this.#closed) return undefined;
    this.#noteEngineAnswered();
    if (record && (record.sequence > before.sequence || isSameWrite(record, before))) return record;
    this.close();
    this.#events.wentBack();
    return undefined;
  }

  /**
   * Writes the next version of the log's control record, together with the entries in `chunk`. It retries until the
   * outcome is known, and resolves to whether the write took effect. If `isPointless()` returns true first, it stops
   * and resolves to false, although the write may have taken effect.
   */
  async write(record: LogRecord, chunk: Chunk | undefined, isPointless: () => boolean): Promise<boolean> {
    this.#recordBeingWritten = record;
    const began = performance.now();
    try {
      const isWritten = await this.#writeUntilOutcomeKnown(record, chunk, isPointless);
      if (isWritten) this.writeDurations.add(performance.now() - began);
      return isWritten;
    } finally {
      this.#recordBeingWritten = undefined;
    }
  }

  async #writeUntilOutcomeKnown(
    record: LogRecord,
    chunk: Chunk | undefined,
    isPointless: () => boolean,
  ): Promise<boolean> {
    const expected = this.#newest;
    while (!this.#closed) {
      const written = await this.#engine.write(record, chunk, expected).catch(() => undefined);
      const stored = written === true ? record : await this.#read();
      if (stored !== undefined && isSameWrite(stored, record)) {
        this.#setNewestRecord(record);
        return true;
      }
      if (stored !== undefined && stored.sequence >= record.sequence) {
        this.observeRecord(stored);
        return false;
      }
      if (isPointless()) return false;
      await sleep(engineTimes.retryMs);
    }
    return false;
  }

  close(): void {
    this.#closed = true;
  }

  /** Reports etcd or PostgreSQL as unreachable if it has not answered for too long. Call this regularly. */
  reportSilence(): void {
    if (!this.#isReachable || performance.now() - this.#lastAnswerAt < engineTimes.lostMs) return;
    this.#isReachable = false;
    this.#events.reachable(false);
  }

  #noteEngineAnswered(): void {
    this.#lastAnswerAt = performance.now();
    if (this.#isReachable) return;
    this.#isReachable = true;
    this.#events.reachable(true);
  }

  #setNewestRecord(record: LogRecord): void {
    this.#noteEngineAnswered();
    this.#newest = record;
    this.#newestSeenAt = performance.now();
  }
}
