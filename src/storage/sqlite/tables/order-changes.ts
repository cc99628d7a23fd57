/** Reads an order's returns and events from the journal. */

import type { DatabaseSync } from "node:sqlite";
import { isDeepStrictEqual } from "node:util";
import { orderEventsIn } from "../../../market/changes/event-changes.ts";
import type { OrderEvent } from "../../../market/tables/order-events.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { type JournalColumns, journalFromColumns } from "./columns.ts";
import { prepare } from "./statements.ts";
import { decodeOrder, type UndecodedOrder } from "./undecoded-order.ts";

/** How many decoded erasures a selector keeps. Beyond that, it forgets them all. */
const cachedErasuresMax = 64;

/**
 * Returns a function that decodes the order events in an erasure's journal row. It caches them, because up to 500 orders
 * share such a row. It compares the stored text too, since a failed copy of the state may have had another row there.
 */
function erasureDecoder(): (row: JournalColumns) => readonly OrderEvent[] {
  const erasures = new Map<
    number,
    { readonly row: JournalColumns; readonly events: readonly OrderEvent[] }
  >();
  return (row) => {
    const cached = erasures.get(row.position);
    if (cached !== undefined && isDeepStrictEqual(cached.row, row)) return cached.events;
    const events = orderEventsIn([journalFromColumns(row)]);
    if (events.length > 1) {
      if (erasures.size === cachedErasuresMax) erasures.clear();
      erasures.set(row.position, { row, events });
    }
    return events;
  };
}

/**
 * Returns a function that selects the journal rows with an order's returns and events. It decodes only the rows of
 * erasures, and throws if one of those is damaged.
 */
export function orderChangesSelector(database: DatabaseSync): (state: OrderState) => UndecodedOrder {
  const selectReturns = prepare(
    database,
    "SELECT journal.* FROM returns CROSS JOIN journal USING (position) WHERE number = +? ORDER BY returns.position",
  );
  const selectEvents = prepare(
    database,
    "SELECT journal.*, journal.position IN (SELECT position FROM erasures) AS is_erasure " +
      "FROM order_events JOIN journal USING (position) WHERE number = +? ORDER BY order_events.position",
  );
  const eventsOfErasure = erasureDecoder();
  return (state) => {
    const { number } = state.order;
    const returns = selectReturns.all(number) as JournalColumns[];
    const rows = selectEvents.all(number) as (JournalColumns & { readonly is_erasure: number })[];
    const events = rows.flatMap((row): UndecodedOrder["events"] =>
      row.is_erasure ? eventsOfErasure(row).filter(({ order }) => order === number) : [row],
    );
    return { state, returns, events };
  };
}

/** Returns a function that adds an order's returns and events to its state. */
export function orderChangesLoader(database: DatabaseSync): (state: OrderState) => OrderState {
  const select = orderChangesSelector(database);
  return (state) => decodeOrder(select(state));
}
