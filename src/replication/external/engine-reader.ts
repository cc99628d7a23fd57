/**
 * Reads committed entries from etcd or PostgreSQL, and delivers them to the log's single consumer (the replica's store)
 * as fast as the consumer takes them.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { assert } from "../../lib/assert.ts";
import { type LogIndex, logIndex } from "../../lib/units.ts";
import type { PendingAppends } from "../log/pending-appends.ts";
import type { CommittedEntry, LogEntry } from "../log/port.ts";
import type { Chunk, Engine } from "./port/engine.ts";
import { engineLimits, engineTimes } from "./port/engine-times.ts";
import type { RecordWriter } from "./record-writer.ts";

/** While a replica has this many committed entries still to apply, it leaves the leadership to other replicas. */
const applyLagEntriesMax = 1_000;
/**
 * If applying one batch of entries takes longer than this, the replica's disk hangs or is very slow. The replica then
 * leaves the leadership to others.
 */
const applyBatchTimeoutMs = 1_000;

export class EngineReader {
  readonly #engine: Engine;
  readonly #writer: RecordWriter;
  readonly #pendingAppends: PendingAppends;
  /**
   * Undelivered entries that this replica appended as leader, cached so that it need not read them back from etcd or
   * PostgreSQL.
   */
  #ownEntries: LogEntry[] = [];
  #nextIndex: LogIndex;
  #releasedIndex = logIndex(0);
  #snapshotNeededThrough: LogIndex | undefined;
  #moreEntriesAvailable: PromiseWithResolvers<void> = Promise.withResolvers();
  #isReading = false;
  /** When the replica received the batch of entries that it is still applying. `undefined` between batches. */
  #batchDeliveredAt: number | undefined;
  #closed = false;

  /** `next` is the index of the first log entry that this replica has not applied yet. */
  constructor(engine: Engine, writer: RecordWriter, pendingAppends: PendingAppends, next: LogIndex) {
    this.#engine = engine;
    this.#writer = writer;
    this.#pendingAppends = pendingAppends;
    this.#nextIndex = next;
  }

  /** The commit index: entries up to here may be delivered. */
  get released(): LogIndex {
    return this.#releasedIndex;
  }

  /**
   * If this replica is so far behind that it needs a snapshot: the log index that the snapshot must reach (see
   * `ReplicatedLog`).
   */
  get behind(): LogIndex | undefined {
    return this.#snapshotNeededThrough;
  }

  get keepsUp(): boolean {
    const isStuck =
      this.#batchDeliveredAt !== undefined &&
      performance.now() - this.#batchDeliveredAt > applyBatchTimeoutMs;
    return (
      !isStuck &&
      this.#snapshotNeededThrough === undefined &&
      this.#releasedIndex - this.#nextIndex < applyLagEntriesMax
    );
  }

  release(through: LogIndex): void {
    if (through <= this.#releasedIndex) return;
    this.#releasedIndex = through;
    this.#wake();
  }

  /**
   * Caches an entry that this replica has appended as leader, so that it need not be read back from etcd or PostgreSQL.
   */
  cacheOwnEntry(entry: LogEntry): void {
    this.#ownEntries.push(entry);
  }

  /**
   * Drops the entries that this replica cached as leader. Call it when the replica stops leading, because those entries
   * may not have reached the log.
   */
  dropOwnEntries(): void {
    this.#ownEntries = [];
  }

  async *committed(after: LogIndex): AsyncGenerator<readonly CommittedEntry[], void, undefined> {
    assert(!this.#isReading, "a member has one reader at a time");
    this.#isReading = true;
    try {
      this.#nextIndex = logIndex(after + 1);
      while (!this.#closed && this.#snapshotNeededThrough === undefined) {
        const base = this.#writer.newest.base.index;
        if (this.#nextIndex <= base) {
          this.#snapshotNeededThrough = logIndex(base);
          return;
        }
        if (this.#nextIndex > this.#releasedIndex) {
          await this.#moreEntriesAvailable.promise;
          continue;
        }
        const entries = this.#takeOwnEntries() ?? (await this.#fetch());
        if (entries.length === 0 || this.#closed) continue;
        this.#nextIndex = logIndex(this.#nextIndex + entries.length);
        this.#batchDeliveredAt = performance.now();
        yield entries.map((entry) => ({ ...entry, token: this.#pendingAppends.takeToken(entry) }));
        this.#batchDeliveredAt = undefined;
      }
    } finally {
      this.#batchDeliveredAt = undefined;
      this.#isReading = false;
    }
  }

  /**
   * Reads committed entries again from etcd or PostgreSQL, starting at the index `from` (see `OperatedLog`). Returns
   * `undefined` if they have been trimmed from the log.
   */
  async read(from: LogIndex, maxBytes: number): Promise<readonly LogEntry[] | undefined> {
    const chunks = await this.#engine.chunks(logIndex(from - 1), Math.min(maxBytes, engineLimits.readBytes));
    const entries = this.#extractReleasedEntries(chunks, from);
    if (entries.length > 0) return entries;
    await this.#writer.refresh();
    return from > this.#writer.newest.base.index ? entries : undefined;
  }

  /** Records that the store has installed a snapshot that includes the entry at `index`. */
  recordSnapshotInstalled(index: LogIndex): void {
    this.#pendingAppends.forgetThrough(index);
    this.#nextIndex = logIndex(index + 1);
    this.#snapshotNeededThrough = undefined;
  }

  close(): void {
    this.#closed = true;
    this.#wake();
  }

  #takeOwnEntries(): readonly LogEntry[] | undefined {
    const start = this.#ownEntries.findIndex(({ index }) => index === this.#nextIndex);
    if (start < 0) return undefined;
    const end = this.#ownEntries.findLastIndex(({ index }) => index <= this.#releasedIndex) + 1;
    const taken = this.#ownEntries.slice(start, end);
    this.#ownEntries = this.#ownEntries.slice(end);
    return taken;
  }

  /**
   * Fetches committed entries from etcd or PostgreSQL, starting at `#nextIndex`. Returns an empty list if the server is
   * unreachable, or the entries were removed.
   */
  async #fetch(): Promise<readonly LogEntry[]> {
    const from = this.#nextIndex;
    const chunks = await this.#engine
      .chunks(logIndex(from - 1), engineLimits.readBytes)
      .catch((): readonly Chunk[] => []);
    const entries = this.#extractReleasedEntries(chunks, from);
    if (entries.length > 0) return entries;
    await this.#writer.refresh();
    if (from > this.#writer.newest.base.index) await sleep(engineTimes.retryMs);
    return entries;
  }

  #extractReleasedEntries(chunks: readonly Chunk[], from: LogIndex): readonly LogEntry[] {
    const entries: LogEntry[] = [];
    for (const { first, term, payloads } of chunks) {
      for (const [i, payload] of payloads.entries()) {
        const index = logIndex(first + i);
        if (index === from + entries.length && index <= this.#releasedIndex)
          entries.push({ index, term, payload });
      }
    }
    return entries;
  }

  #wake(): void {
    const more = this.#moreEntriesAvailable;
    this.#moreEntriesAvailable = Promise.withResolvers();
    more.resolve();
  }
}
