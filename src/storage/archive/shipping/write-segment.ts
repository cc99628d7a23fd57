/** Appends a segment to one history of an archive folder. */
import { batchTime } from "../../../app/schema.ts";
import { present } from "../../../lib/assert.ts";
import { type MarketObjects, putVerified } from "../objects/objects.ts";
import {
  buildSegmentDescriptor,
  encodeSegment,
  type Segment,
  type SegmentContents,
} from "../objects/segment.ts";
import { markOf, writeLink } from "../timelines/marks.ts";

/** The target size of a segment. The entry that reaches this size is the segment's last. */
export const targetSegmentBytes = 2 * 1024 * 1024;

/**
 * Writes a segment, and reads it back. `previous` is the history's newest segment, which may lie before a gap. Without
 * one, the segment begins a new history if the folder `isForked`.
 */
export async function writeSegment(
  objects: Pick<MarketObjects, "put" | "get">,
  { entries, stateHash }: SegmentContents,
  previous: Segment | undefined,
  isForked: boolean,
): Promise<Segment> {
  const last = present(entries.at(-1), "an entry");
  const first = last.index - entries.length + 1;
  const parent = previous?.last === first - 1 ? previous : undefined;
  const timed = entries.findLast(({ payload }) => payload.length > 0);
  const segment = buildSegmentDescriptor(first, last, timed ? batchTime(timed.payload) : (parent?.atMs ?? 0));
  if (parent === undefined && (previous !== undefined || isForked))
    await writeLink(objects, markOf(segment), previous && markOf(previous));
  const follows = parent === undefined ? "" : markOf(parent);
  await putVerified(objects, segment.key, await encodeSegment({ entries, stateHash, follows }));
  return segment;
}
