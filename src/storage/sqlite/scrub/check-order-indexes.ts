/**
 * Verifies that every index of orders finds each order. Surplus entries are legal: erasures and abandoned copies leave
 * them behind, and queries examine each candidate.
 */
import type { DatabaseSync } from "node:sqlite";
import type { Position } from "../../../lib/units.ts";
import { changesAsOf } from "../../../market/changes/order-changes.ts";
import { fulfillmentStateOf } from "../../../market/changes/order-units.ts";
import type { OrderRow } from "../../../market/tables/rows.ts";
import { customerKey } from "../../../market/values/customer-key.ts";
import { backwardStepMsMin } from "../indexes/clock-steps.ts";
import { orderFinder } from "../indexes/order-finder.ts";
import { forEachIndexHash } from "../indexes/order-hashes.ts";
import { type IndexRun, liveRunsReader, runSearcher } from "../indexes/sorted-runs.ts";
import { type OrderStateColumns, orderStateFromColumns } from "../tables/columns.ts";
import { orderChangesLoader } from "../tables/order-changes.ts";
import { prepare } from "../tables/statements.ts";
import { type Check, checkInRanges } from "./check.ts";

export const checkOrderIndexes: Check = (database, bounds, pace) => {
  const liveRuns = liveRunsReader(database, "order");
  const isFound = lookupVerifier(database);
  const hasRightFulfillment = fulfillmentVerifier(database);
  const clockStep = database.prepare("SELECT 1 FROM clock_steps WHERE number = +?");
  let previousAt = 0;
  return checkInRanges([database, bounds, pace], "orders", (orders) => {
    const runs = liveRuns();
    for (const order of orders) {
      const { number, at, details } = order;
      if (!isFound(order, runs)) return `the index of items, customers and references lacks order ${number}`;
      if (previousAt - at >= backwardStepMsMin && clockStep.get(number) === undefined)
        return `clock_steps lacks order ${number}`;
      previousAt = at;
      if (details?.shipping !== undefined && !hasRightFulfillment(number))
        return `order_fulfillment is wrong about order ${number}`;
    }
    return undefined;
  });
};

/** Returns a function that tells whether an order is found by each of its items, its customer and its references. */
function lookupVerifier(database: DatabaseSync): (order: OrderRow, runs: readonly IndexRun[]) => boolean {
  const { ofCustomer } = orderFinder(database);
  const search = runSearcher(database, "order");
  return (order, runs) => {
    const { number, customer } = order;
    const isFirstOf = ([first]: Iterable<number>): boolean => first === number;
    const run = runs.find(({ first, next }) => first <= number && number < next);
    if (run === undefined) return false;
    let isFound =
      customer === undefined ||
      customer === customerKey(customer) ||
      isFirstOf(ofCustomer(customer, number - 1, number + 1));
    forEachIndexHash(order, (hash) => {
      isFound &&= isFirstOf(search([run], hash, number - 1, number + 1));
    });
    return isFound;
  };
}

interface FulfillmentColumns extends OrderStateColumns {
  readonly state: string | null;
  readonly changed: Position | null;
}

/** Returns a function that tells whether an order's indexed state has held at every position since `changed`. */
function fulfillmentVerifier(database: DatabaseSync): (number: number) => boolean {
  const select = prepare<[number], FulfillmentColumns>(
    database,
    "SELECT * FROM order_fulfillment CROSS JOIN order_states USING (number) WHERE number = +?",
  );
  const withChanges = orderChangesLoader(database);
  return (number) => {
    const row = select.get(number);
    if (row === undefined) return false;
    const history = withChanges(orderStateFromColumns(row));
    const { order, returns = [], events = [] } = history;
    const since = row.changed ?? order.position;
    const later = [...returns, ...events]
      .map(({ position }) => position)
      .filter((position) => position > since);
    return [since, ...later].every((position) => {
      const state = fulfillmentStateOf({ order, ...changesAsOf(history, position) });
      return state === undefined || state === row.state;
    });
  };
}
