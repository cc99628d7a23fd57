/**
 * Functions for order numbers. They ascend, and have gaps only where a restore has dropped orders (skipped-orders.ts).
 */
import { firstIndexWhere } from "../../lib/binary-search.ts";
import type { OrderNumber } from "../../lib/units.ts";
import type { OrderRow } from "../tables/rows.ts";
import { countOrdersBelow, isSkipped, skippedOrdersTable } from "../tables/skipped-orders.ts";
import { type Market, rowsOf } from "./market.ts";

export const newOrderNumber = (market: Market): OrderNumber =>
  rowsOf(market, skippedOrdersTable).get(market.nextOrder)?.next ?? market.nextOrder;

export const hasOrder = (market: Market, number: number): boolean =>
  number < market.nextOrder && !isSkipped(rowsOf(market, skippedOrdersTable).all(), number);

export const orderCount = (market: Market): number =>
  countOrdersBelow(rowsOf(market, skippedOrdersTable).all(), market.nextOrder);

/** Returns the index of the first order with at least this number. `orders` must be sorted by number. */
export const orderIndex = (orders: readonly OrderRow[], number: number): number =>
  firstIndexWhere(0, orders.length, (i) => (orders[i] as OrderRow).number >= number);

/** Finds an order by binary search. `orders` must be sorted by number. */
export function findOrder(orders: readonly OrderRow[], number: number): OrderRow | undefined {
  const order = orders[orderIndex(orders, number)];
  return order?.number === number ? order : undefined;
}
