/**
 * The last part of the survey, for `recover` only: replays each source, and counts its sales and how many of them any
 * other source shares. From these numbers, the plan computes what each choice keeps and loses.
 */

import { join } from "node:path";
import { CommandFailure, usageFailure } from "../../lib/command-line/command-failure.ts";
import { isoTime } from "../../lib/iso-time.ts";
import { position } from "../../lib/units.ts";
import { newOrderNumber } from "../../market/state/order-numbers.ts";
import { positionAfterEntry } from "../../storage/archive/comparison/missing-sales.ts";
import { lastArchivedIndex, restorableSpans } from "../../storage/archive/maintenance/inventory.ts";
import { findArchivedMarket } from "../../storage/archive/reading/find-market.ts";
import { isFromRestore, isIrreversible } from "../../storage/archive/reading/irreversible.ts";
import { replayInMemory } from "../../storage/archive/reading/market-summary.ts";
import {
  type NewestState,
  readChangesAfter,
  withNewestState,
  withScratchStore,
} from "../../storage/archive/reading/newest-state.ts";
import { areRelated } from "../../storage/archive/reading/related-histories.ts";
import { openReadOnlyView, type ReadOnlyView } from "../../storage/sqlite/read-only-view.ts";
import {
  type ArchiveRestoreOptions,
  findStartingCopy,
  replayToRestorePoint,
} from "../carry-over/restore-archive.ts";
import { parseUndoFlag } from "../carry-over/undo-flag.ts";
import { type Contents, type Facts, isDisputed, localSources, type Sales } from "../plan/plan.ts";
import { createFullDiskNotifier } from "../sources/restore-progress.ts";
import type { LocalReplicas } from "./local-replicas.ts";
import { buildLogState } from "./log-state.ts";
import { MarkList } from "./mark-list.ts";
import { readSourceOrigin, type SourceOrigin } from "./source-origin.ts";
import type { Survey } from "./survey.ts";

type Say = (line: string) => void;
type SourceOrigins = ReadonlyMap<string, SourceOrigin | undefined>;
type CountOptions = { readonly scratch: string; readonly untilMs: number | undefined; readonly say: Say };
/** `changes` are all rows of the feed, whether they are sales or not. */
type Kind = keyof Sales | "changes";

/** A source's sales in order. Each is marked by its time and position, because copies reuse positions at other times. */
type SaleMarks = Readonly<Record<Kind, MarkList>>;

interface MarkedSource extends Pick<Contents, "untilMs" | "lastIndex" | "atUntil"> {
  readonly marks: SaleMarks;
  /** By source, the beginning of this history that it has given up. */
  readonly givenUp?: ReadonlyMap<string, SaleMarks>;
}

/** All sources are replayed in the same place, so that the disk needs room for only one more database. */
const replayDirectory = (scratch: string): string => join(scratch, "replay");

/**
 * Replays one source at a time in `scratch`. A source that cannot be read is reported, and left out. Throws
 * `CommandFailure` if no history can be restored as `--until` and `--undo` ask.
 */
export async function countContents(
  survey: Survey,
  local: LocalReplicas,
  scratch: string,
  say: Say,
): Promise<Facts["contents"]> {
  const { facts } = survey;
  const { untilMs, undo = [] } = facts;
  parseUndoFlag(undo);
  const archived = facts.histories.filter(
    (each) => isDisputed(each) || (each.isOwn && each.verdict === "clear"),
  );
  const origins = new Map<string, SourceOrigin | undefined>();
  for (const source of [...localSources(facts), ...archived.map(({ location }) => location)])
    origins.set(source, await readSourceOrigin(source, survey).catch(() => undefined));
  const read = async (source: string): Promise<MarkedSource> => {
    if (source === "disk") return await markDatabase(scratch, local.newest?.database);
    if (source !== "log") return await markHistory(source, origins, { scratch, untilMs, say });
    const { directory } = await buildLogState(survey, local, replayDirectory(scratch), say);
    const database = openReadOnlyView(directory);
    return await markDatabase(scratch, database).finally(() => database?.close());
  };
  const marked = new Map<string, MarkedSource>();
  for (const source of origins.keys()) {
    say(`counting the orders: ${source}`);
    await read(source).then(
      (marks) => marked.set(source, marks),
      ({ message }: Error) => say(`They cannot be counted: ${message}`),
    );
  }
  if (untilMs !== undefined && ![...marked.values()].some(({ atUntil }) => atUntil))
    throw usageFailure(
      `No archived history of this market can be restored to ${isoTime(untilMs)}. No orders or stock were changed.`,
      "Check --until and --archive. For a time before the market's last restore, run this command with an empty --data directory.",
    );
  return compareSources([...marked], origins);
}

function compareSources(
  marked: readonly [string, MarkedSource][],
  origins: SourceOrigins,
): Facts["contents"] {
  const bySource = <Value>(of: (name: string, source: MarkedSource) => Value): Record<string, Value> =>
    Object.fromEntries(marked.map(([name, source]) => [name, of(name, source)]));
  const givenUpBy = (name: string): SaleMarks[] =>
    marked.flatMap(([, { givenUp }]) => givenUp?.get(name) ?? []);
  return bySource((own, { marks, givenUp: _, ...details }) => {
    const origin = origins.get(own)?.origin;
    const isRelated = (other: typeof origin): boolean => !!origin && !!other && areRelated(origin, other);
    const common = (kind: Kind, all: readonly SaleMarks[]): number =>
      Math.max(0, ...all.map((other) => marks[kind].commonPrefixLength(other[kind])));
    const commonSales = (all: readonly SaleMarks[]): Sales => ({
      orders: common("orders", all),
      others: common("others", all),
    });
    return {
      ...{ ...countSales(marks), isExact: details.untilMs === undefined, ...details },
      shared: bySource((_, other) => commonSales([other.marks])),
      givenUpBy: bySource((name) => commonSales(givenUpBy(name))),
      exceeds: marked
        .filter(([name]) => name !== own && isRelated(origins.get(name)?.origin))
        // Any change may lie beyond damage.
        .filter(
          ([name, other]) =>
            details.untilMs !== undefined ||
            common("changes", [other.marks, ...givenUpBy(name)]) < marks.changes.length,
        )
        .map(([name]) => name),
    };
  });
}

const countSales = ({ orders, others }: SaleMarks): Sales => ({
  orders: orders.length,
  others: others.length,
});

async function markSales(
  scratch: string,
  state: Parameters<typeof readChangesAfter>[0] | undefined,
  untilMs?: number,
): Promise<SaleMarks> {
  const newList = (): MarkList => new MarkList(join(scratch, "marks"));
  const marks: SaleMarks = { orders: newList(), others: newList(), changes: newList() };
  for await (const row of state ? readChangesAfter(state, position(0)) : []) {
    if (row.at > (untilMs ?? row.at)) break;
    const mark = row.at * 1_000 + (row.position % 1_000);
    marks.changes.push(mark);
    for (const change of row.changes) {
      if (change.kind === "order-placed") marks.orders.push(mark);
      else if (isIrreversible(change) && !isFromRestore(row)) marks.others.push(mark);
    }
  }
  return marks;
}

const markDatabase = async (scratch: string, database: ReadOnlyView | undefined): Promise<MarkedSource> => ({
  marks: await markSales(scratch, database && { store: database, market: database }),
});

async function markHistory(
  location: string,
  origins: SourceOrigins,
  { scratch, untilMs, say }: CountOptions,
): Promise<MarkedSource> {
  const archive = await findArchivedMarket(location);
  const room = { scratch: replayDirectory(scratch), onFull: createFullDiskNotifier(scratch) };
  const atUntil =
    untilMs === undefined ? undefined : await countAtTime({ ...room, archive, untilMs, warn: say });
  const mark = async (end: NewestState): Promise<MarkedSource> => {
    const givenUp = new Map<string, SaleMarks>();
    for (const [name, other] of origins) {
      const index = other && name !== location && origins.get(location)?.givenUpThrough(other);
      const market = index && { position: position(await positionAfterEntry(archive, end, index)) };
      if (market) givenUp.set(name, await markSales(scratch, { store: end.store, market }));
    }
    const damagedMs = end.problem === undefined ? undefined : end.atMs;
    const lastIndex = lastArchivedIndex(archive.inventory);
    const marks = await markSales(scratch, end, damagedMs);
    return { marks, untilMs: damagedMs, lastIndex, atUntil, givenUp };
  };
  const newest = archive.inventory.copies.at(-1);
  const small = newest && (await replayInMemory(archive, newest));
  return await (small ? mark(small) : withNewestState(archive, room, mark));
}

/** Replays as the restore will, because the times of the changes may come from a wrong clock. */
async function countAtTime(restore: ArchiveRestoreOptions): Promise<Contents["atUntil"]> {
  const spans = restorableSpans(restore.archive.inventory);
  try {
    if (spans.every(({ toMs }) => toMs < restore.untilMs)) throw usageFailure("It ends before that time.");
    const copy = await findStartingCopy(restore);
    return await withScratchStore(restore, async (store) => {
      const { market, atMs } = await replayToRestorePoint(restore, copy, store);
      const sales = countSales(await markSales(restore.scratch, { store, market }));
      return { ...sales, atMs, position: market.position, nextOrder: newOrderNumber(market) };
    });
  } catch (error) {
    if (!(error instanceof CommandFailure)) throw error;
    const times = spans.map(({ fromMs, toMs }) => ` It reaches from ${isoTime(fromMs)} to ${isoTime(toMs)}.`);
    restore.warn(error.message + times.join(""));
    return undefined;
  }
}
