/**
 * Removes entries from the start of the write-ahead log. A compaction removes old segments, and a reset removes all
 * entries. Only one of these tasks runs at a time. Compaction does not delay writes.
 *
 * Both take the same steps in the same order. First `base.json` is replaced durably, which makes the change take
 * effect. Then the in-memory index drops the removed entries, so that no new read looks for them. Then the segments are
 * deleted, oldest first, and the directory is synced. If a crash interrupts the last two steps, the next start
 * completes them.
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

  /** The compactor updates the base, the entries and the segments of `log`. */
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
   * Empties the log, so that it continues after `base`. The entries in groups (writes) numbered below `sequence` are
   * discarded. The last two of those groups must be durable, and hold the newest term and vote. Waits while the disk is
   * full, and returns false if the log is closed meanwhile.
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
      // It is unknown whether `base.json` was replaced. Both versions are correct, because no segment has been deleted
      // yet.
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
