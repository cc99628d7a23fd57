/**
 * Finds orders by their state of fulfilment. `order_fulfillment` has a row for each order that ships, derived from all
 * rows of the file. `changed` is the position of the order's last change: a reader of an earlier position cannot rely on
 * that row's state, and examines the order itself.
 */
import type Database from "better-sqlite3";
import type { OrderNumber } from "../../../lib/units.ts";
import { type FulfillmentState, fulfillmentOf } from "../../../market/changes/order-units.ts";
import type { OrderRow } from "../../../market/tables/rows.ts";
import { joinDetails, type OrderStateColumns, stateFromColumns } from "../tables/columns.ts";
import { changesFinder, type StateBounds } from "../tables/tables.ts";
import type { NumbersBelow } from "./intersect-descending.ts";
import { inChunks, mergeDescending, numbersPerChunk } from "./order-finder.ts";

export interface FulfillmentWriter {
  add(order: OrderRow): void;
  /** Notes that the order has changed. */
  touch(number: number): void;
  /** Updates the changed orders. Call it after their rows are written, in the same transaction. */
  end(): void;
}

export function fulfillmentWriter(database: Database.Database): FulfillmentWriter {
  const put = database.prepare("REPLACE INTO order_fulfillment VALUES (?, ?, ?)");
  const select = database.prepare(
    `SELECT * FROM order_fulfillment CROSS JOIN order_states USING (number) ${joinDetails} WHERE number = +?`,
  );
  const hasChanges = database.prepare(
    ["cancellations", "returns", "order_events"]
      .map((table) => `SELECT 1 FROM ${table} WHERE number = +$number`)
      .join(" UNION ALL "),
  );
  const withChanges = changesFinder(database);
  const touched = new Set<number>();

  function update(number: number): void {
    const row = select.get(number) as OrderStateColumns | undefined;
    if (row === undefined) return;
    const state = withChanges(stateFromColumns(row));
    const steps = [...(state.returns ?? []), ...(state.events ?? [])];
    // An unknown line can only come from a damaged state copy, which the hash check rejects later.
    if (
      steps.some((step) => "lines" in step && step.lines.some(({ line }) => line >= state.order.lines.length))
    )
      return;
    const changed = Math.max(state.cancellation?.position ?? 0, ...steps.map(({ position }) => position));
    put.run(number, fulfillmentOf(state) ?? null, changed);
  }

  return {
    add({ number, details }) {
      if (details?.shipping === undefined) return;
      put.run(number, "unfulfilled", null);
      // During a state copy, an order may arrive after its changes.
      if (hasChanges.get({ number }) !== undefined) touched.add(number);
    },
    touch(number) {
      touched.add(number);
    },
    end() {
      for (const number of touched) update(number);
      touched.clear();
    },
  };
}

const changedAfter = "SELECT number FROM order_fulfillment WHERE changed > +?";

/** Updates the index after the rows beyond these bounds were removed. */
export function trimFulfillments(database: Database.Database, { nextOrder, position }: StateBounds): void {
  database.prepare("DELETE FROM order_fulfillment WHERE number >= +?").run(nextOrder);
  const writer = fulfillmentWriter(database);
  for (const number of database.prepare(changedAfter).pluck().iterate(position))
    writer.touch(number as number);
  writer.end();
}

/** The orders above `after` that may have had one of the states at the position `asOf`. Use it within one transaction. */
export function fulfillmentFinder(
  database: Database.Database,
): (states: readonly FulfillmentState[], after: number, asOf?: number) => NumbersBelow {
  const select = database
    .prepare(
      `SELECT number FROM order_fulfillment WHERE state = +? AND number > +? AND number < +? ORDER BY number DESC LIMIT ${numbersPerChunk}`,
    )
    .pluck();
  const inState = inChunks<FulfillmentState>((...values) => select.all(...values) as OrderNumber[]);
  // The plus signs keep SQLite from walking all orders by number.
  const changed = database
    .prepare(
      `${changedAfter} AND +number > +? AND +number < +? ORDER BY +number DESC LIMIT ${numbersPerChunk}`,
    )
    .pluck();
  const changedSince = inChunks<number>((...values) => changed.all(...values) as OrderNumber[]);
  return (states, after, asOf = Number.MAX_SAFE_INTEGER) =>
    (before) =>
      states
        .map((state) => inState(state, after, before))
        .reduce(mergeDescending, changedSince(asOf, after, before));
}
