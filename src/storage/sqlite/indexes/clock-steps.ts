/**
 * Finds the orders of a period of time. Order times ascend with order numbers, so a binary search finds them, except
 * where a leader's clock was set back. The table `clock_steps` lists the first order after each such backward step, and
 * each run of orders between two steps is searched separately. An unnecessary row in that table is harmless: it only
 * splits a run in two.
 */

import type { DatabaseSync } from "node:sqlite";
import { firstIndexWhere } from "../../../lib/binary-search.ts";
import type { OrderRow } from "../../../market/tables/rows.ts";
import type { OrderFilter } from "../../store/port.ts";
import type { RowWriter } from "../tables/bulk-insert.ts";
import { prepareColumn } from "../tables/statements.ts";

/** A backward step of the clock is recorded only if it is at least this large. */
export const backwardStepMsMin = 10_000;
/** A search looks this far beyond the ends of a period, to allow for several unrecorded small steps of the clock. */
const searchMarginMs = 120_000;

/** Records backward steps of the clock as orders are written. Call `end` at the end of each transaction. */
export function clockStepWriter(database: DatabaseSync): RowWriter<OrderRow> {
  const timeBefore = prepareColumn(
    database,
    "SELECT at FROM orders WHERE number < +? ORDER BY number DESC LIMIT 1",
  );
  const insert = database.prepare("INSERT OR IGNORE INTO clock_steps VALUES (?)");
  let before: number | undefined;
  return {
    add({ number, at }) {
      before ??= (timeBefore.get(number) as number | undefined) ?? 0;
      if (before - at >= backwardStepMsMin) insert.run(number);
      before = at;
    },
    end() {
      before = undefined;
    },
  };
}

/** A range of order numbers. Both bounds are exclusive. */
interface NumberRange {
  readonly after: number;
  readonly before: number;
}

/**
 * Returns a function that converts a filter's time period to ranges of order numbers, newest first. Together the ranges
 * contain all orders of that period. There is one range for each run of orders between two backward steps of the clock.
 */
export function periodRangeFinder(database: DatabaseSync): (filter: OrderFilter) => Iterable<NumberRange> {
  // Looks up an order's time. For a number that a restore skipped, it uses the preceding order. It must not use the
  // following one, because the clock may have been set back in between.
  const timeOf = prepareColumn(
    database,
    "SELECT at FROM orders WHERE number <= +? ORDER BY number DESC LIMIT 1",
  );
  const count = prepareColumn(database, "SELECT max(number) + 1 FROM orders");
  const stepBelow = prepareColumn(database, "SELECT max(number) FROM clock_steps WHERE number < +?");
  const firstAt = (time: number, from: number, to: number): number =>
    firstIndexWhere(
      from,
      to,
      (number) => ((timeOf.get(number) as number | undefined) ?? Number.NEGATIVE_INFINITY) >= time,
    );
  return function* ({ since, until, after = -1, before = Number.MAX_SAFE_INTEGER }) {
    if (since === undefined && until === undefined) return yield { after, before };
    for (let to = Math.min(before, (count.get() as number | null) ?? 0); to > after + 1;) {
      const from = Math.max(after + 1, (stepBelow.get(to) as number | null) ?? 0);
      const first = since === undefined ? from : firstAt(since - searchMarginMs, from, to);
      yield {
        after: first - 1,
        before: until === undefined ? to : firstAt(until + searchMarginMs, first, to),
      };
      to = from;
    }
  };
}
