/**
 * Moves the beginning of the log: compaction removes old segments, a reset removes all entries. One runs at a
 * time. Compaction does not delay writes.
 *
 * Both take the same steps in the same order. First the base record is replaced durably, and the new log is
 * in force. Then the index drops the removed entries, so that no new read looks for them. Then the segments
 * are deleted, oldest first, and the directory is synced. If a crash interrupts the last two steps, the next
 * start completes them.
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

/** Delete all segments before `first`. They are durably gone when it resolves. */
export async function removeSegmentsBelow(directory: LogDirectory, first: number): Promise<void> {
  const gone = (await listSegments(directory)).filter((number) => number < first);
  if (gone.length === 0) return;
  for (const number of gone) await directory.remove(segmentName(number));
  await directory.sync();
}

export class Compactor {
  readonly #directory: LogDirectory;
  readonly #log: LogState;
  readonly #space: DiskSpaceWaiter;
  readonly #keptBytes: number;
  /** The number of tasks that are running or waiting. */
  #tasks = 0;
  #last: Promise<unknown> = Promise.resolve();

  /** The compactor updates the base, the entries and the segments of `log`. */
  constructor(directory: LogDirectory, log: LogState, space: DiskSpaceWaiter, keptBytes: number) {
    this.#directory = directory;
    this.#log = log;
    this.#space = space;
    this.#keptBytes = keptBytes;
  }

  /**
   * Remove entries up to `through`, in whole segments. Returns the last entry that was removed. `undefined`
   * if none was: also if another compaction or a reset is in progress, or if the disk is too full for the
   * base record.
   */
  async compact(through: LogIndex): Promise<LogBase | undefined> {
    if (this.#tasks > 0) return undefined;
    return this.#exclusively(() => this.#compact(through));
  }

  /**
   * Make the log empty; it continues after `base`. Groups before `sequence` no longer count; the last two of
   * them are durable and hold the newest term and vote. Waits while the disk is full. Returns false if the
   * log is closed before that.
   */
  reset(base: ResetBase, sequence: number): Promise<boolean> {
    return this.#exclusively(async () => {
      const log = this.#log;
      const segment = log.segments.withLastTwoGroups ?? log.base.segment;
      const record = { ...base, segment, sequence, members: base.members };
      if (!(await this.#space.retry(() => writeBase(this.#directory, record)))) return false;
      log.base = record;
      log.index.clear(logIndex(base.index + 1));
      log.segments.forgetEntries();
      await this.#remove(segment);
      return true;
    });
  }

  /** Resolves when no task is running. */
  async close(): Promise<void> {
    await this.#last;
  }

  async #compact(limit: LogIndex): Promise<LogBase | undefined> {
    const { index: entries, segments, base, memberships } = this.#log;
    const through = logIndex(Math.min(limit, entries.readable));
    const mark = entries.find(through)?.point;
    if (mark === undefined) return undefined;
    const position = { segment: mark.segment, offset: mark.place.offset };
    const chosen = chooseFirstSegment(segments.list, entries.lastAdded, through, position, this.#keptBytes);
    if (chosen === undefined) return undefined;
    const { index, segment } = chosen;
    const term = index === base.index ? base.term : await this.#termAt(index);
    if (term === undefined) return undefined;
    const record = { index, term, segment, sequence: base.sequence, members: memberships.membersAt(index) };
    try {
      await writeBase(this.#directory, record);
    } catch (error) {
      // Either the old or the new base record is in force. Both are correct as long as no segment was
      // deleted.
      if (isDiskFull(error)) return undefined;
      throw error;
    }
    this.#log.base = record;
    entries.forget(logIndex(index + 1), segment);
    await this.#remove(segment);
    return { index, term };
  }

  async #termAt(index: LogIndex): Promise<LogBase["term"] | undefined> {
    const entries = await readEntries(this.#directory, this.#log.index, index, 0);
    return entries?.[0]?.term;
  }

  async #remove(first: number): Promise<void> {
    this.#log.segments.forgetBefore(first);
    await removeSegmentsBelow(this.#directory, first);
    this.#space.retryNow();
  }

  #exclusively<T>(task: () => Promise<T>): Promise<T> {
    const before = this.#last;
    this.#tasks++;
    const run = async (): Promise<T> => {
      await before;
      try {
        return await task();
      } finally {
        this.#tasks--;
      }
    };
    const result = run();
    this.#last = result.catch(() => {});
    return result;
  }
}
