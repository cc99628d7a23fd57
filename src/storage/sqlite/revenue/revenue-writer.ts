/**
 * Keeps the stored revenue sums nearly up to date. New orders are summed in memory as they are written, and those sums
 * are stored only now and then.
 *
 * The stored sums can miss rows after a crash, or after the database was copied from another replica. The missing rows
 * are then read from the database in small batches.
 */
import type { DatabaseSync } from "node:sqlite";
import type { OrderRow } from "../../../market/tables/rows.ts";
import { toReadFailure } from "../file/file-failure.ts";
import { isSqliteError } from "../tables/sqlite-error.ts";
import { fileOf } from "../tables/statements.ts";
import { revenueAdder, storedRevenueReader } from "./revenue-tables.ts";
import { addNextOrder, createRevenueSummer, emptySumsFrom, revenueWorkLimits } from "./unsummed-revenue.ts";

/** Maintains the stored revenue sums. After a failed transaction, discard this writer and create a new one. */
export interface RevenueWriter {
  /** Adds an order to the revenue sums. Call it in the transaction that stores the order. */
  add(order: OrderRow): void;
  /** Adds a limited batch of missing rows to the stored revenue sums. Call it in a transaction. */
  step(): void;
  /** Whether the last call of `step` left rows that the revenue sums do not include yet. */
  readonly isBehind: boolean;
}

export function revenueWriter(
  database: DatabaseSync,
  work: Readonly<Record<"stored" | "step", number>> = revenueWorkLimits,
): RevenueWriter {
  const read = createRevenueSummer(database);
  const store = revenueAdder(database);
  let unsummed = emptySumsFrom(storedRevenueReader(database).mark());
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
        unsummed = emptySumsFrom(unsummed.mark);
      } catch (error) {
        // Pass SQLite's own errors on unchanged, because they may mean that the disk is full.
        throw isSqliteError(error) ? error : toReadFailure(fileOf(database), error, false);
      }
    },
    get isBehind() {
      return isBehind;
    },
  };
}
