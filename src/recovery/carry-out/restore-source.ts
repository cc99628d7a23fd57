/**
 * Opens a *source* to check or restore it: a backup file, or an archived *history*, which is one sequence of a market's
 * changes. Each market has a folder in the archive, such as `/archive/MARKET_ID`. A folder to which two running copies of a
 * market wrote has *forked* into several histories, called *timelines*, each with a location like `/archive/MARKET_ID/TIMELINE`.
 * A *related* history belongs to another market, but has the same beginning. A *full copy* is an archived snapshot of a state.
 */

import { rmSync } from "node:fs";
import { mkdtemp } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { CommandFailure, exitCodes, usageFailure } from "../../lib/command-line/command-failure.ts";
import { printOverBar } from "../../lib/command-line/progress.ts";
import { parseUntilFlag } from "../../lib/command-line/time-flag.ts";
import { quoteCommand } from "../../lib/command-to-type.ts";
import { logIndex, term } from "../../lib/units.ts";
import { marketState } from "../../market/state/market.ts";
import {
  describeSpans,
  lastArchivedIndex,
  restorableSpans,
} from "../../storage/archive/maintenance/inventory.ts";
import { isUrl } from "../../storage/archive/objects/location.ts";
import {
  findArchivedMarket,
  parseTimelineLocation,
  readCurrentMetadata,
} from "../../storage/archive/reading/find-market.ts";
import { withScratchStore } from "../../storage/archive/reading/newest-state.ts";
import { findRelatedHistories } from "../../storage/archive/reading/related-histories.ts";
import type { ArchivedMarket } from "../../storage/archive/reading/replay.ts";
import { readAcceptedLosses } from "../../storage/archive/shipping/accepted.ts";
import type { MarketOrigin } from "../../storage/backup/metadata.ts";
import { fillStore } from "../../storage/backup/restore.ts";
import type { FilledStoreState } from "../../storage/backup/restored-replicas.ts";
import { newRestoration } from "../../storage/backup/restored-state.ts";
import type { Store } from "../../storage/store/port.ts";
import { parseUndoFlag } from "../carry-over/undo-flag.ts";
import { planRestore } from "../plan/restore-plan.ts";
import type { RestoreWarning } from "../plan/restore-warning.ts";
import { reportCarriedOver } from "../report/carry-over-report.ts";
import { DroppedHistoryWriter } from "../report/dropped-files.ts";
import { describeWarning, refuseUnreadable } from "../report/restore-problems.ts";
import { describePlan, describeState, keptCommandsLine } from "../report/restore-text.ts";
import { isArchiveLocation, openBackupFile } from "../sources/backup-file.ts";
import { findArchiveDamage } from "../sources/check-archive.ts";
import { notesLocationOf, openFirstOrderNotes } from "../sources/first-order-notes.ts";
import { findStartingCopy, replayToRestorePoint, untilNewest } from "../sources/restore-point.ts";
import { createFullDiskNotifier, type RestoreOutput } from "../sources/restore-progress.ts";
import { type ArchiveRestore, surveyRestorePoint } from "../survey/survey-restore.ts";
import { fillFromArchive } from "./fill-from-archive.ts";
import { skipLostNumbers } from "./skip-lost-numbers.ts";

/** `check` verifies the source, and `fill` loads it into a store. A summary is printed, and damage throws `CommandFailure`. */
export interface RestoreSource {
  /** Describes the source's market. `origin.cluster` is that market's id. */
  readonly origin: MarketOrigin;
  /** Whether lost orders may have the numbers of restored orders, because a copy of the market ran too. */
  readonly mayReuseNumbers?: boolean;
  /**
   * Says how far a market's log is saved, regardless of `--until`. If the source is `/archive/A`, this reads the source for
   * the id A, and `/archive/B` for the id B. It is 0 if there is no such folder, or if that folder has forked.
   */
  lastIndexOf(marketId: string): Promise<number>;
  check(): Promise<void>;
  fill(store: Store): Promise<FilledStoreState>;
  close?(): Promise<void>;
}

/**
 * Only `recover` sets these. The restore repeats the erasures of `served`, the history that had real customers last, and of
 * `servedEarlier`, which had them before. It only lists the missing sales of the histories in `forked`. `isTemporary` says
 * that the archive was written only for this restore, from the local database or log.
 */
type RecoverOptions = Pick<ArchiveRestore, "served" | "servedEarlier" | "isTemporary" | "forked"> & {
  /** Whether the source or `served` is the market's log, with every acknowledged order. */
  readonly hasWholeLog?: boolean;
  /** Where restores leave their notes. The default is beside the source, which does not suit a temporary one. */
  readonly notesLocation?: string | undefined;
};

/** Adds the flags of `restore`. */
type SourceFlags = RecoverOptions & {
  readonly data: string;
  readonly until: string | undefined;
  readonly check?: boolean;
  readonly staging?: boolean;
  readonly undo?: readonly string[];
};

/** Every restore opens its source here, so that none can give a lost order's number to a new order. */
export async function openSource(
  path: string,
  flags: SourceFlags,
  output: RestoreOutput,
): Promise<RestoreSource> {
  const source = await openFileOrArchive(path, flags, output);
  // A staging copy replaces no market, so it loses no order.
  if (flags.staging) return source;
  const { hasWholeLog = false, notesLocation = notesLocationOf(path, source.origin) } = flags;
  const notes = openFirstOrderNotes(notesLocation, source.origin, output.say);
  return {
    ...source,
    fill: async (store) => skipLostNumbers(await source.fill(store), store, notes, hasWholeLog),
  };
}

function openFileOrArchive(path: string, flags: SourceFlags, output: RestoreOutput): Promise<RestoreSource> {
  if (isArchiveLocation(path)) return openArchiveSource(path, flags, output);
  if (flags.until === undefined && !flags.undo?.length) return openBackupFileSource(path, output);
  throw usageFailure(
    `${flags.until === undefined ? "--undo" : "--until"} needs an archive, but ${path} is not a directory or a URL.`,
    "Give the directory or URL that was passed to `up --archive`.",
  );
}

async function openBackupFileSource(
  path: string,
  { print, progress }: RestoreOutput,
): Promise<RestoreSource> {
  const { file, backup } = await openBackupFile(path, progress);
  const { origin, contents, state } = backup;
  print(describeState(origin, state, `begun       ${origin.begun}\n`, contents.cancellations));
  return {
    origin,
    lastIndexOf: async (marketId) => (marketId === origin.cluster ? contents.index : 0),
    check: () => Promise.resolve(),
    async fill(store) {
      // `accepted` names the archived histories that the market goes on without. A backup file knows of none.
      const restoration = { ...newRestoration(state.counters), accepted: {} };
      const base = { index: logIndex(contents.index), term: term(contents.term) };
      return {
        state: await fillStore(progress.trackFile(file, "restoring"), backup, restoration, store),
        base,
        restoration,
      };
    },
    close: () => file.close(),
  };
}

const newFullCopyAdvice = `If the market still runs, ${quoteCommand("archive", "copy")} repairs the archive with a new full copy.`;

async function openArchiveSource(
  location: string,
  { until, data, check, undo = [], served, servedEarlier, isTemporary, forked = [] }: SourceFlags,
  { print, say, progress }: RestoreOutput,
): Promise<RestoreSource> {
  const warn = (line: string): void => say(`Warning: ${line}`);
  const untilMs = until === undefined ? untilNewest : parseUntilFlag(until);
  const wantsNewestState = untilMs === untilNewest;
  const showProgress = progress.trackArchive.bind(progress);
  const archive = showProgress(await findArchivedMarket(location));
  const directory = resolve(data);
  const changesNotToRepeat = parseUndoFlag(undo);
  const scratchSpace = { scratch: join(directory, "newest.tmp"), onFull: createFullDiskNotifier(directory) };
  const replayOptions = { archive, untilMs, warn, ...scratchSpace };
  // Only `--check` reads every object, so only then do the printed time spans show the gaps that damage causes.
  const damageByKey = check ? await findArchiveDamage(archive) : undefined;
  // The operator cannot restore a temporary archive again, so its time spans are of no use.
  if (!isTemporary) for (const line of describeRestorableTimes(archive, damageByKey)) print(`${line}\n`);
  /** Rethrows with the advice to take a new full copy, which can make only the newest state restorable. */
  const adviseCopy = (error: unknown): never => {
    if (!(error instanceof CommandFailure) || !wantsNewestState) throw error;
    throw new CommandFailure(error.exitCode, error.message, [newFullCopyAdvice, ...error.advice]);
  };
  const startingCopy = await findStartingCopy(replayOptions).catch(adviseCopy);
  const { backup, copy: startingCopyEntry } = startingCopy;
  // BAZAAR_TOKEN may have changed since the full copy. So prefer `currentMetadata`, which is the archive's `market.json`.
  const { tokenHash, ...originOfCopy } = backup.origin;
  const currentMetadata = await readCurrentMetadata(archive.objects);
  if (currentMetadata === undefined)
    warn(
      "The archive's market.json is missing or damaged, so the restored market may not know your current BAZAAR_TOKEN. If you have set or changed that variable since the archive's full copy, set it when you start the restored market.",
    );
  const origin = { ...originOfCopy, ...(currentMetadata ?? (tokenHash && { tokenHash })) };
  const onWarning = (warning: RestoreWarning): void => warn(describeWarning(warning));
  const options = {
    ...replayOptions,
    undo: changesNotToRepeat,
    served,
    servedEarlier,
    isTemporary,
    source: origin,
    copy: startingCopy,
    onWarning,
    refuseUnreadable,
  };
  return {
    origin,
    mayReuseNumbers: archive.timeline !== undefined,
    async lastIndexOf(marketId) {
      if (marketId === origin.cluster) return lastArchivedIndex(archive.inventory);
      const { folder } = archive.timeline ? parseTimelineLocation(location) : { folder: location };
      return await lastIndexBeside(folder, marketId);
    },
    async check() {
      const damageLines = [
        ...(damageByKey ?? (await findArchiveDamage(archive))).values(),
        ...(currentMetadata === undefined ? ["market.json"] : []),
      ];
      for (const line of damageLines) print(`damaged     ${line}\n`);
      const scratch = await mkdtemp(join(tmpdir(), "bazaar-check-"));
      const checkOptions = { ...options, scratch, onFull: exitOnFullDisk(scratch) };
      const atRestorePoint = await withScratchStore(checkOptions, (store) =>
        replayToRestorePoint(checkOptions, startingCopy, store),
      ).catch(adviseCopy);
      const plan = planRestore(surveyRestorePoint(options, atRestorePoint));
      print(describePlan(plan, marketState(atRestorePoint.market)));
      if (damageLines.length === 0) return;
      const needsNewCopy =
        startingCopyEntry !== archive.inventory.copies.at(-1) || currentMetadata === undefined;
      throw new CommandFailure(
        exitCodes.verification,
        "The archive is damaged. The state shown above can still be restored, but some earlier points in time may be lost. This was only a check: nothing was restored.",
        needsNewCopy ? [newFullCopyAdvice] : [],
      );
    },
    async fill(store) {
      const droppedWriter = new DroppedHistoryWriter(directory, backup.state.definition);
      // For each history, the log index up to which the operator has already decided to go on without it.
      const accepted = await readAcceptedLosses(archive.objects);
      // `served` is read separately, so the search leaves it out.
      const servedId = served?.archived?.id;
      const found = await findRelatedHistories(location, origin, accepted, warn, servedId);
      const histories = {
        related: found.related.map(showProgress),
        forked: [...forked, ...found.forked].map(showProgress),
      };
      const fillOptions = { ...options, ...histories, accepted, dropped: droppedWriter };
      const { plan, outcome, ...filled } = await fillFromArchive(fillOptions, store);
      const carriedText = await reportCarriedOver(directory, plan, outcome);
      // A temporary archive was written just now, so show the state's own time instead of the archive's.
      const summary = describePlan(plan, filled.state, isTemporary ? filled.state.counters.time : undefined);
      print(summary + keptCommandsLine(plan, outcome) + droppedWriter.summary + carriedText);
      return filled;
    },
  };
}

/** Says to which times the archive can be restored without the damaged full copies and log segments. */
function describeRestorableTimes(
  { inventory }: ArchivedMarket,
  damageByKey: ReadonlyMap<string, string> | undefined,
) {
  const copies = inventory.copies.filter(({ folder }) => !damageByKey?.has(folder));
  const segments = inventory.segments.filter(({ key }) => !damageByKey?.has(key));
  const spans = restorableSpans({ ...inventory, copies, segments });
  return describeSpans(spans, inventory.segments.at(-1)?.last ?? 0);
}

/** Given the folder `/archive/A` and the id `B`, returns the last log index in `/archive/B`. */
function lastIndexBeside(folder: string, marketId: string): Promise<number> {
  const otherMarketsFolder = `${dirname(isUrl(folder) ? folder : resolve(folder))}/${marketId}`;
  return findArchivedMarket(otherMarketsFolder).then(
    ({ inventory }) => lastArchivedIndex(inventory),
    (error: unknown) => {
      // `CommandFailure` means that the folder has no history, or several. A failing storage throws `ArchiveFailure`.
      if (error instanceof CommandFailure) return 0;
      throw error;
    },
  );
}

/** Exits if the disk fills up during `restore --check`. Checks run unattended, so they must fail instead of waiting for space. */
const exitOnFullDisk = (scratch: string) => (): never => {
  rmSync(scratch, { recursive: true, force: true });
  printOverBar(
    `The check needs space for the market's database, but ${tmpdir()} is full. Set TMPDIR to another directory.`,
  );
  return process.exit(exitCodes.failure);
};
