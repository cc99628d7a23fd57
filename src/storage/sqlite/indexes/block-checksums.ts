/**
 * Verifies the blocks of sorted runs (sorted-runs.ts). SQLite has no checksums, and the state hash covers no index. A
 * search that missed a damaged entry would let a repeated request or late payment order again.
 */

import type { DatabaseSync } from "node:sqlite";
import { crc32 } from "node:zlib";
import type { RunIndex } from "../tables/sql-schema.ts";
import { hasResultCode, sqliteError } from "../tables/sqlite-error.ts";
import { readInRanges } from "../tables/tables.ts";

export interface StoredBlock {
  readonly id: number;
  readonly entries: Uint8Array;
  /** The CRC-32 of `entries`. */
  readonly checksum: number;
}

/** The beginning of a query whose rows are `StoredBlock`s. */
export const selectBlocksSql = (index: RunIndex): string =>
  `SELECT id, entries, checksum FROM ${index}_blocks`;

export const blockChecksum = (entries: Uint8Array): number => crc32(entries);

const isDamaged = ({ entries, checksum }: StoredBlock): boolean => checksum !== blockChecksum(entries);

/** The error that SQLite throws for its own damaged indexes. Unless it is caught, the store treats the file as damaged. */
export const blockDamage = (problem: string): Error =>
  sqliteError("CORRUPT_INDEX", `an index block ${problem}`);

export const isBlockDamage = (error: unknown): boolean => hasResultCode(error, "CORRUPT_INDEX");

/** Returns the block's entries. Throws `blockDamage` if they do not match its checksum. */
export function verifiedEntries(block: StoredBlock): Uint8Array {
  if (isDamaged(block)) throw blockDamage("has a wrong checksum");
  return block.entries;
}

/** A block with the copy of its first entry by which searches find it. */
export interface KeyedBlock extends StoredBlock {
  readonly hash: number;
  readonly place: number;
}

/**
 * Whether a block of a live run is wrong, by default in its checksum. Reads in batches, so that no transaction stays
 * open.
 */
export function hasDamagedBlock(
  database: DatabaseSync,
  index: RunIndex,
  pace: () => void = () => {},
  isWrong: (block: KeyedBlock) => boolean = isDamaged,
): boolean {
  const live = `(SELECT * FROM ${index}_blocks WHERE +run IN (SELECT id FROM ${index}_runs WHERE live = 1))`;
  for (const block of readInRanges(database, live, "id", [0, Number.MAX_SAFE_INTEGER])) {
    pace();
    if (isWrong(block as KeyedBlock)) return true;
  }
  return false;
}
