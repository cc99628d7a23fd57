/** Prepares to carry out a choice that restores: opens its source, and the histories that it gives up. */

import { rmSync } from "node:fs";
import { join } from "node:path";
import { present } from "../../lib/assert.ts";
import { CommandFailure, exitCodes } from "../../lib/command-line/command-failure.ts";
import { isoTime } from "../../lib/iso-time.ts";
import { lastArchivedIndex } from "../../storage/archive/maintenance/inventory.ts";
import { findArchivedMarket } from "../../storage/archive/reading/find-market.ts";
import { readArchivedOrigin } from "../../storage/archive/reading/related-histories.ts";
import type { ServedHistory } from "../carry-over/given-up-history.ts";
import { type Choice, isLocal, sourceOf } from "../plan/plan.ts";
import type { RestoreOutput } from "../sources/restore-progress.ts";
import type { Survey } from "../survey/survey.ts";
import { openLocalSource, withTrimmedEntries, writeAsArchive, writeAsBackup } from "./local-source.ts";
import { requireArchivedMarketStopped } from "./require-stopped.ts";
import { openSource, type RestoreSource } from "./restore-source.ts";

/**
 * Waits until the histories that the choice reads have been unchanged for `quietSeconds`, and fails if one changes.
 * It also fails if the restore would give up more than was counted.
 */
export async function requireChoiceStopped(
  choice: Choice,
  { facts }: Survey,
  output: RestoreOutput,
  quietSeconds: number,
): Promise<void> {
  const [source, { served = source, untilMs }] = [sourceOf(choice), choice];
  const own = facts.histories.find(({ isOwn }) => isOwn)?.location;
  for (const history of new Set([source, served].map((each) => (isLocal(each) ? own : each)))) {
    const counted = facts.contents[history ?? ""]?.lastIndex;
    if (history === undefined || counted === undefined) continue;
    await requireArchivedMarketStopped(history, output, quietSeconds);
    const isGivenUp = history === choice.served || untilMs !== undefined;
    if (isGivenUp && lastArchivedIndex((await findArchivedMarket(history)).inventory) > counted)
      throw new CommandFailure(
        exitCodes.failure,
        `Nothing was restored, because ${history} has grown since its orders were counted.`,
        ["Run this command without --choose to see the current choices."],
      );
  }
}

/** `directory` receives the reports of the restore. The source's `close` removes scratch files. */
export async function openChoice(
  choice: Choice,
  survey: Survey,
  directory: string,
  output: RestoreOutput,
): Promise<RestoreSource> {
  const [{ start, facts }, name] = [survey, sourceOf(choice)];
  const rescue = join(start.data, "rescue.tmp");
  const removeRescue = (): void => rmSync(rescue, { recursive: true, force: true });
  const untilMs = choice.untilMs ?? facts.contents[name]?.untilMs;
  const until = untilMs === undefined ? undefined : isoTime(untilMs);
  removeRescue();
  try {
    const served = await openServed(choice, survey, rescue, output);
    const write = served ? writeAsArchive : writeAsBackup;
    const path = isLocal(name) ? await write(await openLocalSource(name, survey, rescue, output.say)) : name;
    const flags = { data: directory, until, undo: start.undo ?? [], served, isTemporary: isLocal(name) };
    const source = await openSource(path, flags, output);
    return {
      ...source,
      isForked: mayReuseNumbers(choice, survey) || (source.isForked === true && !served),
      close: () => Promise.resolve(source.close?.()).finally(removeRescue),
    };
  } catch (error) {
    removeRescue();
    throw error;
  }
}

/** Whether a lost order may have the number of a restored or a new order. */
function mayReuseNumbers(choice: Choice, { facts }: Survey): boolean {
  const other = present(facts.contents[choice.served ?? sourceOf(choice)], "a counted source");
  const shared = Math.min(choice.keeps.orders, other.shared[sourceOf(choice)]?.orders ?? 0);
  const skipped = other.orders - shared;
  return choice.loses.orders > skipped || (skipped > 0 && choice.keeps.orders > shared);
}

async function openServed(
  { served, source }: Choice,
  survey: Survey,
  scratch: string,
  { say, progress }: RestoreOutput,
): Promise<ServedHistory | undefined> {
  if (served === undefined) return undefined;
  if (!isLocal(served)) {
    const archive = await findArchivedMarket(served);
    const { cluster, restorations } = present(await readArchivedOrigin(archive.objects), "a full copy");
    return { ...progress.trackArchive(archive), restorations, id: archive.timeline?.id ?? cluster };
  }
  const local = await openLocalSource(served, survey, scratch, say);
  const archive = await findArchivedMarket(await writeAsArchive(local));
  const { histories, disk, contents } = survey.facts;
  // The archive was compared with the disk if that is ahead of the log.
  const wasCompared = served === "disk" || disk !== "ahead-of-log";
  const continued = histories.find(
    ({ isContinued, location }) => isContinued && wasCompared && location in contents,
  )?.location;
  const { objects, inventory } = continued ? await withTrimmedEntries(archive, continued) : archive;
  const continuesSource = continued !== undefined && continued === source;
  return { objects, inventory, restorations: local.origin.restorations, continuesSource };
}
