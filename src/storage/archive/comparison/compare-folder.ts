/**
 * Decides whether one folder of an archive has changes that this host's data lacks. At an ordinary start, the comparison
 * only lists object keys and reads one log entry. It replays the folder's log only if that is inconclusive.
 */

import type { MarketOrigin } from "../../backup/metadata.ts";
import { restoredAtMs } from "../../backup/restored-state.ts";
import {
  type ArchiveInventory,
  lastArchivedIndex,
  lastArchivedTimeMs,
  listArchiveInventory,
} from "../maintenance/inventory.ts";
import { listSegments } from "../objects/segment.ts";
import { mayHaveSold, summarizeIfNameMatches } from "../reading/earlier-markets.ts";
import { type MarketFolder, type MarketSummary, summarizeMarket } from "../reading/market-summary.ts";
import { maxPerKey } from "../reading/position-ranges.ts";
import { areRelated, lastCommonPosition, readArchivedOrigin } from "../reading/related-histories.ts";
import { type ArchivedMarket, noFullCopyReason } from "../reading/replay.ts";
import { readAcceptedLosses } from "../shipping/accepted.ts";
import { compareLogWithArchive, type LogComparison } from "./compare-log.ts";
import type { LocalHistory, StoredReplica } from "./local-history.ts";
import {
  findMissingChanges,
  findRequestsAfter,
  hasChanges,
  type KnownChanges,
  type MissingChanges,
} from "./missing-changes.ts";

export type FolderVerdict =
  | { readonly kind: "clear"; readonly isNewerRestore?: boolean }
  | { readonly kind: "unchecked"; readonly reason: string }
  /** The folder has changes that the local data lacks, and their histories are or may be related. */
  | { readonly kind: "missing"; readonly changes: MissingChanges }
  /** The archived market has the same name as the local one, but the local data has none of its changes. */
  | { readonly kind: "unrelated"; readonly summary: MarketSummary };

/** The resources that a comparison may use only while the market is stopped on all hosts. */
export interface StoppedMarketResources {
  readonly history: LocalHistory | undefined;
  /** Returns the path of a new temporary directory, in which the log of `folder` can be replayed. */
  scratchFor(folder: MarketFolder): string;
}

export interface LocalData {
  readonly origin: Pick<MarketOrigin, "market" | "cluster" | "secret" | "restorations">;
  /**
   * The order replicas whose files are on this host. The list is empty while the market runs, because the running
   * replicas compare their logs with the archive themselves.
   */
  readonly replicas: readonly StoredReplica[];
  /** While the market runs, the mark of its newest segment, which tells its history from others in its folder. */
  readonly mark?: string | undefined;
  /** A log index near the end of the local log. The search for the archive's last segment starts there. */
  readonly recentIndex: number;
  /** Gives access to the stopped market's files. Resolves to `undefined` if the market is running on any host. */
  ifStopped(): Promise<StoppedMarketResources | undefined>;
}

export const nothingMissingVerdict: FolderVerdict = { kind: "clear" };

/** Turns an error into the verdict "unchecked": a failed comparison must not keep the market from starting. */
export const uncheckedVerdict = (error: unknown): FolderVerdict => ({
  kind: "unchecked",
  reason: errorReason(error),
});

const errorReason = (error: unknown): string =>
  (error instanceof Error ? error.message : `${error}`).replace(/\.$/, "");

function unknownChangesVerdict(inventory: ArchiveInventory, problem: string): FolderVerdict {
  const untilMs = lastArchivedTimeMs(inventory);
  return { kind: "missing", changes: { orders: 0, others: 0, untilMs, problem } };
}

const openArchivedMarket = async ({ objects }: MarketFolder): Promise<ArchivedMarket> => ({
  objects,
  inventory: await listArchiveInventory(objects),
});

/** Checks whether the log of any local replica contains the last entry of the market's own archive folder. */
export async function compareReplicaLogs(
  end: ArchiveInventory,
  { replicas }: LocalData,
): Promise<Exclude<LogComparison, "ahead">> {
  let isForked = true;
  for (const { readLog, database } of replicas) {
    const found = await compareLogWithArchive(end, readLog);
    if (found === "contained") return found;
    // A shorter log has not necessarily forked from the archive. It may have lost entries to damage after the
    // replica's database applied them.
    if (found === "unknown" || (found === "ahead" && (database?.index ?? 0) >= lastArchivedIndex(end)))
      isForked = false;
  }
  return isForked ? "forked" : "unknown";
}

/**
 * Compares the local data with a history in this market's folder. Use it when no replica's log contains the last
 * archived entry. `isForked` is true if the local and the archived history are already known to have forked.
 * With a `sharedIndex` above 0, the changes can be counted without a database.
 */
export async function compareOwnFolder(
  folder: MarketFolder,
  end: ArchiveInventory,
  data: LocalData,
  isForked: boolean,
  { sharedIndex, acceptedIndex }: Required<Pick<KnownChanges, "sharedIndex" | "acceptedIndex">>,
): Promise<{ readonly verdict: FolderVerdict; readonly isForked: boolean }> {
  const failed = (problem: unknown) => ({
    verdict: isForked ? unknownChangesVerdict(end, errorReason(problem)) : uncheckedVerdict(problem),
    isForked,
  });
  try {
    const stopped = await data.ifStopped();
    // No fork is known, and this host has no complete history to compare with the archive. So report nothing.
    if (!isForked && !stopped?.history?.isComplete) return { verdict: nothingMissingVerdict, isForked };
    const after = Math.max(sharedIndex, acceptedIndex);
    if (stopped?.history === undefined && after === 0)
      return failed("this host's log has diverged from the log in the archive");
    const archive = await openArchivedMarket(folder);
    if (isForked && after > 0 && (await findRequestsAfter(archive, after)) === "none")
      return { verdict: nothingMissingVerdict, isForked };
    const has = stopped?.history?.has ?? (() => false);
    const sharedAtMostThrough = isForked ? 0 : Number.POSITIVE_INFINITY;
    const known = { has, hasOriginal: has, carried: {}, sharedIndex, acceptedIndex, sharedAtMostThrough };
    const changes = await findMissingChanges(archive, known, stopped && (() => stopped.scratchFor(folder)));
    if (hasChanges(changes)) return { verdict: { kind: "missing", changes }, isForked: true };
    if (changes.problem !== undefined) return failed(changes.problem);
    return { verdict: nothingMissingVerdict, isForked: isForked || changes.isForked };
  } catch (error) {
    return failed(error);
  }
}

/** A new market would lack every change of an archived one with its name. An unreadable part may have such changes. */
export async function compareForNewMarket(folder: MarketFolder, name: string): Promise<FolderVerdict> {
  const summary = await summarizeIfNameMatches(folder, name);
  if (summary === undefined) return nothingMissingVerdict;
  const isUnused =
    !mayHaveSold(summary) && (await findRequestsAfter(await openArchivedMarket(folder), 0)) === "none";
  return isUnused ? nothingMissingVerdict : { kind: "unrelated", summary };
}

/**
 * Whether the folder has an unrelated market, and the operator has told one of the two to ignore the other. They are
 * then two shops, whatever either sells later. `isAccepted` says whether the local market was told so.
 */
export async function isSeparateShop(
  { objects }: MarketFolder,
  { origin }: LocalData,
  isAccepted: boolean,
): Promise<boolean> {
  const other = await readArchivedOrigin(objects);
  if (other === undefined || areRelated(origin, other)) return false;
  const byRestores = other.restorations.map(({ accepted = {} }) => accepted);
  return origin.cluster in maxPerKey([await readAcceptedLosses(objects), ...byRestores]) || isAccepted;
}

/**
 * Compares the local data with another market's folder, ignoring entries up to `acceptedIndex`. Rejects if the folder
 * cannot be read.
 */
export async function compareOtherFolder(
  folder: MarketFolder,
  end: ArchiveInventory,
  data: LocalData,
  acceptedIndex: number,
): Promise<FolderVerdict> {
  const { objects } = folder;
  if (acceptedIndex > 0) {
    const inventory = { ...end, segments: await listSegments(objects, acceptedIndex) };
    if ((await findRequestsAfter({ objects, inventory }, acceptedIndex)) === "none")
      return nothingMissingVerdict;
  }
  const [own, other] = [data.origin, await readArchivedOrigin(objects)];
  if (other === undefined)
    return await compareUnidentifiedFolder(await openArchivedMarket(folder), data, acceptedIndex);
  if (other.market !== own.market) return nothingMissingVerdict;
  const shared = other.cluster === own.cluster ? Number.POSITIVE_INFINITY : lastCommonPosition(own, other);
  if (shared === undefined) {
    const summary = await summarizeMarket(folder, other.market);
    if (summary.orders > 0 || summary.hasHolds) return { kind: "unrelated", summary };
    if (summary.isExact) return nothingMissingVerdict;
  }
  const verdict = await compareByReplay(folder, data, shared ?? 0, acceptedIndex);
  // An unrelated market has taken nothing away from this one. Only its sales matter, because both may sell the same units.
  const hasNoOrders = verdict.kind === "missing" && verdict.changes.orders === 0 && !verdict.changes.problem;
  if (shared === undefined) return hasNoOrders ? nothingMissingVerdict : verdict;
  if (verdict.kind !== "clear") return verdict;
  const isNewerRestore = acceptedIndex === 0 && lastRestoredAtMs(other) > lastRestoredAtMs(own);
  return { ...verdict, isNewerRestore };
}

/** When the market was last restored; 0 if it never was. */
const lastRestoredAtMs = ({ restorations }: Pick<MarketOrigin, "restorations">): number =>
  Math.max(0, ...restorations.map(restoredAtMs));

/**
 * Compares the local data with an archive folder whose market is unknown, because the folder has no full copy of the
 * state. The local data may have been restored from that market, so only the folder's requests after the last local
 * restore count as missing.
 */
async function compareUnidentifiedFolder(
  archive: ArchivedMarket,
  { origin }: LocalData,
  acceptedIndex: number,
): Promise<FolderVerdict> {
  const hasRequests = (await findRequestsAfter(archive, acceptedIndex, lastRestoredAtMs(origin))) === "found";
  return hasRequests
    ? unknownChangesVerdict(archive.inventory, noFullCopyReason)
    : uncheckedVerdict(noFullCopyReason);
}

/**
 * Replays another market's archived log to find changes that the local data lacks. The two markets have the same history
 * up to the position `shared`, where a restore separated them.
 */
async function compareByReplay(
  folder: MarketFolder,
  data: LocalData,
  shared: number,
  acceptedIndex: number,
): Promise<FolderVerdict> {
  const { restorations } = data.origin;
  const [archive, stopped] = [await openArchivedMarket(folder), await data.ifStopped()];
  const history = stopped?.history?.isComplete ? stopped.history : undefined;
  const known: KnownChanges = {
    // Without a complete local history, assume that the local data has every change up to position `shared`. Also skip
    // any change that a restore copied from another market: it is counted when that market's folder is compared.
    has: history?.has ?? ((position) => position <= shared),
    hasOriginal: history?.has ?? (() => true),
    carried: maxPerKey(restorations.map(({ carriedThrough = {} }) => carriedThrough)),
    acceptedIndex,
    sharedAtMostThrough: shared,
  };
  const changes = await findMissingChanges(archive, known, stopped && (() => stopped.scratchFor(folder)));
  if (hasChanges(changes)) return { kind: "missing", changes };
  const { problem, end } = changes;
  if (problem === undefined) return nothingMissingVerdict;
  const hasRequests =
    end.position >= shared &&
    (await findRequestsAfter(archive, Math.max(end.index, acceptedIndex))) === "found";
  return hasRequests ? unknownChangesVerdict(archive.inventory, problem) : uncheckedVerdict(problem);
}
