/**
 * Loads an earlier state of a market from a `source`: a backup file or an archive. The caller replays the market's log onto
 * that state, to rebuild a database or to restore from the log. A *history* is one sequence of changes. An archive may have
 * several for one market, if copies of it ran, so the state must come from the history that the log belongs to.
 * An archive holds snapshots of the state (`copies`), and the log entries between them (`segments`).
 */

import { CommandFailure, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { isoTime } from "../../lib/iso-time.ts";
import { quoteForShell } from "../../lib/quote-for-shell.ts";
import { compareLogWithArchive, type ReadStoredLog } from "../../storage/archive/comparison/compare-log.ts";
import { closestToLogs } from "../../storage/archive/comparison/shared-history.ts";
import { listArchiveInventory } from "../../storage/archive/maintenance/inventory.ts";
import { listHistoriesAt } from "../../storage/archive/reading/find-market.ts";
import { noUsableCopyFailure } from "../../storage/archive/reading/newest-state.ts";
import { findIntactCopy, replayArchive } from "../../storage/archive/reading/replay.ts";
import type { MarketOrigin } from "../../storage/backup/metadata.ts";
import { type CheckedBackup, fillStore } from "../../storage/backup/restore.ts";
import type { Store } from "../../storage/store/port.ts";
import { isArchiveLocation, openBackupFile } from "./backup-file.ts";
import { untilNewest } from "./restore-point.ts";
import type { RestoreOutput } from "./restore-progress.ts";

/** Where the loaded state ends: the index and term of its last log entry, and the market's clock at that entry. */
export interface EarlierState {
  readonly index: number;
  readonly term: number;
  readonly time: number;
}

export interface MarketToRebuild {
  readonly data: string;
  readonly origin: MarketOrigin;
  /** Reads the log of the replica that has the newest entries. */
  readonly readLog: ReadStoredLog;
  /** The last log entry that the backup or archive must include: 500 if a replica's compacted log begins at entry 501. */
  readonly neededThrough: number;
  /** True for a log on etcd or PostgreSQL. It draws its terms at random, unlike Raft, so a term identifies one history. */
  readonly hasUniqueTerms?: boolean;
}

/**
 * Builds the error for when the market's log cannot be replayed onto a backup or archive. `loss` describes what a
 * restore without `--keep-log` would lose. `untilMs` is set if the archive cannot be restored beyond that time.
 */
export function incompatibleSourceFailure(
  source: string,
  data: string,
  why: string,
  loss = "That market would lack every order that only this data directory has. Keep the directory until you have compared the orders.",
  untilMs?: number,
): CommandFailure {
  const until = untilMs === undefined ? "" : ` --until ${isoTime(untilMs)}`;
  return new CommandFailure(exitCodes.verification, `${source} ${why}. Nothing was changed.`, [
    `Use another backup or archive, or create a new market from this one with ${quoteCommand("restore", `${quoteForShell(source)}${until} --data ${quoteForShell(`${data}/restored`)}`)}.`,
    loss,
  ]);
}

const wrongMarketFailure = (source: string, { data, origin }: MarketToRebuild): CommandFailure =>
  usageFailure(
    `${source} has no copy of the market in ${data} (id ${origin.cluster}). Nothing was changed.`,
    "Use a backup or the archive of this market. If this market was created by a restore, use a backup taken since then, because the restore gave it a new id.",
  );

type Loader = (
  source: string,
  market: MarketToRebuild,
  store: Store,
  output: RestoreOutput,
) => Promise<EarlierState>;

/** Fills an empty store from a backup file or an archive. Throws `CommandFailure` if the source has no usable state of the market. */
export const loadEarlierState: Loader = (source, market, store, output) =>
  (isArchiveLocation(source) ? loadFromArchive : loadFromBackupFile)(source, market, store, output);

/** Whether the market was created by restoring this backup file. */
function wasRestoredFrom(
  { secret, restorations }: MarketOrigin,
  { origin, contents }: CheckedBackup,
): boolean {
  const restoration = restorations.at(-1);
  // A restored market has the same cluster secret as its source.
  const hasCommonAncestry = origin.secret === secret;
  // A restore from an archive records in `accepted` the histories that it does not continue. One from a file records none.
  const wasFromFile = Object.keys(restoration?.accepted ?? {}).length === 0;
  return hasCommonAncestry && wasFromFile && restoration?.backupPosition === contents.position;
}

const loadFromBackupFile: Loader = async (path, market, store, { progress }) => {
  const { file, backup } = await openBackupFile(path, progress);
  await using _opened = file;
  const { origin, contents } = backup;
  const isOwn = origin.cluster === market.origin.cluster;
  if (!isOwn && !wasRestoredFrom(market.origin, backup)) throw wrongMarketFailure(path, market);
  // If the market was restored from this file, repeating that restore reproduces the market's first state.
  const restoration = market.origin.restorations.at(-1);
  const tracked = progress.trackFile(file, "restoring");
  const state = await fillStore(tracked, backup, isOwn ? undefined : restoration, store);
  return { index: contents.index, term: contents.term, time: state.counters.time };
};

const loadFromArchive: Loader = async (location, market, store, { say, progress }) => {
  const { data, origin, readLog, neededThrough, hasUniqueTerms } = market;
  const histories = await listHistoriesAt(location, origin.cluster);
  if (histories.length === 0) throw wrongMarketFailure(location, market);
  // Take the history that agrees longest with the log. `sharedThrough` is the last index at which they provably agree.
  const { history, sharedThrough } = await closestToLogs(histories, [{ readLog }]);
  const inventory = await listArchiveInventory(history.objects);
  // The archive may be `ahead` of the log's end, or have `forked` from the log, with a different entry at some index.
  const logLacksEntries = ["ahead", "forked"].includes(await compareLogWithArchive(inventory, readLog));
  // Then use only the archived entries that the log shares or has compacted away. Whether the market may continue without
  // the later ones is decided when it starts.
  const lastUsableIndex = logLacksEntries ? Math.max(sharedThrough, neededThrough) : Number.POSITIVE_INFINITY;
  const copies = inventory.copies.filter(({ index }) => index <= lastUsableIndex);
  // If the log begins at entry 501, the archive's entries up to 500 might be another history's. They are not if log and
  // archive share entry 500 or a later one. With unique terms, the caller finds out by comparing the loaded state's term.
  const canTrustCompactedPart = hasUniqueTerms || sharedThrough >= neededThrough;
  const mayBeOtherHistory = logLacksEntries || histories.length > 1;
  if (mayBeOtherHistory && (!canTrustCompactedPart || copies.length === 0))
    throw incompatibleSourceFailure(
      history.location,
      data,
      "has log entries that the market's own log lacks",
    );
  const archive = progress.trackArchive({ objects: history.objects, inventory: { ...inventory, copies } });
  const intact = await findIntactCopy(archive, untilNewest, (line) => say(`Warning: ${line}`));
  if (intact === undefined) throw noUsableCopyFailure();
  if (intact.backup.origin.cluster !== origin.cluster) throw wrongMarketFailure(location, market);
  const copySuffices = intact.copy.index >= neededThrough;
  const segments = copySuffices ? [] : inventory.segments.filter(({ first }) => first <= neededThrough);
  const needed = { ...archive, inventory: { ...inventory, copies: [intact.copy], segments } };
  // The replay stops at the end of these segments, or at `lastUsableIndex` if that comes first.
  const end = await replayArchive(needed, intact, untilNewest, store, lastUsableIndex);
  if (end.problem !== undefined)
    throw incompatibleSourceFailure(
      history.location,
      data,
      `cannot be replayed up to the point where the market's own log begins: ${end.problem}`,
      "That new market would lack all orders placed after the point where the replay stopped.",
      end.atMs,
    );
  return { ...end.last, time: end.market.time };
};
