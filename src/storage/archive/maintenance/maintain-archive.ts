/** Keeps an archive restorable and bounded: verifies it, takes a full copy when one is due, and deletes what is too old. */

import { dayMs } from "../../../lib/iso-time.ts";
import {
  type ArchiveSurvey,
  fullCopyEveryMs,
  isFullCopyDue,
  maintenanceEveryMs,
} from "../../../protocol/archive.ts";
import type { BackupOutput } from "../../backup/backup-writer.ts";
import type { BackupContents, MarketOrigin } from "../../backup/metadata.ts";
import { writeCurrentMetadata } from "../objects/current-metadata.ts";
import {
  deleteCopy,
  FullCopyWriter,
  findCopyDamage,
  hasAllParts,
  isBeingWritten,
  listCopies,
} from "../objects/full-copy.ts";
import { ArchiveFailure, type MarketObjects } from "../objects/objects.ts";
import { keyBeforeSegment, segmentsFolder } from "../objects/segment.ts";
import { clearCopyRequest, isCopyRequested, readCopyRequest } from "../shipping/copy-request.ts";
import type { MaintenanceRun } from "../shipping/maintenance-schedule.ts";
import { markOf, recordFork } from "../timelines/marks.ts";
import { listTimelines, type Timeline, timelineWithMark } from "../timelines/timelines.ts";
import { reportAbandonedTimelines } from "./abandoned-timelines.ts";
import { type ArchiveExamination, examineArchive } from "./examination.ts";
import { type MaintenanceFindings, readFindings, resetFindings, writeFindings } from "./findings.ts";
import { checkFolderMarker } from "./folder-marker.ts";
import { verifySegments } from "./verify-objects.ts";

/**
 * The maximum length of `surveyors`, the stored list of replicas that have examined the archive. No market has this
 * many replicas.
 */
const rememberedExaminingReplicasMax = 32;
/** An unfinished copy is deleted when nothing was written to it for this long. */
const abandonedCopyAgeMs = 60 * 60_000;

export interface MaintenanceOptions extends MaintenanceRun {
  readonly objects: MarketObjects;
  /** The path or URL of `objects`. */
  readonly folder: string;
  /** This host's local notes about the archive (see storage/archive/shipping/local-notes.ts). */
  readonly notes: MarketObjects;
  readonly keepDays: number;
  readonly origin: MarketOrigin;
  /** The current time, in Unix milliseconds. */
  now(): number;
  takeBackup(output: BackupOutput): Promise<Pick<BackupContents, "index">>;
}

/** Maintains the history that has `lastSegment`. While several have it, this does nothing, and reports nothing. */
export async function maintainArchive(maintenance: MaintenanceOptions): Promise<void> {
  const { objects, lastSegment } = maintenance;
  const timelines = await listTimelines(objects);
  if (timelines.length === 0) return await maintainHistory(maintenance, undefined);
  const timeline = timelineWithMark(timelines, lastSegment && markOf(lastSegment));
  if (timeline === undefined) return;
  await maintainHistory({ ...maintenance, objects: timeline.objects }, timeline);
  const others = timelines.filter((each) => each !== timeline);
  await reportAbandonedTimelines(others, maintenance, maintenance.now());
}

async function maintainHistory(
  maintenance: MaintenanceOptions,
  timeline: Timeline | undefined,
): Promise<void> {
  const { objects, folder, notes, keepDays, through, lastSegment, surveyor, now, report } = maintenance;
  const stored = await readFindings(objects);
  const isTrusted = stored.surveyors.includes(surveyor) && !(await isCopyRequested(notes));
  const findings = isTrusted ? { ...stored } : resetFindings(stored);
  const shared = reusableExaminationResult(findings, maintenance);
  if (shared !== undefined) {
    await checkFolderMarker(objects, notes, folder, lastSegment?.key);
    return report(shared);
  }
  findings.surveyors = [...stored.surveyors.filter((each) => each !== surveyor), surveyor].slice(
    -rememberedExaminingReplicasMax,
  );
  let examined = await verifyAndExamine(maintenance, findings, stored);
  // Report an unrestorable archive at once, because the writes below may fail.
  if (!examined.survey.isRestorable) report(examined.survey);
  try {
    // Prune first, because the storage may be too full for a new copy.
    if (await pruneArchive(objects, timeline, examined, keepDays, now()))
      examined = await examineArchive(objects, findings, through, now());
  } finally {
    // If a full copy of the market is due, archive it even when pruning has failed.
    await writeMetadataAndDueCopy(maintenance, findings, examined.survey);
  }
}

/**
 * Verifies the next part of the archive, and examines what the archive contains. If that fails, the verification's
 * progress is not saved, because some objects may have been skipped.
 */
async function verifyAndExamine(
  { objects, through, now }: MaintenanceOptions,
  findings: MaintenanceFindings,
  stored: MaintenanceFindings,
): Promise<ArchiveExamination> {
  try {
    await verifySegments(objects, findings, through, now());
    const examined = await examineArchive(objects, findings, through, now());
    findings.unreadableSinceMs = undefined;
    return examined;
  } catch (error) {
    const { unreadableSinceMs } = findings;
    if (unreadableSinceMs !== stored.unreadableSinceMs)
      await writeFindings(objects, { ...stored, unreadableSinceMs });
    throw error;
  }
}

/**
 * Returns the result of another replica's recent examination of the archive, or `undefined` if this replica must
 * examine the archive itself. To avoid duplicate work, only the replica that examined the archive last keeps examining
 * it. The others reuse its result, unless the result is outdated or shows a problem.
 */
function reusableExaminationResult(
  { surveyors, survey }: MaintenanceFindings,
  { surveyor, keepDays, now }: MaintenanceOptions,
): ArchiveSurvey | undefined {
  const isRecent = Math.abs(now() - (survey?.surveyedAtMs ?? 0)) < 1.5 * maintenanceEveryMs(keepDays);
  if (survey === undefined || !isRecent || surveyors.at(-1) === surveyor) return undefined;
  return isFullCopyDue(survey, keepDays, now()) ? undefined : survey;
}

/** Takes a full copy of the history that has `mark`. Deletes its parts if that fails. */
export async function writeFullCopy(
  objects: MarketObjects,
  takeBackup: MaintenanceOptions["takeBackup"],
  mark?: string,
): Promise<void> {
  const output = new FullCopyWriter(objects);
  try {
    await output.finish((await takeBackup(output)).index, mark);
  } catch (error) {
    await output.discard();
    throw error;
  }
}

async function writeMetadataAndDueCopy(
  {
    objects,
    folder,
    notes,
    keepDays,
    origin,
    through,
    lastSegment,
    now,
    takeBackup,
    report,
  }: MaintenanceOptions,
  findings: MaintenanceFindings,
  survey: ArchiveSurvey,
): Promise<void> {
  await checkFolderMarker(objects, notes, folder, lastSegment?.key);
  await writeCurrentMetadata(objects, origin);
  await writeFindings(objects, findings);
  report(survey);
  const request = await readCopyRequest(notes);
  if (request === undefined && !isFullCopyDue(survey, keepDays, now())) return;
  if ((await listCopies(objects)).unfinished.some((copy) => isBeingWritten(copy, now()))) return;
  report({ ...survey, isCopying: true });
  await writeFullCopy(objects, takeBackup, lastSegment && markOf(lastSegment));
  report((await examineArchive(objects, findings, through, now())).survey);
  if (request !== undefined) await clearCopyRequest(notes, request);
  // Ignore a failure: the storage provider may refuse a second write to the same object so soon. Losing these results
  // only means that the next maintenance run has more to read.
  await writeFindings(objects, findings).catch(() => {});
}

/**
 * Deletes the full copies and segments that the retention period does not need: everything before the newest full copy
 * that is older than the period. Returns whether any full copy was deleted.
 */
async function pruneArchive(
  objects: MarketObjects,
  timeline: Timeline | undefined,
  { copies, damagedCopies, unfinished, segments }: ArchiveExamination,
  keepDays: number,
  nowMs: number,
): Promise<boolean> {
  for (const copy of unfinished) if (nowMs - copy.atMs > abandonedCopyAgeMs) await deleteCopy(objects, copy);
  // A full copy is deleted only if it is too old by both this host's clock and the leader's, because either clock may
  // be wrong.
  const oldestMs = Math.min(nowMs, segments.at(-1)?.atMs ?? 0) - keepDays * dayMs;
  // If the leader runs on this host, both timestamps come from one clock, which may be wrong. As a safeguard, always
  // keep as many full copies as the retention period normally produces.
  const kept = Math.ceil((keepDays * dayMs) / fullCopyEveryMs(keepDays));
  const base = copies
    .filter(hasAllParts)
    .slice(0, -kept)
    .findLast((copy) => copy.atMs <= oldestMs);
  if (base === undefined) return false;
  const released = await timeline?.release(base);
  const isReleased = (key: string): boolean => released?.has(key) ?? true;
  const older = [
    ...damagedCopies.filter(({ index }) => index <= base.index),
    ...copies.slice(0, copies.indexOf(base)),
  ].filter(({ folder }) => isReleased(folder));
  // Never delete the newest log segment. The log shippers use it to find where to continue.
  const end = keyBeforeSegment(Math.min(base.index + 1, segments.at(-1)?.last ?? 0));
  const expired: string[] = [];
  for await (const key of objects.list(segmentsFolder)) {
    if (key >= end) break;
    if (isReleased(key)) expired.push(key);
  }
  if (older.length + expired.length === 0) return false;
  // The search follows the listing, so it covers everything that is about to be deleted.
  if (timeline === undefined && (await listTimelines(objects, true)).length > 0) {
    await recordFork(objects);
    throw new ArchiveFailure("a second history of this market was found in it; maintenance starts again");
  }
  if (older.length > 0 && (await findCopyDamage(objects, base)) !== undefined) {
    // Delete this damaged full copy. An older copy and the archived log can still restore the period that it covers.
    await deleteCopy(objects, base);
    return true;
  }
  for (const copy of older) await deleteCopy(objects, copy);
  for (const key of expired) await objects.delete(key);
  return older.length > 0;
}
