/**
 * An in-memory index that locates log entries in the segment files, and knows which entries are still valid.
 *
 * Segments are never rewritten: an entry that replaces others is simply written later. The index is sparse. It has an
 * *index point* about every 256 KiB, at every truncation, and at the start of every segment with entries, so that whole
 * segments can be removed. Entries between two points are found by reading forward from the first one.
 */
import { type LogIndex, logIndex } from "../../lib/units.ts";
import type { GroupPosition } from "./scan.ts";

const indexPointIntervalBytes = 256 * 1024;

export interface IndexPoint {
  readonly first: LogIndex;
  readonly segment: number;
  readonly place: GroupPosition;
}

/**
 * A range of log entries that can be read sequentially. It starts at the file location `point`, and ends with the entry
 * `last`.
 */
interface IndexRange {
  readonly point: IndexPoint;
  readonly last: LogIndex;
}

export class EntryIndex {
  #firstIndex: LogIndex;
  #points: IndexPoint[] = [];
  #lastAddedIndex: number;
  #lastReadableIndex: number;
  #truncationCount = 0;

  constructor(firstIndex: LogIndex) {
    this.#firstIndex = firstIndex;
    this.#lastAddedIndex = firstIndex - 1;
    this.#lastReadableIndex = firstIndex - 1;
  }

  get firstIndex(): LogIndex {
    return this.#firstIndex;
  }

  /** The index of the last entry that was passed to `add`. */
  get lastAdded(): LogIndex {
    return logIndex(this.#lastAddedIndex);
  }

  /** The highest index that can be read: entries up to here are on disk, and no queued write overwrites them. */
  get lastReadableIndex(): LogIndex {
    return logIndex(this.#lastReadableIndex);
  }

  /** A counter that increases whenever readable entries become invalid, so that a read in progress can detect it. */
  get truncations(): number {
    return this.#truncationCount;
  }

  /** Marks the entries at the index `from` and later as invalid, before their replacements have been written. */
  truncate(from: LogIndex): void {
    if (from > this.#lastReadableIndex) return;
    this.#lastReadableIndex = from - 1;
    this.#truncationCount++;
  }

  /**
   * Records that the entries `first` to `last` were written to the segment file `segment`, at `place`. They replace any
   * previously added entries with index `first` or higher.
   */
  add(first: LogIndex, last: LogIndex, segment: number, place: GroupPosition): void {
    if (first <= this.#lastAddedIndex) {
      this.truncate(first);
      while ((this.#points.at(-1)?.first ?? 0) >= first) this.#points.pop();
    }
    const before = this.#points.at(-1);
    const near =
      before !== undefined &&
      before.segment === segment &&
      first === this.#lastAddedIndex + 1 &&
      place.offset - before.place.offset < indexPointIntervalBytes;
    if (!near) this.#points.push({ first, segment, place });
    this.#lastAddedIndex = last;
    this.#lastReadableIndex = last;
  }

  /**
   * Called after a compaction. Forgets the entries before the index `first`, and the segments before `segment`. The
   * forgotten segments must contain no valid entry at or after `first`.
   */
  forgetBefore(first: LogIndex, segment: number): void {
    this.#firstIndex = first;
    this.#points = this.#points.filter((point) => point.segment >= segment);
    this.#lastReadableIndex = Math.max(this.#lastReadableIndex, first - 1);
  }

  /** Remove all entries. The next one will be `first`. */
  clear(first: LogIndex): void {
    this.#firstIndex = first;
    this.#points = [];
    this.#lastAddedIndex = first - 1;
    this.#lastReadableIndex = first - 1;
    this.#truncationCount++;
  }

  get pointCount(): number {
    return this.#points.length;
  }

  /**
   * Returns where to start reading to find the entry `index`: the nearest indexed file location at or before it. The
   * result also has the last entry that can be read from there.
   */
  find(index: LogIndex): IndexRange | undefined {
    // Search backwards, because most reads are near the end of the log.
    return this.rangeAtPoint(this.#points.findLastIndex(({ first }) => first <= index));
  }

  rangeAtPoint(number: number): IndexRange | undefined {
    const point = this.#points[number];
    if (point === undefined) return undefined;
    const next = this.#points[number + 1]?.first ?? Number.POSITIVE_INFINITY;
    return { point, last: logIndex(Math.min(this.#lastReadableIndex, next - 1)) };
  }
}
