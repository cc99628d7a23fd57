/**
 * Reads the newest orders and refunds, which the stored revenue sums (revenue-tables.ts) do not include yet, and sums
 * them in memory.
 */
import type { DatabaseSync } from "node:sqlite";
import { assert, present } from "../../../lib/assert.ts";
import { position as toPosition } from "../../../lib/units.ts";
import { orderEventsIn } from "../../../market/changes/event-changes.ts";
import { changesAsOf } from "../../../market/changes/order-changes.ts";
import {
  type OrderForRevenue,
  type RefundForRevenue,
  RevenueSums,
  refundsForRevenue,
} from "../../../market/revenue/revenue-sums.ts";
import { countParts } from "../../../market/tables/order-line.ts";
import type { OrderRow, OrderState } from "../../../market/tables/rows.ts";
import { type OrderStateColumns, orderStateFromColumns } from "../tables/columns.ts";
import { readJournalRow } from "../tables/journal-rows.ts";
import { orderChangesLoader } from "../tables/order-changes.ts";
import { prepare, prepareArrays, prepareColumn } from "../tables/statements.ts";
import type { StateBounds } from "../tables/tables.ts";
import type { RevenueWatermark } from "./revenue-tables.ts";

/**
 * Limits on the work of summing revenue. One unit of work is roughly one order line or one component of a bundle (see
 * `countParts`), and takes a few microseconds.
 */
export const revenueWorkLimits = {
  /**
   * The revenue sums are saved to the database once about this many order lines have been summed in memory. Until then,
   * reports have to sum those orders themselves.
   */
  stored: 8_192,
  /** Roughly how many order lines one transaction may sum while the stored revenue sums are catching up. */
  step: 16_384,
  /** A revenue report is refused if it would first have to sum more than about this many order lines. */
  report: 32_768,
  /** The extra cost of summing a refund, counted in order lines. Its order must be looked up with all its changes. */
  lookUp: 3,
} as const;

/**
 * Revenue that is summed in memory, but is not yet part of the sums in the database. `mark` says how far the orders and
 * refunds have been read.
 */
export interface UnsummedRevenue {
  readonly sums: RevenueSums;
  readonly mark: { -readonly [Name in keyof RevenueWatermark]: number };
  work: number;
}

export const emptySumsFrom = (
  mark: RevenueWatermark = { nextOrder: 0, returns: 0, cancellations: 0, refunds: 0 },
): UnsummedRevenue => ({
  sums: new RevenueSums(),
  mark: { ...mark },
  work: 0,
});

/** Adds an order to the sums. It must be the first order that is not summed yet. */
export function addNextOrder(unsummed: UnsummedRevenue, number: number, order: OrderForRevenue): void {
  unsummed.sums.addOrder(order);
  unsummed.mark.nextOrder = number + 1;
  unsummed.work += countParts(order.lines);
}

type OrderColumns = readonly [
  side: OrderRow["side"],
  at: number,
  lines: string,
  number: number,
  totalMinor: number,
  details: string | null,
];

function orderFromColumns([side, at, lines, , totalMinor, details]: OrderColumns): OrderForRevenue {
  return {
    side,
    at,
    lines: JSON.parse(lines) as OrderRow["lines"],
    totalMinor,
    ...(details !== null && { details: JSON.parse(details) as NonNullable<OrderRow["details"]> }),
  };
}

interface RefundedOrder {
  readonly state: OrderState;
  /** The order's refunds, keyed by the position at which each was made. */
  readonly refunds: ReadonlyMap<number, readonly RefundForRevenue[]>;
}

/** A row that records a refund. Only returns and cancellations have the order's number outside the journal. */
interface RefundColumns {
  readonly position: number;
  readonly number?: number;
}

const orderNumberOf = (database: DatabaseSync, { position, number }: RefundColumns): number =>
  number ??
  present(orderEventsIn([present(readJournalRow(database, position), "a refund")])[0], "its event").order;

/**
 * Returns a function that reads the next orders and refunds from the database, and adds them to the in-memory revenue
 * sums. Call that function in a transaction. It stops after about `workMax` order lines, and returns whether it has
 * caught up. It ignores the rows of a snapshot that is still being copied, and those after `end`.
 */
export function createRevenueSummer(
  database: DatabaseSync,
  end?: RevenueWatermark,
): (unsummed: UnsummedRevenue, workMax: number) => boolean {
  const state = database.prepare("SELECT next_order AS nextOrder, position FROM state");
  const selectOrders = "SELECT side, at, lines, number, total_minor, details FROM orders WHERE";
  const orders = prepareArrays(database, `${selectOrders} number >= +? AND number < +? ORDER BY number`);
  const oneOrder = prepare(database, "SELECT * FROM order_states WHERE number = +?");
  const afterGap = prepareColumn(database, "SELECT next FROM skipped_orders WHERE first = +?");
  const between = "WHERE position > +? AND position <= +? ORDER BY position";
  const refundTables = [
    ["returns", prepare(database, `SELECT position, number FROM returns ${between}`)],
    ["refunds", prepare(database, `SELECT position FROM refunds ${between}`)],
    ["cancellations", prepare(database, `SELECT position, number FROM cancellations ${between}`)],
  ] as const;
  const withChanges = orderChangesLoader(database);

  return (unsummed, workMax) => {
    const { nextOrder = 0, position = 0 } = { ...(state.get() as StateBounds | undefined), ...end };
    const { sums, mark } = unsummed;
    const workEnd = unsummed.work + workMax;
    const known = new Map<number, RefundedOrder>();
    const lookUp = (number: number): RefundedOrder => {
      const found = orderStateFromColumns(
        present(oneOrder.get(number) as OrderStateColumns, `order ${number}`),
      );
      const current = { order: found.order, ...changesAsOf(withChanges(found), toPosition(position)) };
      const refunds = Map.groupBy(refundsForRevenue(current), (refund) => refund.position);
      // Count the order's refunds as work, capped at half of `workMax`. Without the cap, an order with very many
      // refunds would use up the limit at once, and be read again for each refund.
      unsummed.work += Math.min(refunds.size - 1, workMax / 2);
      return { state: current, refunds };
    };
    for (const row of orders.iterate(mark.nextOrder, nextOrder) as Iterable<OrderColumns>) {
      if (unsummed.work >= workEnd) return false;
      const [, , , number] = row;
      const isNext = number === mark.nextOrder || number === afterGap.get(mark.nextOrder);
      assert(isNext, () => `order ${mark.nextOrder} is missing`);
      addNextOrder(unsummed, number, orderFromColumns(row));
    }
    assert(
      mark.nextOrder === nextOrder,
      () => `${mark.nextOrder} orders are summed, but there are ${nextOrder}`,
    );
    for (const [table, rows] of refundTables)
      for (const row of rows.iterate(mark[table], end?.[table] ?? position) as Iterable<RefundColumns>) {
        if (unsummed.work >= workEnd) return false;
        const number = orderNumberOf(database, row);
        const found = known.getOrInsertComputed(number, lookUp);
        for (const refund of present(found.refunds.get(row.position), `a refund of order ${number}`))
          sums.addRefund(found.state, refund);
        unsummed.work += revenueWorkLimits.lookUp + countParts(found.state.order.lines);
        mark[table] = row.position;
      }
    return true;
  };
}
