/**
 * Verifies the indexes for a scrub. Their blocks must be sorted, and have the right checksums. The indexes of keys
 * (key-finder.ts) must also find every stored reply, and every hold that has ended. That reveals damage which no
 * checksum covers, such as a lost run.
 */
import type { DatabaseSync } from "node:sqlite";
import { schema } from "../../../app/schema.ts";
import type { Hash128 } from "../../../lib/hash128.ts";
import { decodeJournalRow } from "../tables/journal-rows.ts";
import { type BlockTable, type EncodedRecord, readRecords, storedKeyOf } from "../tables/record-blocks.ts";
import { runIndexes } from "../tables/sql-schema.ts";
import { transactional } from "../tables/statements.ts";
import { hasDamagedBlock, type KeyedBlock } from "./block-checksums.ts";
import { keyFinder } from "./key-finder.ts";
import { blockView, entryBytes, entryHashAt, entryPlaceAt } from "./sorted-runs.ts";

interface KeyIndex {
  readonly name: Parameters<typeof keyFinder>[1];
  readonly table: BlockTable;
  readonly keysIn: (record: EncodedRecord) => readonly (Hash128 | undefined)[];
  readonly problem: string;
}

const keyIndexes: readonly KeyIndex[] = [
  {
    name: "answer",
    table: "answers",
    keysIn: (record) => [storedKeyOf(record)],
    problem: "the index of idempotency keys lacks the request",
  },
  {
    name: "journal",
    table: "journal",
    keysIn: (record) =>
      decodeJournalRow(record).entries.map((change) => schema.kindOfChange(change).key?.(change)),
    problem: "the index of holds lacks the change",
  },
];

/**
 * Names the indexes that have a damaged block. If there are none, describes for each index of keys the first row up to
 * position `through` that it does not find.
 */
export function indexProblems(
  database: DatabaseSync,
  through: number,
  pace: () => void = () => {},
): readonly string[] {
  const damaged = runIndexes.filter((index) => hasDamagedBlock(database, index, pace));
  if (damaged.length > 0)
    return damaged.map((index) => `an index block in ${index}_blocks has a wrong checksum`);
  const unindexed = keyIndexes.flatMap((index) => {
    const lost = firstUnindexedRow(database, index, through, pace);
    return lost === undefined ? [] : [`${index.problem} at position ${lost}`];
  });
  if (unindexed.length > 0) return unindexed;
  return runIndexes
    .filter((index) => hasDamagedBlock(database, index, pace, isOutOfOrder))
    .map((index) => `an index block in ${index}_blocks is out of order`);
}

/** No checksum covers a block's `hash` and `place`. */
function isOutOfOrder({ entries, hash, place }: KeyedBlock): boolean {
  const block = blockView(entries);
  for (let at = 1; at < entries.length / entryBytes; at++)
    if (
      (entryHashAt(block, at) - entryHashAt(block, at - 1) ||
        entryPlaceAt(block, at) - entryPlaceAt(block, at - 1)) <= 0
    )
      return true;
  return entryHashAt(block, 0) !== hash || entryPlaceAt(block, 0) !== place;
}

function firstUnindexedRow(
  database: DatabaseSync,
  { name, table, keysIn }: KeyIndex,
  through: number,
  pace: () => void,
): number | undefined {
  const openFinder = keyFinder(database, name);
  const checkRange = transactional(
    database,
    (after: number): { lost?: number; last?: number | undefined } => {
      const positionsOf = openFinder();
      let last: number | undefined;
      for (const record of readRecords(database, table, after, through).take(1_000)) {
        const { position } = record;
        for (const key of keysIn(record))
          if (key && ![...positionsOf(key, position - 1, position + 1)].includes(position))
            return { lost: position };
        last = position;
      }
      return { last };
    },
  );
  let range = checkRange(-1);
  while (range.last !== undefined) {
    pace();
    range = checkRange(range.last);
  }
  return range.lost;
}
