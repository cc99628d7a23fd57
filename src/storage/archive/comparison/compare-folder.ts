/**
 * Decides whether one folder of an archive has sales that this host's data lacks. At an ordinary start, the comparison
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
  classifyCommandsAfter,
  findMissingSales,
  hasSales,
  type KnownChanges,
  type MissingSales,
} from "./missing-sales.ts";
import { findLastChange } from "./other-changes.ts";

export type FolderVerdict =
  /** No sales are missing. If other changes are, `lastChange` is the mark of the last one (other-changes.ts). */
  | { readonly kind: "clear"; readonly isNewerRestore?: boolean; readonly lastChange?: string }
  | { readonly kind: "unchecked"; readonly reason: string }
  /** The folder has sales that the local data lacks, and their histories are or may be related. */
  | { readonly kind: "missing"; readonly sales: MissingSales }
  /** The archived market has the same name as the local one, but the local data has none of its sales. */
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

/**
 * The verdict on a history without missing sales. The market lacks the entries after `index` from the time `fromMs` on,
 * or none if that is `undefined`.
 */
export async function clearVerdict(
  archive: ArchivedMarket,
  index: number,
  fromMs: number | undefined,
): Promise<FolderVerdict> {
  const lastChange = fromMs === undefined ? undefined : await findLastChange(archive, index, fromMs);
  return lastChange === undefined ? nothingMissingVerdict : { kind: "clear", lastChange };
}

/** Turns an error into the verdict "unchecked": a failed comparison must not keep the market from starting. */
export const uncheckedVerdict = (error: unknown): FolderVerdict => ({
  kind: "unchecked",
  reason: errorReason(error),
});

const errorReason = (error: unknown): string =>
  (error instanceof Error ? error.message : `${error}`).replace(/\.$/, "");

/** `replayed` is the result of a replay that found no sales before `problem` stopped it. */
function unknownSalesVerdict(
  inventory: ArchiveInventory,
  problem: string,
  replayed?: MissingSales,
): FolderVerdict {
  const untilMs = lastArchivedTimeMs(inventory);
  return { kind: "missing", sales: { ...replayed, orders: 0, holds: 0, others: 0, untilMs, problem } };
}

export const openArchivedMarket = async ({ objects }: MarketFolder): Promise<ArchivedMarket> => ({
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
 * With a `sharedIndex` above 0, the sales can be counted without a database.
 */
export async function compareOwnFolder(
  folder: MarketFolder,
  end: ArchiveInventory,
  data: LocalData,
  isForked: boolean,
  { sharedIndex, acceptedIndex }: Required<Pick<KnownChanges, "sharedIndex" | "acceptedIndex">>,
): Promise<{ readonly verdict: FolderVerdict; readonly isForked: boolean }> {
  const failed = (problem: unknown, replayed?: MissingSales) => ({
    verdict: isForked ? unknownSalesVerdict(end, errorReason(problem), replayed) : uncheckedVerdict(problem),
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
    if (isForked && after > 0 && (await classifyCommandsAfter(archive, after)) === "harmless")
      return { verdict: await clearVerdict(archive, after, 0), isForked };
    const has = stopped?.history?.has ?? (() => false);
    const known = { has, hasOriginal: has, carried: {}, sharedIndex, acceptedIndex };
    const sales = await findMissingSales(archive, known, stopped && (() => stopped.scratchFor(folder)));
    if (hasSales(sales)) return { verdict: { kind: "missing", sales }, isForked: true };
    if (sales.problem !== undefined) return failed(sales.problem, sales);
    const verdict = await clearVerdict(archive, after, sales.firstLackedMs);
    return { verdict, isForked: isForked || sales.lacksChanges };
  } catch (error) {
    return failed(error);
  }
}

/**
 * Checks a folder for sales before a new market is created. A folder that is too large or too damaged to replay is
 * reported as possibly having sales.
 */
export async function compareForNewMarket(folder: MarketFolder, name: string): Promise<FolderVerdict> {
  const summary = await summarizeIfNameMatches(folder, name);
  return summary !== undefined && mayHaveSold(summary)
    ? { kind: "unrelated", summary }
    : nothingMissingVerdict;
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
    if ((await classifyCommandsAfter({ objects, inventory }, acceptedIndex)) === "harmless") {
      const lastChange = await findLastChange({ objects, inventory }, acceptedIndex);
      const origin = lastChange && (await readArchivedOrigin(objects).catch(() => undefined));
      return origin && areRelated(data.origin, origin)
        ? { kind: "clear", lastChange }
        : nothingMissingVerdict;
    }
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
  if (verdict.kind !== "clear") return verdict;
  // Of an unrelated market, only sales matter.
  if (shared === undefined) return nothingMissingVerdict;
  const isNewerRestore = acceptedIndex === 0 && lastRestoredAtMs(other) > lastRestoredAtMs(own);
  return { ...verdict, isNewerRestore };
}

/** When the market was last restored; 0 if it never was. */
const lastRestoredAtMs = ({ restorations }: Pick<MarketOrigin, "restorations">): number =>
  Math.max(0, ...restorations.map(restoredAtMs));

/**
 * Compares the local data with an archive folder whose market is unknown, because the folder has no full copy of the
 * state. The local data may have been restored from that market, so only the folder's sales after the last local
 * restore count as missing.
 */
async function compareUnidentifiedFolder(
  archive: ArchivedMarket,
  { origin }: LocalData,
  acceptedIndex: number,
): Promise<FolderVerdict> {
  const isSelling =
    (await classifyCommandsAfter(archive, acceptedIndex, lastRestoredAtMs(origin))) === "selling";
  return isSelling
    ? unknownSalesVerdict(archive.inventory, noFullCopyReason)
    : uncheckedVerdict(noFullCopyReason);
}

/**
 * Replays another market's archived log to find sales that the local data lacks. The two markets have the same history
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
  };
  const sales = await findMissingSales(archive, known, stopped && (() => stopped.scratchFor(folder)));
  if (hasSales(sales)) return { kind: "missing", sales };
  if (sales.problem === undefined) return await clearVerdict(archive, acceptedIndex, sales.firstLackedMs);
  const isSelling =
    sales.end.position >= shared &&
    (await classifyCommandsAfter(archive, Math.max(sales.end.index, acceptedIndex))) === "selling";
  return isSelling
    ? unknownSalesVerdict(archive.inventory, sales.problem, sales)
    : uncheckedVerdict(sales.problem);
}
