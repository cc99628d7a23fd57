/** Reads an order's returns and events from the journal. */

import type { DatabaseSync } from "node:sqlite";
import { isDeepStrictEqual } from "node:util";
import { present } from "../../../lib/assert.ts";
import { orderEventsIn } from "../../../market/changes/event-changes.ts";
import type { OrderEvent } from "../../../market/tables/order-events.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { decodeJournalRow, decodeOrder, type UndecodedOrder } from "./journal-rows.ts";
import { type EncodedRecord, readRecordsAt } from "./record-blocks.ts";
import { prepareArrays, prepareColumn } from "./statements.ts";

/** How many decoded erasures a selector keeps. Beyond that, it forgets them all. */
const cachedErasuresMax = 64;

/**
 * Returns a function that decodes the order events in an erasure's journal row. It caches them, because up to 500 orders
 * share such a row. It compares the stored bytes too, since a failed copy of the state may have had another row there.
 */
function erasureDecoder(): (row: EncodedRecord) => readonly OrderEvent[] {
  const erasures = new Map<number, { readonly row: EncodedRecord; readonly events: readonly OrderEvent[] }>();
  return (row) => {
    const cached = erasures.get(row.position);
    if (cached !== undefined && isDeepStrictEqual(cached.row, row)) return cached.events;
    const events = orderEventsIn([decodeJournalRow(row)]);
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
  const selectReturns = prepareColumn<[number], number>(
    database,
    "SELECT position FROM returns WHERE number = +? ORDER BY position",
  );
  const selectEvents = prepareArrays<[number], [position: number, isErasure: number]>(
    database,
    "SELECT position, position IN (SELECT position FROM erasures) FROM order_events WHERE number = +? ORDER BY position",
  );
  // The bytes are copied, because sending a view to another thread would send its whole block.
  const recordsAt = (positions: readonly number[]): readonly EncodedRecord[] =>
    readRecordsAt(database, "journal", positions).map((record) => {
      const { position, bytes } = present(record, "the journal's row of an order's change");
      return { position, bytes: bytes.slice() };
    });
  const eventsOfErasure = erasureDecoder();
  return (state) => {
    const { number } = state.order;
    const [returns, listed] = [recordsAt(selectReturns.all(number)), selectEvents.all(number)];
    const events = recordsAt(listed.map(([position]) => position)).flatMap(
      (record, i): UndecodedOrder["events"] =>
        listed[i]?.[1] ? eventsOfErasure(record).filter(({ order }) => order === number) : [record],
    );
    return { state, returns, events };
  };
}

/** Returns a function that adds an order's returns and events to its state. */
export function orderChangesLoader(database: DatabaseSync): (state: OrderState) => OrderState {
  const select = orderChangesSelector(database);
  return (state) => decodeOrder(select(state));
}
