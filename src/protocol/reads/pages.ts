/** Encodes the rows of a query's result as a page: the row count, then each row. */
import { ByteWriter } from "../../lib/bytes.ts";
import type { ReadReply } from "../service.ts";

/** The encoded rows of one query result. `more` says that further rows were found but did not fit. */
export type Page = Pick<Extract<ReadReply, { kind: "rows" }>, "rows" | "more" | "next">;

export type WriteRow<Row> = (writer: ByteWriter, row: Row) => void;

/** Size limit of a page. The requester fetches the remaining rows with another request. */
const pageBytes = 1024 * 1024;

/** Buffers that are reused for every page. Each page is copied out of them at its exact size. */
const rowWriter = new ByteWriter(4_096);
const pageWriter = new ByteWriter(4_096);

/** Encodes rows with `write` until the page is full. The first row is always included, whatever its size. */
export function encodeRows<Row>(
  rows: readonly Row[],
  write: WriteRow<Row>,
  bytesMax: number = pageBytes,
): Page {
  rowWriter.reset();
  let count = 0;
  for (const row of rows) {
    if (rowWriter.length >= bytesMax) break;
    write(rowWriter, row);
    count++;
  }
  pageWriter.reset();
  pageWriter.varint(count);
  pageWriter.raw(rowWriter.peek());
  return { rows: pageWriter.copy(), more: count < rows.length };
}

/** Encodes a page with a single row, which is by far the most frequent case. */
export function encodeRow<Row>(row: Row, write: WriteRow<Row>): Page {
  pageWriter.reset();
  pageWriter.varint(1);
  write(pageWriter, row);
  return { rows: pageWriter.copy(), more: false };
}

export const emptyPage: Page = { rows: new Uint8Array([0]), more: false };
