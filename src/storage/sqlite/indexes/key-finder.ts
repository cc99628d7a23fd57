/**
 * Finds the positions of stored replies by idempotency key, and of journal rows by the key of a change. The indexes
 * have only 32 bits of each key, so the caller must check each row.
 */
import type { DatabaseSync } from "node:sqlite";
import type { Hash128 } from "../../../lib/hash128.ts";
import { hashToBlob } from "../tables/columns.ts";
import { prepareColumn } from "../tables/statements.ts";
import { liveRunsReader, runSearcher } from "./sorted-runs.ts";

/** Yields the positions between `after` and `before` (both exclusive) that may have the key, newest first. */
type FindPositions = (key: Hash128, after?: number, before?: number) => Iterable<number>;

/** Keys are hashes already, so any of their words serves. */
export const hashOfKey = (key: Hash128): number => key[0] >>> 0;

/** The tables that cover the rows from before the file had runs of keys, with the bits of a key that they store. */
const legacyIndexes = {
  answer: { from: "answer_keys WHERE prefix", bitsOf: (key: Hash128) => hashToBlob(key).subarray(0, 4) },
  journal: { from: "journal_keys WHERE word", bitsOf: (key: Hash128) => key[0] | 0 },
} as const;

/** Returns a function to call once in each transaction. Its result finds keys until that transaction ends. */
export function keyFinder(database: DatabaseSync, index: "answer" | "journal"): () => FindPositions {
  const live = liveRunsReader(database, index);
  const search = runSearcher(database, index);
  const { from, bitsOf } = legacyIndexes[index];
  const legacy = prepareColumn(
    database,
    `SELECT position FROM ${from} = +? AND position > +? AND position < +? ORDER BY position DESC LIMIT 1`,
  );
  return () => {
    const runs = live();
    return function* (key, after = -1, before = Number.MAX_SAFE_INTEGER) {
      yield* search(runs, hashOfKey(key), after, before);
      const below = (bound: number) => legacy.get(bitsOf(key), after, bound) as number | undefined;
      for (let at = below(Math.min(before, runs[0]?.first ?? before)); at !== undefined; at = below(at))
        yield at;
    };
  };
}
