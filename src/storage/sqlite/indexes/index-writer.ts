/**
 * Writes the index entries of new rows. They go into sorted runs (sorted-runs.ts) if the file's format has them, and
 * otherwise into the tables of the older formats, which a replay of old rules fills.
 */

import type { DatabaseSync } from "node:sqlite";
import type { Hash128 } from "../../../lib/hash128.ts";
import type { OrderRow } from "../../../market/tables/rows.ts";
import { bulkInsert, type RowWriter } from "../tables/bulk-insert.ts";
import { hasFormat, upgradeFile } from "../tables/file-upgrades.ts";
import { clockStepWriter } from "./clock-steps.ts";
import { spellingWriter } from "./customer-spellings.ts";
import { itemOrdersWriter } from "./item-orders.ts";
import { hashOfKey } from "./key-finder.ts";
import { forEachIndexHash } from "./order-hashes.ts";
import { runWriter } from "./run-writer.ts";

type KeyAtPosition = readonly [key: Hash128, position: number];

/** In each index, the numbers or positions of the added rows must ascend. */
export interface IndexWriter {
  readonly orders: RowWriter<OrderRow>;
  /** The idempotency keys of stored replies. */
  readonly answerKeys: RowWriter<KeyAtPosition>;
  /** The keys of the journal's changes. */
  readonly journalKeys: RowWriter<KeyAtPosition>;
  /** Upgrades the file to at least this format. Call it inside a transaction, and not between `add` and `end`. */
  upgradeFile(format: Parameters<typeof upgradeFile>[1]): void;
}

export function indexWriter(database: DatabaseSync): IndexWriter {
  let hasOrderRuns = hasFormat(database, "orderRuns");
  let hasKeyRuns = hasFormat(database, "keyRuns");
  const orderRuns = runWriter(database, "order");
  const answerRuns = runWriter(database, "answer");
  const journalRuns = runWriter(database, "journal");
  // In files without runs, SQLite itself maintains the indexes of customers, references and idempotency keys.
  const itemOrders = itemOrdersWriter(database);
  const journalKeys = bulkInsert(database, "journal_keys", ["?", "?"], "REPLACE");
  const addSpelling = spellingWriter(database);
  const steps = clockStepWriter(database);
  return {
    orders: {
      add(order) {
        steps.add(order);
        if (order.customer !== undefined) addSpelling(order.customer, order.number);
        if (hasOrderRuns) forEachIndexHash(order, (hash) => orderRuns.put(hash, order.number));
        else itemOrders.add(order);
      },
      end() {
        steps.end();
        (hasOrderRuns ? orderRuns : itemOrders).end();
      },
    },
    answerKeys: {
      add([key, position]) {
        if (hasKeyRuns) answerRuns.put(hashOfKey(key), position);
      },
      end: answerRuns.end,
    },
    journalKeys: {
      add([key, position]) {
        if (hasKeyRuns) journalRuns.put(hashOfKey(key), position);
        else journalKeys.add([key[0] | 0, position]);
      },
      end: () => (hasKeyRuns ? journalRuns : journalKeys).end(),
    },
    upgradeFile(format) {
      upgradeFile(database, format);
      hasOrderRuns = true;
      hasKeyRuns ||= format === "keyRuns";
    },
  };
}
