/**
 * Finds orders by number or by filter. The time spent on one page of results is limited, however many orders there are.
 * So a page may be empty although more orders match; it says where to continue the search.
 */

import type { DatabaseSync } from "node:sqlite";
import { assert, present } from "../../lib/assert.ts";
import type { OrderNumber } from "../../lib/units.ts";
import { referenceDigest } from "../../market/money/order-payment.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { matchesFilter } from "../store/order-matches.ts";
import { OrdersPageBuilder } from "../store/orders-page.ts";
import type { OrderFilter, OrdersPage } from "../store/port.ts";
import { periodRangeFinder } from "./indexes/clock-steps.ts";
import { fulfillmentFinder } from "./indexes/fulfillment-index.ts";
import { type DescendingList, intersectDescending } from "./indexes/intersect-descending.ts";
import { orderFinder } from "./indexes/order-finder.ts";
import { paymentFinder, uniteDescending } from "./indexes/payment-index.ts";
import { negativeRefundFinder } from "./indexes/refund-finder.ts";
import { openPurchaseFinder } from "./open-purchases.ts";
import { usedItemFinder } from "./search/change-index.ts";
import { searchFinder } from "./search/search-finder.ts";
import { type OrderStateColumns, orderStateFromColumns } from "./tables/columns.ts";
import { decodeOrder, type UndecodedOrder } from "./tables/journal-rows.ts";
import { orderChangesSelector } from "./tables/order-changes.ts";
import { prepare, transactional } from "./tables/statements.ts";

/**
 * Selects orders together with the market's next unused item id, which is used to check that the orders' items exist.
 * One statement reads both, so that they come from the same state. `next_item` is NULL while another replica's state is
 * being copied, because the orders may then be newer than the items.
 */
const orderStatesSql =
  "SELECT *, (SELECT next_item FROM state WHERE NOT EXISTS (SELECT 1 FROM copying)) AS next_item FROM order_states";

interface OrderColumnsWithNextItem extends OrderStateColumns {
  readonly next_item: number | null;
}

/**
 * Decodes an order row. Throws if the order refers to an item that does not exist, which means that the database is
 * damaged. Commands such as a cancellation assume that the order's items exist.
 */
function decodeCheckedOrder(row: OrderColumnsWithNextItem): OrderState {
  const state = orderStateFromColumns(row);
  const next = row.next_item ?? Number.POSITIVE_INFINITY;
  for (const { id } of state.order.lines) {
    assert(
      Number.isSafeInteger(id) && id > 0 && id < next,
      () => `order ${row.number} refers to item ${id}, which does not exist`,
    );
  }
  return state;
}

export interface OrderQueries {
  byNumber(number: number): OrderState | undefined;
  undecodedByNumber(number: number): UndecodedOrder | undefined;
  byFilter(filter: OrderFilter): OrdersPage;
}

/** The time limit for reading one page of orders. After it, the page is returned with the orders found so far. */
const pageTimeLimitMs = 50;
/**
 * How many order numbers are examined between two checks of the page's time limit. Every page examines at least this
 * many, so a search makes progress even on a busy processor.
 */
const stepsPerTimeCheck = 64;

export function prepareOrderQueries(
  database: DatabaseSync,
  now: () => number = () => performance.now(),
): OrderQueries {
  const one = prepare(database, `${orderStatesSql} WHERE number = +?`);
  const newest = prepare(
    database,
    `${orderStatesSql} WHERE number > +? AND number < +? ORDER BY number DESC`,
  );
  // Detects an order that is missing although its number has been assigned. One statement checks both the counter and
  // the orders, because the order may have been written since the caller's first look-up.
  const missingOrder = database.prepare(
    "SELECT 1 FROM state WHERE next_order > +$number AND NOT EXISTS (SELECT 1 FROM orders WHERE number = +$number) " +
      "AND NOT EXISTS (SELECT 1 FROM skipped_orders WHERE first <= +$number AND next > +$number)",
  );
  const withReversal = negativeRefundFinder(database);
  const payments = paymentFinder(database);
  const { cancelled, ofLaterDigest, withMoneyChange } = payments;
  const finder = orderFinder(database);
  const { ofSearch, ofUsedItem } = searchFinder(database);
  const ofUse = usedItemFinder(database, ofUsedItem);
  const ofFulfillment = fulfillmentFinder(database);
  const rangesOf = periodRangeFinder(database);
  const selectChanges = orderChangesSelector(database);

  /**
   * Reads one order. Throws if the order's number was assigned but its row is missing: that is database damage, and
   * must not be reported as "no such order". Order numbers that a restore skipped do not count as assigned.
   */
  const undecodedByNumber = (number: number): UndecodedOrder | undefined => {
    const row = one.get(number) as OrderColumnsWithNextItem | undefined;
    if (row !== undefined) return selectChanges(decodeCheckedOrder(row));
    assert(missingOrder.get({ number }) === undefined, () => `order ${number} is missing`);
    return undefined;
  };
  const byNumber = (number: number): OrderState | undefined => {
    const order = undecodedByNumber(number);
    return order && decodeOrder(order);
  };

  const ofReference = (reference: string, after: number, before: number): Iterable<number> =>
    uniteDescending(
      finder.ofReference(reference, after, before),
      ofLaterDigest(referenceDigest(reference), after, before),
    );
  const open = openPurchaseFinder(database, byNumber, { ...payments, ofReference });

  /** For each indexed condition of the filter, a descending list of the order numbers that may match it. */
  const conditionLists = ({
    item,
    uses,
    shippingMissed,
    search,
    customer,
    reference,
    digest,
    fulfillment,
    status,
    alsoCancelled = new Set(),
    owed,
    unsettled,
    mayNeedStaff,
    asOf,
    after = -1 as OrderNumber,
  }: OrderFilter): DescendingList[] => {
    const found: DescendingList[] = [];
    if (reference !== undefined) found.push((before) => ofReference(reference, after, before));
    if (digest !== undefined) found.push((before) => open.ofDigest(digest, after, before));
    if (customer !== undefined) found.push((before) => finder.ofCustomer(customer, after, before));
    // Use the search index only if the filter has no customer or reference. Those match so few orders that checking
    // each one is cheaper than scanning the index.
    if (found.length === 0) {
      if (search !== undefined) found.push((before) => ofSearch(search, after, before));
      if (uses !== undefined) found.push((before) => ofUse(uses, shippingMissed === true, after, before));
      if (owed) found.push((before) => withReversal(after, before));
      if (status === "cancelled") {
        const buffered = [...alsoCancelled].filter((number) => number > after).sort((a, b) => b - a);
        found.push((before) =>
          uniteDescending(
            cancelled(after, before),
            buffered.filter((number) => number < before),
          ),
        );
      }
      if (unsettled) found.push((before) => (mayNeedStaff ? open.between : withMoneyChange)(after, before));
    }
    if (item !== undefined) found.push((before) => finder.ofItem(item, after, before));
    if (fulfillment !== undefined) found.push(ofFulfillment(fulfillment, after, asOf));
    return found;
  };

  /**
   * Yields each order number that the search examines, newest first. `state` is the order if it may match the filter,
   * and otherwise undefined.
   */
  function* candidates(filter: OrderFilter): Iterable<{ number: number; state: OrderState | undefined }> {
    for (const { after, before } of rangesOf(filter)) {
      // Yield a placeholder even if this range of order numbers is empty, so that the caller can check its time limit
      // while passing many empty ranges.
      if (before < Number.MAX_SAFE_INTEGER && before > 0) yield { number: before - 1, state: undefined };
      yield* candidatesBetween(filter, after, before);
    }
  }

  function* candidatesBetween(
    filter: OrderFilter,
    after: number,
    before: number,
  ): ReturnType<typeof candidates> {
    const conditions = conditionLists({ ...filter, after: after as OrderNumber });
    if (conditions.length === 0) {
      for (const row of newest.iterate(after, before)) {
        const found = decodeCheckedOrder(row as OrderColumnsWithNextItem);
        const state = matchesFilter(found.order, filter) ? decodeOrder(selectChanges(found)) : found;
        yield { number: state.order.number, state };
      }
      return;
    }
    for (const { number, common } of intersectDescending(conditions, before)) {
      const state = common ? present(byNumber(number), `order ${number}, which is in the index`) : undefined;
      yield { number, state };
    }
  }

  return {
    byNumber,
    undecodedByNumber,
    // Read each page in one transaction, because the writer may meanwhile merge the sorted runs of the order index.
    byFilter: transactional(database, (filter) => {
      const page = new OrdersPageBuilder(filter);
      const untilMs = now() + pageTimeLimitMs;
      while ((filter.mayNeedStaff || filter.digest !== undefined) && !open.scanStep())
        if (now() >= untilMs) return page.partial(filter.before ?? Number.MAX_SAFE_INTEGER);
      let steps = 0;
      for (const { number, state } of candidates(filter)) {
        const isLate = ++steps % stepsPerTimeCheck === 0 && now() >= untilMs;
        if (page.isFull || isLate) return page.partial(number + 1);
        if (state === undefined || !matchesFilter(state.order, filter)) continue;
        if (!filter.mayNeedStaff || open.review(state)) page.add(state.order, state);
      }
      return page.complete();
    }),
  };
}
