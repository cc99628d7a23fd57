/** Finds the orders that may have a refund without goods. Results list order numbers between `after` and `before`, newest first. */
import type { DatabaseSync } from "node:sqlite";
import { prepareColumn } from "../tables/statements.ts";

/** How many events of orders are examined for one candidate, at most. */
const eventsPerStep = 256;

type FindOrders = (after: number, before: number) => Iterable<number>;

/** Negative refunds lead to all debts: only a reversal opens one, which is stored as a negative refund. */
export function negativeRefundFinder(database: DatabaseSync): FindOrders {
  const select = prepareColumn<number[], number>(
    database,
    `SELECT DISTINCT number FROM refunds CROSS JOIN order_events USING (position)
      WHERE refund_minor < 0 AND +number > +? AND +number < +? ORDER BY +number DESC`,
  );
  return (after, before) => select.all(after, before);
}

export function refundFinder(database: DatabaseSync): FindOrders {
  const range = "number > +? AND number < +? ORDER BY number DESC";
  const endOfStep = prepareColumn(
    database,
    `SELECT number FROM order_events WHERE ${range} LIMIT 1 OFFSET ${eventsPerStep}`,
  );
  const withRefund = prepareColumn(
    database,
    `SELECT DISTINCT number FROM order_events
      CROSS JOIN refunds USING (position) WHERE ${range}`,
  );
  return function* (after, before) {
    for (let start = before; ;) {
      const end = endOfStep.get(after, start) as number | undefined;
      yield* withRefund.all(end ?? after, start) as number[];
      if (end === undefined) return;
      // The last order is always a candidate, so that the caller can check its time limit.
      yield end;
      start = end;
    }
  };
}
