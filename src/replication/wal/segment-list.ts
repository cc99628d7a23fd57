/** Tracks the segments in use, and decides which of them can be deleted. */
import { type LogIndex, logIndex } from "../../lib/units.ts";
import { segmentHeaderBytes } from "./segment-format.ts";

export interface SegmentUsage {
  readonly number: number;
  /** The number of groups (durable writes) in the segment. The next field is their total size. */
  groups: number;
  bytes: number;
  /**
   * The index of the first entry that was written to this segment. The next field is the lowest index that was ever
   * written to it. Both include entries that were overwritten later.
   */
  first: number | undefined;
  lowest: number;
}

/** A byte position in the log's segment files. */
export interface LogPosition {
  readonly segment: number;
  readonly offset: number;
}

/**
 * Chooses how far the log can be compacted. Returns the newest segment that can become the log's first one, or
 * `undefined` if nothing can be deleted. The returned `index` is the last entry that is then removed. It is at most
 * `through`, and all entries after it are in the remaining segments.
 *
 * Whole segments can be deleted although later entries may have replaced some of theirs. Let m be the lowest index of
 * any entry in the remaining segments, whether replaced or not. When that entry was written, it replaced all entries
 * from m on. So the deleted segments contain no valid entry from m on, and the remaining ones contain no entry below m.
 * Valid entries up to m − 1 are removed, and those from m on stay; nothing else must be checked. Entries up to
 * `through` are committed and never replaced, so this remains true.
 *
 * The first entry written to the remaining segments must be the one at m. Then every group (write), read in order,
 * continues the log, as it does in a complete log.
 *
 * At least two groups remain. Cutting a torn tail removes the last group, and the term and vote must survive that; the
 * last two groups always contain them (group-queue.ts). At least `keptBytes` before the position `mark` also remain,
 * for followers that were disconnected.
 */
export function chooseFirstSegment(
  segments: readonly SegmentUsage[],
  lastIndex: LogIndex,
  through: LogIndex,
  mark: LogPosition,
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

  /** Records that a group is durable. `first` is the index of its first entry, if it has valid entries. */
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

  /** Records that no segment contains valid entries any more, after a log reset. */
  forgetEntries(): void {
    for (const segment of this.#list) {
      segment.first = undefined;
      segment.lowest = Number.POSITIVE_INFINITY;
    }
  }

  /**
   * The number of the segment that contains the second-to-last group (write), or of the first segment if there are
   * fewer than two groups.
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
