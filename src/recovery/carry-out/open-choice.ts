/**
 * Opens the data for a restore that the operator has chosen in `recover`. A *history* is one sequence of a market's changes.
 * A *source* names a place with a history: "disk" or "log" (both *local*), or an archive location like `/archive/MARKET_ID`.
 *
 * For example, A was restored as B, and B as C, and the operator now *goes back* to A:
 * - `sourceOf(choice)` is A, the source that is restored. `choice.source` is the same, but is absent for a local source.
 * - `choice.served` is C, which served real customers last. The restore repeats C's shipments, refunds and erasures.
 * - `choice.protects` is [A, B, C], the histories whose erasures and revocations are repeated. Other choices have no such list.
 */

import { rmSync } from "node:fs";
import { join } from "node:path";
import { present } from "../../lib/assert.ts";
import { isoTime } from "../../lib/iso-time.ts";
import { outerDataDirectory } from "../../processes/supervisor/data-directory/successor.ts";
import { lastArchivedIndex } from "../../storage/archive/maintenance/inventory.ts";
import { findArchivedMarket } from "../../storage/archive/reading/find-market.ts";
import { type NamedHistory, readArchivedOrigin } from "../../storage/archive/reading/related-histories.ts";
import type { ArchivedMarket } from "../../storage/archive/reading/replay.ts";
import type { ServedHistory } from "../carry-over/given-up-history.ts";
import { type Choice, readsWholeLog, sourceOf } from "../plan/choices.ts";
import { isLocal, writeOffsGroup } from "../plan/queries.ts";
import { listUncarriedSources } from "../plan/uncarried-sources.ts";
import { refuseUnreadable } from "../report/restore-problems.ts";
import type { RestoreOutput } from "../sources/restore-progress.ts";
import type { Survey } from "../survey/survey.ts";
import { openLocalSource, prependTrimmedEntries, writeAsArchive, writeAsBackup } from "./local-source.ts";
import { openSource, type RestoreSource } from "./restore-source.ts";

const goesBack = ({ protects }: Choice): boolean => protects !== undefined;

/** `directory` is the restored market's data directory. The result's `close` removes the scratch files. */
export async function openChoice(
  choice: Choice,
  survey: Survey,
  directory: string,
  output: RestoreOutput,
): Promise<RestoreSource> {
  const { start, facts } = survey;
  const chosen = sourceOf(choice);
  const scratch = join(start.data, "rescue.tmp");
  const removeScratch = (): void => rmSync(scratch, { recursive: true, force: true });
  const damagedAfterMs = facts.contents[chosen]?.untilMs;
  const untilMs = choice.untilMs ?? damagedAfterMs;
  const until = untilMs === undefined ? undefined : isoTime(untilMs);
  removeScratch();
  try {
    const served = await openServed(choice, survey, scratch, output);
    const path = isLocal(chosen)
      ? await writeAsBackup(await openLocalSource(chosen, survey, scratch, output.say))
      : chosen;
    const options = {
      data: directory,
      until,
      // Whoever goes back asks for the stock of that time or history, perhaps because a write-off was the mistake.
      undo: [
        ...(start.undo ?? []),
        ...(goesBack(choice) || choice.untilMs !== undefined ? [writeOffsGroup] : []),
      ],
      hasWholeLog: readsWholeLog(choice, facts),
      notesLocation: start.location ?? outerDataDirectory(start.data),
    };
    const servedEarlier = await openServedEarlier(choice, survey, output);
    // A restore from the archive finds the histories to compare by itself.
    const toCompare = isLocal(chosen) && served ? await openHistoriesToCompare(choice, survey) : [];
    const opened = await openSource(path, { ...options, served, servedEarlier, forked: toCompare }, output);
    // A copy of the market may have given the same order numbers to real customers, unless `served` says who had those.
    const copyMayHaveUsedNumbers = opened.mayReuseNumbers === true && !served;
    return {
      ...opened,
      mayReuseNumbers: countsShowReusedNumbers(choice, survey) || copyMayHaveUsedNumbers,
      close: () => Promise.resolve(opened.close?.()).finally(removeScratch),
    };
  } catch (error) {
    removeScratch();
    throw error;
  }
}

async function openHistory(id: string, location: string): Promise<NamedHistory> {
  const archive = await findArchivedMarket(location);
  const { restorations = [] } = (await readArchivedOrigin(archive.objects)) ?? {};
  return { ...archive, id, location, restorations };
}

/** Opens the histories with irreversible changes that the restore cannot repeat, so that it can list them. */
async function openHistoriesToCompare(choice: Choice, { facts }: Survey): Promise<NamedHistory[]> {
  // "others" are the irreversible changes other than orders, such as shipments and refunds.
  const unrepeated = listUncarriedSources(choice, facts, ["orders", "others"]);
  const opened: NamedHistory[] = [];
  for (const { id, location } of facts.histories)
    if (unrepeated.includes(location)) opened.push(await openHistory(id, location));
  return opened;
}

/**
 * Whether, by the counts of orders, a lost order may have the number of a restored order. For example, A and B
 * share orders 1 to 10, A has 12 orders, and B has 15. Restoring A with B as `served` keeps 12 orders and loses 5. New orders
 * skip the numbers of those 5, but the numbers 11 and 12 mean different orders in A and B.
 */
function countsShowReusedNumbers(choice: Choice, { facts }: Survey): boolean {
  const [{ keeps, loses, served }, chosen] = [choice, sourceOf(choice)];
  const servedLast = present(facts.contents[served ?? chosen], "a counted source");
  // 10 in the example. With `--until`, the restore may keep fewer orders than the two share.
  const keptSharedOrders = Math.min(keeps.orders, servedLast.shared[chosen]?.orders ?? 0);
  const skippedNumbers = servedLast.orders - keptSharedOrders;
  const losesOrdersOfThirdSource = loses.orders > skippedNumbers;
  const haveBothOwnOrders = skippedNumbers > 0 && keeps.orders > keptSharedOrders;
  // When going back, the restores between the chosen history and `served` have already skipped the numbers in use.
  return losesOrdersOfThirdSource || (haveBothOwnOrders && !goesBack(choice));
}

/** Opens the history that served customers last. The log or the disk is written to `scratch` as a temporary archive. */
async function openServed(
  { served, source }: Choice,
  survey: Survey,
  scratch: string,
  { say, progress }: RestoreOutput,
): Promise<ServedHistory | undefined> {
  if (served === undefined) return undefined;
  if (!isLocal(served)) {
    const archive = await findArchivedMarket(served);
    // The origin, that is the market's id and earlier restores, is read from a full copy.
    const { cluster, restorations } = present(await readArchivedOrigin(archive.objects), "a full copy");
    return { ...progress.trackArchive(archive), restorations, archived: endOf(archive, cluster) };
  }
  const local = await openLocalSource(served, survey, scratch, say);
  const temporary = await findArchivedMarket(await writeAsArchive(local));
  const location = archivedLocationOf(served, survey);
  const { objects, inventory } = location ? await prependTrimmedEntries(temporary, location) : temporary;
  const continuesSource = location !== undefined && location === source;
  const { cluster, restorations } = local.origin;
  const archived = location ? endOf(await findArchivedMarket(location), cluster) : undefined;
  return { objects, inventory, restorations, continuesSource, archived };
}

function endOf({ timeline, inventory }: ArchivedMarket, cluster: string): ServedHistory["archived"] {
  return { id: timeline?.id ?? cluster, lastIndex: lastArchivedIndex(inventory) };
}

/** The location of the archived history that this source is, or is known to continue. */
function archivedLocationOf(source: string, { facts }: Survey): string | undefined {
  const { histories, disk, contents } = facts;
  if (!isLocal(source)) return source;
  // `isContinued` says that the newest local data goes on from a history without a fork. A log that lags the disk may not.
  if (source === "log" && disk === "ahead-of-log") return undefined;
  const readable = histories.filter(({ location }) => location in contents);
  return readable.find(({ isContinued }) => isContinued)?.location;
}

/** Opens the histories that served customers before `served` did (B in the example at the top). */
async function openServedEarlier(
  choice: Choice,
  survey: Survey,
  { progress }: RestoreOutput,
): Promise<readonly NamedHistory[]> {
  const { protects, served } = choice;
  const { histories } = survey.facts;
  if (protects === undefined) return [];
  const alreadyRead = [sourceOf(choice), served].map(
    (source) => source && archivedLocationOf(source, survey),
  );
  const opened: NamedHistory[] = [];
  for (const { id, location } of histories) {
    if (!protects.includes(location) || alreadyRead.includes(location)) continue;
    const refuse = (error: Error): never => refuseUnreadable({ id, location }, error);
    opened.push(progress.trackArchive(await openHistory(id, location).catch(refuse)));
  }
  return opened;
}
