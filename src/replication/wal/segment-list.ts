/** Tracks the segments in use, and decides which of them can be deleted. */
import { type LogIndex, logIndex } from "../../lib/units.ts";
import { segmentHeaderBytes } from "./segment-format.ts";

export interface SegmentUsage {
  readonly number: number;
  /** The number of groups (durable writes) in the segment. `bytes` is their total size. */
  groups: number;
  bytes: number;
  /**
   * The index of the first entry that was written to this segment, even if it was overwritten later. `lowest` is the
   * lowest index of all entries that were ever written to the segment.
   */
  first: number | undefined;
  lowest: number;
}

/** A byte position in the log's segment files. */
export interface SegmentFilePosition {
  readonly segment: number;
  readonly offset: number;
}

/**
 * Chooses how far the log can be compacted. Returns the newest segment that can become the log's first one, or
 * `undefined` if nothing can be deleted. The returned `index` is the last entry that is then removed. It is at most
 * `through`.
 *
 * Segments are append-only. When Raft overwrites entries, the new versions are appended, and the old ones stay in their
 * segments. Deleting whole segments is still safe:
 * - Let m be the lowest index of any entry in the remaining segments, overwritten or not.
 * - Writing that entry overwrote all entries from m on. So the deleted segments contain no valid entry from m on.
 * - Therefore exactly the entries below m are removed. They are committed (m − 1 ≤ `through`), so they never change.
 *
 * The remaining segments must also meet these conditions:
 * - They begin with the entry at m, so that each write in them continues the log, as in a complete log.
 * - They contain at least two groups (writes). A crash may tear off the last group, and the Raft term and vote must
 *   survive that. The last two groups always contain them (group-queue.ts).
 * - They contain at least `keptBytes` before the position `mark`, so that disconnected followers can catch up.
 */
export function chooseFirstSegment(
  segments: readonly SegmentUsage[],
  lastIndex: LogIndex,
  through: LogIndex,
  mark: SegmentFilePosition,
  keptBytes: number,
): { readonly segment: number; readonly index: LogIndex } | undefined {
  let lowest = lastIndex + 1;
  let first = lowest;
  let groups = 0;
  let behind = 0;
  for (let i = segments.length - 1; i > 0; i--) {
    const segment = segments[i] as SegmentUsage;
    lowest = Math.min(lowest, segment.lowest);
    first = segment.first ?? first;
    groups += segment.groups;
    if (segment.number < mark.segment) behind += segment.bytes;
    else if (segment.number === mark.segment) behind += mark.offset - segmentHeaderBytes;
    if (first === lowest && lowest - 1 <= through && groups >= 2 && behind >= keptBytes) {
      return { segment: segment.number, index: logIndex(lowest - 1) };
    }
  }
  return undefined;
}

/** The segment files that contain durable data, in order, with their sizes and entry indexes. */
export class SegmentList {
  #list: SegmentUsage[] = [];
  #bytes = 0;

  get list(): readonly SegmentUsage[] {
    return this.#list;
  }

  get bytes(): number {
    return this.#bytes;
  }

  /**
   * Records that a group (one write) of `bytes` bytes is durable in the segment `number`. `first` is the index of the
   * group's first entry, if it has valid entries.
   */
  add(number: number, bytes: number, first: LogIndex | undefined): void {
    let segment = this.#list.at(-1);
    if (segment?.number !== number) {
      segment = { number, groups: 0, bytes: 0, first: undefined, lowest: Number.POSITIVE_INFINITY };
      this.#list.push(segment);
    }
    segment.groups++;
    segment.bytes += bytes;
    if (first !== undefined) {
      segment.first ??= first;
      segment.lowest = Math.min(segment.lowest, first);
    }
    this.#bytes += bytes;
  }

  forgetBefore(number: number): void {
    this.#list = this.#list.filter((segment) => segment.number >= number);
    this.#bytes = this.#list.reduce((sum, segment) => sum + segment.bytes, 0);
  }

  /** Records that all entries in all segments are obsolete, because the log was reset. */
  forgetEntries(): void {
    for (const segment of this.#list) {
      segment.first = undefined;
      segment.lowest = Number.POSITIVE_INFINITY;
    }
  }

  /**
   * The number of the segment file that contains the log's second-to-last group (disk write). Falls back to the first
   * segment if the log has fewer than two groups.
   */
  get segmentOfSecondLastGroup(): number | undefined {
    let groups = 0;
    for (let i = this.#list.length - 1; i >= 0; i--) {
      groups += this.#list[i]?.groups ?? 0;
      if (groups >= 2) return this.#list[i]?.number;
    }
    return this.#list[0]?.number;
  }
}
