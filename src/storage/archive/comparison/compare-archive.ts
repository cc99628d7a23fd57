/**
 * Compares each history in the archive with this host's data, except as far as the operator has given it up. It first
 * examines the market's own folder, where copies of the data fork, and then the folders of restores and other markets.
 * `up` runs this before every start, and the archive's maintenance repeats it. record-findings.ts stores the results.
 */
import { present } from "../../../lib/assert.ts";
import { restoredAtMs } from "../../backup/restored-state.ts";
import { type ArchiveInventory, lastArchivedIndex, listArchiveInventory } from "../maintenance/inventory.ts";
import {
  ArchiveFailure,
  type MarketObjects,
  type ObjectStorage,
  objectsInFolder,
} from "../objects/objects.ts";
import { readCurrentMetadata } from "../reading/find-market.ts";
import { listWholeFolders, type MarketFolder, splitIntoHistories } from "../reading/market-summary.ts";
import { maxPerKey } from "../reading/position-ranges.ts";
import { formatAccepted, readAcceptedLosses } from "../shipping/accepted.ts";
import { readForkNote } from "../shipping/fork-note.ts";
import { hasRecentFork } from "../timelines/ancestry.ts";
import { indexOfMark, markOf } from "../timelines/marks.ts";
import {
  compareForNewMarket,
  compareOtherFolder,
  compareOwnFolder,
  compareReplicaLogs,
  type FolderVerdict,
  isSeparateShop,
  type LocalData,
  nothingMissingVerdict,
  uncheckedVerdict,
} from "./compare-folder.ts";
import { listArchiveEnd } from "./compare-log.ts";
import { type ComparedLocation, legacyMarketRecreationTimeMs, readFolderNote } from "./comparison-notes.ts";
import { lastIgnoredIndex, lastIgnoredIndexOfHistory } from "./ignored.ts";
import { closestToLogs, lastCommonIndex } from "./shared-history.ts";

export interface ComparisonContext {
  readonly storage: ObjectStorage;
  readonly location: string;
  readonly notes: MarketObjects;
  /** The values of the flag `--ignore-archived`: the archived markets whose changes the operator has given up. */
  readonly ignored: readonly string[];
  /** The market's name. */
  readonly name: string;
  /** This host's data, or `undefined` if the market is about to be created. */
  readonly data: LocalData | undefined;
  /** Whether to search every folder's whole log for forks that no shipper has recorded. */
  readonly isThorough?: boolean;
}

export interface ComparisonFinding extends ComparedLocation {
  /**
   * What was compared with the local data: the archive as a whole (its list of folders), the market's own history, or
   * another history, of this market or another.
   */
  readonly of: "archive" | "own" | "other";
  readonly verdict: FolderVerdict;
  /**
   * The log index up to which the archive folder was compared. Absent if the comparison found nothing new to record.
   */
  readonly end?: number;
  /**
   * The operator has given up the changes in this archive folder up to this log index. Absent if the host has
   * already recorded that decision.
   */
  readonly accepted?: number;
  /**
   * Whether the history in the local data has forked from the history in the market's own archive folder. Absent if
   * that was not examined.
   */
  readonly isForked?: boolean;
  /** The history that was compared. Absent for the archive as a whole. */
  readonly objects?: MarketObjects;
  /** The value for `ignored` that gives up this history, with whatever it changes later. */
  readonly acceptWhole?: string | undefined;
}

type ComparisonOutcome = Omit<ComparisonFinding, keyof ComparedLocation | "of">;

/** The archived history that the local log belongs to or, if it `isForked`, agrees with up to the highest index. */
type OwnHistory = MarketFolder & Pick<ComparisonFinding, "isForked">;

const isLacked = ({ verdict }: ComparisonOutcome): boolean =>
  verdict.kind === "missing" || verdict.kind === "unrelated";

const uncheckedOutcome = (error: unknown): ComparisonOutcome => ({ verdict: uncheckedVerdict(error) });

/** Returns an error handler that turns a failure of the archive into a result, and rethrows other errors. */
const onArchiveFailure =
  <Result>(result: (error: ArchiveFailure) => Result) =>
  (error: unknown): Result => {
    if (error instanceof ArchiveFailure) return result(error);
    throw error;
  };

export const ownArchiveFolder = (
  { storage, location }: Pick<ComparisonContext, "storage" | "location">,
  id: string,
): MarketFolder => ({
  id,
  location: `${location.replace(/\/+$/, "")}/${id}`,
  objects: objectsInFolder(storage, `${id}/`),
});

/** Compares the local data with the archive. Rejects only if the local data cannot be read. */
export async function compareArchive(comparison: ComparisonContext): Promise<readonly ComparisonFinding[]> {
  const { data } = comparison;
  if (data === undefined) return await examineOtherFolders(comparison, undefined);
  const whole = ownArchiveFolder(comparison, data.origin.cluster);
  const findings = await examineOwnFolder(comparison, whole, data).catch(
    onArchiveFailure((error) => [toFinding(whole, "own", uncheckedOutcome(error))]),
  );
  const own = { ...whole, ...findings[0], location: whole.location };
  const others = await examineOtherFolders(comparison, own);
  // If the whole archive is unreachable, report that once, and omit the same finding for the market's own folder.
  const isUnreachable = [findings, others].every(([first]) => first?.verdict.kind === "unchecked");
  return isUnreachable ? others : [...findings, ...others];
}

function toFinding(folder: MarketFolder, of: "own" | "other", outcome: ComparisonOutcome): ComparisonFinding {
  return { ...folder, of, ...(of === "other" && { acceptWhole: folder.id }), ...outcome };
}

/** The histories that the operator has given up earlier, each as `ID@INDEX`. */
async function readAccepted(
  { notes, data }: ComparisonContext,
  own: OwnHistory | undefined,
): Promise<readonly string[]> {
  // What the closest history gave up after it forked from this log is not given up here.
  const archived = own && !own.isForked ? await readAcceptedLosses(own.objects).catch(() => ({})) : {};
  const byRestores = (data?.origin.restorations ?? []).map(({ accepted = {} }) => accepted);
  return formatAccepted(maxPerKey([await readAcceptedLosses(notes), archived, ...byRestores]));
}

/** Examines each history in the market's folder. The one that the local log belongs to is reported first. */
async function examineOwnFolder(
  comparison: ComparisonContext,
  whole: MarketFolder,
  data: LocalData,
): Promise<readonly ComparisonFinding[]> {
  const { notes, location, ignored, isThorough } = comparison;
  const histories = await splitIntoHistories(whole, isThorough);
  const [own, another] =
    histories.length > 1 && data.replicas.length > 0
      ? [(await closestToLogs(histories, data.replicas)).history]
      : histories.filter(({ timeline }) => histories.length === 1 || timeline?.marks.has(data.mark ?? ""));
  // A running market that has archived nothing since the fork is compared at its next maintenance.
  if (own === undefined || another !== undefined) return [];
  const forkedAt = await readForkNote(notes, location);
  const informed = { ...comparison, ignored: forkedAt ? [...ignored, `${whole.id}@${forkedAt}`] : ignored };
  // Read the archive before the log. Other hosts may append to both meanwhile, so in the opposite order the archive
  // could wrongly appear to be ahead.
  const listed = data.replicas.length > 0 && (await listArchiveEnd(own.objects, data.recentIndex));
  const outcome: ComparisonOutcome = listed
    ? await examineOwnHistory(informed, own, listed, data, histories)
    : { verdict: nothingMissingVerdict };
  // Shippers that crash soon after a fork have not recorded it. The log then lacks the folder's end, or there are two ends.
  const isSuspect =
    listed &&
    own.timeline === undefined &&
    !isThorough &&
    (outcome.isForked || (await hasRecentFork(own.objects, lastArchivedIndex(listed))));
  if (isSuspect && (await splitIntoHistories(whole, true).catch(onArchiveFailure(() => []))).length > 1)
    return await examineOwnFolder({ ...comparison, isThorough: true }, whole, data);
  const findings = [toFinding(own, "own", outcome)];
  const siblings = histories.filter((each) => each !== own);
  if (siblings.length === 0) return findings;
  const accepted = await readAccepted(comparison, { ...own, ...outcome });
  const agreed = { ...informed, ignored: [...informed.ignored, ...accepted] };
  const candidates = outcome.isForked ? histories : siblings;
  for (const sibling of siblings) {
    const examined = examineSibling(agreed, sibling, own, data, candidates);
    findings.push(toFinding(sibling, "other", await examined.catch(onArchiveFailure(uncheckedOutcome))));
  }
  return findings;
}

async function examineOwnHistory(
  { notes, ignored }: ComparisonContext,
  folder: MarketFolder,
  listed: ArchiveInventory,
  data: LocalData,
  candidates: readonly MarketFolder[],
): Promise<ComparisonOutcome> {
  const end = lastArchivedIndex(listed);
  const found = end === 0 ? "contained" : await compareReplicaLogs(listed, data);
  if (found === "contained") return { verdict: nothingMissingVerdict, isForked: false };
  const isForked = found === "forked";
  // A known fork must be reported even if the archive now fails.
  const shared = isForked
    ? await closestToLogs([folder], data.replicas).catch(onArchiveFailure(() => undefined))
    : undefined;
  const { sharedThrough: sharedIndex = 0, firstLacked } = shared ?? {};
  const acceptWhole = firstLacked && markOf(firstLacked);
  const isShared = (mark: string): boolean => indexOfMark(mark) < (firstLacked?.last ?? end + 1);
  if (
    ignored.some((each) => each === acceptWhole) ||
    lastIgnoredIndexOfHistory(ignored, folder, end, isShared, candidates) >= end
  )
    return { verdict: nothingMissingVerdict, isForked: true, end };
  if (!isForked && (await readFolderNote(notes, folder)).clearThrough === end)
    return { verdict: nothingMissingVerdict };
  const outcome = await compareOwnFolder(folder, listed, data, isForked, { sharedIndex, acceptedIndex: 0 });
  return { ...outcome, end, acceptWhole };
}

/** Counts what another history of this market has changed since it forked from the local one. */
async function examineSibling(
  comparison: ComparisonContext,
  folder: MarketFolder,
  own: MarketFolder,
  data: LocalData,
  candidates: readonly MarketFolder[],
): Promise<ComparisonOutcome> {
  const listed = await listArchiveEnd(folder.objects, 0);
  const end = lastArchivedIndex(listed);
  const [mine, theirs] = [present(own.timeline, "a timeline"), present(folder.timeline, "a timeline")];
  const inLog = data.replicas.length > 0 ? (await closestToLogs([folder], data.replicas)).sharedThrough : 0;
  const isShared = (mark: string): boolean =>
    mine.marks.has(mark) && (inLog === 0 || indexOfMark(mark) <= inLog);
  const accepted = Math.min(
    end,
    lastIgnoredIndexOfHistory(comparison.ignored, folder, end, isShared, candidates),
  );
  const acceptedIndex = Math.max(accepted, (await readFolderNote(comparison.notes, folder)).clearThrough);
  const outcome = { end, ...(accepted > 0 && { accepted }) };
  if (end <= acceptedIndex) return { ...outcome, verdict: nothingMissingVerdict };
  const sharedIndex = inLog || (await lastCommonIndex(mine, theirs));
  const { verdict } = await compareOwnFolder(folder, listed, data, true, { sharedIndex, acceptedIndex });
  return { ...outcome, verdict };
}

/** Examines the archive folders of other markets. The result's first element is about the archive as a whole. */
async function examineOtherFolders(
  comparison: ComparisonContext,
  own: OwnHistory | undefined,
): Promise<readonly ComparisonFinding[]> {
  const { storage, location, ignored, isThorough } = comparison;
  const whole = { id: "archive", location, of: "archive" } as const;
  try {
    const folders = (await listWholeFolders(storage, location)).filter(
      (each) => each.location !== own?.location,
    );
    const accepted = folders.length > 0 ? await readAccepted(comparison, own) : [];
    const examine = (histories: readonly MarketFolder[]): Promise<ComparisonFinding[]> =>
      Promise.all(
        histories.map(async (folder) => {
          const outcome = examineOtherFolder(comparison, folder, accepted, own, histories);
          return toFinding(folder, "other", await outcome.catch(uncheckedOutcome));
        }),
      );
    const examineHistories = async (folder: MarketFolder): Promise<readonly ComparisonFinding[]> => {
      const found = await examine(await splitIntoHistories(folder, isThorough));
      if (isThorough || found.length > 1 || !found.some(isLacked)) return found;
      // `recover` names the histories of a fork that no shipper has recorded, and the operator may have given them up.
      const histories = await splitIntoHistories(folder, true).catch(onArchiveFailure(() => []));
      return histories.length > 1 ? await examine(histories) : found;
    };
    const findings = folders.map((folder) =>
      examineHistories(folder).catch((error: unknown) =>
        ignored.includes(folder.id)
          ? examine([folder])
          : [toFinding(folder, "other", uncheckedOutcome(error))],
      ),
    );
    return [{ ...whole, verdict: nothingMissingVerdict }, ...(await Promise.all(findings)).flat()];
  } catch (error) {
    return [{ ...whole, ...uncheckedOutcome(error) }];
  }
}

/**
 * Checks another market's archive folder for changes that the local data lacks. The operator has already given up
 * those that `agreed` names.
 */
async function examineOtherFolder(
  comparison: ComparisonContext,
  folder: MarketFolder,
  agreed: readonly string[],
  own: OwnHistory | undefined,
  candidates: readonly MarketFolder[],
): Promise<ComparisonOutcome> {
  const { notes, ignored, name, data } = comparison;
  const { objects, timeline } = folder;
  const cluster = timeline?.cluster ?? folder.id;
  const lastNamed = (names: readonly string[]): number =>
    timeline === undefined || names.includes(cluster)
      ? lastIgnoredIndex(names, cluster)
      : lastIgnoredIndexOfHistory(names, folder, timeline.end, () => false, candidates);
  const [noted, exempt] = [lastNamed(agreed), lastNamed(ignored)];
  const { clearThrough } = await readFolderNote(notes, folder);
  const known = Math.max(noted, clearThrough);
  if (exempt === Number.POSITIVE_INFINITY) {
    // Record the folder's last log index, so that the changes up to that index stay ignored when the operator next
    // starts without `--ignore-archived`.
    const end = await listArchiveEnd(objects, known).then(lastArchivedIndex, () => 0);
    return { verdict: nothingMissingVerdict, ...(end > noted && { accepted: end }) };
  }
  if (((await readCurrentMetadata(objects))?.market ?? name) !== name)
    return { verdict: nothingMissingVerdict };
  if (data === undefined && exempt === 0) return { verdict: await compareForNewMarket(folder, name) };
  const listed = await listArchiveEnd(objects, known);
  const end = lastArchivedIndex(listed);
  // If another host has accepted the loss, recording `end` withdraws this host's warning.
  if (end <= known) return { verdict: nothingMissingVerdict, ...(end > clearThrough && { end }) };
  const accepted = Math.max(
    Math.min(exempt, end),
    known === 0 ? await legacyAcceptedLossIndex(comparison, folder) : 0,
  );
  const outcome = { end, ...(accepted > noted && { accepted }) };
  if (end <= accepted) return { ...outcome, verdict: nothingMissingVerdict };
  // Two shops stay separate, whichever of this market's histories was told so.
  const told = own?.isForked ? await readAccepted(comparison, { ...own, isForked: false }) : agreed;
  const isTold = lastNamed(told) + exempt + lastIgnoredIndex(told, cluster) > 0;
  if (data && (await isSeparateShop(folder, data, isTold)))
    return { end, ...(noted === 0 && { accepted: end }), verdict: nothingMissingVerdict };
  const verdict = data
    ? await compareOtherFolder(folder, listed, data, Math.max(known, accepted))
    : await compareForNewMarket(folder, name);
  return { ...outcome, verdict };
}

/**
 * Returns the log index up to which the operator accepted losing this folder's orders, for acceptances from before
 * version 0.5. Those versions did not record the index, so it is derived from when the local market was restored or
 * created.
 */
async function legacyAcceptedLossIndex(
  { notes, data }: ComparisonContext,
  { id, objects }: MarketFolder,
): Promise<number> {
  const restoration = data?.origin.restorations.findLast(({ accepted }) => accepted === undefined);
  const chosenMs = restoration ? restoredAtMs(restoration) : await legacyMarketRecreationTimeMs(notes, id);
  if (chosenMs === 0) return 0;
  const { copies, segments } = await listArchiveInventory(objects);
  const isEarlier = ({ atMs }: { readonly atMs: number }): boolean => atMs <= chosenMs;
  return Math.max(copies.findLast(isEarlier)?.index ?? 0, segments.findLast(isEarlier)?.last ?? 0);
}
