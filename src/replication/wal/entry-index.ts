/**
 * Finds entries on disk, and knows which of them are still valid.
 *
 * The log is never rewritten: an entry that replaces others is simply written later. The index is sparse. It
 * has a point about every 256 KiB, and one wherever the entry indexes are not consecutive: at a truncation,
 * and in a new segment. Entries between two points are found by reading forward from the first one. Every
 * segment with entries has its own point, so whole segments can be removed.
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

  /** The last entry of the group that was added last. */
  get lastAdded(): LogIndex {
    return logIndex(this.#lastAdded);
  }

  /** Entries up to here are on disk, and no write that replaces them is waiting. */
  get readable(): LogIndex {
    return logIndex(this.#readable);
  }

  /** Changes whenever readable entries become invalid. */
  get truncations(): number {
    return this.#truncations;
  }

  /** Entries from `from` on are no longer valid, although their replacements are not added yet. */
  truncate(from: LogIndex): void {
    if (from > this.#readable) return;
    this.#readable = from - 1;
    this.#truncations++;
  }

  /**
   * The entries [first, last] are on disk, in a group at `place`. They replace all earlier entries from
   * `first` on.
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
   * Remove the entries before `first`, and the segments before `segment`, which contain no other valid
   * entries.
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

  /** The point at or before `index`, and the last index that can be read from it. */
  find(index: LogIndex): IndexRange | undefined {
    // Most reads are near the end.
    return this.at(this.#points.findLastIndex(({ first }) => first <= index));
  }

  at(number: number): IndexRange | undefined {
    const point = this.#points[number];
    if (point === undefined) return undefined;
    const next = this.#points[number + 1]?.first ?? Number.POSITIVE_INFINITY;
    return { point, last: logIndex(Math.min(this.#readable, next - 1)) };
  }
}
