/**
 * The index that finds orders by item, customer or reference.
 *
 * Each *entry* of the index is a hash of such a value, and an order number. Entries are stored in sorted *runs*. A run
 * has the entries of consecutive orders, in blocks of up to 500. As in a log-structured merge tree, a run is written
 * sequentially, never changed, and later merged with others into a larger run (`merge-runs.ts`).
 *
 * An ordinary SQL index would write each entry to its final place at once. With five million orders, that changes one
 * page of the file per order and column, and makes the store several times slower.
 */

import type Database from "better-sqlite3";
import { firstIndexWhere } from "../../../lib/binary-search.ts";
import { fnv1a } from "../../../lib/fnv.ts";
import type { OrderRow } from "../../../market/tables/rows.ts";

export interface IndexRun {
  readonly id: number;
  /** The run's merge level: how many times its entries have been merged. */
  readonly level: number;
  /**
   * A run is a sorted segment of the index. It covers the orders numbered from `first` up to, but not including,
   * `next`. Each index entry stores its order's *place*: the order number minus `first`.
   */
  readonly first: number;
  readonly next: number;
}

/**
 * Returns a function that lists the *live* runs of the order index, oldest first. A run is a sorted segment of the
 * index, and it is live if searches use it. Together the live runs cover a consecutive range of orders.
 */
export function liveRunsReader(database: Database.Database): () => readonly IndexRun[] {
  const select = database.prepare(
    "SELECT id, level, first, next FROM order_runs WHERE live = 1 ORDER BY first",
  );
  return () => select.all() as IndexRun[];
}

/**
 * Removes all orders numbered `from` or higher from the order index. Their index entries stay in the file, but are
 * ignored.
 */
export function trimRuns(database: Database.Database, from: number): void {
  database.prepare("UPDATE order_runs SET live = 0 WHERE first >= ?").run(from);
  database.prepare("UPDATE order_runs SET next = $from WHERE next > $from").run({ from });
}

/**
 * The size of an index entry: a 4-byte hash, and the order's 4-byte offset within its segment of the index, both
 * little-endian. A full block of entries fills one SQLite page.
 */
export const entryBytes = 8;
export const entriesPerBlock = 500;

export const blockView = (block: Uint8Array): DataView =>
  new DataView(block.buffer, block.byteOffset, block.byteLength);

export const entryHashAt = (block: DataView, index: number): number =>
  block.getUint32(index * entryBytes, true);
export const entryOrderOffsetAt = (block: DataView, index: number): number =>
  block.getUint32(index * entryBytes + 4, true);

/**
 * Finds the index of the last entry in a block that sorts at or before (`hash`, `place`), where `place` is an order's
 * offset in its segment of the index. Returns -1 if all entries sort after that pair.
 */
export function lastEntryUpTo(block: DataView, hash: number, place: number): number {
  const isGreater = (index: number): boolean =>
    (entryHashAt(block, index) - hash || entryOrderOffsetAt(block, index) - place) > 0;
  return firstIndexWhere(0, block.byteLength / entryBytes, isGreater) - 1;
}

/**
 * Packs index entries into blocks, and writes the blocks to the database. Each block belongs to one run, which is a
 * sorted segment of the index.
 */
export interface BlockWriter {
  /**
   * Adds an index entry to the sorted segment `run`. A run's entries must be added in ascending order. Call `end`
   * before starting another run.
   */
  put(run: number, hash: number, place: number): void;
  end(): void;
}

export function blockWriter(database: Database.Database): BlockWriter {
  const insert = database.prepare("INSERT INTO order_blocks (run, hash, place, entries) VALUES (?, ?, ?, ?)");
  const block = Buffer.alloc(entriesPerBlock * entryBytes);
  const view = blockView(block);
  let of = 0;
  let length = 0;
  const end = (): void => {
    if (length > 0)
      insert.run(of, entryHashAt(view, 0), entryOrderOffsetAt(view, 0), block.subarray(0, length));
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

/**
 * Seeds of the hashes, so that equal values of different kinds have different hashes. They are part of the file
 * format.
 */
const hashSeeds = { item: 0x9e3779b9, customer: 0x811c9dc5, reference: 0x5bd1e995 } as const;

export const hashOfItem = (id: number): number =>
  finalizeHash(hashSeeds.item ^ id ^ Math.imul(Math.floor(id / 2 ** 32), 0x01000193));

export const hashOfText = (kind: "customer" | "reference", text: string): number =>
  finalizeHash(fnv1a(text, hashSeeds[kind]));

/** The finalizer of MurmurHash3, which makes every bit of the result depend on all input bits. */
function finalizeHash(hash: number): number {
  let h = hash ^ (hash >>> 16);
  h = Math.imul(h, 0x85ebca6b);
  h ^= h >>> 13;
  h = Math.imul(h, 0xc2b2ae35);
  return (h ^ (h >>> 16)) >>> 0;
}

/**
 * Calls `add` with each hash under which the order is indexed: those of its items, its customer and its references. The
 * same hash may be passed twice.
 */
export function forEachIndexHash(
  { lines, customer, reference, details }: OrderRow,
  add: (hash: number) => void,
): void {
  for (const line of lines) add(hashOfItem(line.id));
  if (customer !== undefined) add(hashOfText("customer", customer));
  if (reference !== undefined) add(hashOfText("reference", reference));
  if (details?.holdReference !== undefined) add(hashOfText("reference", details.holdReference));
}
