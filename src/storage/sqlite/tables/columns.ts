/** Converts the market's values to SQL columns and back. Hashes are blobs; order lines are JSON. */

import { assert } from "../../../lib/assert.ts";
import type { Hash128 } from "../../../lib/hash128.ts";
import { orderNumber, position, ticks } from "../../../lib/units.ts";
import type { Outcome, StoredReply } from "../../../market/state/reply.ts";
import type { OrderDetails } from "../../../market/tables/order-details.ts";
import type { OrderLine } from "../../../market/tables/order-line.ts";
import type { CancellationRow, OrderRow, OrderState } from "../../../market/tables/rows.ts";
import type { StoredReplyId } from "../../../market/values/request-id.ts";

/**
 * Writes a 128-bit hash into `bytes`, most significant byte first, so that SQLite's `hex()` returns the same text as
 * `formatHash`.
 */
export function putHash(bytes: Uint8Array, offset: number, hash: Hash128): void {
  let at = offset;
  for (let word = 3; word >= 0; word--) {
    const value = hash[word] as number;
    bytes[at++] = value >>> 24;
    bytes[at++] = value >>> 16;
    bytes[at++] = value >>> 8;
    bytes[at++] = value;
  }
}

export function hashToBlob(hash: Hash128): Buffer {
  const blob = Buffer.allocUnsafe(16);
  putHash(blob, 0, hash);
  return blob;
}

export function hashFromBlob(blob: Uint8Array, at = 0): Hash128 {
  const view = new DataView(blob.buffer, blob.byteOffset, blob.length);
  return [view.getUint32(at + 12), view.getUint32(at + 8), view.getUint32(at + 4), view.getUint32(at)];
}

/**
 * Throws unless a column's value is a safe integer. Use it for plain numbers, which no constructor such as `position()`
 * validates.
 */
export function checkedInteger(value: number): number {
  assert(Number.isSafeInteger(value), () => `a column contains ${String(value)}, which is not an integer`);
  return value;
}

export interface OrderColumns {
  readonly number: number;
  readonly position: number;
  readonly side: OrderRow["side"];
  readonly shape: OrderRow["shape"];
  readonly lines: string;
  readonly total_minor: number;
  readonly reference: string | null;
  readonly customer: string | null;
  readonly details: string | null;
  readonly at: number;
}

export function orderFromColumns(row: OrderColumns): OrderRow {
  return {
    number: orderNumber(row.number),
    position: position(row.position),
    side: row.side,
    shape: row.shape,
    lines: JSON.parse(row.lines) as OrderLine[],
    totalMinor: row.total_minor,
    ...(row.reference !== null && { reference: row.reference }),
    ...(row.customer !== null && { customer: row.customer }),
    ...(row.details !== null && { details: JSON.parse(row.details) as OrderDetails }),
    at: row.at,
  };
}

/** A row of `order_states`. */
export interface OrderStateColumns extends OrderColumns {
  readonly cancelled_position: number | null;
  readonly cancelled_at: number | null;
}

export function orderStateFromColumns(row: OrderStateColumns): OrderState {
  const order = orderFromColumns(row);
  const { cancelled_position, cancelled_at } = row;
  if (cancelled_position === null || cancelled_at === null) return { order, cancellation: undefined };
  const cancellation = { order: order.number, position: position(cancelled_position), at: cancelled_at };
  return { order, cancellation };
}

export interface CancellationColumns {
  readonly position: number;
  readonly number: number;
  readonly at: number;
}

export function cancellationFromColumns(row: CancellationColumns): CancellationRow {
  return { order: orderNumber(row.number), position: position(row.position), at: checkedInteger(row.at) };
}

export interface AnswerColumns {
  readonly body: Uint8Array;
  readonly tick: number;
  readonly position: number;
  readonly order_number: number | null;
  readonly cancelled_number: number | null;
  readonly reply: string | null;
}

export function answerFromColumns(id: StoredReplyId, row: AnswerColumns): StoredReply {
  return {
    id,
    body: hashFromBlob(row.body),
    tick: ticks(row.tick),
    position: position(row.position),
    outcome: outcomeFromColumns(row),
  };
}

function outcomeFromColumns(row: AnswerColumns): Outcome {
  if (row.order_number !== null) return { kind: "order", number: orderNumber(row.order_number) };
  if (row.cancelled_number !== null) {
    return { kind: "cancellation", number: orderNumber(row.cancelled_number) };
  }
  assert(row.reply !== null, "an answer is an order's number or a reply");
  return { kind: "reply", reply: JSON.parse(row.reply) };
}
