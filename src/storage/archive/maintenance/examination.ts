/**
 * Finds out whether an archive can be restored. All segments are listed again only if the set of full copies or of
 * damaged objects has changed.
 */
import { hash } from "node:crypto";
import type { ArchiveSurvey } from "../../../protocol/archive.ts";
import { type FullCopy, hasAllParts } from "../objects/full-copy.ts";
import type { MarketObjects } from "../objects/objects.ts";
import { listSegments, type Segment } from "../objects/segment.ts";
import type { MaintenanceFindings } from "./findings.ts";
import { type ArchiveInventory, surveyInventory } from "./inventory.ts";
import { verifyCopies } from "./verification.ts";

/** The result of examining an archive. In its inventory, consecutive segments are merged, and damaged objects are left out. */
export interface ArchiveExamination extends ArchiveInventory {
  readonly damagedCopies: readonly FullCopy[];
  readonly survey: ArchiveSurvey;
}

/**
 * Examines the archive, and updates `findings`. `through` is the index of a log entry that the archive must include to
 * count as restorable.
 */
export async function examineArchive(
  objects: MarketObjects,
  findings: MaintenanceFindings,
  through: number,
  nowMs: number,
): Promise<ArchiveExamination> {
  const { damaged } = findings;
  const { copies: all, unfinished } = await verifyCopies(objects, findings, nowMs);
  // Forget damaged objects that were deleted, or that no full copy needs.
  for (const [key, index] of Object.entries(damaged)) {
    const isKept = key.endsWith("/")
      ? all.some(({ folder }) => folder === key)
      : index > (all[0]?.index ?? 0);
    if (!isKept) delete damaged[key];
  }
  const copies = all.filter(({ folder }) => !(folder in damaged));
  const inventory = { copies, unfinished, segments: await listIntactSegments(objects, findings, copies) };
  const [newestDamage, damagedIndex = 0] = Object.entries(damaged).sort((a, b) => b[1] - a[1])[0] ?? [];
  const byKeys = surveyInventory(inventory, Math.max(through, damagedIndex));
  findings.survey = {
    ...byKeys,
    // A damaged segment matters even if another segment has the same entries, because a restore may choose the damaged
    // one.
    isRestorable: byKeys.isRestorable && damagedIndex <= (copies.findLast(hasAllParts)?.index ?? 0),
    surveyedAtMs: nowMs,
    ...(newestDamage !== undefined && { damaged: newestDamage }),
  };
  return {
    ...inventory,
    survey: findings.survey,
    damagedCopies: all.filter(({ folder }) => folder in damaged),
  };
}

/**
 * Lists the undamaged segments, reusing the cached listing for older ones. Segments after the newest full copy are
 * always listed afresh, because restoring the newest state needs them.
 */
async function listIntactSegments(
  objects: MarketObjects,
  findings: MaintenanceFindings,
  copies: readonly FullCopy[],
): Promise<readonly Segment[]> {
  const { damaged, listed } = findings;
  const undamaged: Pick<MarketObjects, "list"> = {
    async *list(folder, after) {
      for await (const key of objects.list(folder, after)) if (!(key in damaged)) yield key;
    },
  };
  const newest = copies.findLast(hasAllParts);
  const validFor = hash("sha256", JSON.stringify([copies.map(({ folder }) => folder), damaged]));
  if (newest === undefined || listed?.validFor !== validFor) {
    findings.listed = { validFor, segments: await listSegments(undamaged, 0, true) };
    return findings.listed.segments;
  }
  const from = Math.min(newest.index, listed.segments.at(-1)?.last ?? 0);
  const older = listed.segments
    .filter(({ first }) => first <= from)
    .map((each) => (each.last <= from ? each : { ...each, last: from, atMs: newest.atMs }));
  return [...older, ...(await listSegments(undamaged, from, true))];
}
