/** Reads pages of the change feed from the SQLite database. The time spent on one page is limited. */

import type Database from "better-sqlite3";
import { schema } from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
import { firstIndexWhere } from "../../lib/binary-search.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import type { Position } from "../../lib/units.ts";
import type { JournalRow } from "../../market/changes/change.ts";
import {
  buildChangesPage,
  type ChangeSources,
  type ChangesFilter,
  type ChangesPage,
  changeSourcesForOrder,
} from "../../market/state/changes-page.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { keyFinder } from "./indexes/key-finder.ts";
import { orderFinder } from "./indexes/order-finder.ts";
import { customerJournalFinder } from "./search/search-finder.ts";
import { type JournalColumns, journalFromColumns } from "./tables/columns.ts";
import { readRowsFrom, type StateBounds } from "./tables/tables.ts";

/**
 * The time limit for reading one page of the change feed. After it, the page is returned with the changes found so far.
 */
const pageTimeLimitMs = 50;
/** How many rows are read between two checks of the page's time limit. */
const rowsPerTimeCheck = 64;
/**
 * How many positions one page may cover when searching for a customer's changes. The time limit alone is not enough,
 * because it is not checked while the indexes skip other customers' rows.
 */
const positionsPerCustomerPage = 200_000;

export function prepareChangeQuery(
  database: Database.Database,
  orderNumbered: (number: number) => OrderState | undefined,
): (filter: ChangesFilter) => ChangesPage {
  const positionOf = database
    .prepare("SELECT position FROM orders WHERE number >= +? ORDER BY number LIMIT 1")
    .pluck();
  const orderCount = database.prepare("SELECT next_order FROM state").pluck();
  const journalRow = database.prepare("SELECT * FROM journal WHERE position = +?");
  const journalPositionAfter = database
    .prepare("SELECT position FROM journal WHERE position > +? ORDER BY position LIMIT 1")
    .pluck();
  const { ofCustomer } = orderFinder(database);
  const openKeyFinder = keyFinder(database, "journal");
  const journalOf = customerJournalFinder(database);
  const nextOrderNumber = (): number => (orderCount.get() as number | undefined) ?? 0;

  /**
   * The number of the first order after the given position. Order numbers ascend with positions, so a binary search
   * needs no index on positions.
   */
  const firstAfter = (position: number, nextOrder: number): number =>
    firstIndexWhere(
      0,
      nextOrder,
      (number) => present(positionOf.get(number) as number | undefined, `order ${number}`) > position,
    );

  const journalAt = (position: number): JournalRow | undefined => {
    const row = journalRow.get(position) as JournalColumns | undefined;
    return row && journalFromColumns(row);
  };

  const withKey = (key: Hash128, after: number): readonly JournalRow[] =>
    [...openKeyFinder()(key, after)].reverse().flatMap((position) => journalAt(position) ?? []);

  const stateOf = (order: number): OrderState => present(orderNumbered(order), `order ${order}`);

  function* ordersNumbered(numbers: readonly number[]): ChangeSources["orders"] {
    for (const number of numbers) yield stateOf(number).order;
  }

  function sourcesOf({ order, key, customer, after, through }: ChangesFilter): ChangeSources {
    if (order !== undefined) return changeSourcesForOrder(stateOf(order), after, journalAt);
    const orderOf: ChangeSources["orderOf"] = (cancellation) => stateOf(cancellation.order);
    if (key !== undefined) return { orders: [], cancellations: [], journal: withKey(key, after), orderOf };
    const nextOrder = nextOrderNumber();
    const bounds: StateBounds = { nextOrder, position: through };
    if (customer !== undefined) {
      const numbers = ofCustomer(customer, firstAfter(after, nextOrder) - 1, firstAfter(through, nextOrder));
      const orders = ordersNumbered([...numbers].reverse());
      return { orders, cancellations: [], journal: journalOf(customer, after, bounds), orderOf };
    }
    return {
      orders: readRowsFrom(database, "orders", firstAfter(after, nextOrder), bounds),
      cancellations: readRowsFrom(database, "cancellations", after, bounds),
      journal: readRowsFrom(database, "journal", after, bounds),
      orderOf,
    };
  }

  /**
   * Returns the log position at which this page stops searching for a customer's changes. The distance is measured from
   * the first stored row after `after`, because a restore may leave a gap of trillions of positions before that row.
   */
  function searchEnd({ after, through }: ChangesFilter): Position {
    const firstOrder = firstAfter(after, nextOrderNumber());
    const starts = [positionOf.get(firstOrder), journalPositionAfter.get(after)] as (number | undefined)[];
    return Math.min(
      through,
      ...starts.map((start = through) => start + positionsPerCustomerPage),
    ) as Position;
  }

  return database.transaction((requested: ChangesFilter) => {
    const filter =
      requested.customer === undefined ? requested : { ...requested, through: searchEnd(requested) };
    const untilMs = performance.now() + pageTimeLimitMs;
    let rows = 0;
    return buildChangesPage(
      schema,
      filter,
      sourcesOf(filter),
      () => ++rows % rowsPerTimeCheck === 0 && performance.now() >= untilMs,
    );
  });
}
