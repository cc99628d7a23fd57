/**
 * Removes entries from the start of the write-ahead log. A compaction removes old segments, and a reset removes all
 * entries. Only one such task runs at a time. Compaction does not delay writes.
 *
 * Both tasks take the same steps:
 * 1. Durably replace `base.json`, which says where the log begins. This makes the change take effect.
 * 2. Drop the removed entries from the in-memory index, so that no new read looks for them.
 * 3. Delete the segments, oldest first, and sync the directory.
 *
 * If a crash interrupts step 2 or 3, the next start completes them.
 */
import { type LogIndex, logIndex } from "../../lib/units.ts";
import type { LogBase } from "../raft/log-view.ts";
import { type ResetBase, writeBase } from "./base-record.ts";
import { type DiskSpaceWaiter, isDiskFull } from "./disk-full.ts";
import type { LogDirectory } from "./log-directory.ts";
import type { LogState } from "./log-state.ts";
import { readEntries } from "./read-entries.ts";
import { segmentName } from "./segment-format.ts";
import { chooseFirstSegment } from "./segment-list.ts";
import { listSegments } from "./segments.ts";

/** Deletes all segment files with a number below `first`. Resolves when the deletion is durable. */
export async function removeSegmentsBelow(directory: LogDirectory, first: number): Promise<void> {
  const gone = (await listSegments(directory)).filter((number) => number < first);
  if (gone.length === 0) return;
  for (const number of gone) await directory.remove(segmentName(number));
  await directory.sync();
}

export class Compactor {
  readonly #directory: LogDirectory;
  readonly #log: LogState;
  readonly #diskSpaceWaiter: DiskSpaceWaiter;
  readonly #keptBytes: number;
  /** The number of compactions and resets that are running or queued. */
  #pendingTaskCount = 0;
  #lastTask: Promise<unknown> = Promise.resolve();

  /** The compactor modifies `log` in place. It keeps at least `keptBytes` of old entries. */
  constructor(directory: LogDirectory, log: LogState, space: DiskSpaceWaiter, keptBytes: number) {
    this.#directory = directory;
    this.#log = log;
    this.#diskSpaceWaiter = space;
    this.#keptBytes = keptBytes;
  }

  /**
   * Removes whole segments that hold only entries up to `through`, and returns the last removed entry. Returns
   * `undefined` if nothing was removed. That is also the case while another compaction or a reset is in progress, or if
   * the disk is too full to write `base.json`.
   */
  async compact(through: LogIndex): Promise<LogBase | undefined> {
    if (this.#pendingTaskCount > 0) return undefined;
    return this.#runExclusively(() => this.#compact(through));
  }

  /**
   * Empties the log, so that it continues after `base`. Waits while the disk is full, and returns false if the log is
   * closed meanwhile.
   *
   * `sequence` is the number of the first group (write) whose entries stay valid. The two groups before it must be
   * durable and contain the newest term and vote, which are recovered from them.
   */
  reset(base: ResetBase, sequence: number): Promise<boolean> {
    return this.#runExclusively(async () => {
      const log = this.#log;
      const segment = log.segments.segmentOfSecondLastGroup ?? log.base.segment;
      const record = { ...base, segment, sequence, members: base.members };
      if (!(await this.#diskSpaceWaiter.retry(() => writeBase(this.#directory, record)))) return false;
      log.base = record;
      log.index.clear(logIndex(base.index + 1));
      log.segments.forgetEntries();
      await this.#deleteSegmentsBefore(segment);
      return true;
    });
  }

  /** Resolves when no compaction or reset is running. */
  async close(): Promise<void> {
    await this.#lastTask;
  }

  async #compact(limit: LogIndex): Promise<LogBase | undefined> {
    const { index: entries, segments, base, memberships } = this.#log;
    const through = logIndex(Math.min(limit, entries.lastReadableIndex));
    const mark = entries.find(through)?.point;
    if (mark === undefined) return undefined;
    const position = { segment: mark.segment, offset: mark.place.offset };
    const chosen = chooseFirstSegment(segments.list, entries.lastAdded, through, position, this.#keptBytes);
    if (chosen === undefined) return undefined;
    const { index, segment } = chosen;
    const term = index === base.index ? base.term : await this.#readTermAt(index);
    if (term === undefined) return undefined;
    const record = { index, term, segment, sequence: base.sequence, members: memberships.membersAt(index) };
    try {
      await writeBase(this.#directory, record);
    } catch (error) {
      // After a failed write, `base.json` may hold the old or the new start of the log. Either is valid, because no
      // segment has been deleted yet.
      if (isDiskFull(error)) return undefined;
      throw error;
    }
    this.#log.base = record;
    entries.forgetBefore(logIndex(index + 1), segment);
    await this.#deleteSegmentsBefore(segment);
    return { index, term };
  }

  async #readTermAt(index: LogIndex): Promise<LogBase["term"] | undefined> {
    const entries = await readEntries(this.#directory, this.#log.index, index, 0);
    return entries?.[0]?.term;
  }

  async #deleteSegmentsBefore(first: number): Promise<void> {
    this.#log.segments.forgetBefore(first);
    await removeSegmentsBelow(this.#directory, first);
    this.#diskSpaceWaiter.retryNow();
  }

  #runExclusively<T>(task: () => Promise<T>): Promise<T> {
    const before = this.#lastTask;
    this.#pendingTaskCount++;
    const run = async (): Promise<T> => {
      await before;
      try {
        return await task();
      } finally {
        this.#pendingTaskCount--;
      }
    };
    const result = run();
    this.#lastTask = result.catch(() => {});
    return result;
  }
}
