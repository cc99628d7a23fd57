/**
 * Finds orders that are in the archive but missing from this host's data, unless an operator has agreed to lose them.
 * `up` runs this before every start, and the archive's maintenance repeats it while the market runs. The caller records
 * the findings.
 */
import { restoredAtMs } from "../../backup/restored-state.ts";
import { lastArchivedIndex, listArchiveInventory } from "../maintenance/inventory.ts";
import { type MarketObjects, type ObjectStorage, objectsInFolder } from "../objects/objects.ts";
import { maxPerKey } from "../restore/branches.ts";
import { readCurrentMetadata } from "../restore/find-market.ts";
import { listMarketFolders, type MarketFolder } from "../restore/market-summary.ts";
import { readAcceptedLosses } from "../shipping/accepted.ts";
import { readForkNote } from "../shipping/fork-note.ts";
import {
  compareForNewMarket,
  compareOtherFolder,
  compareOwnFolder,
  compareReplicaLogs,
  type FolderVerdict,
  type LocalData,
  nothingMissingVerdict,
  uncheckedVerdict,
} from "./compare-folder.ts";
import { listArchiveEnd } from "./compare-log.ts";
import { type ComparedLocation, legacyMarketRecreationTimeMs, readFolderNote } from "./comparison-notes.ts";
import { lastIgnoredIndex } from "./ignored.ts";

export interface ComparisonContext {
  readonly storage: ObjectStorage;
  readonly location: string;
  readonly notes: MarketObjects;
  /** The values of the flag `--ignore-archived`: the archived markets whose orders the operator has agreed to lose. */
  readonly ignored: readonly string[];
  /** The market's name. */
  readonly name: string;
  /** This host's data, or `undefined` if the market is about to be created. */
  readonly data: LocalData | undefined;
}

export interface ComparisonFinding extends ComparedLocation {
  /**
   * What was compared with the local data: the archive as a whole (its list of folders), the market's own folder, or
   * another market's folder.
   */
  readonly of: "archive" | "own" | "other";
  readonly verdict: FolderVerdict;
  /**
   * The log index up to which the archive folder was compared. Absent if the comparison found nothing new to record.
   */
  readonly end?: number;
  /**
   * The operator has agreed to lose the orders in this archive folder up to this log index. Absent if the host has
   * already recorded that agreement.
   */
  readonly accepted?: number;
  /**
   * Whether the history in the local data has diverged from the history in the market's own archive folder. Absent if
   * that was not examined.
   */
  readonly isForked?: boolean;
}

type ComparisonOutcome = Omit<ComparisonFinding, keyof ComparedLocation | "of">;

const uncheckedOutcome = (error: unknown): ComparisonOutcome => ({ verdict: uncheckedVerdict(error) });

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
  const own = ownArchiveFolder(comparison, data.origin.cluster);
  const [outcome, others] = await Promise.all([
    examineOwnFolder(comparison, own, data),
    examineOtherFolders(comparison, own),
  ]);
  // If the whole archive is unreachable, report that once, and omit the same finding for the market's own folder.
  const isUnreachable = outcome.verdict.kind === "unchecked" && others[0]?.verdict.kind === "unchecked";
  return isUnreachable ? others : [{ ...own, of: "own", ...outcome }, ...others];
}

async function examineOwnFolder(
  { location, notes, ignored }: ComparisonContext,
  folder: MarketFolder,
  data: LocalData,
): Promise<ComparisonOutcome> {
  if (data.replicas.length === 0) return { verdict: nothingMissingVerdict };
  // Read the archive before the log. Other hosts may append to both meanwhile, so in the opposite order the archive
  // could wrongly appear to be ahead.
  const listed = await listArchiveEnd(folder.objects, data.recentIndex).catch(uncheckedOutcome);
  if ("verdict" in listed) return listed;
  const end = lastArchivedIndex(listed);
  const found = end === 0 ? "contained" : await compareReplicaLogs(listed, data);
  if (found === "contained") return { verdict: nothingMissingVerdict, isForked: false };
  // The value of `--ignore-archived` must include the archive's exact last log index. Otherwise a flag that was
  // forgotten in a start script could hide a later loss of data.
  if (ignored.includes(`${folder.id}@${end}`) || (await readForkNote(notes, location)) === end)
    return { verdict: nothingMissingVerdict, isForked: true, end };
  if (found === "unknown" && (await readFolderNote(notes, folder)).clearThrough === end)
    return { verdict: nothingMissingVerdict };
  return { ...(await compareOwnFolder(folder, listed, data, found === "forked")), end };
}

/** Examines the archive folders of other markets. The result's first element is about the archive as a whole. */
async function examineOtherFolders(
  comparison: ComparisonContext,
  own: MarketFolder | undefined,
): Promise<readonly ComparisonFinding[]> {
  const { storage, location, notes, data } = comparison;
  const whole = { id: "archive", location, of: "archive" } as const;
  try {
    const folders = (await listMarketFolders(storage, location)).filter(
      (each) => each.location !== own?.location,
    );
    const accepted = maxPerKey([
      await readAcceptedLosses(notes),
      own && folders.length > 0 ? await readAcceptedLosses(own.objects).catch(() => ({})) : {},
      ...(data?.origin.restorations ?? []).map((restoration) => restoration.accepted ?? {}),
    ]);
    const findings = folders.map(async (folder): Promise<ComparisonFinding> => {
      const outcome = await examineOtherFolder(comparison, folder, accepted[folder.id] ?? 0).catch(
        uncheckedOutcome,
      );
      return { ...folder, of: "other", ...outcome };
    });
    return [{ ...whole, verdict: nothingMissingVerdict }, ...(await Promise.all(findings))];
  } catch (error) {
    return [{ ...whole, ...uncheckedOutcome(error) }];
  }
}

/**
 * Checks another market's archive folder for orders that the local data lacks. The operator has already agreed to lose
 * the orders up to the log index `noted`.
 */
async function examineOtherFolder(
  comparison: ComparisonContext,
  folder: MarketFolder,
  noted: number,
): Promise<ComparisonOutcome> {
  const { notes, ignored, name, data } = comparison;
  const { id, objects } = folder;
  const exempt = lastIgnoredIndex(ignored, id);
  const { clearThrough } = await readFolderNote(notes, folder);
  const known = Math.max(noted, clearThrough);
  if (exempt === Number.POSITIVE_INFINITY) {
    // Record the folder's last log index, so that the orders up to that index stay ignored when the operator next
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
