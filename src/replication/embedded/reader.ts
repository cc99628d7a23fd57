/**
 * Delivers committed entries to the log's single consumer (the replica's store), as fast as the consumer takes them.
 *
 * If every replica has compacted away the next entries, this replica is *behind*, and needs a snapshot. That fact is
 * recorded on disk before the consumer is told.
 */
import { assert, present } from "../../lib/assert.ts";
import { type LogIndex, logIndex } from "../../lib/units.ts";
import type { PendingAppends } from "../log/pending-appends.ts";
import type { CommittedEntry, LogEntry } from "../log/port.ts";
import type { Entry } from "../raft/message.ts";
import type { Raft } from "../raft/raft.ts";
import type { LogDirectory } from "../wal/log-directory.ts";
import type { WriteAheadLog } from "../wal/write-ahead-log.ts";
import { clearBehindMark, writeBehindMark } from "./behind-mark.ts";

/**
 * A replica may not lead once its backlog of committed but unapplied entries reaches `most`. To lead again, it also needs
 * fewer than `again` entries waiting behind its current batch. That batch alone can exceed `again` under a steady load.
 */
const applyLagLimits = { most: 1_000, again: 100 } as const;
/** The approximate size limit, in bytes, of one batch of entries that `committed` yields. */
const deliveryBatchBytes = 1024 * 1024;
/** Membership entries are delivered to the log's consumer with this empty payload, because they contain no commands. */
const emptyPayload = new Uint8Array(0);

const commandPayload = ({ kind, payload }: Entry): Uint8Array =>
  kind === "command" ? payload : emptyPayload;

export interface ReaderOwner {
  readonly raft: Raft;
  readonly wal: WriteAheadLog;
  readonly pendingAppends: PendingAppends;
  readonly directory: LogDirectory;
}

export class CommittedEntryReader {
  readonly #owner: ReaderOwner;
  #nextIndex: LogIndex;
  /** The size of the batch that the consumer is applying. While it catches up, one batch can take seconds. */
  #applyingCount = 0;
  #snapshotNeededThrough: LogIndex | undefined;
  #behindMarkWrite: Promise<boolean> | undefined;
  #moreEntriesAvailable: PromiseWithResolvers<void> = Promise.withResolvers();
  #reading = false;
  #closed = false;

  /** `next` is the index of the first entry that the store has not applied. */
  constructor(host: ReaderOwner, next: LogIndex) {
    this.#owner = host;
    this.#nextIndex = next;
  }

  /**
   * If this member has fallen so far behind that it needs a snapshot, the log index that the snapshot must reach.
   * Otherwise `undefined`.
   */
  get behind(): LogIndex | undefined {
    return this.#snapshotNeededThrough;
  }

  /**
   * Whether the store applies committed entries promptly enough for this replica to lead. A leader that lags would
   * delay all clients.
   */
  get keepsUp(): boolean {
    const { delivered, stateMachineReady } = this.#owner.raft;
    const waiting = delivered + 1 - this.#nextIndex;
    return (
      this.#snapshotNeededThrough === undefined &&
      waiting + this.#applyingCount < applyLagLimits.most &&
      (stateMachineReady || waiting < applyLagLimits.again)
    );
  }

  async *committed(after: LogIndex): AsyncGenerator<readonly CommittedEntry[], void, undefined> {
    assert(!this.#reading, "a member has one reader at a time");
    this.#reading = true;
    const { raft, wal } = this.#owner;
    try {
      let next = logIndex(after + 1);
      this.#nextIndex = next;
      while (!this.#closed && this.#snapshotNeededThrough === undefined) {
        const { delivered, log } = raft;
        if (next <= log.base.index) {
          await this.markSnapshotNeeded(log.base.index);
          continue;
        }
        if (next > delivered) {
          await this.#moreEntriesAvailable.promise;
          continue;
        }
        const inMemory = log.slice(next, deliveryBatchBytes);
        // Reading from disk is safe while new entries are appended: entries up to `delivered` are durable and never
        // truncated, and compaction keeps them until this reader has consumed them.
        const entries = inMemory ?? present(await wal.read(next, deliveryBatchBytes), `entry ${next}`);
        const batch = entries.filter((entry) => entry.index <= delivered);
        if (batch.length === 0) continue;
        next = logIndex(next + batch.length);
        this.#nextIndex = next;
        this.#applyingCount = batch.length;
        yield batch.map((entry) => this.#committedEntry(entry));
        this.#applyingCount = 0;
      }
    } finally {
      this.#applyingCount = 0;
      this.#reading = false;
    }
  }

  /**
   * Reads committed entries again, starting at the index `from`. Returns `undefined` if they were compacted away. This
   * implements `OperatedLog.read`.
   */
  async read(from: LogIndex, maxBytes: number): Promise<readonly LogEntry[] | undefined> {
    const {
      raft: { delivered, log },
      wal,
    } = this.#owner;
    if (from <= log.base.index) return undefined;
    const entries = log.slice(from, maxBytes) ?? (await wal.read(from, maxBytes));
    return entries
      ?.filter(({ index }) => index <= delivered)
      .map((entry) => ({ index: entry.index, term: entry.term, payload: commandPayload(entry) }));
  }

  #committedEntry(entry: Entry): CommittedEntry {
    const { index, term } = entry;
    return {
      index,
      term,
      payload: commandPayload(entry),
      token: this.#owner.pendingAppends.takeToken(entry),
    };
  }

  /** Signals that more entries can be delivered. */
  wake(): void {
    const more = this.#moreEntriesAvailable;
    this.#moreEntriesAvailable = Promise.withResolvers();
    more.resolve();
  }

  /**
   * Records on disk that this replica needs a snapshot, because all other replicas have compacted away the entries up
   * to `through`. The consumer of the log is notified after that write.
   */
  async markSnapshotNeeded(through: LogIndex): Promise<void> {
    if (this.#snapshotNeededThrough !== undefined) return;
    const { directory, wal } = this.#owner;
    this.#behindMarkWrite ??= wal.diskSpaceWaiter.retry(() => writeBehindMark(directory, through));
    const marked = await this.#behindMarkWrite;
    this.#behindMarkWrite = undefined;
    if (marked) this.#snapshotNeededThrough ??= through;
    this.wake();
  }

  /**
   * Resolves when no write of `behind.json` is in progress. That file records that this replica needs a snapshot
   * (behind-mark.ts).
   */
  async waitForBehindMarkWrite(): Promise<void> {
    await this.#behindMarkWrite;
  }

  /** Records that the store has installed a snapshot that includes the entry at `index`. */
  recordSnapshotInstalled(index: LogIndex): void {
    this.#owner.pendingAppends.forgetThrough(index);
    this.#nextIndex = logIndex(index + 1);
  }

  /**
   * Resumes the delivery of committed entries after a snapshot was installed. Call it once the log has been durably
   * reset to continue after that snapshot.
   */
  async resumeAfterSnapshot(): Promise<void> {
    const { directory, wal } = this.#owner;
    if (await wal.diskSpaceWaiter.retry(() => clearBehindMark(directory)))
      this.#snapshotNeededThrough = undefined;
  }

  close(): void {
    this.#closed = true;
    this.wake();
  }
}
