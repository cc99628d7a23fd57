/** Reads an order's returns and events from the journal. Selecting and decoding are separate, so that two threads can share them. */

import type Database from "better-sqlite3";
import { orderEventsIn } from "../../../market/changes/event-changes.ts";
import { returnsIn, withLaterChanges } from "../../../market/changes/order-changes.ts";
import type { OrderEvent } from "../../../market/tables/order-events.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { type JournalColumns, journalFromColumns } from "./columns.ts";

/**
 * An order whose returns and events are still journal rows. Reader threads send orders in this form. A long history has
 * tens of thousands of objects, and cloning them would block the main thread for longer than decoding the rows does.
 */
export interface UndecodedOrder {
  readonly state: OrderState;
  readonly returns: readonly JournalColumns[];
  readonly events: readonly JournalColumns[];
}

/** Returns a function that selects the journal rows with an order's returns and events. */
export function orderChangesSelector(database: Database.Database): (state: OrderState) => UndecodedOrder {
  const selectReturns = database.prepare(
    "SELECT journal.* FROM returns CROSS JOIN journal USING (position) WHERE number = +? ORDER BY returns.position",
  );
  const selectEvents = database.prepare(
    "SELECT journal.* FROM order_events JOIN journal USING (position) WHERE number = +? ORDER BY order_events.position",
  );
  return (state) => ({
    state,
    returns: selectReturns.all(state.order.number) as JournalColumns[],
    events: selectEvents.all(state.order.number) as JournalColumns[],
  });
}

/** How many decoded erasures a decoder keeps. Beyond that, it forgets them all. */
const cachedErasuresMax = 64;

/**
 * Returns a function that decodes the order events in a journal row. It caches erasures, because up to 500 orders share
 * such a row. It compares the stored text too, since a failed copy of the state may have had another row there.
 */
function orderEventDecoder(): (row: JournalColumns) => readonly OrderEvent[] {
  const erasures = new Map<
    number,
    { readonly row: JournalColumns; readonly events: readonly OrderEvent[] }
  >();
  return (row) => {
    const cached = erasures.get(row.position);
    if (cached?.row.at === row.at && cached.row.entries === row.entries) return cached.events;
    const events = orderEventsIn([journalFromColumns(row)]);
    if (events.length > 1 && events[0]?.kind === "payment-erased") {
      if (erasures.size === cachedErasuresMax) erasures.clear();
      erasures.set(row.position, { row, events });
    }
    return events;
  };
}

/** Returns a function that decodes an order's returns and events, and adds them to its state. It throws if a row is damaged. */
export function orderChangesDecoder(): (order: UndecodedOrder) => OrderState {
  const eventsIn = orderEventDecoder();
  return ({ state, returns, events }) =>
    withLaterChanges(state, {
      returns: returnsIn(returns.map(journalFromColumns)),
      events: events.flatMap((row) => eventsIn(row).filter(({ order }) => order === state.order.number)),
    });
}

/** Returns a function that adds an order's returns and events to its state. */
export function orderChangesLoader(database: Database.Database): (state: OrderState) => OrderState {
  const [select, decode] = [orderChangesSelector(database), orderChangesDecoder()];
  return (state) => decode(select(state));
}
