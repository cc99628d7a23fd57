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
}

export interface RelatedHistory extends NamedHistory {
  readonly restorations: readonly Restoration[];
  /**
   * Changes that this related market made up to this Unix time are not carried over. The operator has given them
   * up, and may have re-entered them by hand.
   */
  readonly givenUpUntilMs: number;
  /** This market and the market being restored have the same history at most up to this position. */
  readonly sharedThrough: number;
}

/**
 * Finds the archived markets that descend from the same original as the market to be restored. They are searched in the
 * folders beside `location`, the argument of `restore`. Returns none unless `location` is one market's folder.
 *
 * `accepted` maps a market's cluster id to the log index up to which the operator has accepted losing that market's
 * sales (shipping/accepted.ts). The history with the id `except` is left out of `related`.
 *
 * The histories of one folder use the same positions for different changes, so they are returned apart, as `forked`.
 */
export async function findRelatedHistories(
  location: string,
  own: MarketOrigin,
  accepted: Readonly<Record<string, number>>,
  warn: (message: string) => void,
  except?: string,
): Promise<{ readonly related: readonly RelatedHistory[]; readonly forked: readonly NamedHistory[] }> {
  const given = isUrl(location) ? location.replace(/\/+$/, "") : resolve(location);
  const path = given.endsWith(`/${own.cluster}`) ? given : parseTimelineLocation(given).folder;
  if (!path.endsWith(`/${own.cluster}`)) return { related: [], forked: [] };
  const parent = dirname(path);
  const unreadable =
    (place: string) =>
    (error: unknown): readonly never[] => {
      if (!(error instanceof ArchiveFailure)) throw error;
      warn(
        `${place} cannot be read: ${error.message}. If it holds another restored copy of this market, the new market could repeat that copy's shipments and refunds. Make it readable, and restore again.`,
      );
      return [];
    };
  const folders = await listWholeFolders(openArchive(parent, process.env, restoreRetries), parent).catch(
    unreadable(parent),
  );
  const related: RelatedHistory[] = [];
  const forked: NamedHistory[] = [];
  // The source's own folder has other histories only if `location` names one of its timelines.
  for (const whole of folders.filter(({ id }) => id !== own.cluster || path !== given))
    for (const folder of await splitIntoHistories(whole, true).catch(unreadable(whole.location))) {
      if (folder.id !== whole.id && folder.location !== given)
        forked.push(...(await openTimeline(folder, own).catch(unreadable(folder.location))));
      if (folder.id === except || whole.id === own.cluster) continue;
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

async function openTimeline(folder: MarketFolder, own: MarketOrigin): Promise<readonly NamedHistory[]> {
  const other = folder.timeline?.cluster === own.cluster ? own : await readArchivedOrigin(folder.objects);
  if (other === undefined || !areRelated(own, other)) return [];
  return [{ ...folder, inventory: await listArchiveInventory(folder.objects) }];
}

async function openIfRelated(
  folder: MarketFolder,
  own: MarketOrigin,
  acceptedIndex: number,
): Promise<readonly RelatedHistory[]> {
  const other = await readArchivedOrigin(folder.objects);
  if (other === undefined && lastArchivedIndex(await listArchiveInventory(folder.objects)) > acceptedIndex)
    throw new ArchiveFailure(noFullCopyReason);
  const shared = other && lastCommonPosition(own, other);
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
