/** The survey of the archive: finds its histories, and whether each has changes that the local market lacks. */

import { stat } from "node:fs/promises";
import { dirname } from "node:path";
import { CommandFailure } from "../../lib/command-line/command-failure.ts";
import { systemErrorCode } from "../../lib/failure.ts";
import { within } from "../../lib/waiting.ts";
import { originOf } from "../../processes/inspection/market-origin.ts";
import { type ComparisonFinding, compareArchive } from "../../storage/archive/comparison/compare-archive.ts";
import type { LocalData } from "../../storage/archive/comparison/compare-folder.ts";
import { listArchiveEnd } from "../../storage/archive/comparison/compare-log.ts";
import { readStartNote } from "../../storage/archive/comparison/comparison-notes.ts";
import { isUndecided } from "../../storage/archive/comparison/other-changes.ts";
import { lastArchivedIndex, lastArchivedTimeMs } from "../../storage/archive/maintenance/inventory.ts";
import { DirectoryObjects } from "../../storage/archive/objects/directory-objects.ts";
import { openArchiveWithTimeout } from "../../storage/archive/objects/impatient-archive.ts";
import { isUrl } from "../../storage/archive/objects/location.ts";
import { ArchiveFailure, objectsInFolder } from "../../storage/archive/objects/objects.ts";
import { listWholeFolders, splitIntoHistories } from "../../storage/archive/reading/market-summary.ts";
import { areRelated, readArchivedOrigin } from "../../storage/archive/reading/related-histories.ts";
import { openArchiveNotes } from "../../storage/archive/shipping/local-notes.ts";
import { lastArchiveDirectory } from "../../storage/archive/shipping/start-archiver.ts";
import { markOf } from "../../storage/archive/timelines/marks.ts";
import { type Facts, type History, isDisputed } from "../plan/plan.ts";
import type { Survey } from "./survey.ts";

const statTimeoutMs = 1_000;

type ArchiveFacts = Pick<Survey, "findings" | "earlier"> & Pick<Facts, "archive" | "histories">;

export async function examineArchive(
  survey: Survey,
  data: LocalData | undefined,
  isThorough: boolean,
): Promise<ArchiveFacts> {
  const { start, ignored } = survey;
  const { location, name } = start;
  if (location === undefined) return { archive: "none", histories: [], findings: [], earlier: [] };
  // Notes in a directory without a market were left by an interrupted start, so an empty folder stands in for them.
  const notes = data
    ? openArchiveNotes(start.data)
    : objectsInFolder(new DirectoryObjects(start.data), "no-notes.tmp/");
  const common = { notes, name, ignored, data, isThorough };
  const compare = async (place: string): Promise<readonly ComparisonFinding[]> =>
    await compareArchive({ ...common, storage: openArchiveWithTimeout(place), location: place });
  const used = await lastArchiveDirectory(start.data);
  const previous = (await readStartNote(notes))?.location ?? used ?? location;
  const findings =
    used !== location && (await isNewArchiveDirectory(location)) ? [] : await compare(location);
  // A newly configured archive contains no sales yet, so the previous archive is checked one last time.
  const earlier = previous === location ? [] : await compare(previous).catch(ignoreMissingCredentials);
  const { archive, successors } = await examineEnds(survey, findings);
  const histories = [...findings, ...earlier]
    .filter(({ of }) => of !== "archive")
    .map((finding) => toHistory(finding, successors.includes(finding)));
  return { archive, histories, findings, earlier };
}

/** Returns the end of each history by its location, as values of `--ignore-archived`. What cannot be listed is left out. */
export async function listHistoryEnds(archive: string): Promise<ReadonlyMap<string, readonly string[]>> {
  const ends = new Map<string, readonly string[]>();
  for (const folder of await listWholeFolders(openArchiveWithTimeout(archive), archive).catch(() => []))
    for (const { id, location, objects } of await splitIntoHistories(folder, true).catch(() => [])) {
      const end = await listArchiveEnd(objects, 0).catch(() => undefined);
      // The mark still names the history after a fork has changed its id.
      if (end)
        ends.set(
          location,
          [id, ...end.segments.map(markOf)].map((name) => `${name}@${lastArchivedIndex(end)}`),
        );
    }
  return ends;
}

/** Adds what only `recover` needs to know: which histories are related to the local market, and which are undecided. */
export async function relateHistories(
  { start, cluster, facts, findings, earlier, ignored }: Survey,
  listedEnds: ReadonlyMap<string, readonly string[]> | undefined,
): Promise<readonly History[]> {
  const relate = async (history: History): Promise<History> => {
    const finding = [...findings, ...earlier].find(
      ({ location, objects }) => objects && location === history.location,
    );
    if (cluster === undefined || finding?.objects === undefined) return history;
    const origin = await readArchivedOrigin(finding.objects).catch(() => undefined);
    const isRelated = origin?.market === start.name && areRelated(originOf(cluster), origin);
    const ends = listedEnds?.get(history.location);
    const needsChoice =
      ends && !isDisputed(history) && (await isUndecided(openArchiveNotes(start.data), finding, ignored));
    return { ...history, isRelated, ...(needsChoice && { isUndecided: true, ends }) };
  };
  return await Promise.all(facts.histories.map(relate));
}

function toHistory(
  { id, location, of, verdict, end, acceptWhole, isForked }: ComparisonFinding,
  hasRun: boolean,
): History {
  const kind = verdict.kind === "unrelated" ? "missing" : verdict.kind;
  const accept = acceptWhole ?? `${id}@${end}`;
  const isContinued = of === "own" && kind === "clear" && !isForked;
  return { id, location, isOwn: of === "own", isContinued, verdict: hasRun ? "successor-ran" : kind, accept };
}

/**
 * For hosts that restore themselves, finds out whether the archive reaches the log, and which restores of the market
 * have run since it did. An orchestrator revives a replaced market without anybody reading a warning.
 */
async function examineEnds(
  { start, record }: Survey,
  findings: readonly ComparisonFinding[],
): Promise<{ readonly archive: Facts["archive"]; readonly successors: readonly ComparisonFinding[] }> {
  const successors: ComparisonFinding[] = [];
  if (findings.some(({ of, verdict }) => of !== "other" && verdict.kind === "unchecked"))
    return { archive: "unreadable", successors };
  if (record === undefined || !start.autoRestores) return { archive: "read", successors };
  try {
    const own = findings.find(({ of }) => of === "own")?.objects;
    const ownEnd = own && (await listArchiveEnd(own, record.last));
    for (const finding of findings) {
      const { verdict, objects, end = 0 } = finding;
      if (verdict.kind !== "clear" || !verdict.isNewerRestore || !objects || !ownEnd) continue;
      // A full copy alone may be that of an interrupted `recover`.
      const ranUntilMs = lastArchivedTimeMs({ ...(await listArchiveEnd(objects, end)), copies: [] });
      if (ranUntilMs > lastArchivedTimeMs(ownEnd)) successors.push(finding);
    }
    const isShort = (ownEnd ? lastArchivedIndex(ownEnd) : 0) < record.base.index;
    return { archive: isShort ? "short-of-log" : "read", successors };
  } catch (error) {
    if (!(error instanceof ArchiveFailure)) throw error;
    return { archive: "unreadable", successors };
  }
}

/**
 * An error handler for the check of a market's previous archive. If that archive was in S3 and the new one is not, the
 * S3 credentials may be gone from the environment, and the check is skipped.
 */
function ignoreMissingCredentials(error: unknown): readonly ComparisonFinding[] {
  if (error instanceof CommandFailure) return [];
  throw error;
}

/**
 * Whether the archive is a local directory that does not exist yet, but will be created on first use. That requires its
 * parent directory to exist.
 */
async function isNewArchiveDirectory(location: string): Promise<boolean> {
  const stateOf = (path: string) =>
    within(
      statTimeoutMs,
      stat(path).then(() => "exists", systemErrorCode),
    );
  return (
    !isUrl(location) &&
    (await stateOf(location)) === "ENOENT" &&
    (await stateOf(dirname(location))) === "exists"
  );
}
