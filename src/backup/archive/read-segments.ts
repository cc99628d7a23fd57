/** Reads many segments in order. A day may have 86,400, so several are fetched ahead. */
import type { MarketObjects } from "../../archive/objects.ts";
import { decodeSegment, type Segment, type SegmentContents } from "../../archive/segment.ts";

const fetchedAhead = 16;

/** Instead of `contents` there is `damage` if the bytes are wrong. */
export type ReadSegment = { readonly segment: Segment } & (
  | { readonly contents: SegmentContents }
  | { readonly damage: string }
);

/** Throws `ArchiveFailure` if the storage fails. */
export async function* readSegments(
  objects: MarketObjects,
  segments: readonly Segment[],
): AsyncGenerator<ReadSegment> {
  const fetch = ({ key }: Segment): Promise<Uint8Array> => {
    const bytes = objects.get(key);
    // A failure is handled where it is awaited, and not at all if the reader stops before.
    bytes.catch(() => {});
    return bytes;
  };
  const fetched = segments.slice(0, fetchedAhead).map(fetch);
  for (const [i, segment] of segments.entries()) {
    const bytes = (await fetched.shift()) as Uint8Array;
    const next = segments[i + fetchedAhead];
    if (next !== undefined) fetched.push(fetch(next));
    yield await decodeSegment(segment, bytes).then(
      (contents) => ({ segment, contents }),
      ({ message }: Error) => ({ segment, damage: message }),
    );
  }
}
