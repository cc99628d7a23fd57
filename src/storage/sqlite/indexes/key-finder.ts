/**
 * Finds the positions of stored replies by idempotency key, and of journal rows by the key of a change. The indexes
 * have only 32 bits of each key, so the caller must check each row.
 */
import type Database from "better-sqlite3";
import type { Hash128 } from "../../../lib/hash128.ts";
import { hashToBlob } from "../tables/columns.ts";
import { liveRunsReader, runSearcher } from "./sorted-runs.ts";

/** Yields the positions above `after` that may have the key, newest first. */
type FindPositions = (key: Hash128, after?: number) => Iterable<number>;

/** Keys are hashes already, so any of their words serves. */
export const hashOfKey = (key: Hash128): number => key[0] >>> 0;

/** The tables that cover the rows from before the file had runs of keys, with the bits of a key that they store. */
const legacyIndexes = {
  answer: { from: "answer_keys WHERE prefix", bitsOf: (key: Hash128) => hashToBlob(key).subarray(0, 4) },
  journal: { from: "journal_keys WHERE word", bitsOf: (key: Hash128) => key[0] | 0 },
} as const;

/** Returns a function to call once in each transaction. Its result finds keys until that transaction ends. */
export function keyFinder(database: Database.Database, index: "answer" | "journal"): () => FindPositions {
  const live = liveRunsReader(database, index);
  const search = runSearcher(database, index);
  const { from, bitsOf } = legacyIndexes[index];
  const legacy = database
    .prepare(
      `SELECT position FROM ${from} = +? AND position > +? AND position < +? ORDER BY position DESC LIMIT 1`,
    )
    .pluck();
  return () => {
    const runs = live();
    return function* (key, after = -1) {
      yield* search(runs, hashOfKey(key), after, Number.MAX_SAFE_INTEGER);
      const below = (before: number) => legacy.get(bitsOf(key), after, before) as number | undefined;
      for (let at = below(runs[0]?.first ?? Number.MAX_SAFE_INTEGER); at !== undefined; at = below(at))
        yield at;
    };
  };
}
