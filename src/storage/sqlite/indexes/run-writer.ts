/**
 * Writes the search index's entries for new orders. The entries from one transaction form one sorted segment of the
 * index, called a run.
 */

import type Database from "better-sqlite3";
import type { OrderRow } from "../../../market/tables/rows.ts";
import type { RowWriter } from "../tables/bulk-insert.ts";
import { type MergeLimits, runMerger } from "./merge-runs.ts";
import { blockWriter, forEachIndexHash } from "./order-runs.ts";

/**
 * The most order numbers that a new run (a sorted segment of the order index) can span. To sort the run quickly, each
 * index entry is packed into one double: its hash, and 21 bits for its order's offset in the run.
 */
const ordersPerNewRunMax = 2 ** 21;

/**
 * Returns a writer that indexes each transaction's orders as one run (a sorted segment of the index). Order numbers
 * must ascend. The writer's `end` also merges older runs, a little in each transaction. Tests can override the merge
 * `limits`.
 */
export function runWriter(database: Database.Database, limits?: MergeLimits): RowWriter<OrderRow> {
  const insert = database.prepare("INSERT INTO order_runs (level, live, first, next) VALUES (0, 1, ?, ?)");
  const blocks = blockWriter(database);
  const merge = runMerger(database, limits);
  let entries = new Float64Array(16_384);
  let length = 0;
  let first = 0;
  let place = 0;
  const put = (hash: number): void => {
    if (length === entries.length) {
      const larger = new Float64Array(2 * length);
      larger.set(entries);
      entries = larger;
    }
    entries[length++] = hash * ordersPerNewRunMax + place;
  };
  const write = (): void => {
    if (length === 0) return;
    const run = Number(insert.run(first, first + place + 1).lastInsertRowid);
    // Positive doubles sort in the same order as their bit patterns, and V8 sorts integers much faster.
    new BigUint64Array(entries.buffer, 0, length).sort();
    let last = -1;
    for (let i = 0; i < length; i++) {
      const entry = entries[i] as number;
      if (entry === last) continue;
      last = entry;
      const hash = Math.floor(entry / ordersPerNewRunMax);
      blocks.put(run, hash, entry - hash * ordersPerNewRunMax);
    }
    blocks.end();
    length = 0;
  };
  return {
    add(order) {
      if (length > 0 && order.number - first >= ordersPerNewRunMax) write();
      if (length === 0) first = order.number;
      place = order.number - first;
      forEachIndexHash(order, put);
    },
    end() {
      const addedEntries = length;
      write();
      merge(addedEntries);
    },
  };
}
