/**
 * Writes the index entries of new orders. In a file of the newest format they go into sorted runs (order-runs.ts); in
 * an older file, into the table `item_orders`.
 */

import type Database from "better-sqlite3";
import type { OrderRow } from "../../../market/tables/rows.ts";
import type { RowWriter } from "../tables/bulk-insert.ts";
import { isNewestFormat, upgradeToNewestFormat } from "../tables/newest-format.ts";
import { clockStepWriter } from "./clock-steps.ts";
import { spellingWriter } from "./customer-spellings.ts";
import { itemOrdersWriter } from "./item-orders.ts";
import { runWriter } from "./run-writer.ts";

/** Adds orders to the index. Their numbers must ascend. */
export interface OrderIndexWriter extends RowWriter<OrderRow> {
  /** Upgrades the database file to the newest format. Call it inside a transaction, and not between `add` and `end`. */
  upgradeFile(): void;
}

export function orderIndexWriter(database: Database.Database): OrderIndexWriter {
  let runs = isNewestFormat(database) ? runWriter(database) : undefined;
  // This writer is used only for files of older formats. It writes just the item index, because in those files SQLite
  // itself maintains the indexes of customers and references.
  const items = itemOrdersWriter(database);
  const addSpelling = spellingWriter(database);
  const steps = clockStepWriter(database);
  return {
    add(order) {
      steps.add(order);
      if (order.customer !== undefined) addSpelling(order.customer, order.number);
      (runs ?? items).add(order);
    },
    end() {
      steps.end();
      (runs ?? items).end();
    },
    upgradeFile() {
      if (runs !== undefined) return;
      upgradeToNewestFormat(database);
      runs = runWriter(database);
    },
  };
}
