/**
 * Carries out an operator's choice. A restore makes a new market, on an engine at the same address. Appending the
 * missing entries to the old log would be unsafe: it may have forked, and clients may hold later positions.
 */

import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { present } from "../../lib/assert.ts";
import { CommandFailure, exitCodes } from "../../lib/command-line/command-failure.ts";
import { isoTime } from "../../lib/iso-time.ts";
import { replicaFilesOf } from "../../processes/inspection/replica-files.ts";
import {
  containsCluster,
  prepareForRestore,
} from "../../processes/supervisor/data-directory/data-directory.ts";
import { forgetHosts } from "../../processes/supervisor/hosts/shared-market.ts";
import { ArchiveFailure } from "../../storage/archive/objects/objects.ts";
import { deleteArchiveNotes } from "../../storage/archive/shipping/local-notes.ts";
import { backUpFiles } from "../../storage/backup/back-up-files.ts";
import { formatLossCauses } from "../../storage/backup/lost-database.ts";
import { openFileOutput } from "../../storage/backup/output.ts";
import type { Choice } from "../recovery-plan/plan.ts";
import { readMarketOrigin } from "../restore/backup-origin.ts";
import { rebuildDatabases } from "../restore/rebuild-database.ts";
import { type RestoreTarget, restoreInto } from "../restore/restore-market.ts";
import { withProgress } from "../restore/restore-progress.ts";
import { openSource } from "../restore/restore-source.ts";
import { storeAccepted } from "./accepted-losses.ts";
import type { Evidence } from "./evidence.ts";
import { requireArchivedMarketStopped } from "./require-stopped.ts";
import { restoreOnEngine } from "./restore-on-engine.ts";

type Say = (line: string) => void;

/**
 * Returns the data directory of the restored market, if the choice is a restore. The caller holds the lock of the data
 * directory, unless it continues a running market. A restore waits until its history has been unchanged for `quietSeconds`.
 */
export async function carryOut(
  choice: Choice,
  evidence: Evidence,
  target: Omit<RestoreTarget, "directory">,
  say: Say,
  quietSeconds: number,
): Promise<string | undefined> {
  const { start, cluster, facts, losses, ends = [] } = evidence;
  if (choice.action === "continue" || choice.action === "create") {
    if (losses !== undefined && facts.log === "embedded") await rebuildFromArchive(evidence, say);
    if (choice.action === "create" && start.engineUrl !== undefined) await forgetHosts(start.engineUrl);
    await storeAccepted(start, cluster?.file.cluster, choice.accepts);
    return undefined;
  }
  const directory = containsCluster(start.data) ? unusedDirectory(start.data) : start.data;
  const [rescue, untilMs] = [
    join(start.data, "rescue.tmp"),
    facts.contents[choice.source ?? "disk"]?.untilMs,
  ];
  const until = untilMs === undefined ? undefined : isoTime(untilMs);
  const giveUpOthers: RestoreTarget["beforeCompletion"] = ({ file }) =>
    storeAccepted({ ...start, data: directory }, file.cluster, ends);
  const history = choice.source ?? facts.histories.find(({ isOwn }) => isOwn)?.location;
  await withProgress(say, async (output) => {
    if (history && facts.contents[history]) await requireArchivedMarketStopped(history, output, quietSeconds);
    if (choice.source === undefined) await backUpDisk(evidence, rescue);
    prepareForRestore(directory);
    await deleteArchiveNotes(directory);
    const source = await openSource(choice.source ?? rescue, { data: directory, until }, output);
    const restore = start.engineUrl === undefined ? restoreInto : restoreOnEngine.bind(undefined, evidence);
    // The log may have a history that the archive has not seen yet.
    const isForked = source.isForked || choice.loses.orders > 0;
    try {
      await restore(
        { ...target, directory, beforeCompletion: giveUpOthers },
        { ...source, isForked },
        output,
      );
    } finally {
      await source.close?.();
    }
  }).finally(() => rmSync(rescue, { force: true }));
  return directory;
}

/** A new directory inside the data directory. A service may be unable to write elsewhere, and in a container nothing else persists. */
function unusedDirectory(data: string, attempt = 1): string {
  const path = `${data}/restored${attempt === 1 ? "" : `-${attempt}`}`;
  return existsSync(path) ? unusedDirectory(data, attempt + 1) : path;
}

async function backUpDisk({ start: { data }, newestReplica }: Evidence, path: string): Promise<void> {
  const files = replicaFilesOf(data, present(newestReplica, "a replica with a database"));
  const output = await openFileOutput(path, true);
  try {
    await backUpFiles(files, readMarketOrigin(data), output, new AbortController().signal);
  } catch (error) {
    await output.discard();
    throw error;
  }
  await output.finish();
}

/** Rebuilds the lost databases of a market with an embedded log. */
export async function rebuildFromArchive({ start, losses = [] }: Evidence, say: Say): Promise<void> {
  const archive = present(start.location, "the archive to rebuild from");
  say(`${formatLossCauses(losses)}\nRebuilding the database from ${archive} and the log. Check the disk.`);
  await withProgress(say, (output) => rebuildDatabases(archive, start, output)).catch((error: unknown) => {
    if (!(error instanceof ArchiveFailure)) throw error;
    throw new CommandFailure(
      exitCodes.failure,
      `Bazaar cannot read the archive ${archive}: ${error.message}`,
      ["Try again when it can be read."],
    );
  });
}
