/** Reads the three tables of the change feed by ranges of positions. */
import type { DatabaseSync } from "node:sqlite";
import { present } from "../../../lib/assert.ts";
import { firstIndexWhere } from "../../../lib/binary-search.ts";
import type { ChangeSources } from "../../../market/state/changes-page.ts";
import { type OrderStateColumns, orderStateFromColumns } from "./columns.ts";
import { orderChangesLoader } from "./order-changes.ts";
import { prepare, prepareColumn } from "./statements.ts";
import { readRowsFrom } from "./tables.ts";

/** The positions above `after`, up to and including `through`. */
export type PositionRange = readonly [after: number, through: number];

/** A backward read holds this many rows or blocks of each table in memory. One row of the journal may change every item. */
const rowsPerBackwardStep = 8;

export function changeSourcesReader(database: DatabaseSync) {
  const pluck = (sql: string) => prepareColumn<number[], number>(database, sql);
  const orderCount = pluck("SELECT next_order FROM state");
  const positionFrom = pluck("SELECT position FROM orders WHERE number >= +? ORDER BY number LIMIT 1");
  const stepBelow = (table: string, key: string, position = "position") =>
    pluck(
      `SELECT ${position} FROM ${table} WHERE ${key} < +? ORDER BY ${key} DESC LIMIT 1 OFFSET ${rowsPerBackwardStep}`,
    );
  const orderStep = stepBelow("orders", "number");
  const otherSteps = [stepBelow("cancellations", "position"), stepBelow("journal", "last", "last")];
  const selectOrder = prepare<[number], OrderStateColumns>(
    database,
    "SELECT * FROM order_states WHERE number = +?",
  );
  const withChanges = orderChangesLoader(database);
  let lastFound = 0;

  /**
   * The number of the first order after a position. Order numbers ascend with positions, so a binary search needs no
   * index. It begins around the previous result, which is usually near.
   */
  function firstOrderAfter(position: number): number {
    const count = orderCount.get() ?? 0;
    const isAfter = (number: number): boolean =>
      number >= count || (number >= 0 && present(positionFrom.get(number), `order ${number}`) > position);
    let width = 1;
    while (isAfter(lastFound - width) || !isAfter(lastFound + width)) width *= 16;
    lastFound = firstIndexWhere(lastFound - width + 1, lastFound + width, isAfter);
    return lastFound;
  }

  function within([after, through]: PositionRange): ChangeSources {
    const [first, nextOrder] = [firstOrderAfter(after), firstOrderAfter(through)];
    const bounds = { nextOrder, position: through };
    return {
      orders: readRowsFrom(database, "orders", first, bounds),
      cancellations: readRowsFrom(database, "cancellations", after, bounds),
      journal: readRowsFrom(database, "journal", after, bounds),
      orderOf: ({ order }) =>
        withChanges(orderStateFromColumns(present(selectOrder.get(order), `order ${order}`))),
    };
  }

  /** Divides a range into ranges of a few rows, newest first. */
  function* stepsBackward([after, through]: PositionRange): Iterable<PositionRange> {
    for (let high = through; high > after;) {
      const lows = [orderStep.get(firstOrderAfter(high)), ...otherSteps.map((step) => step.get(high + 1))];
      // Damaged positions must not keep the range from shrinking.
      const low = Math.min(high - 1, Math.max(after, ...lows.map((each) => each ?? after)));
      yield [low, high];
      high = low;
    }
  }

  return {
    firstOrderAfter,
    positionFrom: (number: number) => positionFrom.get(number),
    within,
    stepsBackward,
  };
}
