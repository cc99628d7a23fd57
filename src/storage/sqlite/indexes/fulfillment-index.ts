/**
 * An index of orders by their state of fulfilment. The table `order_fulfillment` has one row for each order that
 * requires shipping, with the order's latest state in this database. The column `changed` is the log position of the
 * order's last change. A query about an earlier position cannot use that row, and must examine the order itself.
 */

import type { DatabaseSync } from "node:sqlite";
import type { OrderNumber } from "../../../lib/units.ts";
import { type FulfillmentState, fulfillmentStateOf } from "../../../market/changes/order-units.ts";
import type { OrderRow } from "../../../market/tables/rows.ts";
import { type OrderStateColumns, orderStateFromColumns } from "../tables/columns.ts";
import { orderChangesLoader } from "../tables/order-changes.ts";
import { prepareColumn } from "../tables/statements.ts";
import type { StateBounds } from "../tables/tables.ts";
import type { DescendingList } from "./intersect-descending.ts";
import { iterateInChunks, numbersPerChunk } from "./order-finder.ts";
import { uniteDescending } from "./payment-index.ts";

export interface FulfillmentWriter {
  add(order: OrderRow): void;
  /** Marks an order as changed, so that `end` recomputes its state of fulfilment. */
  touch(number: number): void;
  /** Updates the index rows of all changed orders. Call it after the changes are written, in the same transaction. */
  end(): void;
}

export function fulfillmentWriter(database: DatabaseSync): FulfillmentWriter {
  const put = database.prepare("REPLACE INTO order_fulfillment VALUES (?, ?, ?)");
  const select = database.prepare(
    "SELECT * FROM order_fulfillment CROSS JOIN order_states USING (number) WHERE number = +?",
  );
  const hasChanges = database.prepare(
    ["cancellations", "returns", "order_events"]
      .map((table) => `SELECT 1 FROM ${table} WHERE number = +$number`)
      .join(" UNION ALL "),
  );
  const withChanges = orderChangesLoader(database);
  const touched = new Set<number>();

  function update(number: number): void {
    const row = select.get(number) as OrderStateColumns | undefined;
    if (row === undefined) return;
    const state = withChanges(orderStateFromColumns(row));
    const steps = [...(state.returns ?? []), ...(state.events ?? [])];
    // Skip an order if one of its returns or events refers to an order line that does not exist. Such data can only
    // come from a damaged snapshot, which the hash check rejects later.
    if (
      steps.some((step) => "lines" in step && step.lines.some(({ line }) => line >= state.order.lines.length))
    )
      return;
    const changed = Math.max(state.cancellation?.position ?? 0, ...steps.map(({ position }) => position));
    put.run(number, fulfillmentStateOf(state) ?? null, changed);
  }

  return {
    add({ number, details }) {
      if (details?.shipping === undefined) return;
      put.run(number, "unfulfilled", null);
      // When the state is copied from another replica, an order may arrive after its changes. Its fulfilment state must
      // then be recomputed.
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

const changedAfterSql = "SELECT number FROM order_fulfillment WHERE changed > +?";

/**
 * Updates the fulfilment index after the database was cut back to an earlier state: orders from `nextOrder` on, and
 * changes after `position`, have been deleted.
 */
export function trimFulfillments(database: DatabaseSync, { nextOrder, position }: StateBounds): void {
  database.prepare("DELETE FROM order_fulfillment WHERE number >= +?").run(nextOrder);
  const writer = fulfillmentWriter(database);
  for (const number of prepareColumn(database, changedAfterSql).iterate(position))
    writer.touch(number as number);
  writer.end();
}

/**
 * Returns a function that lists candidate orders: those with numbers above `after` that may have been in one of the
 * fulfilment `states` at log position `asOf`. Use the list within one transaction.
 */
export function fulfillmentFinder(
  database: DatabaseSync,
): (states: readonly FulfillmentState[], after: number, asOf?: number) => DescendingList {
  const select = prepareColumn(
    database,
    `SELECT number FROM order_fulfillment WHERE state = +? AND number > +? AND number < +? ORDER BY number DESC LIMIT ${numbersPerChunk}`,
  );
  const inState = iterateInChunks<FulfillmentState>((...values) => select.all(...values) as OrderNumber[]);
  // The unary plus in `+number` stops SQLite from using the primary key, which would make it scan all orders.
  const changed = prepareColumn(
    database,
    `${changedAfterSql} AND +number > +? AND +number < +? ORDER BY +number DESC LIMIT ${numbersPerChunk}`,
  );
  const changedSince = iterateInChunks<number>((...values) => changed.all(...values) as OrderNumber[]);
  return (states, after, asOf = Number.MAX_SAFE_INTEGER) =>
    (before) =>
      uniteDescending(
        ...states.map((state) => inState(state, after, before)),
        changedSince(asOf, after, before),
      );
}
