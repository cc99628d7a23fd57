/** Reads pages of the change feed from the SQLite database. The time spent on one page is limited. */

import type { DatabaseSync } from "node:sqlite";
import { schema } from "../../app/schema.ts";
import { present } from "../../lib/assert.ts";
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
import { changeRangeFinder } from "./search/change-index.ts";
import { customerJournalFinder } from "./search/search-finder.ts";
import { changeSourcesReader } from "./tables/change-sources.ts";
import { readJournalRow } from "./tables/journal-rows.ts";
import { prepareColumn, transactional } from "./tables/statements.ts";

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
  database: DatabaseSync,
  orderNumbered: (number: number) => OrderState | undefined,
): (filter: ChangesFilter) => ChangesPage {
  const { firstOrderAfter, positionFrom, within, stepsBackward } = changeSourcesReader(database);
  const rangesOf = changeRangeFinder(database);
  const journalPositionAfter = prepareColumn(
    database,
    "SELECT last FROM journal WHERE last > +? ORDER BY last LIMIT 1",
  );
  const { ofCustomer } = orderFinder(database);
  const openKeyFinder = keyFinder(database, "journal");
  const journalOf = customerJournalFinder(database);

  const journalAt = (position: number): JournalRow | undefined => readJournalRow(database, position);

  const withKey = (key: Hash128, after: number): readonly JournalRow[] =>
    [...openKeyFinder()(key, after)]
      .reverse()
      .map((position) => present(journalAt(position), "an indexed change"));

  const stateOf = (order: number): OrderState => present(orderNumbered(order), `order ${order}`);

  function* ordersNumbered(numbers: readonly number[]): ChangeSources["orders"] {
    for (const number of numbers) yield stateOf(number).order;
  }

  function* sourcesOf(filter: ChangesFilter): Iterable<ChangeSources> {
    const { order, key, customer, after, through, newestFirst } = filter;
    const orderOf: ChangeSources["orderOf"] = (cancellation) => stateOf(cancellation.order);
    if (order !== undefined) yield changeSourcesForOrder(stateOf(order), after, journalAt);
    else if (key !== undefined)
      yield { orders: [], cancellations: [], journal: withKey(key, after), orderOf };
    else if (customer !== undefined) {
      const bounds = { nextOrder: firstOrderAfter(through), position: through };
      const numbers = ofCustomer(customer, firstOrderAfter(after) - 1, bounds.nextOrder);
      const orders = ordersNumbered([...numbers].reverse());
      yield { orders, cancellations: [], journal: journalOf(customer, after, bounds), orderOf };
    } else
      for (const range of rangesOf(filter))
        for (const step of newestFirst ? stepsBackward(range) : [range]) yield { ...within(step), orderOf };
  }

  /**
   * Returns the log position at which this page stops searching for a customer's changes. The distance is measured from
   * the first stored row after `after`, because a restore may leave a gap of trillions of positions before that row.
   */
  function searchEnd({ after, through }: ChangesFilter): Position {
    const starts = [
      positionFrom(firstOrderAfter(after)),
      journalPositionAfter.get(after) as number | undefined,
    ];
    return Math.min(
      through,
      ...starts.map((start = through) => start + positionsPerCustomerPage),
    ) as Position;
  }

  return transactional(database, (requested: ChangesFilter) => {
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
