/** Finds the market in an archive. Each cluster id has its own folder, so a restored market never writes over the original. */

import { CommandFailure, exitCodes, usageFailure } from "../../../lib/command-line/command-failure.ts";
import { takeInventory } from "../maintenance/inventory.ts";
import { type Current, currentKey } from "../maintenance/maintain-archive.ts";
import { openArchive, patiently } from "../objects/location.ts";
import { ArchiveFailure, type MarketObjects } from "../objects/objects.ts";
import { type MarketSummary, marketFolders, marketLines, summarize } from "./market-summary.ts";
import type { ArchivedMarket } from "./replay.ts";

/**
 * Finds the market at `location`, which is either an archive or one market's folder. Throws `CommandFailure` unless
 * there is exactly one market.
 */
export async function findMarket(location: string): Promise<ArchivedMarket> {
  const storage = openArchive(location, process.env, patiently);
  const folders = await marketFolders(storage, location);
  const [only, another] = folders;
  if (only === undefined) {
    throw new CommandFailure(exitCodes.failure, `${location} is no archive of a market.`, [
      "Name the place that `up --archive` was given, or a backup file.",
    ]);
  }
  if (another === undefined || only.location === location)
    return { objects: only.objects, inventory: await takeInventory(only.objects) };
  const markets: MarketSummary[] = [];
  for (const folder of folders)
    markets.push(await summarize(folder, (await readCurrent(folder.objects))?.market));
  throw usageFailure(
    `${location} has ${markets.length} markets, because each restored market is a new one:\n${marketLines(markets)}`,
    "Name one of these instead of the archive. The first was written last.",
  );
}

/**
 * Reads the market's current metadata. Returns `undefined` if that is missing or damaged; the full copy's metadata then
 * applies. Throws if the storage fails.
 */
export async function readCurrent(objects: MarketObjects): Promise<Current | undefined> {
  try {
    const { market, tokenHash } = JSON.parse(Buffer.from(await objects.get(currentKey)).toString());
    return { market, ...(typeof tokenHash === "string" && { tokenHash }) };
  } catch (error) {
    if (error instanceof ArchiveFailure && !error.isMissing) throw error;
    return undefined;
  }
}
