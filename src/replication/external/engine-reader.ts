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

/** A replica that has this many committed entries still to apply lets other replicas lead. */
const lagMax = 1_000;
/**
 * A replica also lets others lead if applying one batch of entries takes longer than this, because then its disk hangs
 * or is very slow.
 */
const stuckMs = 1_000;

export class EngineReader {
  readonly #engine: Engine;
  readonly #writer: RecordWriter;
  readonly #pendingAppends: PendingAppends;
  /**
   * Undelivered entries that this replica appended as leader, cached so that it need not read them back from etcd or
   * PostgreSQL.
   */
  #own: LogEntry[] = [];
  #next: LogIndex;
  #released = logIndex(0);
  #behind: LogIndex | undefined;
  #more: PromiseWithResolvers<void> = Promise.withResolvers();
  #isReading = false;
  /** When the consumer was handed the batch of entries that it is still applying. `undefined` between batches. */
  #givenAt: number | undefined;
  #closed = false;

  /** `next` is the index of the first entry that the store has not applied. */
  constructor(engine: Engine, writer: RecordWriter, pendingAppends: PendingAppends, next: LogIndex) {
    this.#engine = engine;
    this.#writer = writer;
    this.#pendingAppends = pendingAppends;
    this.#next = next;
  }

  /** The commit index: entries up to here may be delivered. */
  get released(): LogIndex {
    return this.#released;
  }

  /** The index that a snapshot must include, if this member needs one (see `ReplicatedLog`). */
  get behind(): LogIndex | undefined {
    return this.#behind;
  }

  get keepsUp(): boolean {
    const isStuck = this.#givenAt !== undefined && performance.now() - this.#givenAt > stuckMs;
    return !isStuck && this.#behind === undefined && this.#released - this.#next < lagMax;
  }

  release(through: LogIndex): void {
    if (through <= this.#released) return;
    this.#released = through;
    this.#wake();
  }

  /** Caches an entry that this member has appended as leader. */
  add(entry: LogEntry): void {
    this.#own.push(entry);
  }

  /** Drops the cached entries when this member stops leading, because they may not have reached the log. */
  forgetOwn(): void {
    this.#own = [];
  }

  async *committed(after: LogIndex): AsyncGenerator<readonly CommittedEntry[], void, undefined> {
    assert(!this.#isReading, "a member has one reader at a time");
    this.#isReading = true;
    try {
      this.#next = logIndex(after + 1);
      while (!this.#closed && this.#behind === undefined) {
        const base = this.#writer.newest.base.index;
        if (this.#next <= base) {
          this.#behind = logIndex(base);
          return;
        }
        if (this.#next > this.#released) {
          await this.#more.promise;
          continue;
        }
        const entries = this.#takeOwn() ?? (await this.#fetch());
        if (entries.length === 0 || this.#closed) continue;
        this.#next = logIndex(this.#next + entries.length);
        this.#givenAt = performance.now();
        yield entries.map((entry) => ({ ...entry, token: this.#pendingAppends.takeToken(entry) }));
        this.#givenAt = undefined;
      }
    } finally {
      this.#givenAt = undefined;
      this.#isReading = false;
    }
  }

  /**
   * Re-reads committed entries, starting at the index `from` (see `OperatedLog`). Returns `undefined` if they were
   * removed.
   */
  async read(from: LogIndex, maxBytes: number): Promise<readonly LogEntry[] | undefined> {
    const chunks = await this.#engine.chunks(logIndex(from - 1), Math.min(maxBytes, engineLimits.readBytes));
    const entries = this.#releasedIn(chunks, from);
    if (entries.length > 0) return entries;
    await this.#writer.refresh();
    return from > this.#writer.newest.base.index ? entries : undefined;
  }

  /** Records that the store has installed a snapshot that includes the entry at `index`. */
  restored(index: LogIndex): void {
    this.#pendingAppends.forgetThrough(index);
    this.#next = logIndex(index + 1);
    this.#behind = undefined;
  }

  close(): void {
    this.#closed = true;
    this.#wake();
  }

  #takeOwn(): readonly LogEntry[] | undefined {
    const start = this.#own.findIndex(({ index }) => index === this.#next);
    if (start < 0) return undefined;
    const end = this.#own.findLastIndex(({ index }) => index <= this.#released) + 1;
    const taken = this.#own.slice(start, end);
    this.#own = this.#own.slice(end);
    return taken;
  }

  /**
   * Fetches committed entries from etcd or PostgreSQL, starting at `#next`. Returns an empty list if the server is
   * unreachable, or the entries were removed.
   */
  async #fetch(): Promise<readonly LogEntry[]> {
    const from = this.#next;
    const chunks = await this.#engine
      .chunks(logIndex(from - 1), engineLimits.readBytes)
      .catch((): readonly Chunk[] => []);
    const entries = this.#releasedIn(chunks, from);
    if (entries.length > 0) return entries;
    await this.#writer.refresh();
    if (from > this.#writer.newest.base.index) await sleep(engineTimes.retryMs);
    return entries;
  }

  #releasedIn(chunks: readonly Chunk[], from: LogIndex): readonly LogEntry[] {
    const entries: LogEntry[] = [];
    for (const { first, term, payloads } of chunks) {
      for (const [i, payload] of payloads.entries()) {
        const index = logIndex(first + i);
        if (index === from + entries.length && index <= this.#released)
          entries.push({ index, term, payload });
      }
    }
    return entries;
  }

  #wake(): void {
    const more = this.#more;
    this.#more = Promise.withResolvers();
    more.resolve();
  }
}
