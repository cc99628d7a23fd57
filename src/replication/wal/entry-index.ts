/**
 * An in-memory index that locates log entries in the segment files, and knows which entries are still valid.
 *
 * Segments are never rewritten: an entry that replaces others is simply written later. The index is sparse. It has an
 * *index point* about every 256 KiB, at every truncation, and at the start of every segment with entries, so that whole
 * segments can be removed. Entries between two points are found by reading forward from the first one.
 */
import { type LogIndex, logIndex } from "../../lib/units.ts";
import type { GroupPosition } from "./scan.ts";

const pointEveryBytes = 256 * 1024;

export interface IndexPoint {
  readonly first: LogIndex;
  readonly segment: number;
  readonly place: GroupPosition;
}

/** The entries that are found by reading forward from `point`, up to `last`. */
interface IndexRange {
  readonly point: IndexPoint;
  readonly last: LogIndex;
}

export class EntryIndex {
  #firstIndex: LogIndex;
  #points: IndexPoint[] = [];
  #lastAdded: number;
  #readable: number;
  #truncations = 0;

  constructor(firstIndex: LogIndex) {
    this.#firstIndex = firstIndex;
    this.#lastAdded = firstIndex - 1;
    this.#readable = firstIndex - 1;
  }

  get firstIndex(): LogIndex {
    return this.#firstIndex;
  }

  /** The index of the last entry that was passed to `add`. */
  get lastAdded(): LogIndex {
    return logIndex(this.#lastAdded);
  }

  /** The highest index that can be read: entries up to here are on disk, and no queued write overwrites them. */
  get readable(): LogIndex {
    return logIndex(this.#readable);
  }

  /** A counter that increases whenever readable entries become invalid, so that a read in progress can detect it. */
  get truncations(): number {
    return this.#truncations;
  }

  /** Marks the entries at the index `from` and later as invalid, before their replacements have been written. */
  truncate(from: LogIndex): void {
    if (from > this.#readable) return;
    this.#readable = from - 1;
    this.#truncations++;
  }

  /**
   * Records that the entries `first` to `last` were written to `segment` at the position `place`. They replace any
   * earlier entries at `first` or later.
   */
  add(first: LogIndex, last: LogIndex, segment: number, place: GroupPosition): void {
    if (first <= this.#lastAdded) {
      this.truncate(first);
      while ((this.#points.at(-1)?.first ?? 0) >= first) this.#points.pop();
    }
    const before = this.#points.at(-1);
    const near =
      before !== undefined &&
      before.segment === segment &&
      first === this.#lastAdded + 1 &&
      place.offset - before.place.offset < pointEveryBytes;
    if (!near) this.#points.push({ first, segment, place });
    this.#lastAdded = last;
    this.#readable = last;
  }

  /**
   * Forgets the entries before the index `first`, and the segments before `segment`, after a compaction. Those segments
   * must contain no other valid entries.
   */
  forget(first: LogIndex, segment: number): void {
    this.#firstIndex = first;
    this.#points = this.#points.filter((point) => point.segment >= segment);
    this.#readable = Math.max(this.#readable, first - 1);
  }

  /** Remove all entries. The next one will be `first`. */
  clear(first: LogIndex): void {
    this.#firstIndex = first;
    this.#points = [];
    this.#lastAdded = first - 1;
    this.#readable = first - 1;
    this.#truncations++;
  }

  get points(): number {
    return this.#points.length;
  }

  /**
   * Returns the nearest index point at or before the entry `index`, and the last entry that can be read from that
   * point.
   */
  find(index: LogIndex): IndexRange | undefined {
    // Search backwards, because most reads are near the end of the log.
    return this.at(this.#points.findLastIndex(({ first }) => first <= index));
  }

  at(number: number): IndexRange | undefined {
    const point = this.#points[number];
    if (point === undefined) return undefined;
    const next = this.#points[number + 1]?.first ?? Number.POSITIVE_INFINITY;
    return { point, last: logIndex(Math.min(this.#readable, next - 1)) };
  }
}
