/** Lists the contents of one market's archive, and derives from the object keys alone which times can be restored. */

import { isoTime } from "../../../lib/iso-time.ts";
import type { ArchiveSurvey } from "../../../protocol/archive.ts";
import { type CopyFolder, type FullCopy, hasAllParts, listCopies } from "../objects/full-copy.ts";
import type { MarketObjects } from "../objects/objects.ts";
import { contiguousSegmentsAfter, listSegments, type Segment } from "../objects/segment.ts";

export interface Inventory {
  /** The full copies, in ascending order of log index. */
  readonly copies: readonly FullCopy[];
  readonly unfinished: readonly CopyFolder[];
  /** The segments, in ascending order of their last index. */
  readonly segments: readonly Segment[];
}

/** A restorable period: from a full copy to the end of the segments that follow it. Times are Unix milliseconds. */
export interface RestorableSpan {
  readonly fromMs: number;
  readonly toMs: number;
  readonly lastIndex: number;
}

export async function takeInventory(objects: MarketObjects): Promise<Inventory> {
  const before = await listCopies(objects);
  const segments = await listSegments(objects);
  // A copy that was pruned meanwhile has lost its segments, which would look like a gap.
  const after = await listCopies(objects);
  const copies = before.copies.filter(({ folder }) => after.copies.some((copy) => copy.folder === folder));
  return { ...after, ...(copies.length > 0 && { copies }), segments };
}

/** The index of the newest entry that anything in the archive includes. */
export const lastArchivedIndex = ({ copies, segments }: Inventory): number =>
  Math.max(copies.at(-1)?.index ?? 0, segments.at(-1)?.last ?? 0);

/** The restorable periods, oldest first. Between any two of them, the archive lacks entries. */
export function spansOf({ copies, segments }: Inventory): readonly RestorableSpan[] {
  const spans: RestorableSpan[] = [];
  for (const { index, atMs } of copies.filter(hasAllParts)) {
    const before = spans.at(-1);
    if (before !== undefined && index <= before.lastIndex) {
      spans[spans.length - 1] = { ...before, toMs: Math.max(before.toMs, atMs) };
      continue;
    }
    const chain = contiguousSegmentsAfter(segments, index);
    const toMs = chain.reduce((latest, segment) => Math.max(latest, segment.atMs), atMs);
    spans.push({ fromMs: atMs, toMs, lastIndex: chain.at(-1)?.last ?? index });
  }
  return spans;
}

/** Describes each span for `restore`. Entries after the index `logEnd` may still arrive, so their absence is no gap. */
export function spanLines(spans: readonly RestorableSpan[], logEnd: number): readonly string[] {
  return spans.map(({ fromMs, toMs }, i) => {
    const before = spans[i - 1];
    if (before !== undefined && before.lastIndex >= logEnd)
      return `full copy   of ${isoTime(toMs)}, which is newer than the archived log`;
    return `${before === undefined ? "archive    " : "after a gap"} from ${isoTime(fromMs)} to ${isoTime(toMs)}`;
  });
}

/**
 * Summarises whether the archive can be restored. It must include the entry at `through`, because the keys alone do not
 * reveal entries that a shipper had to skip.
 */
export function surveyOf(inventory: Inventory, through: number): ArchiveSurvey {
  const spans = spansOf(inventory);
  const newest = inventory.copies.findLast(hasAllParts);
  // The newest copy may be ahead of the segments for a moment. That is no gap unless later segments exist.
  const end = Math.max(through, inventory.segments.at(-1)?.last ?? 0);
  const gaps = spans.flatMap((span, i) => {
    const next = spans[i + 1];
    return next === undefined || span.lastIndex >= end ? [] : [{ fromMs: span.toMs, toMs: next.fromMs }];
  });
  return {
    isRestorable: (spans.at(-1)?.lastIndex ?? -1) >= Math.max(end, lastArchivedIndex(inventory)),
    ...(newest !== undefined && { fullCopyAtMs: newest.atMs }),
    gaps,
  };
}
