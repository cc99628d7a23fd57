/** Restores an empty data directory for `up --auto-restore`. Nobody chooses, so one archived market must clearly be the newest. */
import { CommandFailure, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import { isoTime } from "../../lib/iso-time.ts";
import { refuseInterruptedRestore } from "../../processes/supervisor/data-directory/data-directory.ts";
import { recoverAdvice } from "../../protocol/recovery-advice.ts";
import { listArchiveEnd } from "../../storage/archive/comparison/compare-log.ts";
import { lastIgnoredIndex } from "../../storage/archive/comparison/ignored.ts";
import { lastArchivedIndex } from "../../storage/archive/maintenance/inventory.ts";
import { openArchive, restoreRetries } from "../../storage/archive/objects/location.ts";
import { ArchiveFailure } from "../../storage/archive/objects/objects.ts";
import { findCurrentHistory, summarizeIfNameMatches } from "../../storage/archive/reading/earlier-markets.ts";
import { readCurrentMetadata } from "../../storage/archive/reading/find-market.ts";
import {
  formatMarketList,
  listMarketFolders,
  type MarketFolder,
  type MarketSummary,
} from "../../storage/archive/reading/market-summary.ts";
import {
  deleteArchiveNotes,
  openArchiveNotes,
  raiseWarning,
  readUnacknowledgedWarnings,
} from "../../storage/archive/shipping/local-notes.ts";
import { withProgress } from "../sources/restore-progress.ts";
import type { StartContext } from "../survey/start-context.ts";
import { requireArchivedMarketStopped } from "./require-stopped.ts";
import { type RestoreTarget, restoreInto } from "./restore-market.ts";
import { openSource } from "./restore-source.ts";

/**
 * `location` is the root of the archive, such as `/archive`, where each market has a folder `/archive/ID`. The inherited
 * `ignored` has the values of `--ignore-archived`: `ID` ignores that whole market, and `ID@500` ignores its log up to entry 500.
 */
type SettingsWithArchive = StartContext & { readonly location: string };

const warningName = "auto-restore";

/** Restores the market into the data directory, or throws `CommandFailure`. */
export async function autoRestore(
  start: SettingsWithArchive,
  target: Omit<RestoreTarget, "directory">,
  say: (text: string) => void,
): Promise<void> {
  const { data } = start;
  // *Notes* are small files in the data directory. They hold the market's warnings, among other things.
  const notes = openArchiveNotes(data);
  // Retry an interrupted restore only if it was automatic, and so has left the warning below. An operator's restore may
  // have used another source or point in time.
  const warnings = await readUnacknowledgedWarnings(notes);
  const isRetry = [...warnings.keys()].some((key) => key.includes(warningName));
  if (!isRetry) refuseInterruptedRestore(data);
  await withProgress(say, async (output) => {
    const { markets, ignoredIds } = await listArchivedMarkets(start);
    const { location: marketLocation, lastMs = 0 } = await chooseMarketToRestore(start, markets);
    say(`${data} has no market: restoring ${marketLocation}`);
    await requireArchivedMarketStopped(marketLocation, output);
    // A restore repeats the shipments and refunds of each other market with the same beginning, unless `undo` has its id.
    const source = await openSource(marketLocation, { data, until: undefined, undo: ignoredIds }, output);
    // Discard the notes of an interrupted start. The warning is stored before the restore, so that a retry finds it.
    if (!isRetry) await deleteArchiveNotes(data);
    await raiseWarning(notes, warningName, {
      title: "was restored automatically",
      meaning: `The data directory was empty, and ${marketLocation} ended at ${isoTime(lastMs)}. Later orders are lost, and their units are on sale again.`,
      advice:
        "Compare the orders with your payments, and resume keys, sales and webhooks (docs/operate/backups.md).",
    });
    await restoreInto({ ...target, directory: data }, source, output);
  }).catch((error: unknown) => {
    if (!(error instanceof ArchiveFailure)) throw error;
    const problem = `--auto-restore cannot read the archive ${start.location}: ${error.message}`;
    throw new CommandFailure(exitCodes.failure, problem, [
      "No market was created. Try again once the archive is readable. If this is the market's first start, leave --auto-restore out.",
    ]);
  });
}

/** Returns the ids of the archived markets that are ignored entirely, and the other `markets` that have the wanted name. */
async function listArchivedMarkets({ location, name, ignored }: SettingsWithArchive) {
  const markets: MarketSummary[] = [];
  const ignoredIds: string[] = [];
  const storage = openArchive(location, process.env, restoreRetries);
  for (const folder of await listMarketFolders(storage, location)) {
    if (await isIgnoredEntirely(folder, ignored)) {
      // `location` may itself be a market's folder. A restore repeats no changes of that market, so its id is not needed.
      const isAtRoot = folder.location === location;
      if (!isAtRoot) ignoredIds.push(folder.id);
      continue;
    }
    const market = await summarizeIfNameMatches(folder, name);
    if (market !== undefined) markets.push(market);
  }
  return { markets, ignoredIds };
}

/** Whether `ignored` covers all of the market's log. `ID@500` does so until the market archives entry 501. */
async function isIgnoredEntirely(
  { id, objects }: MarketFolder,
  ignored: readonly string[],
): Promise<boolean> {
  if (ignored.includes(id)) return true;
  const lastIgnored = lastIgnoredIndex(ignored, id);
  // `listArchiveEnd` takes `lastIgnored` only as a hint of where to search.
  return lastIgnored > 0 && lastArchivedIndex(await listArchiveEnd(objects, lastIgnored)) <= lastIgnored;
}

async function chooseMarketToRestore(
  { data, location, name }: SettingsWithArchive,
  markets: readonly MarketSummary[],
): Promise<MarketSummary> {
  if (markets.length === 0)
    throw usageFailure(
      `Neither ${data} nor the archive ${location} has the market ${JSON.stringify(name)}, and --auto-restore never creates one.`,
      "Check --market, and that both volumes are mounted. For the market's first start, leave --auto-restore out.",
    );
  const market = findCurrentHistory(markets);
  if (market === undefined)
    throw usageFailure(
      `--auto-restore cannot tell which of these markets is the current one:\n${formatMarketList(markets)}`,
      recoverAdvice,
    );
  if ((await readCurrentMetadata(market.objects)) !== undefined) return market;
  throw usageFailure(
    `${market.location}/market.json is missing or damaged, so the market's BAZAAR_TOKEN is unknown. Nothing was restored.`,
    recoverAdvice,
    "If the market had a token, set BAZAAR_TOKEN when you start it.",
  );
}
