/**
 * The indexes that find rows by values in random order: orders by item, customer or reference, stored replies by
 * idempotency key, journal rows by the key of a change, and changes by item.
 *
 * Each *entry* of an index is a 32-bit hash of such a value, and the row's *number*: an order's number, or else a
 * position. Entries are stored in sorted *runs*. A run has the entries of consecutive rows, in blocks of up to 500. As
 * in a log-structured merge tree, a run is written sequentially, never changed, and later merged with others into a
 * larger run (`merge-runs.ts`).
 *
 * An ordinary SQL index would write each entry to its final place at once. With five million orders, that changes one
 * page of the file per order and column, and makes the store several times slower.
 *
 * SQL indexes of idempotency keys and of holds' ids would cost a seventh of the checkout rate, and more with age.
 */

import type { DatabaseSync } from "node:sqlite";
import { firstIndexWhere } from "../../../lib/binary-search.ts";
import type { RunIndex } from "../tables/sql-schema.ts";
import { prepare } from "../tables/statements.ts";
import {
  blockChecksum,
  blockDamage,
  type StoredBlock,
  selectBlocksSql,
  verifiedEntries,
} from "./block-checksums.ts";

export interface IndexRun {
  readonly id: number;
  /** The run's merge level: how many times its entries have been merged. */
  readonly level: number;
  /**
   * The run covers the rows numbered from `first` up to, but not including, `next`. Each entry stores its row's *place*:
   * the number minus `first`.
   */
  readonly first: number;
  readonly next: number;
}

/**
 * Returns a function that lists the *live* runs of an index, oldest first. A run is live if searches use it. The ranges
 * of live runs do not overlap.
 */
export function liveRunsReader(database: DatabaseSync, index: RunIndex): () => readonly IndexRun[] {
  const select = prepare<[], IndexRun>(
    database,
    `SELECT id, level, first, next FROM ${index}_runs WHERE live = 1 ORDER BY first`,
  );
  return () => select.all();
}

/** Removes all rows numbered `from` or higher from an index. Their entries stay in the file, but are ignored. */
export function trimRuns(database: DatabaseSync, index: RunIndex, from: number): void {
  database.prepare(`UPDATE ${index}_runs SET live = 0 WHERE first >= ?`).run(from);
  database.prepare(`UPDATE ${index}_runs SET next = $from WHERE next > $from`).run({ from });
}

/**
 * The size of an index entry: a 4-byte hash and a 4-byte place, both little-endian. A full block of entries fills one
 * SQLite page.
 */
export const entryBytes = 8;
export const entriesPerBlock = 500;

export const blockView = (block: Uint8Array): DataView =>
  new DataView(block.buffer, block.byteOffset, block.byteLength);

export const entryHashAt = (block: DataView, index: number): number =>
  block.getUint32(index * entryBytes, true);
export const entryPlaceAt = (block: DataView, index: number): number =>
  block.getUint32(index * entryBytes + 4, true);

/** Finds the last entry in a block that sorts at or before (`hash`, `place`). Returns its index, or -1. */
function lastEntryUpTo(block: DataView, hash: number, place: number): number {
  const isGreater = (index: number): boolean =>
    (entryHashAt(block, index) - hash || entryPlaceAt(block, index) - place) > 0;
  return firstIndexWhere(0, block.byteLength / entryBytes, isGreater) - 1;
}

/** Yields the numbers under `hash` that lie between `after` and `before` (both exclusive), highest first. */
export type SearchRuns = (
  runs: readonly IndexRun[],
  hash: number,
  after: number,
  before: number,
) => Iterable<number>;

const blockUpToSql = (index: RunIndex): string =>
  `${selectBlocksSql(index)} WHERE run = +? AND (hash, place) <= (+?, +?) ORDER BY hash DESC, place DESC LIMIT 1`;

export const blockAfterSql = (index: RunIndex): string =>
  `${selectBlocksSql(index)} WHERE run = +? AND (hash, place) > (+?, +?) ORDER BY hash, place LIMIT 1`;

/** List and search the runs in one transaction, because the writer may merge and delete them between two. */
export function runSearcher(database: DatabaseSync, index: RunIndex): SearchRuns {
  const blockUpTo = prepare<number[], StoredBlock>(database, blockUpToSql(index));
  function* search(run: IndexRun, hash: number, after: number, before: number): Iterable<number> {
    for (let upTo = Math.min(before, run.next) - 1 - run.first; upTo >= 0;) {
      const stored = blockUpTo.get(run.id, hash, upTo);
      if (stored === undefined) return;
      const block = blockView(verifiedEntries(stored));
      // No checksum covers the columns `hash` and `place`. If they are damaged, the loop would select this block for ever.
      if ((entryHashAt(block, 0) - hash || entryPlaceAt(block, 0) - upTo) > 0)
        throw blockDamage("is out of order");
      for (let at = lastEntryUpTo(block, hash, upTo); at >= 0; at--) {
        const number = run.first + entryPlaceAt(block, at);
        if (entryHashAt(block, at) !== hash || number <= after) return;
        yield number;
      }
      upTo = entryPlaceAt(block, 0) - 1;
    }
  }
  return function* (runs, hash, after, before) {
    for (const run of runs.toReversed()) if (run.next > after + 1) yield* search(run, hash, after, before);
  };
}

/** Like `runSearcher`, but the lowest number comes first. */
export function ascendingRunSearcher(database: DatabaseSync, index: RunIndex): SearchRuns {
  const blockUpTo = prepare<number[], StoredBlock>(database, blockUpToSql(index));
  const blockAfter = prepare<number[], StoredBlock>(database, blockAfterSql(index));
  function* search(run: IndexRun, hash: number, after: number, before: number): Iterable<number> {
    let place = Math.max(-1, after - run.first);
    for (let stored = blockUpTo.get(run.id, hash, place) ?? blockAfter.get(run.id, hash, place); stored;) {
      const block = blockView(verifiedEntries(stored));
      for (let at = lastEntryUpTo(block, hash, place) + 1; at < block.byteLength / entryBytes; at++) {
        place = entryPlaceAt(block, at);
        if (entryHashAt(block, at) !== hash || run.first + place >= Math.min(before, run.next)) return;
        yield run.first + place;
      }
      const { id } = stored;
      stored = blockAfter.get(run.id, hash, place);
      if (stored?.id === id) throw blockDamage("is out of order");
    }
  }
  return function* (runs, hash, after, before) {
    for (const run of runs)
      if (run.next > after + 1 && run.first < before) yield* search(run, hash, after, before);
  };
}

/** Packs entries into blocks, and writes the blocks to the database. Each block belongs to one run. */
export interface BlockWriter {
  /** A run's entries must be added in ascending order. Call `end` before starting another run. */
  put(run: number, hash: number, place: number): void;
  end(): void;
}

export function blockWriter(database: DatabaseSync, index: RunIndex): BlockWriter {
  const insert = database.prepare(
    `INSERT INTO ${index}_blocks (run, hash, place, checksum, entries) VALUES (?, ?, ?, ?, ?)`,
  );
  const block = Buffer.alloc(entriesPerBlock * entryBytes);
  const view = blockView(block);
  let of = 0;
  let length = 0;
  const end = (): void => {
    if (length === 0) return;
    const entries = block.subarray(0, length);
    insert.run(of, entryHashAt(view, 0), entryPlaceAt(view, 0), blockChecksum(entries), entries);
    length = 0;
  };
  return {
    put(run, hash, place) {
      of = run;
      view.setUint32(length, hash, true);
      view.setUint32(length + 4, place, true);
      length += entryBytes;
      if (length === block.length) end();
    },
    end,
  };
}
