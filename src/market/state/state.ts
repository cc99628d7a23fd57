/** The market's state as rows. `apply` passes its changes to the store, and the store returns the state at startup. */

import type { SessionId } from "../../lib/units.ts";
import type { JournalRow } from "../changes/change.ts";
import type { MarketDefinition } from "../definition/definition.ts";
import type { TableChanges } from "../tables/keyed-rows.ts";
import type { CancellationRow, ItemRow, OrderRow, SessionRow } from "../tables/rows.ts";
import type { Table } from "../tables/table.ts";
import { rowsByTableName } from "../tables/table.ts";
import type { Counters } from "../values/counters.ts";
import type { StoredReply } from "./reply.ts";

/** The net effect of one log entry. */
export interface RowChanges {
  /** Set only by the entry that bootstraps the market. */
  readonly definition?: MarketDefinition;
  /** The changes of each declared table, including the tables of items and sessions. */
  readonly tables: readonly TableChanges[];
  readonly orders: readonly OrderRow[];
  readonly cancellations: readonly CancellationRow[];
  readonly journal: readonly JournalRow[];
  /** The replies that this entry has stored, except those that it has already deleted again. */
  readonly answers: readonly StoredReply[];
  /**
   * The stored replies of sessions that this entry has deleted, because they were acknowledged or their session was
   * closed.
   */
  readonly forgotten: readonly { readonly session: SessionId; readonly sequence: number }[];
  readonly counters: Counters;
}

/**
 * The state that a market needs to continue from `counters.position`. Besides these fields, it has the rows of each
 * feature's table under the table's name (`rowsIn`). Orders, cancellations, the journal and the replies to idempotency
 * keys stay in the store.
 */
export interface MarketState {
  readonly definition: MarketDefinition;
  readonly items: readonly ItemRow[];
  readonly sessions: readonly SessionRow[];
  readonly sessionAnswers: readonly StoredReply[];
  readonly counters: Counters;
}

/** Builds a state's table fields, by calling `rowsOf` for each declared table. */
export function buildTableFields(
  { tables }: { readonly tables: readonly Table[] },
  rowsOf: (table: Table) => Iterable<unknown>,
): Pick<MarketState, "items" | "sessions"> {
  return rowsByTableName(tables, rowsOf) as Pick<MarketState, "items" | "sessions">;
}
