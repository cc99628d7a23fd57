/** Builds fake database rows of a replica, for testing the simulator's invariant checks. */

import type { JournalChange } from "../../../src/app/schema.ts";
import { itemId, position, ticks } from "../../../src/lib/units.ts";
import type { ItemRow, OrderRow } from "../../../src/market/tables/rows.ts";
import { rowsIn } from "../../../src/market/tables/table.ts";
import type { Counters } from "../../../src/market/values/counters.ts";
import type { ReplicaRows } from "./replica-rows.ts";

export const lamp: ItemRow = {
  ...{ id: itemId(1), name: "Lamp", priceMinor: 5, quantity: 7, volume: 0, supplied: 10 },
  changed: position(5),
};

/**
 * Builds a replica's rows for a test, with the market's clock at tick 3. `tables` is keyed by table name. Each of
 * `changes` becomes a row of the journal, starting at log position 5.
 */
export function fakeReplicaRows(
  tables: object,
  changes: readonly JournalChange[] = [],
  orders: readonly OrderRow[] = [],
): ReplicaRows {
  return {
    orders,
    cancellations: new Map(),
    journal: changes.map((entry, i) => ({ position: position(5 + i), at: 0, entries: [entry] })),
    counters: { ticks: ticks(3) } as Counters,
    of: (table) => rowsIn(tables, table),
  };
}
