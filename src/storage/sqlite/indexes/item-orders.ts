/**
 * The table `item_orders`, which older file formats use to find an item's orders. Each row has up to 400 ascending
 * order numbers of one item. Rows are only added, never changed. The rows of one item do not overlap, so its orders can
 * be read newest first without sorting.
 */

import type { DatabaseSync } from "node:sqlite";
import type { ItemId, OrderNumber } from "../../../lib/units.ts";
import type { OrderRow } from "../../../market/tables/rows.ts";
import type { RowWriter } from "../tables/bulk-insert.ts";
import { prepareColumn } from "../tables/statements.ts";

/**
 * The most order numbers in one row of `item_orders`. A full row then takes about one SQLite page. An API request for a
 * list of orders reads one to three such rows.
 */
const ordersPerRowMax = 400;

/** Writes rows of `item_orders`. Orders must be added by ascending order number. */
export function itemOrdersWriter(database: DatabaseSync): RowWriter<OrderRow> {
  const insert = database.prepare("INSERT INTO item_orders VALUES (?, ?, ?)");
  const runs = new Map<ItemId, OrderNumber[]>();
  const write = (item: ItemId, run: readonly OrderNumber[]): void => {
    insert.run(item, run[0] as OrderNumber, `[${run.join(",")}]`);
  };
  return {
    add({ number, lines }) {
      for (const { id } of lines) {
        const run = runs.get(id) ?? [];
        if (run.at(-1) === number) continue;
        if (run.length === ordersPerRowMax) write(id, run.splice(0));
        run.push(number);
        runs.set(id, run);
      }
    },
    end() {
      for (const [item, run] of runs) write(item, run);
      runs.clear();
    },
  };
}

/**
 * Returns a function that yields an item's order numbers between `after` and `before` (both exclusive), newest first.
 */
export function itemOrdersReader(
  database: DatabaseSync,
): (item: number, after: number, before: number) => Iterable<OrderNumber> {
  const runsBelow = prepareColumn(
    database,
    "SELECT numbers FROM item_orders WHERE item = +? AND first < +? ORDER BY first DESC LIMIT 1",
  );
  return function* walk(item, after, before) {
    let below = before;
    for (;;) {
      const text = runsBelow.get(item, below) as string | undefined;
      if (text === undefined) return;
      const run = JSON.parse(text) as OrderNumber[];
      for (let i = run.length - 1; i >= 0; i--) {
        const number = run[i] as OrderNumber;
        if (number <= after) return;
        if (number < below) yield number;
      }
      below = run[0] as number;
    }
  };
}

/**
 * Returns a function that removes all orders numbered `from` or higher from `item_orders`. It scans the whole table,
 * which is acceptable because it is rarely needed.
 */
export function itemOrdersTrimmer(database: DatabaseSync): (from: number) => void {
  const remove = database.prepare("DELETE FROM item_orders WHERE first >= +?");
  // With `max()`, SQLite takes the other columns from the row that has the maximum.
  const newest = database.prepare("SELECT item, max(first) AS first, numbers FROM item_orders GROUP BY item");
  const shorten = database.prepare("UPDATE item_orders SET numbers = ? WHERE item = +? AND first = +?");
  return (from) => {
    remove.run(from);
    for (const row of newest.all() as { item: number; first: number; numbers: string }[]) {
      const run = JSON.parse(row.numbers) as number[];
      const kept = run.filter((number) => number < from);
      if (kept.length < run.length) shorten.run(`[${kept.join(",")}]`, row.item, row.first);
    }
  };
}
