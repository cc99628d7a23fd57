/** Reads a bounded part of an archive in each maintenance run, and records in the findings what is damaged. */

import { dayMs } from "../../../lib/iso-time.ts";
import { type FullCopy, findCopyDamage, hasAllParts, listCopies } from "../objects/full-copy.ts";
import { getIfPresent, type MarketObjects } from "../objects/objects.ts";
import { readWithRetries } from "../objects/read-with-retries.ts";
import { isSegmentIntact, type Segment, segmentsFrom } from "../objects/segment.ts";
import type { MaintenanceFindings } from "./findings.ts";

const mebibyte = 1024 * 1024;
/** Limits how much data verification may read per `periodMs`. A busy market writes about 750 segments in that time. */
const readBudget = {
  periodMs: 15 * 60_000,
  segments: 1_500,
  segmentBytes: 256 * mebibyte,
  copyBytes: 8 * mebibyte,
} as const;
/**
 * The minimum interval between complete verifications, if the archive is too large to verify within one `readBudget`
 * period.
 */
const largeArchiveSweepEveryMs = dayMs;
const concurrentReads = 8;
/** An object that has been unreadable for this long counts as damaged, which causes a new full copy to be taken. */
const unreadableMaxMs = 10 * 60_000;

/**
 * Rethrows a failure to read an object, until such failures have lasted for `unreadableMaxMs`. Only then does the
 * object count as damaged: corrupt bytes prove damage, but a failed request does not.
 */
function rethrowUnlessPersistent(
  findings: MaintenanceFindings,
  key: string,
  nowMs: number,
  failure: unknown,
): void {
  if (key in findings.damaged) return;
  findings.unreadableSinceMs ??= nowMs;
  if (Math.abs(nowMs - findings.unreadableSinceMs) < unreadableMaxMs) throw failure;
}

/**
 * Verifies the segments that are new since the last run, newest first, and then older segments with the rest of the
 * read budget.
 */
export async function verifySegments(
  objects: MarketObjects,
  findings: MaintenanceFindings,
  approximateLastIndex: number,
  nowMs: number,
): Promise<void> {
  const budgetLeft = { segments: readBudget.segments as number, bytes: readBudget.segmentBytes };
  const isIntact = async (segment: Segment): Promise<boolean> => {
    const bytes = await getIfPresent(objects, segment.key);
    budgetLeft.bytes -= bytes?.length ?? 0;
    // A missing segment is not counted as damage here. The next listing of the archive shows whether it was pruned on
    // purpose, or leaves a gap.
    return bytes === undefined || (await isSegmentIntact(segment, bytes));
  };
  const verify = async (segment: Segment): Promise<void> => {
    budgetLeft.segments--;
    const onFailure = (error: unknown): void => rethrowUnlessPersistent(findings, segment.key, nowMs, error);
    if (await readWithRetries(objects, () => isIntact(segment), onFailure))
      delete findings.damaged[segment.key];
    else findings.damaged[segment.key] = segment.last;
    findings.verifiedThrough = Math.max(findings.verifiedThrough, segment.last);
  };
  /**
   * Verifies segments in this range of log indexes, newest first, until the budget is spent. Returns the index below
   * which segments are still unread, or 0 if all were read.
   */
  const verifyBetween = async (from: number, below: number): Promise<number> => {
    const unread = await newestSegments(
      objects,
      { from, below, approximateLastIndex },
      budgetLeft.segments + 1,
    );
    while (unread.length > 0 && budgetLeft.segments > 0 && budgetLeft.bytes > 0)
      await Promise.all(unread.splice(0, Math.min(concurrentReads, budgetLeft.segments)).map(verify));
    return (unread[0]?.last ?? -1) + 1;
  };

  const { verifiedThrough, sweep } = findings;
  const unreadBelow = await verifyBetween(verifiedThrough + 1, Number.POSITIVE_INFINITY);
  const hasPassed = (sinceMs: number, ms: number): boolean => Math.abs(nowMs - sinceMs) >= ms;
  const newSweep = { begunMs: nowMs, continuedMs: nowMs };
  const isFirstRun = verifiedThrough === 0;
  const isSweepUnfinished = sweep.below > 0;
  const tookOneRun = sweep.continuedMs === sweep.begunMs;
  if (isFirstRun || unreadBelow > 0) findings.sweep = { ...newSweep, below: unreadBelow };
  else if (isSweepUnfinished) {
    if (hasPassed(sweep.continuedMs, readBudget.periodMs))
      findings.sweep = { ...sweep, continuedMs: nowMs, below: await verifyBetween(1, sweep.below) };
  } else if (hasPassed(sweep.begunMs, tookOneRun ? readBudget.periodMs : largeArchiveSweepEveryMs))
    findings.sweep = { ...newSweep, below: await verifyBetween(1, verifiedThrough + 1) };
}

/**
 * Lists up to `count` segments whose last index is at least `from` and less than `below`, newest first. The storage
 * lists only in ascending order, so this lists ever wider index ranges, going backwards.
 */
async function newestSegments(
  objects: MarketObjects,
  { from, below, approximateLastIndex }: Readonly<Record<"from" | "below" | "approximateLastIndex", number>>,
  count: number,
): Promise<Segment[]> {
  let found: Segment[] = [];
  for (let top = below, width = readBudget.segments; top > from && found.length < count; width *= 4) {
    const bottom = Math.max(from, Math.min(top, approximateLastIndex) - width);
    const window: Segment[] = [];
    for await (const segment of segmentsFrom(objects, bottom)) {
      if (segment.last >= top) break;
      window.push(segment);
    }
    found = found.concat(window.reverse());
    top = bottom;
  }
  return found.slice(0, count);
}

/**
 * Verifies the archive's full copies of the market's state, newest first, until one is intact. An intact copy is
 * verified again as often as the read budget allows. A damaged copy is checked again after a restart, because the cause
 * may have been fixed.
 */
export async function verifyCopies(
  objects: MarketObjects,
  findings: MaintenanceFindings,
  nowMs: number,
): ReturnType<typeof listCopies> {
  const listed = await listCopies(objects);
  const { damaged, verifiedCopy } = findings;
  const copies = listed.copies.filter(hasAllParts).reverse();
  const isIntact = (copy: FullCopy): Promise<boolean | undefined> =>
    readWithRetries(
      objects,
      async () => (await findCopyDamage(objects, copy)) === undefined,
      (error) => rethrowUnlessPersistent(findings, copy.folder, nowMs, error),
    );
  const isStartingOver = findings.survey === undefined;
  if (isStartingOver)
    for (const copy of copies)
      if (copy.folder in damaged && (await isIntact(copy))) delete damaged[copy.folder];
  for (const copy of copies) {
    const { folder, bytes, index } = copy;
    if (folder in damaged) continue;
    const pauseMs = Math.ceil(bytes / readBudget.copyBytes) * readBudget.periodMs;
    if (verifiedCopy?.folder === folder && Math.abs(nowMs - verifiedCopy.atMs) < pauseMs) break;
    if (await isIntact(copy)) {
      findings.verifiedCopy = { folder, atMs: nowMs };
      break;
    }
    damaged[folder] = index;
  }
  return listed;
}
