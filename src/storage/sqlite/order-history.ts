/**
 * Counts how many orders a market had at given times, using the database of one of its replicas. Order times ascend
 * with order numbers, apart from small differences between the clocks of leaders, so each count takes one binary
 * search.
 */

import { readdirSync } from "node:fs";
import { join } from "node:path";
import { firstIndexWhere } from "../../lib/binary-search.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import { orderNumber } from "../../lib/units.ts";
import { countOrdersBelow } from "../../market/tables/skipped-orders.ts";
import { openReadOnlyView, type ReadOnlyView } from "./read-only-view.ts";
import { isSqliteError, isUnsafeIntegerError } from "./tables/sqlite-error.ts";

/** How many orders the market had at a given time. */
export interface OrderCount {
  /** The time, in Unix milliseconds. */
  readonly at: number;
  readonly orders: number;
  /** The position of the last order. Positions count all commands, not only orders. */
  readonly position: number;
}

/** Opens a replica's database for reading. Returns `undefined` if it is missing or damaged. */
function tryOpenView(directory: string): ReadOnlyView | undefined {
  try {
    return openReadOnlyView(directory);
  } catch (error) {
    if (!(error instanceof OperatingFailure)) throw error;
    return undefined;
  }
}

/** Opens the database of the most advanced replica in this data directory, for reading. */
function openMostAdvancedView(data: string): ReadOnlyView | undefined {
  const replicas = readdirSync(data).filter((name) => /^order-\d+$/.test(name));
  const views = replicas.map((name) => tryOpenView(join(data, name))).filter((view) => view !== undefined);
  const [newest, ...others] = views.sort((a, b) => b.position - a.position);
  for (const view of others) view.close();
  return newest;
}

/** Counts the orders placed before the time `at`. The caller knows that there are at least `from` of them. */
function countOrdersAt(view: ReadOnlyView, at: number, from: number): OrderCount {
  const isLater = (number: number): boolean => {
    const order = number < view.nextOrder ? view.orderFrom(orderNumber(number)) : undefined;
    return order === undefined || order.at >= at;
  };
  // Each requested time is usually close to the previous one, so search outwards from the previous count, in doubling
  // steps.
  let low = from;
  let step = 1;
  while (!isLater(low + step - 1)) {
    low += step;
    step *= 2;
  }
  low = firstIndexWhere(low, low + step - 1, isLater);
  const last = low === 0 ? undefined : view.orderFrom(orderNumber(low - 1));
  return { at, orders: countOrdersBelow(view.skippedOrders, low), position: last?.position ?? 0 };
}

/**
 * Counts the orders placed before each given time. Each list of times must ascend. Returns `undefined` if no replica
 * has a database that can be read, as when the market runs the published course protocol.
 */
export function countOrders(
  data: string,
  lists: readonly (readonly number[])[],
): readonly (readonly OrderCount[])[] | undefined {
  using view = openMostAdvancedView(data);
  try {
    return view && lists.map((times) => countOrdersAtTimes(view, times));
  } catch (error) {
    if (!isSqliteError(error) && !isUnsafeIntegerError(error)) throw error;
    return undefined;
  }
}

function countOrdersAtTimes(view: ReadOnlyView, times: readonly number[]): readonly OrderCount[] {
  const counts: OrderCount[] = [];
  for (const at of times) counts.push(countOrdersAt(view, at, counts.at(-1)?.orders ?? 0));
  return counts;
}
