/** Counts the sales that only the local data has, which a restore of the archive would lose. */
import { schema } from "../../../app/schema.ts";
import { position } from "../../../lib/units.ts";
import { decodeLogEntry } from "../../store/entry-input.ts";
import { isFromRestore, isIrreversible } from "../restore/irreversible.ts";
import { readChangesAfter } from "../restore/newest-state.ts";
import type { LocalData } from "./compare-folder.ts";
import type { StoredReplica } from "./local-history.ts";
import { countSales, type SalesCount } from "./missing-sales.ts";

export interface LocalSales extends SalesCount {
  /** False if the counts include requests that are only in the log, as after a crash. Those may have been refused. */
  readonly isExact: boolean;
}

/** Counts the stopped market's sales after a position. Returns `undefined` if its history cannot be read in full. */
export async function countLocalSales(data: LocalData, after: number): Promise<LocalSales | undefined> {
  if (!(await data.ifStopped())?.history?.isComplete) return undefined;
  const counts: LocalSales[] = [];
  for (const replica of data.replicas) counts.push(...(await countInReplica(replica, after)));
  return counts.sort((a, b) => b.orders - a.orders || b.untilMs - a.untilMs)[0];
}

/** The result is empty if there is a gap between the replica's database and its log. */
async function countInReplica({ database, readLog }: StoredReplica, after: number): Promise<LocalSales[]> {
  const rows = database ? readChangesAfter({ store: database, market: database }, position(after)) : [];
  const stored = await countSales(rows, isFromRestore);
  const storedIndex = database?.index ?? 0;
  const shared = after - (database?.position ?? 0);
  const { sales, baseIndex } = await countRequestsInLog(readLog, storedIndex, shared, stored);
  return baseIndex > storedIndex ? [] : [sales];
}

/**
 * Adds to `counted` the requests after the entry `index` that may be sales, except among the first `skipped` commands.
 * If `baseIndex` is beyond `index`, the log no longer has them all.
 */
export async function countRequestsInLog(
  readLog: StoredReplica["readLog"],
  index: number,
  skipped = 0,
  counted: SalesCount = { orders: 0, holds: 0, others: 0, untilMs: 0 },
): Promise<{ readonly sales: LocalSales; readonly baseIndex: number }> {
  const sales = { ...counted, isExact: true };
  let seen = 0;
  const base = await readLog(index + 1, (entry) => {
    if (entry.payload.length === 0) return true;
    const { at, commands } = decodeLogEntry(entry.payload, entry.index);
    for (const command of commands) {
      const kinds = schema.kindOf(command).changes.map(({ name }) => name);
      if (++seen <= skipped || !kinds.some((kind) => isIrreversible({ kind }))) continue;
      sales[kinds.includes("order-placed") ? "orders" : kinds.includes("hold-made") ? "holds" : "others"]++;
      [sales.untilMs, sales.isExact] = [at, false];
    }
    return true;
  });
  return { sales, baseIndex: base.index };
}
