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
  const sales = { ...(await countSales(rows, isFromRestore)), isExact: true };
  const storedIndex = database?.index ?? 0;
  let reached: number = database?.position ?? 0;
  const base = await readLog(storedIndex + 1, ({ index, payload }) => {
    if (payload.length === 0) return true;
    const { at, commands } = decodeLogEntry(payload, index);
    for (const command of commands) {
      const kinds = schema.kindOf(command).changes.map(({ name }) => name);
      if (++reached <= after || !kinds.some((kind) => isIrreversible({ kind }))) continue;
      sales[kinds.includes("order-placed") ? "orders" : kinds.includes("hold-made") ? "holds" : "others"]++;
      [sales.untilMs, sales.isExact] = [at, false];
    }
    return true;
  });
  return base.index > storedIndex ? [] : [sales];
}
