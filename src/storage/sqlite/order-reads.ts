/**
 * Reads orders from two places: the database file, and the *write buffer*, which holds rows that are not on disk yet.
 *
 * An order may be in the file while its cancellation is still in the buffer. Rows may also move from the buffer to the
 * file during a read. To miss nothing, every read looks at the buffer first, and remembers the cancellations that it
 * finds there.
 */

import type { OrderNumber } from "../../lib/units.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { applyBufferedChangesToOrder, applyBufferedChangesToPage, joinPages } from "../store/orders-page.ts";
import type { OrderFilter, OrdersPage } from "../store/port.ts";
import type { WriteBuffer } from "./write-buffer.ts";

/** Reads a page of orders from the SQLite database. */
type ReadPage = (filter: OrderFilter) => Promise<OrdersPage>;

/** Reads the orders with these numbers from the file. */
type ReadOrdersByNumber = (numbers: readonly OrderNumber[]) => Promise<readonly (OrderState | undefined)[]>;

export async function readOrders(
  buffer: WriteBuffer,
  readPage: ReadPage,
  filter: OrderFilter,
): Promise<OrdersPage> {
  const changesOf = buffer.changesFinder();
  const { page, remaining } = buffer.orders(filter);
  if (remaining === undefined) return page;
  return joinPages(page, applyBufferedChangesToPage(await readPage(remaining), changesOf, filter));
}

export async function readOrdersByNumber(
  buffer: WriteBuffer,
  readNumbered: ReadOrdersByNumber,
  numbers: readonly OrderNumber[],
): Promise<readonly (OrderState | undefined)[]> {
  const changesOf = buffer.changesFinder();
  const recent = numbers.map((number) => buffer.order(number));
  const older = numbers.filter((_, place) => recent[place] === undefined);
  const stored = older.length === 0 ? [] : await readNumbered(older);
  let next = 0;
  return recent.map((order) => {
    const state = order === undefined ? stored[next++] : { order, cancellation: undefined };
    return state && applyBufferedChangesToOrder(state, changesOf(state.order.number));
  });
}
