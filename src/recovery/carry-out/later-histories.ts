/**
 * Finds what the archive has after a backup file. A *history* is one sequence of a market's changes. Of those that began
 * like the file's market, one has *served* customers last. The restore gives them all up, and repeats what they took away.
 */
import { basename, dirname } from "node:path";
import { CommandFailure, usageFailure } from "../../lib/command-line/command-failure.ts";
import { lastArchivedIndex } from "../../storage/archive/maintenance/inventory.ts";
import type { FullCopy } from "../../storage/archive/objects/full-copy.ts";
import { openArchive, restoreRetries } from "../../storage/archive/objects/location.ts";
import { ArchiveFailure, objectsInFolder } from "../../storage/archive/objects/objects.ts";
import { findCurrentHistory } from "../../storage/archive/reading/earlier-markets.ts";
import { formatMarketList, summarizeMarket } from "../../storage/archive/reading/market-summary.ts";
import { findHistoriesIn, type NamedHistory } from "../../storage/archive/reading/related-histories.ts";
import { readAcceptedLosses } from "../../storage/archive/shipping/accepted.ts";
import type { MarketOrigin } from "../../storage/backup/metadata.ts";
import { refuseUnreadable } from "../report/restore-problems.ts";
import { restoreAgainAdvice, withoutArchiveWarning } from "../report/restore-text.ts";
import type { RestoreOutput } from "../sources/restore-progress.ts";
import type { ArchiveRestore } from "../survey/survey-restore.ts";

export type LaterHistories = Pick<
  ArchiveRestore,
  "served" | "servedEarlier" | "related" | "forked" | "accepted"
>;

/** Leaves out the test copies: those that `undo` names, and those that the restored market has `accepted` losing. */
export const mayHaveServed =
  (undo: ReadonlySet<string>, accepted: Readonly<Record<string, number>>) =>
  ({ id, inventory }: NamedHistory): boolean =>
    !undo.has(id) && lastArchivedIndex(inventory) > (accepted[id] ?? 0);

/**
 * `file` is the backup, and `origin` its market. Throws `CommandFailure` if a history that `undo` does not name cannot be
 * read, or if it is unclear which one served last.
 */
export async function findLaterHistories(
  archive: string,
  { file, origin }: { readonly file: FullCopy; readonly origin: MarketOrigin },
  { undo, directory }: { readonly undo: ReadonlySet<string>; readonly directory: string },
  { say, progress }: RestoreOutput,
): Promise<LaterHistories> {
  const { accepted, related, forked } = await searchArchive(archive, origin, undo);
  if (related.length + forked.length === 0)
    say(`${archive} has nothing of this market. ${withoutArchiveWarning(origin)}`);
  // The file stands in for its market's full copies, in case they are damaged or were never written.
  const prepare = <History extends NamedHistory>(history: History): History => {
    const copies = [...(history.id === origin.cluster ? [file] : []), ...history.inventory.copies];
    return progress.trackArchive({ ...history, inventory: { ...history.inventory, copies } });
  };
  // The archive lags the market by seconds, so it may end before the file does.
  const isLater = ({ id, inventory }: NamedHistory): boolean =>
    id !== origin.cluster || lastArchivedIndex(inventory) > file.index;
  const real = [...related, ...(await withoutGivenUpTimelines(forked))].filter(mayHaveServed(undo, accepted));
  const last = await findServedLast(real, origin);
  const served = last && isLater(last) ? last : undefined;
  const isOther = (history: NamedHistory): boolean => history.id !== last?.id && isLater(history);
  const ends = [...related, ...forked]
    .filter(isLater)
    .map(({ id, inventory }) => [id, lastArchivedIndex(inventory)]);
  if (served)
    say(
      `The backup is compared with ${served.location}, which served customers last. To lose none of its changes, restore that folder instead. If it was a test copy, ${restoreAgainAdvice(directory, served.id)}.`,
    );
  return {
    served: served && {
      ...prepare(served),
      archived: { id: served.id, lastIndex: lastArchivedIndex(served.inventory) },
    },
    servedEarlier: real.filter(isOther).map(prepare),
    related: related.filter(isOther).map(prepare),
    forked: forked.map(prepare),
    accepted: { ...accepted, ...Object.fromEntries(ends) },
  };
}

async function searchArchive(archive: string, origin: MarketOrigin, undo: ReadonlySet<string>) {
  const onUnreadable = (location: string, error: Error): void => {
    const id = location === archive ? origin.cluster : basename(location);
    if (!undo.has(id)) refuseUnreadable({ id, location }, error);
  };
  let accepted: Readonly<Record<string, number>>;
  try {
    const storage = openArchive(archive, process.env, restoreRetries);
    accepted = await readAcceptedLosses(objectsInFolder(storage, `${origin.cluster}/`));
  } catch (error) {
    if (!(error instanceof ArchiveFailure || error instanceof CommandFailure)) throw error;
    // An archive's directory may be lost together with the data.
    if (!(error instanceof ArchiveFailure && error.isMissing)) onUnreadable(archive, error);
    return { accepted: {}, related: [], forked: [] };
  }
  return {
    accepted,
    ...(await findHistoriesIn(archive, origin, { accepted, onUnreadable, warn: () => {} })),
  };
}

/** Leaves out each timeline that another one in its folder has given up as a copy, unless they have given each other up. */
async function withoutGivenUpTimelines(timelines: readonly NamedHistory[]): Promise<readonly NamedHistory[]> {
  const decisions = new Map<NamedHistory, Readonly<Record<string, number>>>();
  for (const timeline of timelines) decisions.set(timeline, await readAcceptedLosses(timeline.objects));
  const givenUpThrough = (by: NamedHistory, { id }: NamedHistory): number => decisions.get(by)?.[id] ?? 0;
  const hasGivenUp = (by: NamedHistory, copy: NamedHistory): boolean =>
    dirname(by.location) === dirname(copy.location) &&
    givenUpThrough(by, copy) >= lastArchivedIndex(copy.inventory) &&
    givenUpThrough(copy, by) === 0;
  return timelines.filter((copy) => !timelines.some((by) => hasGivenUp(by, copy)));
}

async function findServedLast(
  histories: readonly NamedHistory[],
  { market }: MarketOrigin,
): Promise<NamedHistory | undefined> {
  if (histories.length <= 1) return histories[0];
  const summaries = [];
  for (const { id, location, objects } of histories)
    summaries.push(await summarizeMarket({ id, location, objects }, market));
  const current = findCurrentHistory(summaries);
  if (current !== undefined) return histories.find(({ id }) => id === current.id);
  throw usageFailure(
    `Nothing was restored, because it is unclear which of these histories served your customers last:\n${formatMarketList(summaries)}`,
    "Name each test copy with --undo ID, where ID is the end of its path. Its erasures, revocations and shipments are then not repeated.",
  );
}
