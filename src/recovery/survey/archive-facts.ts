/**
 * Compares the archive with the local market. Each *history*, one sequence of changes in the archive, gives a *finding*.
 * A finding is `of` the market's "own" history, an "other" one, or the "archive" as a whole. Its verdict says whether the
 * market lacks changes of that history ("missing"), does not ("clear"), or could not be compared with it ("unchecked").
 * The verdict "unrelated" is for a separate market that only has the same name.
 */

import { CommandFailure } from "../../lib/command-line/command-failure.ts";
import { type ComparisonFinding, compareArchive } from "../../storage/archive/comparison/compare-archive.ts";
import type { LocalData } from "../../storage/archive/comparison/compare-folder.ts";
import { listArchiveEnd } from "../../storage/archive/comparison/compare-log.ts";
import { listUndecidedNotes, readStartNote } from "../../storage/archive/comparison/comparison-notes.ts";
import { lastArchivedIndex, lastArchivedTimeMs } from "../../storage/archive/maintenance/inventory.ts";
import { DirectoryObjects } from "../../storage/archive/objects/directory-objects.ts";
import { openArchiveWithTimeout } from "../../storage/archive/objects/impatient-archive.ts";
import { ArchiveFailure, objectsInFolder } from "../../storage/archive/objects/objects.ts";
import { identifyFiles, openArchiveNotes } from "../../storage/archive/shipping/local-notes.ts";
import type { Facts, History } from "../plan/facts.ts";
import { findLocationChange, isYetToBeCreated } from "./archive-location.ts";
import type { Survey } from "./survey.ts";

type ArchiveFacts = Pick<Survey, "findings" | "earlier" | "movedFrom"> &
  Pick<Facts, "archive" | "histories" | "isUncheckedCopy">;

/** Reads from a folder that does not exist, and so finds no notes. */
const emptyNotes = (data: string) => objectsInFolder(new DirectoryObjects(data), "no-notes.tmp/");

/**
 * `localData` is absent if there is no market yet. With `isThorough`, the archived logs are also searched for forks that no
 * host has recorded. If `--archive` has changed, the result's `earlier` has the findings about the previous archive.
 */
export async function examineArchive(
  survey: Survey,
  localData: LocalData | undefined,
  isThorough: boolean,
): Promise<ArchiveFacts> {
  const { start, ignored } = survey; // `ignored` are the histories that the operator has decided to go on without.
  const { data, location, name } = start;
  if (location === undefined) return { archive: "none", histories: [], findings: [], earlier: [] };
  // *Notes* are small files in the data directory, with what this host has learned about the archive. If there is no
  // market, any notes were left by an interrupted start, and must not count.
  const notes = localData ? openArchiveNotes(data) : emptyNotes(data);
  const areReliable = localData !== undefined && (await listUndecidedNotes(notes)).length === 0;
  const common = {
    notes: areReliable ? notes : emptyNotes(data),
    name,
    ignored,
    data: localData,
    isThorough,
  };
  const compare = async (at: string): Promise<readonly ComparisonFinding[]> =>
    await compareArchive({ ...common, storage: openArchiveWithTimeout(at), location: at });
  const paths = { data, location };
  const marketId = localData?.origin.cluster;
  const lastStart = await readStartNote(notes);
  const { previousArchive, movedFrom } = await findLocationChange(paths, lastStart, marketId);
  const findings = (await isYetToBeCreated(paths)) ? [] : await compare(location);
  // A newly configured archive contains no changes yet, so the previous archive is checked one last time.
  const previousFindings =
    previousArchive === undefined ? [] : await compare(previousArchive).catch(skipOnCommandFailure);
  const { archive, successorsThatRanLater } = await assessArchive(survey, findings);
  const histories = [...findings, ...previousFindings]
    .filter(({ of }) => of !== "archive")
    .map((finding) => toHistory(finding, successorsThatRanLater.includes(finding)));
  // With the market's own id in `--ignore-archived`, the operator says that this copy is the newest.
  const mayBeOutdated =
    survey.facts.disk === "intact" &&
    lastStart?.filesId !== undefined &&
    lastStart.filesId !== (await identifyFiles(data)) &&
    !start.ignored.includes(marketId ?? "");
  const isUncheckedCopy =
    mayBeOutdated &&
    (archive === "unreadable" || (lastStart.location === location && (await lacksOwnLog(findings))));
  return {
    archive,
    histories,
    findings,
    earlier: previousFindings,
    movedFrom,
    ...(isUncheckedCopy && { isUncheckedCopy }),
  };
}

/** Whether the market's folder is empty, as it is under the mount point of a volume that is not mounted. */
async function lacksOwnLog(findings: readonly ComparisonFinding[]): Promise<boolean> {
  const objects = findings.find(({ of }) => of === "own")?.objects;
  return objects !== undefined && (await listArchiveEnd(objects, 0).then(lastArchivedIndex, () => 0)) === 0;
}

/** A *successor* is a market that was restored from the local one. `isForked` says that the local log has left the history. */
function toHistory(finding: ComparisonFinding, isSuccessorThatRanLater: boolean): History {
  const {
    id,
    location,
    of,
    verdict,
    isForked,
    end: lastComparedIndex,
    acceptWhole: valueForWholeHistory,
  } = finding;
  // An unrelated market may have sold too, and the local market lacks those irreversible changes.
  const kind = verdict.kind === "unrelated" ? "missing" : verdict.kind;
  return {
    id,
    location,
    isOwn: of === "own",
    isContinued: of === "own" && kind === "clear" && !isForked,
    verdict: isSuccessorThatRanLater ? "successor-ran" : kind,
    // The value of `--ignore-archived` with which the market goes on without the history, including its future changes if
    // possible.
    accept: valueForWholeHistory ?? `${id}@${lastComparedIndex}`,
  };
}

/**
 * Returns the archive's status, and the successors that ran more recently than the market. Only `--auto-restore` with a log
 * in etcd or PostgreSQL (`logRecord`) looks for those, and for a gap between the archive's end and the log's beginning.
 * Otherwise an orchestrator would revive the replaced market without anybody reading a warning.
 */
async function assessArchive(
  { start, record: logRecord }: Survey,
  findings: readonly ComparisonFinding[],
): Promise<{
  readonly archive: Facts["archive"];
  readonly successorsThatRanLater: readonly ComparisonFinding[];
}> {
  const successorsThatRanLater: ComparisonFinding[] = [];
  if (findings.some(({ of, verdict }) => of !== "other" && verdict.kind === "unchecked"))
    return { archive: "unreadable", successorsThatRanLater };
  if (logRecord === undefined || !start.autoRestores) return { archive: "read", successorsThatRanLater };
  try {
    const ownObjects = findings.find(({ of }) => of === "own")?.objects;
    const ownListing = ownObjects && (await listArchiveEnd(ownObjects, logRecord.last));
    for (const finding of findings) {
      const { verdict, objects, end: lastComparedIndex = 0 } = finding;
      if (verdict.kind !== "clear" || !verdict.isNewerRestore || !objects || !ownListing) continue;
      // Only log segments prove that a successor ran: an interrupted `recover` also leaves a full copy.
      const listing = await listArchiveEnd(objects, lastComparedIndex);
      const ranUntilMs = lastArchivedTimeMs({ ...listing, copies: [] });
      if (ranUntilMs > lastArchivedTimeMs(ownListing)) successorsThatRanLater.push(finding);
    }
    const endsBeforeLog = (ownListing ? lastArchivedIndex(ownListing) : 0) < logRecord.base.index;
    return { archive: endsBeforeLog ? "short-of-log" : "read", successorsThatRanLater };
  } catch (error) {
    if (!(error instanceof ArchiveFailure)) throw error;
    return { archive: "unreadable", successorsThatRanLater };
  }
}

/**
 * Skips the check of a market's previous archive after any `CommandFailure`. If that archive was in S3 and the new one is
 * not, the S3 credentials may be gone from the environment.
 */
function skipOnCommandFailure(error: unknown): readonly ComparisonFinding[] {
  if (error instanceof CommandFailure) return [];
  throw error;
}
