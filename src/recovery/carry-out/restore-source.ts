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
import { marketState } from "../../market/state/market.ts";
import {
  describeSpans,
  lastArchivedIndex,
  restorableSpans,
} from "../../storage/archive/maintenance/inventory.ts";
import { DirectoryObjects } from "../../storage/archive/objects/directory-objects.ts";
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
import type { FilledStoreState } from "../../storage/backup/restored-replicas.ts";
import { restoredAtMs } from "../../storage/backup/restored-state.ts";
import type { Store } from "../../storage/store/port.ts";
import { parseUndoFlag } from "../carry-over/undo-flag.ts";
import { writeOffsGroup } from "../plan/queries.ts";
import { planRestore } from "../plan/restore-plan.ts";
import type { RestoreWarning } from "../plan/restore-warning.ts";
import { reportCarriedOver } from "../report/carry-over-report.ts";
import { DroppedHistoryWriter } from "../report/dropped-files.ts";
import { describeWarning, refuseUnreadable } from "../report/restore-problems.ts";
import { describePlan, describeState, keptCommandsLine, restoreAgainAdvice } from "../report/restore-text.ts";
import { isArchiveLocation, openBackupFile } from "../sources/backup-file.ts";
import { findArchiveDamage } from "../sources/check-archive.ts";
import { notesLocationOf, openFirstOrderNotes } from "../sources/first-order-notes.ts";
import { findStartingCopy, replayToRestorePoint, untilNewest } from "../sources/restore-point.ts";
import { createFullDiskNotifier, type RestoreOutput } from "../sources/restore-progress.ts";
import { type ArchiveRestore, surveyRestorePoint } from "../survey/survey-restore.ts";
import { fillFromArchive } from "./fill-from-archive.ts";
import { findLaterHistories, mayHaveServed } from "./later-histories.ts";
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
 * `servedEarlier`, which had them before. It only lists the missing irreversible changes of the histories in `forked`.
 */
type RecoverOptions = Pick<ArchiveRestore, "served" | "servedEarlier" | "forked"> & {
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
  /** The archive that has what a backup file's market did later. */
  readonly archive?: string | undefined;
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
  if (flags.until === undefined) return openBackupFileSource(path, flags, output);
  throw usageFailure(
    `--until needs an archive, but ${path} is not a directory or a URL.`,
    "Give the directory or URL that was passed to `up --archive`.",
  );
}

/** The options that a restore has whatever its source is. */
function commonOptions(
  { data, until, undo = [], served, servedEarlier, forked = [] }: SourceFlags,
  { say }: RestoreOutput,
) {
  const directory = resolve(data);
  const warn = (line: string): void => say(`Warning: ${line}`);
  return {
    ...{ directory, scratch: join(directory, "newest.tmp"), onFull: createFullDiskNotifier(directory) },
    ...{ served, servedEarlier, forked, warn, refuseUnreadable },
    untilMs: until === undefined ? untilNewest : parseUntilFlag(until),
    undo: parseUndoFlag(undo),
    onWarning: (warning: RestoreWarning): void => warn(describeWarning(warning)),
  };
}

/** Fills the store, and writes the files for the operator. `report` says what was repeated and what was dropped. */
async function fillAndReport(restore: ArchiveRestore & { readonly directory: string }, store: Store) {
  const dropped = new DroppedHistoryWriter(restore.directory, restore.copy.backup.state.definition);
  const { plan, outcome, ...filled } = await fillFromArchive({ ...restore, dropped }, store);
  const carriedText = await reportCarriedOver(restore.directory, plan, outcome);
  return { filled, plan, outcome, report: keptCommandsLine(plan, outcome) + dropped.summary + carriedText };
}

/** A backup file is restored like an archive that has one full copy and no log. */
async function openBackupFileSource(
  path: string,
  flags: SourceFlags,
  output: RestoreOutput,
): Promise<RestoreSource> {
  const { print, progress } = output;
  const options = commonOptions(flags, output);
  const { file, backup } = await openBackupFile(path, progress);
  const { origin, contents, state } = backup;
  print(describeState(origin, state, `begun       ${origin.begun}\n`, contents.cancellations));
  const copy = {
    ...{
      folder: path,
      keys: [],
      index: contents.index,
      atMs: state.counters.time,
      bytes: (await file.stat()).size,
    },
    file: progress.trackFile(file, "restoring"),
  };
  const archive = {
    objects: new DirectoryObjects(path),
    inventory: { copies: [copy], unfinished: [], segments: [] },
  };
  const search = flags.archive && findLaterHistories(flags.archive, { file: copy, origin }, options, output);
  const later = search
    ? await search.catch((error: unknown) => file.close().then(() => Promise.reject(error)))
    : {};
  const { id: servedId, lastIndex = 0 } = later.served?.archived ?? {};
  return {
    origin,
    lastIndexOf: async (id) =>
      Math.max(id === origin.cluster ? contents.index : 0, id === servedId ? lastIndex : 0),
    check: () => Promise.resolve(),
    async fill(store) {
      const restore = { ...options, ...later, archive, source: origin, copy: { copy, backup } };
      const { filled, outcome, report } = await fillAndReport(restore, store);
      if (report !== "") print(report);
      if (outcome.writtenOff.repeatedUnits.size > 0)
        print(
          `To keep the units that were removed later, ${restoreAgainAdvice(options.directory, writeOffsGroup)}.\n`,
        );
      return filled;
    },
    close: () => file.close(),
  };
}

const newFullCopyAdvice = `If the market still runs, ${quoteCommand("archive", "copy")} repairs the archive with a new full copy.`;

async function openArchiveSource(
  location: string,
  flags: SourceFlags,
  output: RestoreOutput,
): Promise<RestoreSource> {
  const { print, progress } = output;
  const showProgress = progress.trackArchive.bind(progress);
  const replayOptions = {
    ...commonOptions(flags, output),
    archive: showProgress(await findArchivedMarket(location)),
  };
  const { archive, untilMs, warn } = replayOptions;
  // Only `--check` reads every object, so only then do the printed time spans show the gaps that damage causes.
  const damageByKey = flags.check ? await findArchiveDamage(archive) : undefined;
  for (const line of describeRestorableTimes(archive, damageByKey)) print(`${line}\n`);
  /** Rethrows with the advice to take a new full copy, which can make only the newest state restorable. */
  const adviseCopy = (error: unknown): never => {
    if (!(error instanceof CommandFailure) || untilMs !== untilNewest) throw error;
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
  const options = { ...replayOptions, source: origin, copy: startingCopy };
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
      // For each history, the log index up to which the operator has already decided to go on without it.
      const accepted = await readAcceptedLosses(archive.objects);
      // `served` is read separately, so the search leaves it out.
      const except = flags.served?.archived?.id;
      const found = await findRelatedHistories(location, origin, { accepted, warn, except });
      const [related, forked] = [found.related.map(showProgress), found.forked.map(showProgress)];
      // `--until` gives up the markets that were restored after its time. Only a choice of `recover` says who served.
      const servedEarlier =
        flags.servedEarlier ??
        related
          .filter(({ restorations }) => restorations.some((each) => restoredAtMs(each) > untilMs))
          .filter(mayHaveServed(options.undo, accepted));
      const restore = { ...options, related, forked, servedEarlier, accepted };
      const { filled, plan, report } = await fillAndReport(restore, store);
      print(describePlan(plan, filled.state) + report);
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
