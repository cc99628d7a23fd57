/**
 * The write-ahead log of one replica. It stores the entries, the term and the vote, and reports them as
 * durable.
 *
 * It uses group commit: while one group is being written and synced, further writes collect in the next
 * group. A group takes one durable write at a known position in a preallocated file. It waits at most until
 * the end of the event loop turn in which its first write arrived. A failed write or sync is
 * fatal: the content of the disk is then unknown, and a second attempt might report data as durable that the
 * system's cache has already dropped.
 *
 * A full disk is not fatal. It is noticed while a new segment is prepared, which contains no data yet
 * (segments.ts). `hasRoom` becomes false early enough to refuse entries, so that the rest of the current
 * segment remains for terms and votes. A write that does not fit even so waits, unacknowledged, until there
 * is space.
 */
import { assert } from "../../lib/assert.ts";
import type { OperatingFailure } from "../../lib/failure.ts";
import { type LogIndex, logIndex } from "../../lib/units.ts";
import type { HardState } from "../raft/effect.ts";
import { type LogBase, zeroBase } from "../raft/log-view.ts";
import { decodeMembership, type Membership } from "../raft/membership.ts";
import type { Entry } from "../raft/message.ts";
import { initialBaseRecord, writeBase } from "./base-record.ts";
import { removeRecord, writeRecord } from "./checked-record.ts";
import { Compactor } from "./compactor.ts";
import { WalDamaged } from "./damage.ts";
import { DiskSpaceWaiter } from "./disk-full.ts";
import { checkFormat, clearRecovering, formatDirectory } from "./format-record.ts";
import type { Group } from "./group.ts";
import { GroupQueue } from "./group-queue.ts";
import { GroupWriter } from "./group-writer.ts";
import { initializeIncarnation } from "./incarnation.ts";
import type { LogDirectory } from "./log-directory.ts";
import type { LogState } from "./log-state.ts";
import { readEntries, readTail } from "./read-entries.ts";
import { recoverLog, tailCutFileName } from "./recover.ts";
import type { GroupPosition } from "./scan.ts";
import { segmentName, type WalIdentity } from "./segment-format.ts";
import { defaultSegmentBytes, type Segment } from "./segments.ts";
import type { RecoveredLog, TailCut, WalOptions, WalStats, WalWrite } from "./wal-types.ts";

export type { WalIdentity } from "./segment-format.ts";
export type { RecoveredLog, WalOptions, WalStats, WalWrite } from "./wal-types.ts";

export class WriteAheadLog {
  /**
   * Retries operations while the disk is full, for the log and for the small files beside it. It is closed together
   * with the log.
   */
  readonly diskSpaceWaiter: DiskSpaceWaiter;
  readonly #directory: LogDirectory;
  readonly #options: WalOptions;
  /**
   * Tracks the entries and segments on disk. It also holds the Raft membership history, including changes that are not
   * durable yet.
   */
  readonly #logState: LogState;
  readonly #queue: GroupQueue;
  readonly #writer: GroupWriter;
  readonly #compactor: Compactor;

  /** The index after which the log begins, including a reset that is queued but not durable yet. */
  #baseIndex: LogIndex;
  #lastIndex: LogIndex;
  #state: "open" | "closed" | "failed" = "open";
  #lastReportedHasRoom = true;

  private constructor(
    directory: LogDirectory,
    identity: WalIdentity,
    options: WalOptions,
    log: LogState,
    segment: Segment,
  ) {
    const { segmentBytes = defaultSegmentBytes, keptBytes = 0, retryLater } = options;
    this.diskSpaceWaiter = new DiskSpaceWaiter(retryLater);
    this.#directory = directory;
    this.#options = options;
    this.#logState = log;
    this.#baseIndex = log.base.index;
    this.#lastIndex = log.lastIndex;
    this.#queue = new GroupQueue(log.hardState);
    this.#compactor = new Compactor(directory, log, this.diskSpaceWaiter, keptBytes);
    const events = {
      durable: (group: Group, number: number, place: GroupPosition) =>
        this.#onGroupDurable(group, number, place),
      spaceMayHaveChanged: () => this.#reportRoomChange(),
      failed: (error: OperatingFailure) => {
        this.#state = "failed";
        options.onFatal(error);
      },
    };
    const { place } = log;
    this.#writer = new GroupWriter(
      directory,
      identity,
      segmentBytes,
      segment,
      place,
      this.#queue,
      this.diskSpaceWaiter,
      events,
    );
  }

  /**
   * Initializes the directory as this replica's empty log. Throws `OperatingFailure("wrong-data")` if it already
   * contains a log.
   *
   * For a new Raft group, pass its first `members`, and optionally `base`, the entry after which their logs begin.
   * Without `members`, the replica joins an existing group, and learns the membership from its leader.
   */
  static async format(
    directory: LogDirectory,
    identity: WalIdentity,
    options: {
      readonly segmentBytes?: number;
      readonly members?: Membership;
      readonly base?: LogBase;
    } = {},
  ): Promise<void> {
    const { segmentBytes = defaultSegmentBytes, members, base = zeroBase } = options;
    const prepare = async (): Promise<void> => {
      await initializeIncarnation(directory);
      if (members !== undefined) await writeBase(directory, initialBaseRecord(base, members));
    };
    await formatDirectory(directory, identity, segmentBytes, { recovering: false, prepare });
  }

  /**
   * Opens and recovers the log. Throws `OperatingFailure("wrong-data")` if the directory belongs to another replica,
   * and `WalDamaged` if there is damage other than a torn tail. In both cases nothing was changed. The caller must
   * ensure that only one process has the log open.
   */
  static async open(
    directory: LogDirectory,
    identity: WalIdentity,
    options: WalOptions,
  ): Promise<{ readonly wal: WriteAheadLog; readonly recovered: RecoveredLog }> {
    const { recovering } = await checkFormat(directory, identity);
    const log = await recoverLog(directory, identity);
    const tail = await readTail(directory, log.index, options.tailBytes);
    const file = await directory.open(segmentName(log.segment));
    const segment = { number: log.segment, file, bytes: await file.size() };
    const { hardState, lastIndex, terms, newestMembership, cut } = log;
    const recovered = {
      hardState,
      base: { index: log.base.index, term: log.base.term },
      firstIndex: log.index.firstIndex,
      lastIndex,
      terms,
      memberships: [...log.memberships.runs],
      newestMembership,
      tail,
      cut,
      recovering,
    };
    return { wal: new WriteAheadLog(directory, identity, options, log, segment), recovered };
  }

  get stats(): WalStats {
    return {
      firstIndex: this.#logState.index.firstIndex,
      bytes: this.#logState.segments.bytes,
      segments: this.#writer.segment + 1 - this.#logState.base.segment,
      syncs: this.#writer.syncs,
      writes: this.#writer.writeDurations.counts(),
    };
  }

  /**
   * Whether there is disk space for more entries. While this is false, the rest of the current segment is reserved for
   * terms and votes. Entries that are written nevertheless may have to wait for disk space, and delay the votes queued
   * after them.
   */
  get hasRoom(): boolean {
    return this.#writer.hasRoom;
  }

  /**
   * Whether `bytes` of entries, including headers, can still be written on a full disk while leaving enough space for
   * votes.
   */
  fitsInReserve(bytes: number): boolean {
    return this.#writer.fitsInReserve(bytes);
  }

  /**
   * Queues a write, and calls `done` when it is durable. The callbacks run asynchronously in the order of the writes,
   * and not at all after a failure. Payloads are copied before this returns.
   */
  write(write: WalWrite, done: () => void): void {
    if (this.#state === "failed") return;
    assert(this.#state === "open", "the log must be open for a write");
    const first = write.entries[0];
    if (first !== undefined) {
      assert(
        first.index > this.#baseIndex && first.index <= this.#lastIndex + 1,
        () =>
          `entry ${first.index} does not continue a log of the entries after ${this.#baseIndex} up to ${this.#lastIndex}`,
      );
      this.#logState.index.truncate(first.index);
      this.#lastIndex = logIndex(first.index + write.entries.length - 1);
      this.#logState.memberships.truncate(first.index);
      for (const { kind, index, payload } of write.entries)
        if (kind === "membership")
          this.#logState.memberships.add({ from: index, members: decodeMembership(payload) });
    }
    this.#queue.add(write, done);
    this.#writer.schedule();
  }

  /**
   * Empties the log, so that it continues after `base`, and stores `hardState`. If `base.term` is later than the term
   * in `hardState`, `base.term` is stored instead, with no vote. Pass `members`, the membership at `base`, if no leader
   * will send it. Resolves when all this is durable. Waits while the disk is full, and never resolves after a failure.
   *
   * A reset is queued like a write: earlier writes complete first, and later ones continue at `base.index` + 1, even
   * before the promise resolves.
   *
   * After a crash, the disk has either the old log or the new one. The new log always has the new term and vote. The
   * old log may have them too.
   */
  reset(base: LogBase, hardState: HardState, members?: Membership): Promise<void> {
    return new Promise((resolve) => {
      if (this.#state === "failed") return;
      assert(this.#state === "open", "the log must be open for a reset");
      assert(
        base.index >= this.#baseIndex,
        () => `cannot reset a log that begins after ${this.#baseIndex} to ${base.index}`,
      );
      this.#baseIndex = base.index;
      this.#lastIndex = base.index;
      this.#logState.index.truncate(this.#logState.index.firstIndex);
      this.#logState.memberships.clear();
      if (members !== undefined) this.#logState.memberships.add({ from: base.index, members });
      // If the snapshot's term is later than the stored term, adopt it, with no vote. Installing the snapshot counts as
      // having seen that term.
      const { term } = base;
      const newest = hardState.term < term ? { term, votedFor: undefined } : hardState;
      this.#queue.addReset({ index: base.index, term, members }, newest, resolve);
      this.#writer.schedule();
    });
  }

  /**
   * Deletes whole segments with entries up to `through`, but keeps `keptBytes` of them for lagging followers. The
   * entries must be committed, and no longer needed by this replica.
   *
   * Returns the last removed entry, or `undefined` if nothing was removed. That also happens during another compaction
   * or a reset, or on a full disk; the caller should try again later. Throws `WalDamaged` if it finds corrupt data.
   */
  async compact(through: LogIndex): Promise<LogBase | undefined> {
    if (this.#state !== "open" || this.#queue.pendingResetCount > 0) return undefined;
    try {
      const base = await this.#compactor.compact(through);
      // Report that nothing was removed if the log's start has not moved. That happens if the deleted segments held
      // only terms and votes, or if a reset moved the start further during the compaction.
      if (base === undefined || base.index <= this.#baseIndex) return undefined;
      this.#baseIndex = base.index;
      this.#logState.memberships.compact(base.index);
      return base;
    } catch (error) {
      if (error instanceof WalDamaged) throw error;
      this.#writer.fail(error as Error);
      return undefined;
    }
  }

  /**
   * Reads entries from disk, starting at the index `from`: as many as fit into `maxBytes` of payload, but at least one.
   * Returns an empty list if that entry is not durable yet, and `undefined` if it was compacted, even during this call.
   * Throws `WalDamaged` if data was corrupted since startup.
   */
  read(from: LogIndex, maxBytes: number): Promise<readonly Entry[] | undefined> {
    return readEntries(this.#directory, this.#logState.index, from, maxBytes);
  }

  /**
   * Durably records that entries are missing at the end of the log. Later starts then report this like a torn last
   * write, until `clearCut` is called.
   */
  async recordCut(): Promise<TailCut> {
    const cut: TailCut = { ...this.#writer.end, bytes: 0 };
    await writeRecord(this.#directory, tailCutFileName, cut);
    return cut;
  }

  /**
   * Deletes the record of a torn write, so that later starts no longer report it. Call this once the replica has caught
   * up.
   */
  async clearCut(): Promise<void> {
    await removeRecord(this.#directory, tailCutFileName);
  }

  /** Durably removes the "recovering" mark, once the replica has recovered from the loss of its previous log. */
  async clearRecovering(): Promise<void> {
    await clearRecovering(this.#directory);
  }

  /** Completes all writes that fit on the disk, then closes the files. */
  async close(): Promise<void> {
    assert(this.#state !== "closed", "the log is closed only once");
    this.#state = "closed";
    await this.#writer.finish();
    await this.#compactor.close();
    await this.#writer.close();
  }

  #onGroupDurable(group: Group, segment: number, place: GroupPosition): Promise<boolean> | undefined {
    this.#logState.segments.add(segment, group.length, group.entries > 0 ? group.firstIndex : undefined);
    if (group.entries > 0) {
      this.#logState.index.add(group.firstIndex, logIndex(group.endIndex - 1), segment, place);
      for (const later of this.#queue.waiting) {
        if (later.base !== undefined) this.#logState.index.truncate(this.#logState.index.firstIndex);
        else if (later.entries > 0) this.#logState.index.truncate(later.firstIndex);
      }
    }
    // If this group of writes ends with a log reset, perform the reset now. Later writes belong to the new log, so they
    // wait for the returned promise.
    return group.base === undefined ? undefined : this.#compactor.reset(group.base, this.#writer.sequence);
  }

  #reportRoomChange(): void {
    queueMicrotask(() => {
      const { hasRoom } = this;
      if (hasRoom === this.#lastReportedHasRoom || this.#state !== "open") return;
      this.#lastReportedHasRoom = hasRoom;
      this.#options.onRoom?.(hasRoom);
    });
  }
}
