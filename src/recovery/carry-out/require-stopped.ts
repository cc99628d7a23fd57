/**
 * Refuses a recovery while a market that it replaces still runs, because both would sell the same units. A *history* is
 * one market's sequence of changes in the archive, and grows while that market runs. The *survey* has counted the orders
 * of each readable history (`facts.contents`), and the operator has made a *choice* by those counts.
 */
import { present } from "../../lib/assert.ts";
import { commandFailure, usageFailure } from "../../lib/command-line/command-failure.ts";
import { poll } from "../../lib/waiting.ts";
import { replicasOf } from "../../processes/supervisor/data-directory/cluster-file.ts";
import { waitForEarlierProcesses } from "../../processes/supervisor/data-directory/data-directory-lock.ts";
import {
  followSuccessors,
  listRestoredDirectories,
} from "../../processes/supervisor/data-directory/successor.ts";
import { archiveWriteIntervalSecondsMax } from "../../protocol/recovery-advice.ts";
import { lastArchivedIndex, lastArchivedTimeMs } from "../../storage/archive/maintenance/inventory.ts";
import { findArchivedMarket } from "../../storage/archive/reading/find-market.ts";
import { isDirectoryLocked } from "../../storage/sqlite/file/directory-lock.ts";
import { type Choice, sourceOf } from "../plan/choices.ts";
import { isDisputed, isLocal } from "../plan/queries.ts";
import { type RestoreOutput, type Say, withProgress } from "../sources/restore-progress.ts";
import type { Survey } from "../survey/survey.ts";

/** Resolves once the history at `location` has been unchanged for `seconds`. Throws `CommandFailure` if it grows. */
export async function requireArchivedMarketStopped(
  location: string,
  output: RestoreOutput,
  seconds = archiveWriteIntervalSecondsMax,
): Promise<void> {
  if ((await findGrowingHistory([location], output, seconds)) !== undefined)
    throw usageFailure(
      `Nothing was restored, because a running market still writes to ${location}. A restored copy would sell the same units a second time.`,
      "Stop it first, or correct --data and the log's address. To add a host to it, use --join.",
    );
}

/** Returns the first of these archived histories that grows, or `undefined` once all have been unchanged for `seconds`. */
async function findGrowingHistory(
  locations: readonly string[],
  { progress }: RestoreOutput,
  seconds: number,
): Promise<string | undefined> {
  // `findArchivedMarket` returns a snapshot of a history, so each poll calls it again.
  const list = () => Promise.all(locations.map(async (each) => (await findArchivedMarket(each)).inventory));
  const before = await list();
  const unchangedForMs = Math.max(0, Date.now() - Math.max(...before.map(lastArchivedTimeMs)));
  const withinMs = seconds * 1_000 - unchangedForMs;
  if (withinMs <= 0) return undefined;
  progress.begin(
    `waiting until the archive has been unchanged for ${seconds} s, in case its market still runs`,
  );
  const endsBefore = before.map(lastArchivedIndex);
  const findGrown = async (): Promise<string | undefined> =>
    locations[(await list()).findIndex((each, i) => lastArchivedIndex(each) > (endsBefore[i] ?? 0))];
  return await poll({ withinMs, everyMs: 1_000 }, findGrown, Boolean);
}

/**
 * Waits until the history to restore, and `choice.served`, have been unchanged for `quietSeconds`. `served` names the history
 * that had real customers, and whose later orders the restore drops. Fails if one of the two grows meanwhile, or if the
 * restore would drop changes that the survey has not counted.
 */
export async function requireChosenHistoriesStopped(
  choice: Choice,
  { facts }: Survey,
  output: RestoreOutput,
  quietSeconds: number,
): Promise<void> {
  const source = sourceOf(choice);
  // If the disk or the log is chosen, the market's own archived history is watched in its place.
  const ownLocation = facts.histories.find(({ isOwn }) => isOwn)?.location;
  const watched = [source, choice.served ?? source].map((each) => (isLocal(each) ? ownLocation : each));
  for (const history of new Set(watched)) {
    if (history === undefined) continue;
    const lastCountedIndex = facts.contents[history]?.lastIndex;
    // Skip a history that the survey could not read.
    if (lastCountedIndex === undefined) continue;
    await requireArchivedMarketStopped(history, output, quietSeconds);
    const dropsNewestChanges = history === choice.served || choice.untilMs !== undefined;
    if (
      dropsNewestChanges &&
      lastArchivedIndex((await findArchivedMarket(history)).inventory) > lastCountedIndex
    )
      throw commandFailure(
        `Nothing was restored, because ${history} has grown since its orders were counted.`,
        "Run this command without --choose to see the current choices.",
      );
  }
}

/**
 * Guards every choice. Suppose that `recover` restored market A as B, and *set A aside*: it left a *pointer* to B's directory
 * (the file `successor`), which keeps A from starting. If the pointer no longer leads to B, then B may have been moved, and
 * still sell. B's history is *related* to A's, even before its first sale. This refuses if a related or disputed one grows.
 */
export async function requireMovedMarketStopped(
  survey: Survey,
  say: Say,
  quietSeconds: number,
): Promise<void> {
  const [{ data: directory }, { histories, contents }] = [survey.start, survey.facts];
  const isPointerBroken = followSuccessors(directory).problem !== undefined;
  if (!isPointerBroken) return;
  const readable = histories.filter(({ location }) => location in contents);
  const rivals = readable
    .filter((each) => each.isRelated || isDisputed(each))
    .map(({ location }) => location);
  const growing = await withProgress(say, (output) => findGrowingHistory(rivals, output, quietSeconds));
  if (growing !== undefined)
    throw usageFailure(
      `The market in ${directory} stays set aside, because a running market still writes to ${growing}. Both would sell the same units.`,
      "If that market serves your customers, name its directory with --data. Otherwise stop it, and choose again.",
    );
}

/**
 * Refuses if a restored market runs in another subdirectory of `root`, the path of `--data`. Then waits for the exit of
 * any replicas that a killed supervisor has left running in `lockedDirectory`, the only one that the caller has locked.
 */
export async function requireLocalMarketsStopped(
  root: string,
  { start: { data: lockedDirectory }, cluster: localMarket }: Survey,
): Promise<void> {
  const running = listRestoredDirectories(root).find(
    (each) => each !== lockedDirectory && isDirectoryLocked(each),
  );
  if (running !== undefined)
    throw usageFailure(
      `An earlier restore's market runs in ${running}. Nothing was restored, because both would sell the same units.`,
      "If that market serves your customers, name its directory with --data. Otherwise stop it, and choose again.",
    );
  const replicaIds = replicasOf(present(localMarket, "the disk's market").file).map(({ id }) => id);
  await waitForEarlierProcesses(lockedDirectory, replicaIds);
}
