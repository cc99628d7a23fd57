/** Counts the sales on the disk, in the log and in the archived histories, and how many any two have in common. */

import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { present } from "../../lib/assert.ts";
import { position } from "../../lib/units.ts";
import { listReplicaLogs } from "../../processes/inspection/replica-logs.ts";
import { externalLogReader } from "../../processes/inspection/stored-log.ts";
import { findArchivedMarket } from "../../storage/archive/restore/find-market.ts";
import { isFromRestore, isIrreversible } from "../../storage/archive/restore/irreversible.ts";
import { replayInMemory } from "../../storage/archive/restore/market-summary.ts";
import {
  type NewestState,
  readChangesAfter,
  withNewestState,
} from "../../storage/archive/restore/newest-state.ts";
import { applyLogToDatabase } from "../../storage/backup/back-up-with-log.ts";
import { withNewStore } from "../../storage/backup/new-store.ts";
import { copyStore } from "../../storage/sqlite/file/duplicate-store.ts";
import { openReadOnlyView, type ReadOnlyView } from "../../storage/sqlite/read-only-view.ts";
import { type Facts, isDisputed, localSources } from "../recovery-plan/plan.ts";
import { loadEarlierState } from "../restore/earlier-state.ts";
import { withProgress } from "../restore/restore-progress.ts";
import { createFullDiskNotifier } from "../restore/restore-source.ts";
import { type Evidence, originOf } from "./evidence.ts";
import type { LocalReplicas } from "./local-replicas.ts";

type Say = (line: string) => void;

/** A source's sales in order. Each is marked by its time and position, because copies reuse positions at other times. */
interface SaleMarks {
  readonly orders: number[];
  readonly others: number[];
  readonly untilMs: number | undefined;
}

/** Replays one source at a time in `scratch`. A source that cannot be read is reported, and left out. */
export async function countContents(
  evidence: Evidence,
  local: LocalReplicas,
  scratch: string,
  say: Say,
): Promise<Facts["contents"]> {
  const { facts } = evidence;
  const archived = facts.histories.filter(
    (each) => isDisputed(each) || (each.isOwn && each.verdict === "clear"),
  );
  const read = async (source: string): Promise<SaleMarks> => {
    if (source === "disk") return await markDatabase(local.newest?.database);
    if (source === "log") return await markLog(evidence, local, join(scratch, "log"), say);
    return await markHistory(source, scratch);
  };
  const marked: [string, SaleMarks][] = [];
  for (const source of [...localSources(facts), ...archived.map(({ location }) => location)]) {
    say(`counting the orders: ${source}`);
    await read(source).then(
      (marks) => marked.push([source, marks]),
      ({ message }: Error) => say(`They cannot be counted: ${message}`),
    );
  }
  const bySource = <Value>(of: (marks: SaleMarks) => Value): Record<string, Value> =>
    Object.fromEntries(marked.map(([source, marks]) => [source, of(marks)]));
  return bySource(({ orders, others, untilMs }) => ({
    ...{ orders: orders.length, others: others.length, isExact: untilMs === undefined, untilMs },
    shared: bySource((other) => ({
      orders: commonPrefixLength(orders, other.orders),
      others: commonPrefixLength(others, other.others),
    })),
  }));
}

function commonPrefixLength(a: readonly number[], b: readonly number[]): number {
  const different = a.findIndex((mark, i) => mark !== b[i]);
  return different < 0 ? a.length : different;
}

async function markSales(
  rows: ReturnType<typeof readChangesAfter> | readonly never[],
  untilMs?: number,
): Promise<SaleMarks> {
  const marks: SaleMarks = { orders: [], others: [], untilMs };
  for await (const row of rows) {
    if (row.at > (untilMs ?? row.at)) break;
    const mark = row.at * 1_000 + (row.position % 1_000);
    for (const change of row.changes) {
      if (change.kind === "order-placed") marks.orders.push(mark);
      else if (isIrreversible(change) && !isFromRestore(row)) marks.others.push(mark);
    }
  }
  return marks;
}

const markDatabase = (database: ReadOnlyView | undefined): Promise<SaleMarks> =>
  markSales(database ? readChangesAfter({ store: database, market: database }, position(0)) : []);

async function markHistory(location: string, scratch: string): Promise<SaleMarks> {
  const archive = await findArchivedMarket(location);
  const mark = (end: NewestState): Promise<SaleMarks> =>
    markSales(readChangesAfter(end, position(0)), end.problem === undefined ? undefined : end.atMs);
  const newest = archive.inventory.copies.at(-1);
  const small = newest && (await replayInMemory(archive, newest));
  return await (small
    ? mark(small)
    : withNewestState(archive, { scratch, onFull: createFullDiskNotifier(scratch) }, mark));
}

/** Builds the state at the log's end as a start would: from a database that the log continues, or else from the archive. */
async function markLog(
  { start: { data, engineUrl, location }, cluster }: Evidence,
  { disk, newest }: LocalReplicas,
  directory: string,
  say: Say,
): Promise<SaleMarks> {
  const origin = originOf(present(cluster, "the log's market"));
  const read =
    engineUrl === undefined
      ? present((await listReplicaLogs(data))[0], "a replica").read
      : externalLogReader(engineUrl);
  const usable = disk === "intact" ? newest?.database : undefined;
  let hasMore = false;
  const base = await read((usable?.index ?? 0) + 1, () => {
    hasMore = true;
    return false;
  });
  const isContinued = usable !== undefined && usable.index >= base.index;
  if (isContinued && !hasMore) return await markDatabase(usable);
  const identity = newest?.identity ?? { cluster: origin.cluster, replica: 1 };
  mkdirSync(directory, { recursive: true });
  if (isContinued && newest) await copyStore(newest.directory, directory);
  else
    await withNewStore(directory, identity, createFullDiskNotifier(data), async (store) => {
      if (base.index === 0) return;
      if (location === undefined) throw new Error("the log's beginning is trimmed, and there is no archive.");
      const market = { data, origin, readLog: read, neededThrough: base.index };
      await withProgress(say, (output) => loadEarlierState(location, market, store, output));
    });
  const noRoom = new Error(`${data} has no room for a copy of the database.`);
  await applyLogToDatabase({ directory, identity, read }, directory, noRoom);
  const database = openReadOnlyView(directory);
  return await markDatabase(database).finally(() => database?.close());
}
