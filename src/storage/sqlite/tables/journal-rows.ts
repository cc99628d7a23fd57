/** Looks up rows of the journal by their positions, and decodes them. */
import type { DatabaseSync } from "node:sqlite";
import { schema } from "../../../app/schema.ts";
import type { JournalRow } from "../../../market/changes/change.ts";
import { orderEventsIn } from "../../../market/changes/event-changes.ts";
import { returnsIn, withLaterChanges } from "../../../market/changes/order-changes.ts";
import type { OrderEvent } from "../../../market/tables/order-events.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { decodeRecord, type EncodedRecord, readRecordsAt } from "./record-blocks.ts";

export const decodeJournalRow = (record: EncodedRecord): JournalRow =>
  decodeRecord(schema.journalRow, record);

export function readJournalRow(database: DatabaseSync, position: number): JournalRow | undefined {
  const [record] = readRecordsAt(database, "journal", [position]);
  return record && decodeJournalRow(record);
}

/**
 * The form in which a reader thread sends an order. A long history has tens of thousands of objects, and cloning them
 * would block the main thread for longer than decoding their journal rows does.
 */
export interface UndecodedOrder {
  readonly state: OrderState;
  readonly returns: readonly EncodedRecord[];
  /** An erasure's row holds the events of up to 500 orders, so the reader thread decodes it and sends only this order's. */
  readonly events: readonly (EncodedRecord | OrderEvent)[];
}

/** Decodes an order's returns and events, and adds them to its state. Throws if a row is damaged. */
export function decodeOrder({ state, returns, events }: UndecodedOrder): OrderState {
  return withLaterChanges(state, {
    returns: returnsIn(returns.map(decodeJournalRow)),
    events: events
      .flatMap((each) => ("bytes" in each ? orderEventsIn([decodeJournalRow(each)]) : each))
      .filter(({ order }) => order === state.order.number),
  });
}
