/**
 * Delivers committed entries to the single reader of a member's log, at the reader's pace. If the next entries are in
 * no log any more, the member is behind and needs a snapshot. That is recorded on disk before the reader is notified.
 */
import { assert, present } from "../../lib/assert.ts";
import { type LogIndex, logIndex } from "../../lib/units.ts";
import type { PendingAppends } from "../log/pending-appends.ts";
import type { CommittedEntry, LogEntry } from "../log/port.ts";
import type { Entry } from "../raft/message.ts";
import type { Raft } from "../raft/raft.ts";
import type { LogDirectory } from "../wal/log-directory.ts";
import type { WriteAheadLog } from "../wal/write-ahead-log.ts";
import { clearBehindMark, markBehind } from "./behind-mark.ts";

/** A member stops being eligible to lead when its reader is `most` entries behind, until the lag falls below `again`. */
const readerLag = { most: 1_000, again: 100 } as const;
/** The size of one batch of `committed`. */
const deliverBytes = 1024 * 1024;
/** The payload that a reader sees for membership entries. */
const emptyPayload = new Uint8Array(0);

const payloadOf = ({ kind, payload }: Entry): Uint8Array => (kind === "command" ? payload : emptyPayload);

export interface ReaderHost {
  readonly raft: Raft;
  readonly wal: WriteAheadLog;
  readonly pendingAppends: PendingAppends;
  readonly directory: LogDirectory;
}

export class Reader {
  readonly #host: ReaderHost;
  #next: LogIndex;
  #behind: LogIndex | undefined;
  #fallingBehind: Promise<boolean> | undefined;
  #more: PromiseWithResolvers<void> = Promise.withResolvers();
  #reading = false;
  #closed = false;

  /** `next` is the first entry that the store lacks. */
  constructor(host: ReaderHost, next: LogIndex) {
    this.#host = host;
    this.#next = next;
  }

  /** The index that a snapshot must include, if this member needs one (see `ReplicatedLog`). */
  get behind(): LogIndex | undefined {
    return this.#behind;
  }

  /**
   * Whether the reader is close enough to the delivered entries for this member to lead. A leader that lags
   * would delay all clients.
   */
  get keepsUp(): boolean {
    const { delivered, stateMachineReady } = this.#host.raft;
    const lag = delivered + 1 - this.#next;
    return this.#behind === undefined && lag < (stateMachineReady ? readerLag.most : readerLag.again);
  }

  async *committed(after: LogIndex): AsyncGenerator<readonly CommittedEntry[], void, undefined> {
    assert(!this.#reading, "a member has one reader at a time");
    this.#reading = true;
    const { raft, wal } = this.#host;
    try {
      let next = logIndex(after + 1);
      this.#next = next;
      while (!this.#closed && this.#behind === undefined) {
        const { delivered, log } = raft;
        if (next <= log.base.index) {
          await this.fallBehind(log.base.index);
          continue;
        }
        if (next > delivered) {
          await this.#more.promise;
          continue;
        }
        const inMemory = log.slice(next, deliverBytes);
        // Delivered entries are durable and never truncated, so they can be read from disk while the log
        // continues. They are not compacted before the reader has had them.
        const entries = inMemory ?? present(await wal.read(next, deliverBytes), `entry ${next}`);
        const batch = entries.filter((entry) => entry.index <= delivered);
        if (batch.length === 0) continue;
        next = logIndex(next + batch.length);
        this.#next = next;
        yield batch.map((entry) => this.#committedEntry(entry));
      }
    } finally {
      this.#reading = false;
    }
  }

  /** Reads delivered entries again (see `OperatedLog`). */
  async read(from: LogIndex, maxBytes: number): Promise<readonly LogEntry[] | undefined> {
    const {
      raft: { delivered, log },
      wal,
    } = this.#host;
    if (from <= log.base.index) return undefined;
    const entries = log.slice(from, maxBytes) ?? (await wal.read(from, maxBytes));
    return entries
      ?.filter(({ index }) => index <= delivered)
      .map((entry) => ({ index: entry.index, term: entry.term, payload: payloadOf(entry) }));
  }

  #committedEntry(entry: Entry): CommittedEntry {
    const { index, term } = entry;
    return { index, term, payload: payloadOf(entry), token: this.#host.pendingAppends.takeToken(entry) };
  }

  /** Signals that more entries can be delivered. */
  wake(): void {
    const more = this.#more;
    this.#more = Promise.withResolvers();
    more.resolve();
  }

  /** All other logs have compacted the entries up to `through`. The reader is notified once that is recorded on disk. */
  async fallBehind(through: LogIndex): Promise<void> {
    if (this.#behind !== undefined) return;
    const { directory, wal } = this.#host;
    this.#fallingBehind ??= wal.space.retry(() => markBehind(directory, through));
    const marked = await this.#fallingBehind;
    this.#fallingBehind = undefined;
    if (marked) this.#behind ??= through;
    this.wake();
  }

  /** Resolves when no write of the behind mark (behind-mark.ts) is in progress. */
  async settled(): Promise<void> {
    await this.#fallingBehind;
  }

  /** Records that the store has installed a snapshot that includes the entry at `index`. */
  restored(index: LogIndex): void {
    this.#host.pendingAppends.forgetThrough(index);
    this.#next = logIndex(index + 1);
  }

  /** Resumes delivery, once the log has been durably reset to continue after the store's snapshot. */
  async catchUp(): Promise<void> {
    const { directory, wal } = this.#host;
    if (await wal.space.retry(() => clearBehindMark(directory))) this.#behind = undefined;
  }

  close(): void {
    this.#closed = true;
    this.wake();
  }
}
