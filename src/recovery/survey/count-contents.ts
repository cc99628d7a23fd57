/**
 * The last part of the survey, for `recover` only. It replays each *source*: the disk, the log, or a *history* (one
 * sequence of changes in the archive). For each row of the source's change feed, it lists an identifying number, the row's
 * *mark*. compare-sources.ts turns those lists into counts of *irreversible changes*: `orders`, and `others` such as shipments.
 *
 * To *give up* a history's changes is to decide to go on without them. A history is "clear" if the local market has all its
 * changes or has given them up. A clear history other than the market's own is *optional*: the market starts without it. A
 * source's *origin* says from which market the source descends, and which histories the source has given up.
 */

import { join } from "node:path";
import { CommandFailure, usageFailure } from "../../lib/command-line/command-failure.ts";
import { isoTime } from "../../lib/iso-time.ts";
import { position } from "../../lib/units.ts";
import { positionAfterEntry } from "../../storage/archive/comparison/missing-changes.ts";
import {
  lastArchivedIndex,
  lastArchivedTimeMs,
  listArchiveInventory,
  restorableSpans,
} from "../../storage/archive/maintenance/inventory.ts";
import { findArchivedMarket } from "../../storage/archive/reading/find-market.ts";
import { isFromRestore, isIrreversible } from "../../storage/archive/reading/irreversible.ts";
import {
  inspectNewestState,
  type NewestState,
  readChangesAfter,
  type ScratchOptions,
  withScratchStore,
} from "../../storage/archive/reading/newest-state.ts";
import type { ArchivedMarket } from "../../storage/archive/reading/replay.ts";
import { openReadOnlyView, type ReadOnlyView } from "../../storage/sqlite/read-only-view.ts";
import { parseUndoFlag } from "../carry-over/undo-flag.ts";
import type { Contents, Facts, History } from "../plan/facts.ts";
import { isLocal, isOptional, localSources } from "../plan/queries.ts";
import {
  findStartingCopy,
  type ReplayOptions,
  replayToRestorePoint,
  restorePointOf,
} from "../sources/restore-point.ts";
import {
  createFullDiskNotifier,
  type RestoreProgressReporter,
  type Say,
  withProgress,
} from "../sources/restore-progress.ts";
import {
  compareSources,
  countIrreversible,
  type MarkedSource,
  type Marks,
  type SourceOrigins,
} from "./compare-sources.ts";
import type { LocalReplicas } from "./local-replicas.ts";
import { buildLogState } from "./log-state.ts";
import { MarkList } from "./mark-list.ts";
import { readSourceOrigin, type SourceOrigin } from "./source-origin.ts";
import type { Survey } from "./survey.ts";

interface Counting {
  /** The directory for temporary files. */
  readonly scratch: string;
  readonly progress: RestoreProgressReporter;
}

/** All sources are replayed in the same place, so that the disk needs room for only one more database. */
const replayDirectory = (scratch: string): string => join(scratch, "replay");
const scratchOptions = (scratch: string): ScratchOptions => ({
  scratch: replayDirectory(scratch),
  onFull: createFullDiskNotifier(scratch),
});

/**
 * Replays one source at a time in `scratch`. A source that cannot be read is reported, and left out. Throws
 * `CommandFailure` if no history can be restored as `--until` and `--undo` ask.
 */
export function countContents(
  survey: Survey,
  local: LocalReplicas,
  scratch: string,
  say: Say,
): Promise<Facts["contents"]> {
  return withProgress(say, ({ progress }) => countSources(survey, local, { scratch, progress }, say));
}

async function countSources(
  survey: Survey,
  local: LocalReplicas,
  counting: Counting,
  say: Say,
): Promise<Facts["contents"]> {
  const { scratch, progress } = counting;
  const { facts } = survey;
  const { untilMs, undo = [] } = facts;
  parseUndoFlag(undo); // Throws for an invalid value, before any replay.
  const archived = facts.histories.filter((history) => needsCount(history, facts));
  const optional = archived.filter(isOptional).map(({ location }) => location);
  // The local sources come first, because the histories are compared with their marks.
  const sources = [...localSources(facts), ...archived.map(({ location }) => location)];
  const origins = new Map<string, SourceOrigin | undefined>();
  for (const source of sources)
    origins.set(source, await readSourceOrigin(source, survey).catch(() => undefined));
  const marked = new Map<string, MarkedSource>();
  const restorableTimes: string[] = [];
  const read = async (source: string): Promise<MarkedSource> => {
    if (source === "disk") return await readDatabaseMarks(counting, local.newest?.database);
    if (source === "log") {
      progress.begin("applying the log");
      const { directory } = await buildLogState(survey, local, replayDirectory(scratch), say);
      // If the database has applied the whole log, its feed need not be read again.
      const ofDisk = directory === local.newest?.directory ? marked.get("disk") : undefined;
      if (ofDisk !== undefined) return ofDisk;
      using database = openReadOnlyView(directory);
      return await readDatabaseMarks(counting, database);
    }
    progress.begin("listing the archive");
    const archive = progress.trackArchive(await findArchivedMarket(source));
    for (const { fromMs, toMs } of restorableSpans(archive.inventory))
      restorableTimes.push(`${source} reaches from ${isoTime(fromMs)} to ${isoTime(toMs)}.`);
    const warn: Say = (line) => say(`${source}: ${line}`);
    const atUntil =
      untilMs === undefined
        ? undefined
        : await countAtTime({ ...scratchOptions(scratch), archive, untilMs, warn }, progress);
    // For a related history that the market does not continue, the report says which changes the market lacks.
    const reportsLackedChanges = archived.some(
      (each) => each.location === source && each.isRelated && !each.isContinued,
    );
    const localMarks = [...marked].flatMap(([name, { marks }]) =>
      reportsLackedChanges && isLocal(name) ? marks : [],
    );
    // Irreversible changes that a choice's source has given up are subtracted from its losses. An optional history must not
    // change those losses.
    const givenUpIndexes = optional.includes(source) ? [] : listGivenUpIndexes(source, origins);
    return { ...(await readHistoryMarks(archive, givenUpIndexes, counting, localMarks)), atUntil };
  };
  for (const [source, origin] of origins) {
    // The origin is read from the archive, so an empty folder has none. That is no failure to report.
    if (origin === undefined && (await hasArchivedNothing(source, survey))) continue;
    say(`counting the orders: ${source}`);
    await read(source).then(
      (marks) => marked.set(source, marks),
      ({ message }: Error) => say(`The orders of ${source} cannot be counted: ${message}`),
    );
  }
  if (untilMs !== undefined && ![...marked.values()].some(({ atUntil }) => atUntil))
    throw usageFailure(
      `No archived history of this market can be restored to ${isoTime(untilMs)}. No orders or stock were changed.`,
      ...restorableTimes,
      "Check --until and --archive.",
    );
  return compareSources([...marked], origins);
}

/** Whether `source` is the market's own folder in a readable archive, and is empty, as before a restored market's first start. */
async function hasArchivedNothing(source: string, { findings }: Survey): Promise<boolean> {
  const objects = findings.find(({ of, location }) => of === "own" && location === source)?.objects;
  const inventory = objects && (await listArchiveInventory(objects).catch(() => undefined));
  return inventory?.copies.length === 0 && inventory.segments.length === 0;
}

/**
 * An optional history is replayed only if it has a common beginning with the market (`isRelated`), so that the operator may
 * go back to it. While the market runs, it is replayed only for `--until`.
 */
function needsCount(history: History, { log, untilMs }: Facts): boolean {
  if (!isOptional(history)) return history.verdict !== "unchecked";
  return !!history.isRelated && (log !== "running" || untilMs !== undefined);
}

/** Reads the feed of `state.store` up to `state.market.position`. `changes` gets one mark for each row. */
async function readMarks(
  { scratch, progress }: Counting,
  state: Parameters<typeof readChangesAfter>[0] | undefined,
  damagedAfterMs?: number,
): Promise<Marks> {
  const newList = (): MarkList => new MarkList(join(scratch, "marks"));
  const marks: Marks = { orders: newList(), others: newList(), changes: newList() };
  for await (const row of state ? readChangesAfter(state, position(0)) : []) {
    if (row.at > (damagedAfterMs ?? row.at)) break;
    progress.begin("counting the orders");
    // Two histories may use one position, at different times. So a mark is the time in ms, then the position's last three
    // digits.
    const mark = row.at * 1_000 + (row.position % 1_000);
    marks.changes.push(mark);
    for (const change of row.changes) {
      if (change.kind === "order-placed") marks.orders.push(mark);
      // A restore repeats shipments and refunds, though never orders. A repetition is no new change.
      else if (isIrreversible(change) && !isFromRestore(row)) marks.others.push(mark);
    }
  }
  return marks;
}

const readDatabaseMarks = async (
  counting: Counting,
  database: ReadOnlyView | undefined,
): Promise<MarkedSource> => ({
  marks: await readMarks(counting, database && { store: database, market: database }),
});

/** The name of another source, and the log index up to which that source has given up the history at hand. */
type GivenUpIndex = readonly [source: string, index: number];

function listGivenUpIndexes(location: string, origins: SourceOrigins): readonly GivenUpIndex[] {
  return [...origins].flatMap(([name, other]): GivenUpIndex[] => {
    const index = other && name !== location && origins.get(location)?.lastIndexGivenUpBy(other);
    return index ? [[name, index]] : [];
  });
}

/** Replays an archived history. Given the `localMarks` of the disk and the log, it also counts the changes that both lack. */
function readHistoryMarks(
  archive: ArchivedMarket,
  givenUpIndexes: readonly GivenUpIndex[],
  counting: Counting,
  localMarks: readonly Marks[],
): Promise<MarkedSource> {
  return inspectNewestState(archive, scratchOptions(counting.scratch), async (newest) => {
    const marksGivenUpBy = new Map<string, Marks>();
    for (const [name, givenUpIndex] of givenUpIndexes) {
      const lastGivenUp = { position: position(await positionAfterEntry(archive, newest, givenUpIndex)) };
      marksGivenUpBy.set(name, await readMarks(counting, { store: newest.store, market: lastGivenUp }));
    }
    // A `problem` has stopped the replay early, at the time `atMs`.
    const damagedAfterMs = newest.problem === undefined ? undefined : newest.atMs;
    const lastIndex = lastArchivedIndex(archive.inventory);
    const marks = await readMarks(counting, newest, damagedAfterMs);
    const shared = localMarks.map(({ changes }) => changes.commonPrefixLength(marks.changes));
    const lacked = shared.length > 0 ? await countKinds(newest, Math.max(...shared), counting) : undefined;
    return { marks, untilMs: damagedAfterMs, lastIndex, marksGivenUpBy, lacked };
  });
}

/** Counts the feed's changes by kind, after its first `sharedRows` rows. `acted` only says who made a change. */
async function countKinds(
  newest: NewestState,
  sharedRows: number,
  { progress }: Counting,
): Promise<Contents["lacked"]> {
  const counts: Record<string, number> = {};
  let rows = 0;
  for await (const row of readChangesAfter(newest, position(0))) {
    progress.begin("counting the other changes");
    if (++rows <= sharedRows || isFromRestore(row)) continue;
    for (const { kind } of row.changes) if (kind !== "acted") counts[kind] = (counts[kind] ?? 0) + 1;
  }
  return counts;
}

/**
 * Counts a history at the time of `--until`, if it can be restored to that time. It replays as the restore will, because
 * the times of the changes may come from a wrong clock.
 */
async function countAtTime(
  options: ReplayOptions,
  progress: RestoreProgressReporter,
): Promise<Contents["atUntil"]> {
  const { untilMs, scratch } = options;
  const { inventory } = options.archive;
  try {
    // The gap lies between the last restorable time and `untilMs`.
    if (restorableSpans(inventory).every(({ toMs }) => toMs < untilMs))
      throw usageFailure(`The archive has a gap before ${isoTime(untilMs)}.`);
    const copy = await findStartingCopy(options);
    return await withScratchStore(options, async (store) => {
      const replayed = await replayToRestorePoint(options, copy, store);
      const counts = countIrreversible(await readMarks({ scratch, progress }, replayed));
      return { ...counts, ...restorePointOf(replayed) };
    });
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error;
    // Most histories ran at other times, which is no fault.
    const ranThen =
      inventory.copies.some(({ atMs }) => atMs <= untilMs) && untilMs <= lastArchivedTimeMs(inventory);
    if (ranThen) options.warn(error.message);
    return undefined;
  }
}
