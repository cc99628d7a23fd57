/**
 * Finds the market to restore in an archive. Each cluster id has its own folder, so a restored market never overwrites
 * the original's folder.
 */

import { existsSync } from "node:fs";
import { basename, dirname } from "node:path";
import { commandFailure, usageFailure } from "../../../lib/command-line/command-failure.ts";
import { quoteCommand } from "../../../lib/command-to-type.ts";
import { listArchiveInventory } from "../maintenance/inventory.ts";
import { type CurrentMetadata, currentMetadataKey } from "../objects/current-metadata.ts";
import { openArchive, restoreRetries } from "../objects/location.ts";
import { ArchiveFailure, type MarketObjects } from "../objects/objects.ts";
import { listSegments } from "../objects/segment.ts";
import { indexOfMark, markOf } from "../timelines/marks.ts";
import {
  formatMarketList,
  listWholeFolders,
  type MarketFolder,
  type MarketSummary,
  splitIntoHistories,
  summarizeMarket,
} from "./market-summary.ts";
import type { ArchivedMarket } from "./replay.ts";

/** Splits `ARCHIVE/MARKET/MARK`, which names the history that has this mark. Any other location has no mark. */
export function parseTimelineLocation(location: string): { readonly folder: string; readonly mark?: string } {
  const [folder, mark] = [dirname(location), basename(location)];
  const isId = (name: string): boolean => /^[0-9a-f]{32}$/.test(name);
  // A market's folder may have been copied to a directory with another name.
  return isId(mark) && (isId(basename(folder)) || existsSync(`${folder}/copies`))
    ? { folder, mark }
    : { folder: location };
}

async function hasMark({ timeline, objects }: MarketFolder, mark: string): Promise<boolean> {
  return (
    timeline?.marks.has(mark) ?? (await listSegments(objects, indexOfMark(mark))).map(markOf).includes(mark)
  );
}

/**
 * Lists the histories at `location`, which is an archive, a market's folder, or a timeline. If there is a folder of the
 * market `cluster`, only its histories are listed.
 */
export async function listHistoriesAt(location: string, cluster?: string): Promise<readonly MarketFolder[]> {
  const list = (place: string) => listWholeFolders(openArchive(place, process.env, restoreRetries), place);
  const { folder, mark } = parseTimelineLocation(location);
  const all = await list(folder);
  // An archive's own name may look like a market's id. Then `mark` is the id of a market in it.
  const named = all.find(({ id }) => id === (mark ?? cluster));
  const only = named ?? all.find((each) => each.location === folder);
  const histories: MarketFolder[] = [];
  for (const whole of only ? [only] : cluster === undefined ? all : [])
    for (const history of await splitIntoHistories(whole, true))
      if (mark === undefined || named !== undefined || (await hasMark(history, mark)))
        histories.push(history);
  return histories;
}

/** Finds the one history at `location`. Throws `CommandFailure` if there is none, or more than one. */
export async function findArchivedMarket(location: string): Promise<ArchivedMarket> {
  const folders = await listHistoriesAt(location);
  const [only, another] = folders;
  if (only === undefined) {
    throw commandFailure(
      `${location} is not an archive of a market.`,
      "Give the location that was passed to `up --archive`, or a backup file.",
    );
  }
  if (another === undefined) return { ...only, inventory: await listArchiveInventory(only.objects) };
  const markets: MarketSummary[] = [];
  for (const folder of folders)
    markets.push(await summarizeMarket(folder, (await readCurrentMetadata(folder.objects))?.market));
  const hasForked = folders.some(({ timeline }) => timeline);
  const removal = `To delete the history of a stopped copy of the running market for good, run ${quoteCommand("archive", "remove FOLDER")} on a host of that market.`;
  const what = hasForked
    ? "histories, because a market's data was copied or replaced by older data"
    : "markets, because every restore creates a new market";
  throw usageFailure(
    `${location} has ${markets.length} ${what}:\n${formatMarketList(markets)}`,
    "Give one of these folders instead of the whole archive. The most recently written is listed first, but it may be a trial: choose the market that served your customers.",
    ...(hasForked ? [removal] : []),
  );
}

/**
 * Reads the market's current metadata (market.json) from its archive folder. Returns `undefined` if that object is
 * missing or damaged; the caller then uses the metadata in the full copy. Throws if the storage fails.
 */
export async function readCurrentMetadata(objects: MarketObjects): Promise<CurrentMetadata | undefined> {
  try {
    const { market, tokenHash } = JSON.parse(Buffer.from(await objects.get(currentMetadataKey)).toString());
    return { market, ...(typeof tokenHash === "string" && { tokenHash }) };
  } catch (error) {
    if (error instanceof ArchiveFailure && !error.isMissing) throw error;
    return undefined;
  }
}
