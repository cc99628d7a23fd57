/**
 * Carries out an operator's choice. A restore always makes a new market; on an engine, that market keeps the address.
 * Appending missing entries to the old log is unsafe: the log may have forked, and clients may hold later positions.
 */

import { present } from "../../lib/assert.ts";
import { CommandFailure, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import { listReplicaLogs } from "../../processes/inspection/replica-logs.ts";
import { replicasOf } from "../../processes/supervisor/data-directory/cluster-file.ts";
import {
  containsCluster,
  prepareForRestore,
} from "../../processes/supervisor/data-directory/data-directory.ts";
import {
  lockDataDirectory,
  waitForEarlierProcesses,
} from "../../processes/supervisor/data-directory/data-directory-lock.ts";
import {
  copyHostSettings,
  followSuccessors,
  listRestoredDirectories,
  outerDataDirectory,
  removeSuccessor,
  unusedDirectory,
  writeSuccessor,
} from "../../processes/supervisor/data-directory/successor.ts";
import { forgetHosts } from "../../processes/supervisor/hosts/shared-market.ts";
import { withdrawChangeWarnings } from "../../storage/archive/comparison/other-changes.ts";
import { ArchiveFailure } from "../../storage/archive/objects/objects.ts";
import { writeAcceptedLoss } from "../../storage/archive/shipping/accepted.ts";
import { deleteArchiveNotes, openArchiveNotes } from "../../storage/archive/shipping/local-notes.ts";
import { formatLossCauses } from "../../storage/backup/lost-database.ts";
import { isDirectoryLocked } from "../../storage/sqlite/file/directory-lock.ts";
import { type Choice, isDisputed } from "../plan/plan.ts";
import { type Say, withProgress } from "../sources/restore-progress.ts";
import { storeAccepted } from "../survey/accepted-losses.ts";
import type { Survey } from "../survey/survey.ts";
import { openChoice, requireChoiceStopped } from "./open-choice.ts";
import { rebuildDatabases } from "./rebuild-database.ts";
import { findGrowingHistory } from "./require-stopped.ts";
import { type RestoreTarget, restoreInto } from "./restore-market.ts";
import { restoreOnEngine } from "./restore-on-engine.ts";
import type { RestoreSource } from "./restore-source.ts";

/**
 * Returns the data directory of the restored market, if the choice is a restore. The caller holds the lock of the data
 * directory, unless the choice continues a running market. A restore waits until its history has been unchanged for
 * `quietSeconds`. `root` is the absolute path of `--data`, which leads to the restored market afterwards.
 */
export async function carryOut(
  choice: Choice,
  survey: Survey,
  target: Omit<RestoreTarget, "directory">,
  say: Say,
  quietSeconds: number,
  root = outerDataDirectory(survey.start.data),
): Promise<string | undefined> {
  const { start, cluster, facts, losses, ends = [] } = survey;
  await requireMovedMarketStopped(survey, say, quietSeconds);
  if (choice.action === "continue" || choice.action === "create") {
    if (losses !== undefined && facts.log === "embedded") await rebuildLostDatabases(survey, say);
    if (choice.action === "create" && start.engineUrl !== undefined) await forgetHosts(start.engineUrl);
    await storeAccepted(start, cluster?.file.cluster, choice.accepts);
    await endChangeWarnings(choice, survey);
    removeSuccessor(start.data);
    return undefined;
  }
  const needsNewDirectory = containsCluster(start.data);
  if (needsNewDirectory) await requireDiskUnused(root, survey);
  const directory = needsNewDirectory ? unusedDirectory(root) : start.data;
  const beforeCompletion: RestoreTarget["beforeCompletion"] = async ({ file }) => {
    await storeAccepted({ ...start, data: directory }, file.cluster, ends);
    if (!needsNewDirectory) return;
    copyHostSettings(start.data, directory, start.location);
    // Point away from the old market before the new one is complete, so that no crash leaves two that can start.
    // On an engine, the log's record ensures that.
    if (start.engineUrl === undefined) writeSuccessor(start.data, start.data, directory, file.cluster);
  };
  await withProgress(say, async (output) => {
    await requireChoiceStopped(choice, survey, output, quietSeconds);
    prepareForRestore(directory);
    const lock = needsNewDirectory ? await lockDataDirectory(directory) : undefined;
    const restore = start.engineUrl === undefined ? restoreInto : restoreOnEngine.bind(undefined, survey);
    let source: RestoreSource | undefined;
    try {
      await deleteArchiveNotes(directory);
      source = await openChoice(choice, survey, directory, output);
      await restore({ ...target, directory, beforeCompletion }, source, output);
      if (needsNewDirectory) writeSuccessor(root, start.data, directory);
    } finally {
      lock?.release();
      await source?.close?.();
    }
  });
  return directory;
}

/**
 * Every choice replaces a `successor` pointer that leads nowhere. But the market that it pointed to may only have been
 * moved, and still sell. So this refuses if a disputed history still grows.
 */
async function requireMovedMarketStopped(
  { start: { data }, facts }: Survey,
  say: Say,
  quietSeconds: number,
): Promise<void> {
  if (followSuccessors(data).problem === undefined) return;
  const disputed = facts.histories
    .filter(isDisputed)
    .map(({ location }) => location)
    .filter((location) => location in facts.contents);
  const growing = await withProgress(say, (output) => findGrowingHistory(disputed, output, quietSeconds));
  if (growing !== undefined)
    throw usageFailure(
      `The market in ${data} stays set aside, because a running market still writes to ${growing}. Both would sell the same units.`,
      "If that market serves your customers, name its directory with --data. Otherwise stop it, and choose again.",
    );
}

/** Refuses if a market runs below `root`. `restore` writes no pointer, so the caller's lock misses its markets. */
async function requireDiskUnused(root: string, { start: { data }, cluster }: Survey): Promise<void> {
  const running = listRestoredDirectories(root).find((each) => each !== data && isDirectoryLocked(each));
  if (running !== undefined)
    throw usageFailure(
      `An earlier restore's market runs in ${running}. Nothing was restored, because both would sell the same units.`,
      "If that market serves your customers, name its directory with --data. Otherwise stop it, and choose again.",
    );
  await waitForEarlierProcesses(
    data,
    replicasOf(present(cluster, "the disk's market").file).map(({ id }) => id),
  );
}

/** Rebuilds the lost databases of a market with an embedded log. */
export async function rebuildLostDatabases({ start, losses = [] }: Survey, say: Say): Promise<void> {
  const [log] = await listReplicaLogs(start.data);
  const source =
    log?.base.index === 0 ? `${log.directory}/log` : present(start.location, "the archive to rebuild from");
  say(
    `${formatLossCauses(losses)}\nRebuilding the database from ${source}${source === start.location ? " and the log" : ""}. Check the disk.`,
  );
  await withProgress(say, (output) => rebuildDatabases(source, start, output)).catch((error: unknown) => {
    if (!(error instanceof ArchiveFailure)) throw error;
    throw new CommandFailure(
      exitCodes.failure,
      `Bazaar cannot read the archive ${source}: ${error.message}`,
      ["Try again when it can be read."],
    );
  });
}

/** Ends the warnings about undecided histories. Updates the notes, because only a start reads `storeAccepted`'s decisions. */
async function endChangeWarnings({ accepts }: Choice, { start, facts, findings }: Survey): Promise<void> {
  const notes = openArchiveNotes(start.data);
  const ends = facts.histories.flatMap(({ ends = [] }) => ends).filter((end) => accepts.includes(end));
  for (const [id = "", index] of ends.map((end) => end.split("@")))
    await writeAcceptedLoss(notes, id, Number(index));
  await withdrawChangeWarnings(notes, findings, accepts);
}
