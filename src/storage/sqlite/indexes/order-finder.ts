/**
 * Finds the order numbers of an item, a customer or a reference, newest first. The result may contain other orders too
 * (hash collisions), so the caller must check each order.
 *
 * No statement or transaction stays open while the caller handles a number. So the caller may stop anywhere, and later
 * resume below the last number. Resuming costs one look-up in each sorted run of the index (sorted-runs.ts).
 */

import type { DatabaseSync } from "node:sqlite";
import type { OrderNumber } from "../../../lib/units.ts";
import { customerKey } from "../../../market/values/customer-key.ts";
import { prepareColumn, transactional } from "../tables/statements.ts";
import { hashOfItem, hashOfText } from "./order-hashes.ts";
import { uniteDescending } from "./payment-index.ts";
import { liveRunsReader, runSearcher } from "./sorted-runs.ts";

/** Finds the orders that match `value` and have numbers between `after` and `before` (both exclusive), newest first. */
export type FindOrders<Value> = (value: Value, after: number, before: number) => Iterable<OrderNumber>;

export interface OrderFinder {
  readonly ofItem: FindOrders<number>;
  readonly ofCustomer: FindOrders<string>;
  readonly ofReference: FindOrders<string>;
}

/** How many order numbers are read from an index at a time: about one page of API results. */
export const numbersPerChunk = 100;

type ReadChunk<Value> = (value: Value, after: number, before: number) => OrderNumber[];

export function orderFinder(database: DatabaseSync): OrderFinder {
  const ofHash = iterateInChunks(indexRunsReader(database));
  const spelledOtherwise = unnormalisedCustomerFinder(database);
  return {
    ofItem: (item, ...range) => ofHash(hashOfItem(item), ...range),
    ofCustomer: (customer, ...range) => {
      const key = customerKey(customer);
      return uniteDescending(ofHash(hashOfText("customer", key), ...range), spelledOtherwise(key, ...range));
    },
    ofReference: (reference, ...range) => ofHash(hashOfText("reference", reference), ...range),
  };
}

export function iterateInChunks<Value>(read: ReadChunk<Value>): FindOrders<Value> {
  return function* (value, after, before) {
    for (let next = before; ;) {
      const numbers = read(value, after, next);
      yield* numbers;
      const last = numbers.at(-1);
      if (last === undefined || numbers.length < numbersPerChunk) return;
      next = last;
    }
  };
}

/**
 * Finds a customer's orders that use a non-normalised spelling of the name (customer-spellings.ts). The join with
 * `orders` skips index rows whose orders no longer exist. An abandoned copy of another replica's state can leave such
 * rows behind.
 */
function unnormalisedCustomerFinder(database: DatabaseSync): FindOrders<string> {
  const select = prepareColumn(
    database,
    "SELECT number FROM customer_spellings CROSS JOIN orders USING (number) " +
      `WHERE hash = +? AND number > +? AND number < +? ORDER BY number DESC LIMIT ${numbersPerChunk}`,
  );
  return iterateInChunks(
    (key, after, before) => select.all(hashOfText("customer", key), after, before) as OrderNumber[],
  );
}

/**
 * Returns a function that reads one chunk of the order numbers that are indexed under a hash. The index consists of
 * sorted runs, as in an LSM tree (sorted-runs.ts). Each chunk is read in its own transaction, because runs may be merged
 * between chunks.
 */
function indexRunsReader(database: DatabaseSync): ReadChunk<number> {
  const live = liveRunsReader(database, "order");
  const search = runSearcher(database, "order");
  return transactional(database, (hash: number, after: number, before: number) => {
    const found: OrderNumber[] = [];
    for (const number of search(live(), hash, after, before))
      if (found.push(number as OrderNumber) === numbersPerChunk) break;
    return found;
  });
}
