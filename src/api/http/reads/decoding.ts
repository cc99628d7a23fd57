/**
 * Decodes the binary answers of replicas: query results (a row count, followed by the encoded rows), and the market's
 * replies to commands.
 */

import { decodeReply, type Reply } from "../../../app/schema.ts";
import { ByteReader, DecodeError } from "../../../lib/bytes.ts";
import type { Codec } from "../../../lib/codec.ts";
import { type ItemRow, itemsTable, type OrderState, orderStateRow } from "../../../market/tables/rows.ts";

type RowCodec<Row> = Pick<Codec<Row>, "read">;

/** Decodes the rows of a query result. Throws `DecodeError` if they are corrupt. */
export function readRows<Row>(rows: Uint8Array, codec: RowCodec<Row>): Row[] {
  const reader = new ByteReader(rows);
  const count = reader.varint();
  const read: Row[] = [];
  for (let i = 0; i < count; i++) read.push(codec.read(reader));
  reader.end();
  return read;
}

export function readItemRows(rows: Uint8Array): readonly ItemRow[] {
  return readRows(rows, itemsTable.row);
}

export function readOrders(rows: Uint8Array): readonly OrderState[] {
  return readRows(rows, orderStateRow);
}

/** Decodes the requested order. Returns undefined if there is none, or if the replica's answer is corrupt. */
export function tryReadOrder(rows: Uint8Array): OrderState | undefined {
  return tryDecode(() => readOrders(rows))?.[0];
}

/** Decodes a replica's rows. Returns undefined if they are corrupt, which callers treat as no answer. */
export function tryReadRows<Row>(rows: Uint8Array, codec: RowCodec<Row>): readonly Row[] | undefined {
  return tryDecode(() => readRows(rows, codec));
}

/**
 * Decodes the market's reply to a command. Returns undefined if the bytes are corrupt: the command was processed, but
 * its outcome is unknown.
 */
export function tryReadReply(reply: Uint8Array): Reply | undefined {
  return tryDecode(() => decodeReply(reply));
}

/** Returns the result of `read`, or undefined if it throws `DecodeError`. */
export function tryDecode<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof DecodeError) return undefined;
    throw error;
  }
}
