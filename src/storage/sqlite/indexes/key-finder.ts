/**
 * Finds the positions of stored replies by idempotency key, and of journal rows by the key of a change. The indexes
 * have only 32 bits of each key, so the caller must check each row.
 */
import type { DatabaseSync } from "node:sqlite";
import type { Hash128 } from "../../../lib/hash128.ts";
import { liveRunsReader, runSearcher } from "./sorted-runs.ts";

/** Yields the positions between `after` and `before` (both exclusive) that may have the key, newest first. */
type FindPositions = (key: Hash128, after?: number, before?: number) => Iterable<number>;

/** Keys are hashes already, so any of their words serves. */
export const hashOfKey = (key: Hash128): number => key[0] >>> 0;

/** Returns a function to call once in each transaction. Its result finds keys until that transaction ends. */
export function keyFinder(database: DatabaseSync, index: "answer" | "journal"): () => FindPositions {
  const live = liveRunsReader(database, index);
  const search = runSearcher(database, index);
  return () => {
    const runs = live();
    return (key, after = -1, before = Number.MAX_SAFE_INTEGER) => search(runs, hashOfKey(key), after, before);
  };
}
