/**
 * Checks a range of copied rows against the counters of the copied state. This finds most damage before it is stored,
 * and identifies the source that sent it. Whether all rows together match the state's hash is checked by the store
 * when it installs the copy.
 */
import { DecodeError } from "../../lib/bytes.ts";
import { nextUnskippedNumber, type SkippedRange } from "../../market/tables/skipped-orders.ts";
import type { Counters } from "../../market/values/counters.ts";
import { type AppendOnlyRows, type AppendOnlyTable, readRange } from "../store/row-ranges.ts";

const rowChecksByTable: {
  readonly [Table in AppendOnlyTable]: (row: AppendOnlyRows[Table], counters: Counters) => void;
} = {
  orders({ number, lines, totalMinor }, { nextOrder, nextItem }) {
    if (number >= nextOrder)
      throw new DecodeError(`the copy has order ${number}, but its next order number is ${nextOrder}`);
    let total = 0;
    for (const { id, quantity, priceMinor } of lines) {
      if (id >= nextItem) throw new DecodeError(`order ${number} contains item ${id}, which does not exist`);
      total += quantity * priceMinor;
    }
    if (total === totalMinor) return;
    throw new DecodeError(`order ${number} has a total of ${totalMinor}, but its lines add up to ${total}`);
  },
  cancellations({ order, position }, { nextOrder }) {
    if (order < nextOrder) return;
    throw new DecodeError(`the cancellation at position ${position} refers to an order that does not exist`);
  },
  journal() {},
  answers({ position, tick, outcome }, { ticks, nextOrder }) {
    if (tick > ticks)
      throw new DecodeError(
        `the stored reply at position ${position} is newer than the snapshot that contains it (clock tick ${tick}, expected at most ${ticks})`,
      );
    if (outcome.kind === "reply" || outcome.number < nextOrder) return;
    throw new DecodeError(`the stored reply at position ${position} names an order that does not exist`);
  },
};

/**
 * Checks one range of copied rows, and returns the cursor for the next range (storage/store/row-ranges.ts). Throws
 * `DecodeError` with a description of the problem if a row is invalid.
 */
export function checkRange<Table extends AppendOnlyTable>(
  table: Table,
  range: Uint8Array,
  cursor: number,
  counters: Counters,
  skipped: readonly SkippedRange[] = [],
): number {
  let nextOrder = cursor;
  let before = 0;
  return readRange(table, range, cursor, (row) => {
    const { position } = row;
    if (position <= before || position > counters.position)
      throw new DecodeError(`the row at position ${position} of the table ${table} is out of order`);
    before = position;
    rowChecksByTable[table](row, counters);
    if (!("number" in row)) return;
    const expected = nextUnskippedNumber(skipped, nextOrder);
    if (row.number !== expected)
      throw new DecodeError(
        `the copied orders are out of sequence: found order ${row.number} instead of order ${expected}`,
      );
    nextOrder = expected + 1;
  });
}
