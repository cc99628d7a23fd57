/** Reads many archived log segments in order. One day may have 86,400 segments, so several are fetched ahead. */

import { listCopies } from "../objects/full-copy.ts";
import { getIfPresent, type MarketObjects } from "../objects/objects.ts";
import { ObjectPruned } from "../objects/pruned.ts";
import { decodeSegment, type Segment, type SegmentContents } from "../objects/segment.ts";

const prefetchedSegmentsMax = 16;

/** A segment with its `contents`, or with `damage` if its bytes are corrupt or missing. */
export type SegmentReadResult = { readonly segment: Segment } & (
  | { readonly contents: SegmentContents }
  | { readonly damage: string }
);

/**
 * Yields the segments in order. Throws `ArchiveFailure` if the storage fails, and `ObjectPruned` if a segment was pruned
 * meanwhile.
 */
export async function* readSegments(
  objects: MarketObjects,
  segments: readonly Segment[],
): AsyncGenerator<SegmentReadResult> {
  const fetch = ({ key }: Segment): Promise<Uint8Array | undefined> => {
    const bytes = getIfPresent(objects, key);
    // Avoid an unhandled rejection: the caller may stop before this prefetch is awaited.
    bytes.catch(() => {});
    return bytes;
  };
  const fetched = segments.slice(0, prefetchedSegmentsMax).map(fetch);
  for (const [i, segment] of segments.entries()) {
    const bytes = await fetched.shift();
    const next = segments[i + prefetchedSegmentsMax];
    if (next !== undefined) fetched.push(fetch(next));
    if (bytes === undefined) {
      const [oldest] = (await listCopies(objects)).copies;
      if (segment.last <= (oldest?.index ?? 0)) throw new ObjectPruned(segment.key);
      yield { segment, damage: `${segment.key} is missing` };
      continue;
    }
    yield await decodeSegment(segment, bytes).then(
      (contents) => ({ segment, contents }),
      ({ message }: Error) => ({ segment, damage: message }),
    );
  }
}
