/**
 * Finds the histories in an archive that are related to a restore's source, such as the result of an earlier restore.
 * Related histories share their secret and their clients, so a client may hold order numbers from any of them.
 */
import { dirname, resolve } from "node:path";
import type { Restoration } from "../../../protocol/restoration.ts";
import { BackupDamaged, readChunks } from "../../backup/chunks.ts";
import { decodeMarketOrigin, type MarketOrigin } from "../../backup/metadata.ts";
import { restoredAtMs } from "../../backup/restored-state.ts";
import { lastArchivedIndex, listArchiveInventory } from "../maintenance/inventory.ts";
import { listCopies, openCopyAsFile } from "../objects/full-copy.ts";
import { isUrl, openArchive, restoreRetries } from "../objects/location.ts";
import { ArchiveFailure, type MarketObjects } from "../objects/objects.ts";
import { parseTimelineLocation } from "./find-market.ts";
import { listWholeFolders, type MarketFolder, splitIntoHistories } from "./market-summary.ts";
import { type ArchivedMarket, noFullCopyReason } from "./replay.ts";

export interface NamedHistory extends ArchivedMarket {
  readonly id: string;
  readonly location: string;
  /** The restores that led to the history, oldest first. */
  readonly restorations: readonly Restoration[];
}

export interface RelatedHistory extends NamedHistory {
  /**
   * Changes that this related market made up to this Unix time are not carried over. The operator has given them
   * up, and may have re-entered them by hand.
   */
  readonly givenUpUntilMs: number;
  /** This market and the market being restored have the same history at most up to this position. */
  readonly sharedThrough: number;
}

interface HistorySearch {
  /** For each history's id, the log index up to which the operator has accepted losing it (shipping/accepted.ts). */
  readonly accepted: Readonly<Record<string, number>>;
  /** The location of the history that is restored, if that is in the archive. Its folder is not in `related`. */
  readonly source?: string;
  /** The id of a history to leave out of `related`. */
  readonly except?: string | undefined;
  warn(message: string): void;
  onUnreadable(location: string, error: ArchiveFailure): void;
}

/** The histories of one folder use the same positions for different changes, so they are listed apart, as `forked`. */
interface FoundHistories {
  readonly related: readonly RelatedHistory[];
  readonly forked: readonly NamedHistory[];
}

/** Searches the folders beside `location`, the argument of `restore`. Finds none unless that is one market's folder. */
export async function findRelatedHistories(
  location: string,
  own: MarketOrigin,
  search: Omit<HistorySearch, "source" | "onUnreadable">,
): Promise<FoundHistories> {
  const source = isUrl(location) ? location.replace(/\/+$/, "") : resolve(location);
  const path = source.endsWith(`/${own.cluster}`) ? source : parseTimelineLocation(source).folder;
  if (!path.endsWith(`/${own.cluster}`)) return { related: [], forked: [] };
  const onUnreadable = (place: string, { message }: Error): void =>
    search.warn(
      `${place} cannot be read: ${message}. If it holds another restored copy of this market, the new market could repeat that copy's shipments and refunds. Make it readable, and restore again.`,
    );
  return await findHistoriesIn(dirname(path), own, { ...search, source, onUnreadable });
}

/** Finds the histories in the archive that descend from the same original as the market `own`. */
export async function findHistoriesIn(
  archive: string,
  own: MarketOrigin,
  { accepted, source, except, warn, onUnreadable }: HistorySearch,
): Promise<FoundHistories> {
  const unreadable =
    (place: string) =>
    (error: unknown): readonly never[] => {
      if (!(error instanceof ArchiveFailure)) throw error;
      onUnreadable(place, error);
      return [];
    };
  const folders = await listWholeFolders(openArchive(archive, process.env, restoreRetries), archive).catch(
    unreadable(archive),
  );
  const related: RelatedHistory[] = [];
  const forked: NamedHistory[] = [];
  // The source's own folder has other histories only if `source` names one of its timelines.
  for (const whole of folders.filter(({ location }) => location !== source))
    for (const folder of await splitIntoHistories(whole, true).catch(unreadable(whole.location))) {
      if (folder.id !== whole.id && folder.location !== source)
        forked.push(...(await openTimeline(folder, own).catch(unreadable(folder.location))));
      if (folder.id === except || (source !== undefined && whole.id === own.cluster)) continue;
      const acceptedIndex = accepted[folder.id] ?? 0;
      const opened = await openIfRelated(folder, own, acceptedIndex).catch(unreadable(folder.location));
      if (folder.id === whole.id) related.push(...opened);
      // Up to `acceptedIndex`, an earlier choice has either restored the history or given it up.
      else if (opened.some(({ inventory }) => lastArchivedIndex(inventory) > acceptedIndex))
        warn(
          `${folder.location} is one of several histories of a related market, so the restore does not read it. If it served your customers, compare its orders.`,
        );
    }
  return { related, forked };
}

const readOriginUnlessOwn = async ({ id, timeline, objects }: MarketFolder, own: MarketOrigin) =>
  (timeline?.cluster ?? id) === own.cluster ? own : await readArchivedOrigin(objects);

async function openTimeline(folder: MarketFolder, own: MarketOrigin): Promise<readonly NamedHistory[]> {
  const other = await readOriginUnlessOwn(folder, own);
  if (other === undefined || !areRelated(own, other)) return [];
  return [
    { ...folder, inventory: await listArchiveInventory(folder.objects), restorations: other.restorations },
  ];
}

async function openIfRelated(
  folder: MarketFolder,
  own: MarketOrigin,
  acceptedIndex: number,
): Promise<readonly RelatedHistory[]> {
  const other = await readOriginUnlessOwn(folder, own);
  if (other === undefined && lastArchivedIndex(await listArchiveInventory(folder.objects)) > acceptedIndex)
    throw new ArchiveFailure(noFullCopyReason);
  const shared =
    other?.cluster === own.cluster ? Number.POSITIVE_INFINITY : other && lastCommonPosition(own, other);
  if (other === undefined || shared === undefined) return [];
  const inventory = await listArchiveInventory(folder.objects);
  const ends = [...inventory.copies, ...inventory.segments.map(({ last, atMs }) => ({ index: last, atMs }))];
  // Each restore records how far it has read the archives of related markets, but versions before 0.5 did not. Assume
  // that such a restore read everything that was archived before it ran.
  const unrecorded = own.restorations.findLast(({ accepted }) => accepted === undefined);
  const sinceMs = unrecorded === undefined ? 0 : restoredAtMs(unrecorded);
  const wasRead =
    ends.every(({ atMs }) => atMs < sinceMs) ||
    own.restorations.some(({ accepted }) => (accepted?.[folder.id] ?? 0) >= lastArchivedIndex(inventory));
  if (wasRead) return [];
  const givenUpUntilMs = ends
    .filter(({ index }) => index <= acceptedIndex)
    .reduce((latest, { atMs }) => Math.max(latest, atMs), sinceMs);
  return [{ ...folder, inventory, restorations: other.restorations, givenUpUntilMs, sharedThrough: shared }];
}

type Ancestry = Pick<MarketOrigin, "cluster" | "market" | "secret" | "restorations">;

/**
 * The position up to which two different markets have the same history, or `undefined` if they are unrelated. An equal
 * secret is not enough, because an operator can give one BAZAAR_SECRET to several markets.
 */
export function lastCommonPosition(own: Ancestry, other: Ancestry): number | undefined {
  const forks = [...unsharedRestorations(own, other), ...unsharedRestorations(other, own)];
  if (own.secret !== other.secret || own.market !== other.market || forks.length === 0) return undefined;
  return Math.min(...forks.map(({ backupPosition }) => backupPosition));
}

/** Whether two histories have a common beginning, because they are copies or restores of one market. */
export const areRelated = (a: Ancestry, b: Ancestry): boolean =>
  a.cluster === b.cluster || lastCommonPosition(a, b) !== undefined;

/** Whether one or more restores lead from the market `earlier` to the market `later`. */
export const descendsFrom = (later: Ancestry, earlier: Ancestry): boolean =>
  lastCommonPosition(later, earlier) !== undefined && unsharedRestorations(earlier, later).length === 0;

const unsharedRestorations = (of: Ancestry, other: Ancestry): readonly Restoration[] =>
  of.restorations.filter(({ resumedAfter }, i) => resumedAfter !== other.restorations[i]?.resumedAfter);

/**
 * Reads the market's identity and list of restorations from the newest readable full copy. Returns `undefined` if no
 * copy has readable metadata.
 */
export async function readArchivedOrigin(objects: MarketObjects): Promise<MarketOrigin | undefined> {
  for (const copy of (await listCopies(objects)).copies.toReversed()) {
    try {
      for await (const { kind, bytes } of readChunks(openCopyAsFile(objects, copy)))
        if (kind === "description") return decodeMarketOrigin(bytes);
    } catch (error) {
      if (!(error instanceof BackupDamaged)) throw error;
    }
  }
  return undefined;
}
