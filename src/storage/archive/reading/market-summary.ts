/** Summarises the markets in an archive and their sales, reading only a bounded number of objects. */
import { basename } from "node:path";
import { isoTime } from "../../../lib/iso-time.ts";
import { marketState } from "../../../market/state/market.ts";
import { countWithNoun } from "../../../protocol/process-events.ts";
import type { Restoration } from "../../../protocol/restoration.ts";
import { readFirstAndLastChunks } from "../../backup/chunks.ts";
import { decodeBackupContents, decodeMarketOrigin } from "../../backup/metadata.ts";
import { MemoryStore } from "../../store/memory-store.ts";
import { listArchiveInventory } from "../maintenance/inventory.ts";
import { type FullCopy, openCopyAsFile } from "../objects/full-copy.ts";
import { type MarketObjects, type ObjectStorage, objectsInFolder } from "../objects/objects.ts";
import { listTimelines, type Timeline } from "../timelines/timelines.ts";
import { replayInMemory } from "./newest-state.ts";
import type { ArchivedMarket } from "./replay.ts";

export interface MarketFolder {
  /** The market's cluster id or, if its folder has several histories, the timeline's id. */
  readonly id: string;
  /** Set if the market's folder has forked. */
  readonly timeline?: Timeline & { readonly cluster: string };
  /** The path or URL of this folder, as the operator would pass it to `bazaar restore`. */
  readonly location: string;
  readonly objects: MarketObjects;
}

/** A summary of an archived market. Fields that could not be read are absent. Times are Unix milliseconds. */
export interface MarketSummary extends MarketFolder {
  readonly name?: string | undefined;
  readonly restorations?: readonly Restoration[];
  readonly firstMs?: number;
  readonly lastMs?: number;
  readonly orders: number;
  /** Whether the count of orders is exact. If not, it is a lower bound. */
  readonly isExact: boolean;
  readonly hasHolds?: boolean;
}

/** Presents each history in a market's folder as a folder of its own. For `isThorough`, see `listTimelines`. */
export async function splitIntoHistories(
  folder: MarketFolder,
  isThorough = false,
): Promise<readonly MarketFolder[]> {
  const timelines = await listTimelines(folder.objects, isThorough);
  if (timelines.length === 0) return [folder];
  return timelines.map((timeline) => ({
    ...folder,
    ...(timelines.length > 1 && {
      id: timeline.id,
      location: `${folder.location.replace(/\/+$/, "")}/${timeline.id}`,
    }),
    objects: timeline.objects,
    timeline: { ...timeline, cluster: folder.id },
  }));
}

/** Lists every history of every market in the archive at `location`. */
export async function listMarketFolders(
  storage: ObjectStorage,
  location: string,
): Promise<readonly MarketFolder[]> {
  const folders = await listWholeFolders(storage, location);
  return (await Promise.all(folders.map((folder) => splitIntoHistories(folder)))).flat();
}

/**
 * Lists the markets' folders in the archive at `location`. If `location` is itself a market's folder, that folder is
 * listed first.
 */
export async function listWholeFolders(
  storage: ObjectStorage,
  location: string,
): Promise<readonly MarketFolder[]> {
  const names = await storage.folders();
  const inner = names
    .filter((name) => /^[0-9a-f]{32}$/.test(name))
    .map((id) => ({
      id,
      location: `${location.replace(/\/+$/, "")}/${id}`,
      objects: objectsInFolder(storage, `${id}/`),
    }));
  if (!names.includes("copies") && !names.includes("log")) return inner;
  return [{ id: basename(location), location, objects: objectsInFolder(storage, "") }, ...inner];
}

/**
 * Summarises one market. `name` is its name according to market.json. Throws `ArchiveFailure` if the objects cannot be
 * listed.
 */
export async function summarizeMarket(
  folder: MarketFolder,
  name: string | undefined,
): Promise<MarketSummary> {
  const { objects } = folder;
  const inventory = await listArchiveInventory(objects);
  const { copies, segments } = inventory;
  const times = [...copies, ...segments].flatMap(({ atMs }) => atMs || []).sort((a, b) => a - b);
  const [firstMs, lastMs] = [times[0], times.at(-1)];
  if (firstMs === undefined || lastMs === undefined) return { ...folder, name, orders: 0, isExact: false };
  const known = { ...folder, name, firstMs, lastMs };
  for (const copy of copies.toReversed()) {
    const ends = await readFirstAndLastChunks(openCopyAsFile(objects, copy)).catch(() => undefined);
    if (ends === undefined) continue;
    const { market, restorations } = decodeMarketOrigin(ends.first);
    const sold = await countOrders({ objects, inventory }, copy, decodeBackupContents(ends.last).orders);
    return { ...known, name: market, restorations, ...sold };
  }
  return { ...known, orders: 0, isExact: false };
}

async function countOrders(
  archive: ArchivedMarket,
  copy: FullCopy,
  inCopy: number,
): Promise<Pick<MarketSummary, "orders" | "isExact" | "hasHolds">> {
  const store = new MemoryStore();
  // If the replay ends early for any reason, even a command that throws, the orders replayed so far give a lower bound.
  const end = await replayInMemory(archive, copy, store);
  return {
    orders: Math.max(inCopy, store.mutableRows.orders.length),
    isExact: end !== undefined && end.problem === undefined,
    hasHolds: end !== undefined && marketState(end.market).items.some(({ held }) => held !== undefined),
  };
}

export const byLastWriteDescending = (a: MarketSummary, b: MarketSummary): number =>
  (b.lastMs ?? 0) - (a.lastMs ?? 0);

export function describeOrderCount({ orders = 0, isExact, hasHolds }: Partial<MarketSummary> = {}): string {
  if (!isExact)
    return orders === 0 ? "an unknown number of orders" : `at least ${countWithNoun(orders, "order")}`;
  return `${countWithNoun(orders, "order")}${hasHolds ? " and open holds" : ""}`;
}

/**
 * Says whether a market was created new or was restored, and if restored, from which market in `all`. The parent is
 * recognised by having the same history of restores, minus the last one. If several markets match, no parent is named.
 */
function describeMarketOrigin({ name, restorations }: MarketSummary, all: readonly MarketSummary[]): string {
  if (restorations === undefined) return "no usable full copy";
  const last = restorations.at(-1);
  if (last === undefined) return "created new";
  const [parent, another] = all.filter(
    (other) =>
      other.name === name &&
      other.restorations?.length === restorations.length - 1 &&
      other.restorations.at(-1)?.resumedAfter === restorations.at(-2)?.resumedAfter,
  );
  return `restored from position ${last.backupPosition}${parent && !another ? ` of ${parent.id}` : ""} with ${countWithNoun(countRestoredOrders(restorations), "order")}`;
}

/** The number of orders with which a restored market began. Numbers that earlier restores skipped do not count. */
function countRestoredOrders(restorations: readonly Restoration[]): number {
  let [orders, next] = [0, 0];
  for (const { backupOrders, nextOrder = backupOrders } of restorations) {
    orders += Math.max(0, backupOrders - next);
    next = Math.max(next, nextOrder);
  }
  return orders;
}

/** Formats one line for each market, the most recently written first. */
export function formatMarketList(markets: readonly MarketSummary[]): string {
  const lines = markets.toSorted(byLastWriteDescending).map((market) => {
    const { location, name, lastMs } = market;
    const until = lastMs === undefined ? "" : ` until ${isoTime(lastMs)}`;
    return `  ${location}  ${JSON.stringify(name) ?? "name unknown"}, ${describeOrderCount(market)}${until}, ${describeMarketOrigin(market, markets)}`;
  });
  return lines.join("\n");
}
