/**
 * Works out which segments of a folder descend from which. The keys decide wherever exactly one segment follows
 * another, so segments are read only where they overlap or follow a gap.
 */
import { batchTime } from "../../../app/schema.ts";
import { getIfPresent, type MarketObjects } from "../objects/objects.ts";
import {
  decodeSegment,
  entryFingerprint,
  listSegments,
  type Segment,
  type SegmentContents,
} from "../objects/segment.ts";
import { indexOfMark, listLinks, markOf, timeOfMark } from "./marks.ts";

const concurrentReads = 16;

/** For each mark, the marks that it directly descends from. Iterates in ascending order of index. */
export type Ancestry = ReadonlyMap<string, ReadonlySet<string>>;

/** Reads a segment. Returns `undefined` if it is damaged or missing. */
async function readIntact(objects: MarketObjects, segment: Segment): Promise<SegmentContents | undefined> {
  const bytes = await getIfPresent(objects, segment.key);
  return bytes && (await decodeSegment(segment, bytes).catch(() => undefined));
}

/** What a segment says about a log index: its entry, if it has it, and the leader's time by then, or 0. */
export async function readAtIndex(objects: MarketObjects, segment: Segment, index: number) {
  const { entries = [], follows } = (await readIntact(objects, segment)) ?? {};
  const timed = entries.findLast((entry) => entry.index <= index && entry.payload.length > 0);
  const atMs = timed ? batchTime(timed.payload) : follows ? timeOfMark(follows) : 0;
  return { entry: entries[index - segment.first], atMs };
}

/** Whether two times can be the same. 0 stands for an unknown time. */
export const timesAgree = (a: number, b: number): boolean => a === b || a === 0 || b === 0;

/** Compares the last entry of `end` with each other intact segment that has an entry at that index. */
async function* compareOverlaps(objects: MarketObjects, segments: readonly Segment[], end: Segment) {
  for (const other of segments.filter(({ first, last }) => first <= end.last && end.last <= last)) {
    if (markOf(other) === markOf(end)) continue;
    const { entry, atMs } = await readAtIndex(objects, other, end.last);
    if (entry === undefined) continue;
    yield { other, isSame: entryFingerprint(entry) === end.fingerprint && timesAgree(atMs, end.atMs) };
  }
}

/** The segments at which a history may end, judging by the keys. `segments` must be in the order of their keys. */
export function possibleEnds(segments: readonly Segment[]): Segment[] {
  const followed = new Set(segments.map(({ first }) => first - 1));
  return segments.filter(
    ({ last }, i) => !followed.has(last) || last === segments[i - 1]?.last || last === segments[i + 1]?.last,
  );
}

/** Whether two segments have different entries at one index. Neither damage nor a gap is evidence of that. */
export async function hasContradiction(
  objects: MarketObjects,
  segments: readonly Segment[],
): Promise<boolean> {
  for (const end of possibleEnds(segments))
    for await (const { isSame } of compareOverlaps(objects, segments, end)) if (!isSame) return true;
  return false;
}

const recentEntries = 256;

/** Like `hasContradiction`, but lists only the segments near the folder's last index, `end`. */
export const hasRecentFork = async (objects: MarketObjects, end: number): Promise<boolean> =>
  hasContradiction(objects, await listSegments(objects, Math.max(0, end - recentEntries)));

/** Finds the mark that a segment follows. `candidates` are the segments that end just before it. */
async function readParent(
  objects: MarketObjects,
  segment: Segment,
  candidates: readonly Segment[],
): Promise<string | undefined> {
  const contents = await readIntact(objects, segment);
  if (contents?.follows !== undefined) return contents.follows || undefined;
  // Versions up to 0.6 did not record the parent. Between several, the term decides.
  const marks = new Set(candidates.map(markOf));
  for (const candidate of marks.size > 1 ? candidates : []) {
    const { entry } = await readAtIndex(objects, candidate, candidate.last);
    if (entry?.term !== contents?.entries[0]?.term) marks.delete(markOf(candidate));
  }
  return marks.size === 1 ? [...marks][0] : undefined;
}

/** The given marks and all their ancestors. */
export function withAncestors(ancestry: Ancestry, marks: Iterable<string>): ReadonlySet<string> {
  const found = new Set(marks);
  for (const mark of found) for (const parent of ancestry.get(mark) ?? []) found.add(parent);
  return found;
}

/** Reads the ancestry of a folder's segments. `tips` has the last mark of each history. */
export async function readAncestry(
  objects: MarketObjects,
  segments: readonly Segment[],
): Promise<{ readonly ancestry: Ancestry; readonly tips: readonly string[] }> {
  const parents = new Map<string, Set<string>>();
  const add = (mark: string, parent?: string): void => {
    const known = parents.getOrInsert(mark, new Set());
    if (parent === undefined) return;
    known.add(parent);
    add(parent);
  };
  const links = await listLinks(objects);
  for (const { mark, ancestor } of links) add(mark, ancestor);
  const linkedIndexes = new Set([...parents.keys()].map(indexOfMark));
  const byLast = Map.groupBy(segments, ({ last }) => last);
  const byFirst = Map.groupBy(segments, ({ first }) => first);
  const addSegment = async (segment: Segment): Promise<void> => {
    const { first, last } = segment;
    const before = byLast.get(first - 1) ?? [];
    const isLinked = linkedIndexes.has(first - 1) || linkedIndexes.has(last);
    const only = before.length === 1 && byFirst.get(first)?.length === 1 && !isLinked && before[0];
    add(markOf(segment), only ? markOf(only) : await readParent(objects, segment, before));
  };
  for (let i = 0; i < segments.length; i += concurrentReads)
    await Promise.all(segments.slice(i, i + concurrentReads).map(addSegment));

  const tips = new Map(segments.map((segment) => [markOf(segment), segment]));
  for (const mark of withAncestors(parents, tips.keys()))
    for (const parent of parents.get(mark) ?? []) tips.delete(parent);
  for (const [mark, tip] of tips) {
    const continueWith = (next: Segment): void => {
      add(markOf(next), mark);
      tips.delete(mark);
    };
    // Two replicas of one market may have written the same entries.
    for await (const { other, isSame } of compareOverlaps(objects, segments, tip))
      if (isSame && !parents.get(mark)?.has(markOf(other))) continueWith(other);
    // A gap without a link is closed only if no other history exists at or before it.
    const later = segments.filter(({ last }) => last > tip.last);
    const isAlone =
      tips.keys().next().value === mark &&
      byLast.get(tip.last)?.every((each) => markOf(each) === mark) &&
      later.every(({ first }) => first > tip.last) &&
      links.every(({ ancestor }) => ancestor !== undefined && indexOfMark(ancestor) > tip.last);
    if (isAlone && later[0] !== undefined) continueWith(later[0]);
  }
  const ancestry = new Map([...parents].sort(([a], [b]) => indexOfMark(a) - indexOfMark(b)));
  return { ancestry, tips: [...tips.keys()] };
}
