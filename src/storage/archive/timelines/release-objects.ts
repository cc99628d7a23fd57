/** Lets one history of a forked folder prune without harming another, or losing its own ancestry. */
import { type FullCopy, findCopyDamage, markOfCopy } from "../objects/full-copy.ts";
import type { ForkedFolder, History } from "./histories.ts";
import { markOf, recordFork, writeLink } from "./marks.ts";

/**
 * Returns the folders of the copies and the keys of the segments that `own` may delete, if it needs nothing before its
 * copy `base`. Each other history keeps everything from its newest intact copy that is at least as old as `base`.
 */
export async function releaseObjects(
  folder: ForkedFolder,
  own: History,
  base: FullCopy,
): Promise<ReadonlySet<string>> {
  let segments = own.segments.filter((segment) => segment.last <= base.index && markOf(segment) !== own.tip);
  let copies = own.copies.filter((copy) => copy.index <= base.index && copy.folder !== base.folder);
  for (const other of folder.histories.filter((each) => each !== own)) {
    const kept = other.copies.findLast(({ atMs }) => atMs <= base.atMs);
    const without = (from: number) =>
      [
        segments.filter((segment) => segment.last <= from || !other.marks.has(markOf(segment))),
        copies.filter((copy) => copy.index < from || !other.copies.includes(copy)),
      ] as const;
    const [exclusive, released] = [without(0), without(kept?.index ?? 0)];
    const reliesOnCopy = kept !== undefined && released.flat().length > exclusive.flat().length;
    [segments, copies] = reliesOnCopy && !(await findCopyDamage(folder.objects, kept)) ? released : exclusive;
  }
  if (segments.length > 0) await linkAcross(folder, new Set(segments.map(markOf)));
  return new Set([...segments.map(({ key }) => key), ...copies.map((copy) => copy.folder)]);
}

/** Writes links for those of the `pruned` marks that others follow, that lie at a fork, or that a full copy names. */
async function linkAcross(
  { objects, ancestry, histories }: ForkedFolder,
  pruned: ReadonlySet<string>,
): Promise<void> {
  // Written again, because a bucket's expiry rule may remove the old object.
  if (histories.length > 1) await recordFork(objects);
  const ownerCount = (mark: string): number => histories.filter(({ marks }) => marks.has(mark)).length;
  const needed = new Set(histories.flatMap(({ copies }) => copies.map(markOfCopy)));
  for (const [mark, parents] of ancestry) {
    if (!pruned.has(mark) || parents.size === 0) needed.add(mark);
    for (const parent of parents)
      if (!pruned.has(mark) || ownerCount(mark) !== ownerCount(parent)) needed.add(mark).add(parent);
  }
  const nearestNeeded = new Map<string, readonly string[]>();
  for (const [mark, parents] of ancestry) {
    if (!pruned.has(mark)) continue;
    const ancestors = [...new Set([...parents].flatMap((parent) => nearestNeeded.get(parent) ?? parent))];
    if (!needed.has(mark)) nearestNeeded.set(mark, ancestors);
    else
      for (const ancestor of ancestors.length > 0 ? ancestors : [""])
        await writeLink(objects, mark, ancestor);
  }
}
