/**
 * Decodes the frames of a change feed, a few thousand rows per turn of the event loop. This lets a catalog keep
 * answering requests while it receives 1,000,000 items, or a change that restocks all of them.
 */

import { ByteReader } from "../../lib/bytes.ts";
import { type ItemRow, itemsTable } from "../../market/tables/rows.ts";
import type { AppliedChange, FeedItems } from "../../protocol/feed.ts";
import type { FeedInput } from "./feed-follower.ts";

export type FeedFrame =
  | { readonly kind: "items"; readonly part: FeedItems }
  | { readonly kind: "change"; readonly change: AppliedChange };

/** Decoding this many rows takes about five milliseconds. */
const rowsPerTurn = 2_000;

/** Reads a count-prefixed sequence of encoded rows. */
class RowReader {
  readonly #reader: ByteReader;
  #remainingRows: number;

  constructor(rows: Uint8Array) {
    this.#reader = new ByteReader(rows);
    this.#remainingRows = this.#reader.varint();
  }

  get isDone(): boolean {
    return this.#remainingRows === 0;
  }

  /** Reads up to `count` further rows. Throws `DecodeError` if they are malformed. */
  read(count: number): ItemRow[] {
    const rows: ItemRow[] = [];
    for (let i = Math.min(count, this.#remainingRows); i > 0; i--)
      rows.push(itemsTable.row.read(this.#reader));
    this.#remainingRows -= rows.length;
    if (this.isDone) this.#reader.end();
    return rows;
  }
}

export class FeedDecoder {
  readonly #onInput: (input: FeedInput) => void;
  readonly #onError: (error: unknown) => void;
  #queuedFrames: FeedFrame[] = [];
  /** For the first queued frame: its reader, and the rows read so far. */
  #reader: RowReader | undefined;
  #rows: ItemRow[] = [];
  #isDecodeScheduled = false;

  /**
   * `onInput` receives the decoded frames in order. Decoding may continue after `add` has returned, and errors from
   * then on go to `onError`.
   */
  constructor(onInput: (input: FeedInput) => void, onError: (error: unknown) => void) {
    this.#onInput = onInput;
    this.#onError = onError;
  }

  /**
   * Decodes the frame, usually at once. A large frame takes several turns of the event loop. Throws `DecodeError` if
   * malformed rows are found during this call.
   */
  add(frame: FeedFrame): void {
    this.#queuedFrames.push(frame);
    if (!this.#isDecodeScheduled) this.#decode();
  }

  /** Drops all frames that are not delivered yet. */
  clear(): void {
    this.#queuedFrames = [];
    this.#reader = undefined;
    this.#rows = [];
  }

  #decode(): void {
    let rowBudget = rowsPerTurn;
    for (let [frame] = this.#queuedFrames; frame !== undefined; [frame] = this.#queuedFrames) {
      if (rowBudget === 0) {
        this.#decodeLater();
        return;
      }
      this.#reader ??= new RowReader(frame.kind === "items" ? frame.part.rows : frame.change.rows);
      const reader = this.#reader;
      const rows = reader.read(rowBudget);
      rowBudget -= rows.length;
      if (reader.isDone) {
        this.#queuedFrames.shift();
        this.#reader = undefined;
      }
      this.#deliver(frame, rows, reader.isDone);
    }
  }

  /**
   * Passes decoded rows to `onInput`. The initial snapshot of items may be delivered in several calls, but the rows of
   * one change must be delivered together.
   */
  #deliver(frame: FeedFrame, rows: ItemRow[], isDone: boolean): void {
    if (frame.kind === "items") {
      const { part } = frame;
      this.#onInput({ kind: "items", part: { ...part, last: part.last && isDone, rows } });
      return;
    }
    const all = this.#rows.length === 0 ? rows : this.#rows.concat(rows);
    this.#rows = isDone ? [] : all;
    if (isDone) this.#onInput({ kind: "change", change: { ...frame.change, rows: all } });
  }

  #decodeLater(): void {
    this.#isDecodeScheduled = true;
    setImmediate(() => {
      this.#isDecodeScheduled = false;
      try {
        this.#decode();
      } catch (error) {
        this.#onError(error);
      }
    });
  }
}
