/** Delivers released entries to the single reader of a member's log, at the reader's pace. */
import { setTimeout as sleep } from "node:timers/promises";
import { assert } from "../../lib/assert.ts";
import { type LogIndex, logIndex } from "../../lib/units.ts";
import type { PendingAppends } from "../log/pending-appends.ts";
import type { CommittedEntry, LogEntry } from "../log/port.ts";
import type { Chunk, Engine } from "./port/engine.ts";
import { engineLimits, engineTimes } from "./port/engine-times.ts";
import type { RecordWriter } from "./record-writer.ts";

/** A member whose reader lacks more entries than this lets others lead. */
const lagMax = 1_000;
/** A member also lets others lead if its reader needs longer than this for one batch: its disk hangs, or is very slow. */
const stuckMs = 1_000;

export class EngineReader {
  readonly #engine: Engine;
  readonly #writer: RecordWriter;
  readonly #pendingAppends: PendingAppends;
  /** Undelivered entries that this member appended as leader, cached so that it need not read them back from the engine. */
  #own: LogEntry[] = [];
  #next: LogIndex;
  #released = logIndex(0);
  #behind: LogIndex | undefined;
  #more: PromiseWithResolvers<void> = Promise.withResolvers();
  #isReading = false;
  /** When the reader got the batch that it is working on. */
  #givenAt: number | undefined;
  #closed = false;

  /** `next` is the first entry that the store lacks. */
  constructor(engine: Engine, writer: RecordWriter, pendingAppends: PendingAppends, next: LogIndex) {
    this.#engine = engine;
    this.#writer = writer;
    this.#pendingAppends = pendingAppends;
    this.#next = next;
  }

  /** The newest entry that may be delivered. */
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

  /** Reads delivered entries again (see `OperatedLog`). */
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
   * Fetches released entries from `#next` on. Empty if the engine has none now: it may be unreachable, or has removed
   * them.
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
