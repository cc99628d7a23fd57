/** Reads the rows of a simulated replica's store, for the invariant checks. */
import type { JournalChange } from "../../../src/app/schema.ts";
import type { JournalRow } from "../../../src/market/changes/change.ts";
import type { OrderRow } from "../../../src/market/tables/rows.ts";
import type { Table } from "../../../src/market/tables/table.ts";
import type { Counters } from "../../../src/market/values/counters.ts";
import type { MemoryStore } from "../../../src/storage/store/memory-store.ts";

export interface ReplicaRows {
  readonly orders: readonly OrderRow[];
  /** The cancellations, keyed by order number. */
  readonly cancellations: ReadonlyMap<number, unknown>;
  readonly journal: readonly JournalRow<JournalChange>[];
  readonly counters: Counters | undefined;
  of<Row>(table: Table<Row>): Iterable<Row>;
}

export function replicaRows(store: MemoryStore): ReplicaRows {
  const { journal, ...rows } = store.mutableRows;
  return { ...rows, journal: journal as ReplicaRows["journal"], of: (table) => store.rowsOf(table).values() };
}
