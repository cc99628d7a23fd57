/**
 * Carries out the operator's *choice* in `recover`: to continue from the log, create a market, or restore one. To *accept*
 * the loss of an archived history is to go on without its changes, up to an *end*: `ID@500` is history `ID` up to log entry 500.
 * A restore fills an empty data directory in place, but never overwrites a market. If the directory has one, the restore
 * fills a new directory, and leaves a *pointer* to it, the file `successor`.
 */
import {
  containsCluster,
  prepareForRestore,
} from "../../processes/supervisor/data-directory/data-directory.ts";
import { lockDataDirectory } from "../../processes/supervisor/data-directory/data-directory-lock.ts";
import {
  copyHostSettings,
  outerDataDirectory,
  removeSuccessor,
  unusedDirectory,
  writeSuccessor,
} from "../../processes/supervisor/data-directory/successor.ts";
import { forgetHosts } from "../../processes/supervisor/hosts/shared-market.ts";
import { deleteArchiveNotes } from "../../storage/archive/shipping/local-notes.ts";
import type { Choice } from "../plan/choices.ts";
import { type Say, withProgress } from "../sources/restore-progress.ts";
import { storeAccepted } from "../survey/accepted-losses.ts";
import type { Survey } from "../survey/survey.ts";
import { openChoice } from "./open-choice.ts";
import { rebuildLostDatabases } from "./rebuild-database.ts";
import {
  requireChosenHistoriesStopped,
  requireLocalMarketsStopped,
  requireMovedMarketStopped,
} from "./require-stopped.ts";
import { type RestoreTarget, restoreInto } from "./restore-market.ts";
import { restoreOnEngine } from "./restore-on-engine.ts";

/**
 * Returns the restored market's directory, or `undefined` if the choice is no restore.
 * - `root` is the absolute path of `--data`. Its pointers lead to the current directory, `survey.start.data`. The caller
 *   holds that directory's lock, unless a host runs there and the choice is no restore.
 * - `target` has the restored market's settings. A market counts as stopped once it has archived nothing for `quietSeconds`.
 */
export async function carryOut(
  choice: Choice,
  survey: Survey,
  target: Omit<RestoreTarget, "directory">,
  say: Say,
  quietSeconds: number,
  root = outerDataDirectory(survey.start.data),
): Promise<string | undefined> {
  const { start: settings, ends: comparedEnds = [] } = survey;
  const { data: current, location: archive, engineUrl } = settings;
  await requireMovedMarketStopped(survey, say, quietSeconds);
  if (choice.action === "continue" || choice.action === "create") {
    await goOnWithoutRestore(choice, survey, say);
    return undefined;
  }
  const needsNewDirectory = containsCluster(current);
  if (needsNewDirectory) await requireLocalMarketsStopped(root, survey);
  const directory = needsNewDirectory ? unusedDirectory(root) : current;
  const beforeCompletion: RestoreTarget["beforeCompletion"] = async ({ file: { cluster: restoredId } }) => {
    // The restored market accepts the loss of every history, up to the end that the survey has seen.
    await storeAccepted({ data: directory, engineUrl }, restoredId, comparedEnds);
    if (!needsNewDirectory) return;
    copyHostSettings(current, directory, archive);
    // Point from `current` before the new market is complete, so that no crash leaves two markets that can start. The id
    // is passed because `directory` does not have it yet. An *engine* (etcd or PostgreSQL) records the valid market itself.
    if (engineUrl === undefined) writeSuccessor(current, current, directory, restoredId);
  };
  await withProgress(say, async (output) => {
    await requireChosenHistoriesStopped(choice, survey, output, quietSeconds);
    prepareForRestore(directory);
    using _lock = needsNewDirectory ? await lockDataDirectory(directory) : undefined;
    const restore = engineUrl === undefined ? restoreInto : restoreOnEngine.bind(undefined, survey);
    // *Notes* are small files with a host's warnings and comparisons. The new market must not inherit any.
    await deleteArchiveNotes(directory);
    const source = await openChoice(choice, survey, directory, output);
    try {
      await restore({ ...target, directory, beforeCompletion }, source, output);
      // The new market is complete, so both `root` and `current` now get a pointer to it.
      if (needsNewDirectory) writeSuccessor(root, current, directory);
    } finally {
      await source.close?.();
    }
  });
  return directory;
}

async function goOnWithoutRestore(
  { action, accepts: givenUp }: Choice,
  survey: Survey,
  say: Say,
): Promise<void> {
  const { start: settings, facts, losses: lostDatabases } = survey;
  const marketId = survey.cluster?.file.cluster;
  if (lostDatabases !== undefined && facts.log === "embedded") await rebuildLostDatabases(survey, say);
  // The registered hosts of a lost market would keep a new market from being created.
  if (action === "create" && settings.engineUrl !== undefined) await forgetHosts(settings.engineUrl);
  await storeAccepted(settings, marketId, givenUp);
  // The current directory has a pointer only if that leads to no market. It would keep the chosen market from starting.
  removeSuccessor(settings.data);
}
