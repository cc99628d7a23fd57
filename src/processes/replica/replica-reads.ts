/**
 * Answers front-ends' read requests from this replica's state. Orders, changes and reports come from the store (the
 * database), and everything else from memory. Each answer is fresh enough for its request, and never includes
 * uncommitted changes.
 *
 * The store can be ahead of the market in memory. It may hold rows that were copied from a peer but are not yet
 * verified and installed, or rows of an entry that was applied during the search. So answers leave out orders numbered
 * `market.nextOrder` or higher, and cancellations after the answer's position.
 */

import { schema } from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import { ByteWriter } from "../../lib/bytes.ts";
import { varint } from "../../lib/codec.ts";
import { unavailableFailure } from "../../lib/failure.ts";
import { orderNumber, type Position, position as toPosition } from "../../lib/units.ts";
import { changesAsOf } from "../../market/changes/order-changes.ts";
import { lookUpByCleanName } from "../../market/items/item-table.ts";
import { reportAsAsked, revenueReport } from "../../market/revenue/revenue-report.ts";
import { type Item, itemRow, type Market } from "../../market/state/market.ts";
import { hasOrder } from "../../market/state/order-numbers.ts";
import { type OrderState, orderStateRow } from "../../market/tables/rows.ts";
import { queryItems } from "../../protocol/reads/item-queries.ts";
import type { ListQueue, ListTask } from "../../protocol/reads/list-queue.ts";
import { emptyPage, encodeRow, encodeRows, type Page } from "../../protocol/reads/pages.ts";
import { isItemQuery, type Query } from "../../protocol/reads/read-request.ts";
import { requestTimeouts } from "../../protocol/request-deadlines.ts";
import type { OrdersPage, Store } from "../../storage/store/port.ts";
import type { AppliedProgress } from "./applied-progress.ts";
import type { DryOrders } from "./dry-orders.ts";
import { buildOrderFilter } from "./order-filter.ts";
import { isServable } from "./rules-upgrade.ts";

export interface ReplicaReadContext {
  readonly market: Market;
  readonly store: Store;
  readonly applied: AppliedProgress;
  /**
   * Resolves when this replica has applied every write that was acknowledged before the call, so that a read is then
   * linearizable. Rejects if it cannot confirm that.
   */
  readPoint(): Promise<void>;
  readonly lists: ListQueue;
  readonly dryOrders: DryOrders;
}

/** Returns the order as it was at `position`. The order must have existed by then. */
function orderAsOf(position: Position, state: OrderState): OrderState {
  return { order: state.order, ...changesAsOf(state, position) };
}

/** Runs a front-end's query against this replica's state. See the type `RunQuery` for the possible results. */
export function runQuery(
  { market, store, dryOrders }: ReplicaReadContext,
  query: Query,
): Page | Promise<Page> | ListTask {
  const { position } = market;
  // "Not found" could be wrong while initial items are missing, and front-ends know nothing of older rules.
  if (!isServable(market)) return Promise.reject(unavailableFailure("The market is still starting."));
  if (isItemQuery(query)) return queryItems(() => market, itemRow, query);
  switch (query.kind) {
    case "order":
      if (!hasOrder(market, query.number)) return emptyPage;
      return store
        .order(orderNumber(query.number))
        .then((state) =>
          state === undefined ? emptyPage : encodeRow(orderAsOf(position, state), orderStateRow.write),
        );
    case "orders": {
      const filter = buildOrderFilter(market, query);
      if (filter === undefined) return emptyPage;
      const deadlineMs = performance.now() + (query.withinMs ?? requestTimeouts.readDeadlineMs);
      return store.orders(filter, deadlineMs).then(encodeOrders);
    }
    case "changes": {
      const { after, before, since, until, customer, key, order, subjects, prices, limit, withinMs } = query;
      const item = query.item === undefined ? undefined : findItemByName(market, query.item);
      // If the item or order does not exist, return an empty page without a `next` cursor. The front-end reads that as
      // "not found".
      if (query.item !== undefined && item === undefined) return emptyPage;
      if (order !== undefined && !hasOrder(market, order)) return emptyPage;
      const filter = {
        after: toPosition(after),
        through: before === undefined ? position : toPosition(Math.max(0, Math.min(before - 1, position))),
        limit,
        ...(before !== undefined && { newestFirst: true as const }),
        ...(since !== undefined && { since }),
        ...(until !== undefined && { until }),
        ...(item && { item: item.id }),
        ...(customer !== undefined && { customer }),
        ...(key && { key }),
        ...(subjects && { subjects }),
        ...(prices && { prices }),
        ...(order !== undefined && { order }),
      };
      return store
        .changes(filter, performance.now() + withinMs)
        .then(({ rows, next }) => ({ rows, more: false, next }));
    }
    case "sales-report":
      return store
        .revenue(query.bounds, performance.now() + query.withinMs)
        .then((report) => encodeRow(reportAsAsked(report, query), revenueReport.write));
    case "answered-at":
      return store
        .answers([query.key])
        .then(([answer]) => (answer === undefined ? emptyPage : encodeRow(answer.position, varint().write)));
    case "dry-sale":
      return dryOrders.answer(query.command);
    default: {
      const { run, row, bytesMax } = present(
        schema.queries.find(({ name }) => name === query.kind),
        "a feature's query",
      );
      const rows = run(market, query);
      return { ...encodeRows(rows, row.write, bytesMax), ...(rows.more && { more: true }) };
    }
  }
}

function encodeOrders({ numbers, rows, next }: OrdersPage): Page {
  const page = new ByteWriter(rows.length + 8);
  page.varint(numbers.length);
  page.raw(rows);
  const more = next !== undefined;
  return { rows: page.finish(), more, ...(more && { next }) };
}

const findItemByName = (market: Market, name: string): Item | undefined =>
  lookUpByCleanName(market, { kind: "name", name });
