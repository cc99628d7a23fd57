/**
 * Finds the markets in an archive that descend from the same original as the one to be restored, such as the result of
 * a first attempt to undo a mistake. Such *relatives* share its secret and its clients, who may hold order numbers from
 * any of them.
 */
import { dirname, resolve } from "node:path";
import type { Restoration } from "../../../protocol/restoration.ts";
import { BackupDamaged, readChunks } from "../../backup/chunks.ts";
import { type Origin, readOrigin } from "../../backup/metadata.ts";
import { restoredAtMs } from "../../backup/restored-state.ts";
import { lastArchivedIndex, takeInventory } from "../maintenance/inventory.ts";
import { listCopies, openCopyAsFile } from "../objects/full-copy.ts";
import { isUrl, openArchive, restoreRetries } from "../objects/location.ts";
import { ArchiveFailure, type MarketObjects } from "../objects/objects.ts";
import { type MarketFolder, marketFolders } from "./market-summary.ts";
import { type ArchivedMarket, noFullCopyReason } from "./replay.ts";

export interface RelatedMarket extends ArchivedMarket {
  readonly id: string;
  readonly location: string;
  readonly restorations: readonly Restoration[];
  /** The operator has accepted losing this relative's changes up to this time, and may have re-entered them by hand. */
  readonly dismissedUntilMs: number;
  /** Both markets have the same history up to this position. */
  readonly sharedThrough: number;
}

/**
 * Finds the related markets next to `location`, the argument of `restore`. There can be some only if that is a market's
 * folder. For `accepted`, see shipping/accepted.ts.
 */
export async function findRelatives(
  location: string,
  own: Origin,
  accepted: Readonly<Record<string, number>>,
  warn: (message: string) => void,
): Promise<readonly RelatedMarket[]> {
  const path = isUrl(location) ? location.replace(/\/+$/, "") : resolve(location);
  if (!path.endsWith(`/${own.cluster}`)) return [];
  const parent = dirname(path);
  const unreadable =
    (place: string) =>
    (error: unknown): readonly never[] => {
      if (!(error instanceof ArchiveFailure)) throw error;
      warn(
        `${place} cannot be read: ${error.message}. If it has another restore of this market, that one's order numbers may be used again, and its shipments and refunds are unknown.`,
      );
      return [];
    };
  const folders = await marketFolders(openArchive(parent, process.env, restoreRetries), parent).catch(
    unreadable(parent),
  );
  const relatives: RelatedMarket[] = [];
  for (const folder of folders.filter(({ id }) => id !== own.cluster))
    relatives.push(
      ...(await openIfRelated(folder, own, accepted[folder.id] ?? 0).catch(unreadable(folder.location))),
    );
  return relatives;
}

async function openIfRelated(
  folder: MarketFolder,
  own: Origin,
  acceptedIndex: number,
): Promise<readonly RelatedMarket[]> {
  const other = await originOf(folder.objects);
  if (other === undefined && lastArchivedIndex(await takeInventory(folder.objects)) > acceptedIndex)
    throw new ArchiveFailure(noFullCopyReason);
  const shared = other && sharedThrough(own, other);
  if (other === undefined || shared === undefined) return [];
  const inventory = await takeInventory(folder.objects);
  const ends = [...inventory.copies, ...inventory.segments.map(({ last, atMs }) => ({ index: last, atMs }))];
  // A restore before version 0.5 did not record what it had read, so its time is used instead.
  const unrecorded = own.restorations.findLast(({ accepted }) => accepted === undefined);
  const sinceMs = unrecorded === undefined ? 0 : restoredAtMs(unrecorded);
  const wasRead =
    ends.every(({ atMs }) => atMs < sinceMs) ||
    own.restorations.some(({ accepted }) => (accepted?.[folder.id] ?? 0) >= lastArchivedIndex(inventory));
  if (wasRead) return [];
  const dismissedUntilMs = ends
    .filter(({ index }) => index <= acceptedIndex)
    .reduce((latest, { atMs }) => Math.max(latest, atMs), sinceMs);
  return [
    { ...folder, inventory, restorations: other.restorations, dismissedUntilMs, sharedThrough: shared },
  ];
}

type Ancestry = Pick<Origin, "market" | "secret" | "restorations">;

/**
 * The position up to which two different markets have the same history, or `undefined` if they are unrelated. An equal
 * secret is not enough, because an operator can give one BAZAAR_SECRET to several markets.
 */
export function sharedThrough(own: Ancestry, other: Ancestry): number | undefined {
  const forks = [...unsharedRestorations(own, other), ...unsharedRestorations(other, own)];
  if (own.secret !== other.secret || own.market !== other.market || forks.length === 0) return undefined;
  return Math.min(...forks.map(({ backupPosition }) => backupPosition));
}

const unsharedRestorations = (of: Ancestry, other: Ancestry): readonly Restoration[] =>
  of.restorations.filter(({ resumedAfter }, i) => resumedAfter !== other.restorations[i]?.resumedAfter);

/** Reads the origin from a full copy's metadata. Returns `undefined` if no copy has readable metadata. */
export async function originOf(objects: MarketObjects): Promise<Origin | undefined> {
  for (const copy of (await listCopies(objects)).copies.toReversed()) {
    try {
      for await (const { kind, bytes } of readChunks(openCopyAsFile(objects, copy)))
        if (kind === "description") return readOrigin(bytes);
    } catch (error) {
      if (!(error instanceof BackupDamaged)) throw error;
    }
  }
  return undefined;
}
