/** Writes the index entries of new rows, most of them into sorted runs (sorted-runs.ts). */

import type { DatabaseSync } from "node:sqlite";
import type { Hash128 } from "../../../lib/hash128.ts";
import type { OrderRow } from "../../../market/tables/rows.ts";
import type { RowWriter } from "../tables/bulk-insert.ts";
import { clockStepWriter } from "./clock-steps.ts";
import { spellingWriter } from "./customer-spellings.ts";
import { hashOfKey } from "./key-finder.ts";
import { forEachIndexHash } from "./order-hashes.ts";
import { type RunWriter, runWriter } from "./run-writer.ts";

type KeyAtPosition = readonly [key: Hash128, position: number];

/** In each index, the numbers or positions of the added rows must ascend. */
export interface IndexWriter {
  readonly orders: RowWriter<OrderRow>;
  /** The idempotency keys of stored replies. */
  readonly answerKeys: RowWriter<KeyAtPosition>;
  /** The keys of the journal's changes. */
  readonly journalKeys: RowWriter<KeyAtPosition>;
}

export function indexWriter(database: DatabaseSync): IndexWriter {
  const orderRuns = runWriter(database, "order");
  const addSpelling = spellingWriter(database);
  const steps = clockStepWriter(database);
  return {
    orders: {
      add(order) {
        steps.add(order);
        if (order.customer !== undefined) addSpelling(order.customer, order.number);
        forEachIndexHash(order, (hash) => orderRuns.put(hash, order.number));
      },
      end() {
        steps.end();
        orderRuns.end();
      },
    },
    answerKeys: keyWriter(runWriter(database, "answer")),
    journalKeys: keyWriter(runWriter(database, "journal")),
  };
}

const keyWriter = ({ put, end }: RunWriter): RowWriter<KeyAtPosition> => ({
  add: ([key, position]) => put(hashOfKey(key), position),
  end,
});
