/**
 * The journal and the stored replies are most of what a load peak writes. They are stored in the encoding that the main thread
 * has already given them, and consecutive *records* share an SQL row, their *block*.
 *
 * `first` and `last` are the positions of a block's first and last record. Each record is preceded by the
 * distance from the previous position (1 for the first), and by its length. So a look-up decodes no other record.
 *
 * A transaction only adds blocks. An erasure pads a block with zeros to its old length, so that SQLite overwrites it in
 * place. If it became shorter, SQLite would move other blocks, and leave copies that a later erasure misses.
 */

import type { DatabaseSync } from "node:sqlite";
import { assert } from "../../../lib/assert.ts";
import { ByteReader, ByteWriter } from "../../../lib/bytes.ts";
import type { Codec } from "../../../lib/codec.ts";
import type { Hash128 } from "../../../lib/hash128.ts";
import { storedReplyId } from "../../../market/values/request-id.ts";
import type { RowWriter } from "./bulk-insert.ts";
import { cachedStatement } from "./statements.ts";

export type BlockTable = "journal" | "answers";

export interface EncodedRecord {
  readonly position: number;
  readonly bytes: Uint8Array;
}

interface Block {
  readonly last: number;
  readonly first: number;
  readonly records: Uint8Array;
}

/** Two blocks fill a page of the file. A larger record has a block to itself. */
const blockBytesMax = 2_020;
const recordHeaderBytesMax = 12;
/** The number is small, because one record of the journal may contain a change for every item. */
const blocksPerRead = 8;

export const blockTableSql = (table: BlockTable): string => `
CREATE TABLE ${table} (
  last INTEGER PRIMARY KEY,
  first INTEGER NOT NULL,
  records BLOB NOT NULL
) STRICT;
`;

const scratchWriter = new ByteWriter();

/** The result is valid until the next call. */
export function encodeBriefly<Row>(codec: Codec<Row>, row: Row): Uint8Array {
  scratchWriter.reset();
  codec.write(scratchWriter, row);
  return scratchWriter.peek();
}

/** Fails as damaged JSON does. During a state copy, a `DecodeError` would blame the other replica. */
const malformed = (cause: unknown): SyntaxError =>
  new SyntaxError(`a stored record is malformed: ${String(cause)}`, { cause });

export function decodeRecord<Row>(codec: Codec<Row>, { position, bytes }: EncodedRecord): Row {
  try {
    const reader = new ByteReader(bytes);
    const row = codec.read(reader);
    reader.end();
    assert((row as EncodedRecord).position === position, "it has another position than its place says");
    return row;
  } catch (cause) {
    throw malformed(cause);
  }
}

/** Decodes only the beginning of a stored reply. */
export function storedKeyOf({ bytes }: EncodedRecord): Hash128 {
  const id = storedReplyId.read(new ByteReader(bytes));
  assert(id.kind === "key", "a stored reply has an idempotency key");
  return id.key;
}

export function appendRecord(block: ByteWriter, distance: number, bytes: Uint8Array): void {
  block.varint(distance);
  block.bytes(bytes);
}

/** Returns a block's records above `after`, up to `through`. Throws unless all its records fit its bounds. */
function recordsIn(block: Block, after = 0, through = block.last): EncodedRecord[] {
  const [reader, found] = [new ByteReader(block.records), [] as EncodedRecord[]];
  let position = block.first - 1;
  try {
    while (!reader.skipIf(0, reader.remaining)) {
      position += reader.varint();
      if (position > after && position <= through) found.push({ position, bytes: reader.bytes() });
      else reader.skip(reader.varint());
    }
    assert(position === block.last, "its block ends at another position");
  } catch (cause) {
    throw malformed(cause);
  }
  return found;
}

export function recordWriter(database: DatabaseSync, table: BlockTable): RowWriter<EncodedRecord> {
  const insert = cachedStatement(database, `INSERT INTO ${table} VALUES (?, ?, ?)`);
  const block = new ByteWriter(blockBytesMax);
  let [first, last] = [0, 0];
  function end(): void {
    if (block.length > 0) insert.run(last, first, block.peek());
    block.reset();
  }
  return {
    add({ position, bytes }) {
      if (block.length + recordHeaderBytesMax + bytes.length > blockBytesMax) end();
      if (block.length === 0) {
        assert(blockAt(database, table, position) === undefined, "a block follows the stored ones");
        [first, last] = [position, position - 1];
      }
      assert(position > last, "the positions of records ascend");
      appendRecord(block, position - last, bytes);
      last = position;
    },
    end,
  };
}

/** The first block that ends at this position or later. */
const blockAt = (database: DatabaseSync, table: BlockTable, position: number) =>
  cachedStatement(database, `SELECT * FROM ${table} WHERE last >= +? ORDER BY last LIMIT 1`).get(position) as
    | Block
    | undefined;

/** Returns the records at these positions. Neighbours in one block share a read. */
export function readRecordsAt(
  database: DatabaseSync,
  table: BlockTable,
  positions: readonly number[],
): (EncodedRecord | undefined)[] {
  let block: Block | undefined;
  return positions.map((position) => {
    if (block === undefined || position > block.last || position < block.first)
      block = blockAt(database, table, position);
    return block && recordsIn(block, position - 1, position)[0];
  });
}

/**
 * Yields the records above `after`, up to `through`. Each statement ends before its first record is yielded, so a slow
 * consumer keeps no transaction open.
 */
export function* readRecords(
  database: DatabaseSync,
  table: BlockTable,
  after: number,
  through = Number.MAX_SAFE_INTEGER,
): Generator<EncodedRecord, void> {
  const lastKey = `ifnull((SELECT last FROM ${table} WHERE last >= +?2 ORDER BY last LIMIT 1), +?2)`;
  const select = cachedStatement(
    database,
    `SELECT * FROM ${table} WHERE last > +?1 AND last <= ${lastKey} AND first <= +?2 ORDER BY last LIMIT ${blocksPerRead}`,
  );
  for (let done = after; done < through;) {
    const blocks = select.all(done, through) as Block[];
    for (const block of blocks) {
      yield* recordsIn(block, done, through);
      done = block.last;
    }
    if (blocks.length < blocksPerRead) return;
  }
}

/** Replaces a stored record by one that is no longer. */
export function shortenRecord(database: DatabaseSync, table: BlockTable, shorter: EncodedRecord): void {
  const block = blockAt(database, table, shorter.position);
  assert(block !== undefined, "a replaced record is stored");
  const rewritten = new ByteWriter(block.records.length);
  let last = block.first - 1;
  for (const { position, bytes } of recordsIn(block)) {
    appendRecord(rewritten, position - last, position === shorter.position ? shorter.bytes : bytes);
    last = position;
  }
  block.records.fill(0).set(rewritten.peek());
  cachedStatement(database, `UPDATE ${table} SET records = ? WHERE last = +?`).run(block.records, block.last);
}

export function removeRecordsAfter(database: DatabaseSync, table: BlockTable, position: number): void {
  const straddling = blockAt(database, table, position + 1);
  // Deleting makes SQLite move rows, and leave copies that a later erasure would miss. So blank them first.
  for (const change of [`UPDATE ${table} SET records = zeroblob(length(records))`, `DELETE FROM ${table}`])
    cachedStatement(database, `${change} WHERE last > +?`).run(position);
  const writer = recordWriter(database, table);
  for (const record of straddling ? recordsIn(straddling, 0, position) : []) writer.add(record);
  writer.end();
}
