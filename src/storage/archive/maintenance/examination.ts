/**
 * Finds out whether an archive can be restored. To save requests, the listing of old log segments is cached until the
 * set of full copies or of damaged objects changes.
 */
import { hash } from "node:crypto";
import type { ArchiveSurvey } from "../../../protocol/archive.ts";
import { type FullCopy, hasAllParts } from "../objects/full-copy.ts";
import type { MarketObjects } from "../objects/objects.ts";
import { listSegments, type Segment } from "../objects/segment.ts";
import type { MaintenanceFindings } from "./findings.ts";
import { type ArchiveInventory, summarizeRestorability } from "./inventory.ts";
import { verifyCopies } from "./verify-objects.ts";

/**
 * The result of examining an archive: a list of its undamaged contents (with consecutive log segments merged), its
 * damaged copies, and a survey of what can be restored.
 */
export interface ArchiveExamination extends ArchiveInventory {
  readonly damagedCopies: readonly FullCopy[];
  readonly survey: ArchiveSurvey;
}

/**
 * Checks the archive for damage and gaps, and updates `findings`. The archive counts as restorable only if it reaches
 * the log index `through`.
 */
export async function examineArchive(
  objects: MarketObjects,
  findings: MaintenanceFindings,
  through: number,
  nowMs: number,
): Promise<ArchiveExamination> {
  const { damaged } = findings;
  const { copies: all, unfinished } = await verifyCopies(objects, findings, nowMs);
  // Stop tracking a damaged object if it was deleted, or if it is a log segment that precedes the oldest full copy of
  // the market's state.
  for (const [key, index] of Object.entries(damaged)) {
    const isKept = key.endsWith("/")
      ? all.some(({ folder }) => folder === key)
      : index > (all[0]?.index ?? 0);
    if (!isKept) delete damaged[key];
  }
  const copies = all.filter(({ folder }) => !(folder in damaged));
  const inventory = { copies, unfinished, segments: await listIntactSegments(objects, findings, copies) };
  const [newestDamage, damagedIndex = 0] = Object.entries(damaged).sort((a, b) => b[1] - a[1])[0] ?? [];
  const byKeys = summarizeRestorability(inventory, Math.max(through, damagedIndex));
  findings.survey = {
    ...byKeys,
    // A damaged log segment after the newest full copy makes the archive unrestorable. That holds even if another
    // segment has the same entries, because a restore may choose the damaged one.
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
 * Lists the archive's undamaged log segments. Those after the newest full copy of the state are always listed afresh,
 * because a restore of the newest state needs them. For older ones, a cached listing is reused.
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
