/** Writes the new entries of an index (sorted-runs.ts). The entries from one transaction form one run. */

import type { DatabaseSync } from "node:sqlite";
import type { RunIndex } from "../tables/sql-schema.ts";
import { type MergeLimits, runMerger } from "./merge-runs.ts";
import { blockWriter } from "./sorted-runs.ts";

/**
 * The most numbers that a new run can span. To sort the run quickly, each entry is packed into one double: its hash, and
 * 21 bits for its place.
 */
const numbersPerNewRunMax = 2 ** 21;

export interface RunWriter {
  /** Adds an entry. `hash` is unsigned, and `number` must not be lower than the one before. */
  put(hash: number, number: number): void;
  /** Writes the transaction's run, and does a share of merging older runs. */
  end(): void;
}

/** Tests can override the merge `limits`. */
export function runWriter(database: DatabaseSync, index: RunIndex, limits?: MergeLimits): RunWriter {
  const insert = database.prepare(`INSERT INTO ${index}_runs (level, live, first, next) VALUES (0, 1, ?, ?)`);
  const blocks = blockWriter(database, index);
  const merge = runMerger(database, index, limits);
  let entries = new Float64Array(16_384);
  let length = 0;
  let first = 0;
  let place = 0;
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
      const hash = Math.floor(entry / numbersPerNewRunMax);
      blocks.put(run, hash, entry - hash * numbersPerNewRunMax);
    }
    blocks.end();
    length = 0;
  };
  return {
    put(hash, number) {
      if (length > 0 && number - first >= numbersPerNewRunMax) write();
      if (length === 0) first = number;
      place = number - first;
      if (length === entries.length) {
        const larger = new Float64Array(2 * length);
        larger.set(entries);
        entries = larger;
      }
      entries[length++] = hash * numbersPerNewRunMax + place;
    },
    end() {
      const addedEntries = length;
      write();
      merge(addedEntries);
    },
  };
}
