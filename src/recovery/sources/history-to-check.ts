/** Picks the history that `restore ARCHIVE --check` reads, so that a scheduled check keeps working after a recovery. */
import { listHistoriesAt } from "../../storage/archive/reading/find-market.ts";
import {
  byLastWriteDescending,
  formatMarketList,
  type MarketSummary,
  summarizeMarket,
} from "../../storage/archive/reading/market-summary.ts";
import { areRelated, readArchivedOrigin } from "../../storage/archive/reading/related-histories.ts";
import { restoredAtMs } from "../../storage/backup/restored-state.ts";
import type { RestoreOutput } from "./restore-progress.ts";

/**
 * If the archive has several histories, and one has replaced all others, names that one and returns its location.
 * Otherwise returns `location`, which can be opened only if it has a single history.
 */
export async function findHistoryToCheck(location: string, { print }: RestoreOutput): Promise<string> {
  const folders = await listHistoriesAt(location);
  if (folders.length < 2) return location;
  const histories: MarketSummary[] = [];
  for (const folder of folders) histories.push(await summarizeMarket(folder, undefined));
  const [newest, ...others] = histories.toSorted(byLastWriteDescending);
  if (newest === undefined || !(await hasReplaced(newest, others))) return location;
  print(`Checking ${newest.location}, which replaced:\n${formatMarketList(others)}\n`);
  return newest.location;
}

/** Whether `newest` is a restore of the same market that began after all others had ended. A test copy runs beside them. */
async function hasReplaced({ objects }: MarketSummary, others: readonly MarketSummary[]): Promise<boolean> {
  const origin = await readArchivedOrigin(objects);
  const restoration = origin?.restorations.at(-1);
  if (origin === undefined || restoration === undefined) return false;
  const beganMs = restoredAtMs(restoration);
  for (const { objects, lastMs = beganMs } of others) {
    const other = await readArchivedOrigin(objects);
    if (other === undefined || !areRelated(origin, other) || lastMs >= beganMs) return false;
  }
  return true;
}
