/**
 * Encodes and decodes *ranges* of rows, the unit in which snapshots and state copies transfer the append-only tables. A
 * range is a count, followed by that many encoded rows.
 *
 * A *cursor* says where a range begins. For orders it is one more than the number of the last order before the range.
 * For the other tables it is the position of the last row before the range.
 */

import { schema } from "../../app/schema.ts";
import { ByteReader, ByteWriter, DecodeError } from "../../lib/bytes.ts";
import type { Codec } from "../../lib/codec.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import type { JournalRow } from "../../market/changes/change.ts";
import type { StoredReply } from "../../market/state/reply.ts";
import type { CancellationRow, OrderRow } from "../../market/tables/rows.ts";
import { cancellationHash, cancellationRow, orderHash, orderRow } from "../../market/tables/rows.ts";

/**
 * The row type of each append-only table. `answers` has the replies that are stored under idempotency keys. Replies to
 * requests without such a key, which are kept per front-end session, are not in it.
 */
export interface AppendOnlyRows {
  readonly orders: OrderRow;
  readonly cancellations: CancellationRow;
  readonly journal: JournalRow;
  readonly answers: StoredReply;
}

export type AppendOnlyTable = keyof AppendOnlyRows;

interface RowFormat<Row> extends Codec<Row> {
  readonly hash: (row: Row) => Hash128;
  /** Returns the cursor that follows this row. Throws `DecodeError` if the row is out of order for `cursor`. */
  readonly advance: (cursor: number, row: Row) => number;
}

export const rowFormats: { readonly [Table in AppendOnlyTable]: RowFormat<AppendOnlyRows[Table]> } = {
  orders: {
    ...orderRow,
    hash: orderHash,
    advance(cursor, { number }) {
      if (number < cursor)
        throw new DecodeError(
          `the order rows are out of sequence: found order ${number} instead of order ${cursor} or a later one`,
        );
      return number + 1;
    },
  },
  cancellations: {
    ...cancellationRow,
    hash: cancellationHash,
    advance: (cursor, { position }) => checkPositionFollows("cancellation", cursor, position),
  },
  journal: {
    ...schema.journalRow,
    hash: schema.journalHash,
    advance: (cursor, { position }) => checkPositionFollows("row of the journal", cursor, position),
  },
  answers: {
    ...schema.answer,
    hash: schema.answerHash,
    advance(cursor, { id, position }) {
      if (id.kind !== "key")
        throw new DecodeError(
          "expected a stored reply to be identified by an idempotency key, but it is identified by a front-end session",
        );
      return checkPositionFollows("answer", cursor, position);
    },
  },
};

function checkPositionFollows(what: string, cursor: number, position: number): number {
  if (position > cursor) return position;
  throw new DecodeError(
    `the ${what} at position ${position} is out of order: it must come after position ${cursor}`,
  );
}

/**
 * Encodes rows as one range, stopping once they take `maxBytes`. The range has at least one row, unless `rows` is
 * empty.
 */
export function encodeRange<Row>(
  rows: Iterable<Row>,
  write: (writer: ByteWriter, row: Row) => void,
  maxBytes: number,
): Uint8Array {
  const body = new ByteWriter(Math.min(maxBytes, 64 * 1024) + 1_024);
  let count = 0;
  for (const row of rows) {
    write(body, row);
    count++;
    if (body.length >= maxBytes) break;
  }
  const range = new ByteWriter(8 + body.length);
  range.varint(count);
  range.raw(body.peek());
  return range.copy();
}

/** Decodes the rows one at a time. Throws `DecodeError` if the range is malformed. */
export function* decodeRange<Row>(range: Uint8Array, read: (reader: ByteReader) => Row): Iterable<Row> {
  const reader = new ByteReader(range);
  for (let left = reader.varint(); left > 0; left--) yield read(reader);
  reader.end();
}

/**
 * Calls `each` with every row of a range that begins at `cursor`, and returns the cursor after the range. Throws
 * `DecodeError` if the range is malformed, or if its rows do not ascend from `cursor`.
 */
export function readRange<Table extends AppendOnlyTable>(
  table: Table,
  range: Uint8Array,
  cursor: number,
  each: (row: AppendOnlyRows[Table]) => void,
): number {
  const { read, advance } = rowFormats[table];
  let next = cursor;
  for (const row of decodeRange(range, read)) {
    next = advance(next, row);
    each(row);
  }
  return next;
}
