/**
 * Keeps the stored revenue sums close behind the state. New orders are summed in memory while they are written, and the
 * sums are stored only now and then. Whatever a crash loses, an older program writes or a copy brings lies beyond the
 * mark, and is read from the file in steps.
 */
import Database from "better-sqlite3";
import type { OrderRow } from "../../../market/tables/rows.ts";
import { readFailure } from "../file/file-failure.ts";
import { revenueAdder, storedRevenue } from "./revenue-tables.ts";
import { addNextOrder, revenueWork, unsummedFrom, unsummedReader } from "./unsummed-revenue.ts";

/** It must be replaced after a transaction has failed. */
export interface RevenueWriter {
  /** An order that the current transaction writes. */
  add(order: OrderRow): void;
  /** Sums a bounded part of what the file's state has beyond the sums. Call it in a transaction. */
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
        // SQLite's own errors may mean that the disk is full.
        throw error instanceof Database.SqliteError ? error : readFailure(database.name, error, false);
      }
    },
    get isBehind() {
      return isBehind;
    },
  };
}
