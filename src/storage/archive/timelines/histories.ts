/** Sorts the segments and full copies of a forked folder into histories. */
import { hash } from "node:crypto";
import { BackupDamaged } from "../../backup/chunks.ts";
import { checkBackup } from "../../backup/restore.ts";
import { type FullCopy, listCopies, markOfCopy, openCopyAsFile } from "../objects/full-copy.ts";
import type { MarketObjects } from "../objects/objects.ts";
import type { Segment } from "../objects/segment.ts";
import { type Ancestry, readAncestry, readAtIndex, timesAgree, withAncestors } from "./ancestry.ts";
import { markOf } from "./marks.ts";

/** One history, including what it shares with others. Segments and copies are in ascending order of index. */
export interface History {
  readonly tip: string;
  readonly marks: ReadonlySet<string>;
  readonly segments: readonly Segment[];
  readonly copies: FullCopy[];
}

export interface ForkedFolder {
  readonly objects: MarketObjects;
  readonly ancestry: Ancestry;
  readonly histories: readonly History[];
}

export async function readForkedFolder(
  objects: MarketObjects,
  all: readonly Segment[],
): Promise<ForkedFolder> {
  const { ancestry, tips } = await readAncestry(objects, all);
  const histories = tips.map((tip): History => {
    const marks = withAncestors(ancestry, [tip]);
    return { tip, marks, segments: all.filter((segment) => marks.has(markOf(segment))), copies: [] };
  });
  const loneCopies: History[] = [];
  for (const copy of (await listCopies(objects)).copies) {
    const owners = await findOwners(objects, copy, histories);
    for (const { copies } of owners) copies.push(copy);
    // A market may have ended between taking a copy and archiving its log up to there.
    const tip = markOf({ fingerprint: hash("sha256", copy.folder), atMs: copy.atMs, last: copy.index });
    if (owners.length === 0) loneCopies.push({ tip, marks: new Set([tip]), segments: [], copies: [copy] });
  }
  return { objects, ancestry, histories: [...histories, ...loneCopies] };
}

/** Finds the histories that a full copy belongs to. The copy is read only if the keys cannot tell. */
async function findOwners(
  objects: MarketObjects,
  copy: FullCopy,
  histories: readonly History[],
): Promise<readonly History[]> {
  const marked = histories.filter(({ marks }) => marks.has(markOfCopy(copy) ?? ""));
  if (marked.length === 1 && histories.length > 1) return marked;
  const bySegment = Map.groupBy(marked.length > 0 ? marked : histories, ({ segments }) =>
    segments.find(({ first, last }) => first - 1 <= copy.index && copy.index <= last),
  );
  const candidates = [...bySegment.values()].flat();
  if (candidates.length > 1 && bySegment.size === 1 && !bySegment.has(undefined)) return candidates;
  const backup = await checkBackup(openCopyAsFile(objects, copy)).catch((error: unknown) => {
    if (!(error instanceof BackupDamaged)) throw error;
  });
  if (backup === undefined) return candidates;
  const owners: History[] = [];
  for (const [segment, group] of bySegment) {
    if (segment === undefined) continue;
    const { entry = backup.contents, atMs } = await readAtIndex(objects, segment, copy.index);
    if (entry.term === backup.contents.term && timesAgree(atMs, backup.state.counters.time))
      owners.push(...group);
  }
  // The history that took the copy may not have archived that entry yet.
  const unreached = marked.filter((history) => bySegment.get(undefined)?.includes(history));
  return owners.length === 0 && unreached.length === 1 ? unreached : owners;
}
