/** The market's state as rows. `apply` passes its changes to the store, and the store returns the state at startup. */

import type { Hash128 } from "../../lib/hash128.ts";
import type { SessionId } from "../../lib/units.ts";
import type { JournalRow } from "../changes/change.ts";
import type { MarketDefinition } from "../definition/definition.ts";
import type { TableChanges } from "../tables/keyed-rows.ts";
import type { CancellationRow, ItemRow, OrderRow, SessionRow } from "../tables/rows.ts";
import { rowsByTableName, type Table } from "../tables/table.ts";
import type { Counters } from "../values/counters.ts";
import type { StoredReply } from "./reply.ts";

/** The net changes that applying one log entry makes to the market's rows. */
export interface RowChanges {
  /** Set only by the entry that bootstraps the market. */
  readonly definition?: MarketDefinition;
  /** The changes of each declared table, including the tables of items and sessions. */
  readonly tables: readonly TableChanges[];
  readonly orders: readonly OrderRow[];
  readonly cancellations: readonly CancellationRow[];
  readonly journal: readonly JournalRow[];
  /** The replies that this log entry has stored for retries. Replies that the same entry deleted again are left out. */
  readonly answers: readonly StoredReply[];
  /**
   * Identifies the stored replies that this log entry has deleted, because a front-end acknowledged them or their
   * session was closed.
   */
  readonly forgotten: readonly { readonly session: SessionId; readonly sequence: number }[];
  readonly counters: Counters;
  /** `hashOfRows` of the state after the entry. The store keeps it, to verify the rows that the next start loads. */
  readonly loadedHash?: Hash128 | undefined;
}

/**
 * The state that a market needs to continue from `counters.position`. Besides these fields, the object has one field
 * for each feature's table, which `rowsIn` reads. It omits what stays in the database: orders, cancellations, the
 * change feed and the stored replies to idempotency keys.
 */
export interface MarketState {
  readonly definition: MarketDefinition;
  readonly items: readonly ItemRow[];
  readonly sessions: readonly SessionRow[];
  readonly sessionAnswers: readonly StoredReply[];
  readonly counters: Counters;
}

/**
 * Builds the fields of a `MarketState` that contain table rows, such as `items`. `rowsOf` supplies each table's rows.
 */
export function buildTableFields(
  { tables }: { readonly tables: readonly Table[] },
  rowsOf: (table: Table) => Iterable<unknown>,
): Pick<MarketState, "items" | "sessions"> {
  return rowsByTableName(tables, rowsOf) as Pick<MarketState, "items" | "sessions">;
}
