/**
 * Keeps the stored revenue sums close behind the state. New orders are summed in memory while they are written, and the
 * sums are stored only now and then. Rows that the stored sums miss, after a crash, a run of an older version or a
 * state copy, are read from the file in steps.
 */
import Database from "better-sqlite3";
import type { OrderRow } from "../../../market/tables/rows.ts";
import { readFailure } from "../file/file-failure.ts";
import { revenueAdder, storedRevenue } from "./revenue-tables.ts";
import { addNextOrder, revenueWork, unsummedFrom, unsummedReader } from "./unsummed-revenue.ts";

/** Maintains the revenue sums. Create a new writer after a transaction has failed. */
export interface RevenueWriter {
  /** Adds an order that the current transaction writes. */
  add(order: OrderRow): void;
  /** Sums a bounded number of the rows that are not summed yet. Call it in a transaction. */
  step(): void;
  /** Whether the last step has left rows for further steps. */
  readonly isBehind: boolean;
}

export function revenueWriter(
  database: Database.Database,
  work: Readonly<Record<"stored" | "step", number>> = revenueWork,
): RevenueWriter {
  const read = unsummedReader(database);
  const store = revenueAdder(database);
  let unsummed = unsummedFrom(storedRevenue(database).mark());
  let isBehind = false;
  return {
    add(order) {
      if (order.number === unsummed.mark.nextOrder) addNextOrder(unsummed, order.number, order);
    },
    step() {
      try {
        isBehind = !read(unsummed, work.step);
        if (unsummed.work < work.stored) return;
        store(unsummed.sums, unsummed.mark);
        unsummed = unsummedFrom(unsummed.mark);
      } catch (error) {
        // Pass SQLite's own errors on unchanged, because they may mean that the disk is full.
        throw error instanceof Database.SqliteError ? error : readFailure(database.name, error, false);
      }
    },
    get isBehind() {
      return isBehind;
    },
  };
}
