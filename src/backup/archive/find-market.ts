/** Finds the market in an archive. Each identity has a folder, so a restored market never writes over the original. */

import { openArchive, patiently } from "../../archive/location.ts";
import { ArchiveFailure, type MarketObjects, within } from "../../archive/objects.ts";
import { CommandFailure, exitCodes, usageFailure } from "../../base/command-failure.ts";
import { isoTime } from "../../base/iso-time.ts";
import { spansOf, takeInventory } from "./inventory.ts";
import type { ArchivedMarket } from "./replay.ts";
import { type Current, currentKey } from "./upkeep.ts";

const clusterId = /^[0-9a-f]{32}$/;

/** `location`: an archive with one market, or the folder of one. Throws `CommandFailure` if there are none or several. */
export async function findMarket(location: string): Promise<ArchivedMarket> {
  const storage = openArchive(location, process.env, patiently);
  const open = async (folder: string): Promise<ArchivedMarket & { readonly folder: string }> => {
    const objects = within(storage, folder);
    return { folder, objects, inventory: await takeInventory(objects) };
  };
  const folders = await storage.folders();
  if (folders.includes("copies") || folders.includes("log")) return await open("");
  const markets = [];
  for (const name of folders.filter((each) => clusterId.test(each))) markets.push(await open(`${name}/`));
  const [only, another] = markets;
  if (only === undefined) {
    throw new CommandFailure(exitCodes.failure, `${location} is no archive of a market.`, [
      "Name the place that `up --archive` was given, or a backup file.",
    ]);
  }
  if (another === undefined) return only;
  const lines = markets
    .map(({ folder, inventory }) => ({ folder, newest: spansOf(inventory).at(-1) }))
    .sort((a, b) => (b.newest?.toMs ?? 0) - (a.newest?.toMs ?? 0))
    .map(({ folder, newest }) => {
      const times = newest === undefined ? "no full copy" : `until ${isoTime(newest.toMs)}`;
      return `  ${location.replace(/\/+$/, "")}/${folder.slice(0, -1)}  ${times}`;
    });
  throw usageFailure(
    `${location} has ${markets.length} markets, because each restored market is a new one:\n${lines.join("\n")}`,
    "Name one of these instead of the archive. The first was written last.",
  );
}

/** `undefined`: the object is missing or damaged, so the full copy's own facts hold. Throws if the storage fails. */
export async function readCurrent(objects: MarketObjects): Promise<Current | undefined> {
  try {
    const { market, tokenHash } = JSON.parse(Buffer.from(await objects.get(currentKey)).toString());
    return { market, ...(typeof tokenHash === "string" && { tokenHash }) };
  } catch (error) {
    if (error instanceof ArchiveFailure && !error.isMissing) throw error;
    return undefined;
  }
}
