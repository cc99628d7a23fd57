/**
 * A replica's connection to one catalog. A snapshot of all items can be many megabytes, so the replica sends it in
 * parts, as fast as the catalog reads and without blocking the event loop. Changes that occur meanwhile are queued
 * behind the snapshot. A leader delays changes by up to `applyPauseMs` to send them in bulk, unless a reader of the
 * catalog waits for them.
 */

import { ByteReader } from "../../lib/bytes.ts";
import type { Connection } from "../../lib/net/connection.ts";
import { type OutgoingFrame, preEncodedFrame } from "../../lib/net/frame.ts";
import type { LogIndex, Position } from "../../lib/units.ts";
import { type ItemRow, itemsTable } from "../../market/tables/rows.ts";
import { encodeRows } from "../../protocol/reads/pages.ts";
import { type LeadershipNotice, serviceFrames } from "../../protocol/service.ts";
import { applyPauseMs } from "./apply-pace.ts";

const preEncodedChangeFrame = preEncodedFrame(serviceFrames.change);

const catalogLinkLimits = {
  /** The number of item rows in one frame of a snapshot. Sending this many takes a few milliseconds. */
  partRows: 5_000,
  partBytes: 1024 * 1024,
  /** Sending a snapshot pauses while at least this many bytes wait in the connection's send queue. */
  unreadBytes: 4 * 1024 * 1024,
  /**
   * The maximum size of the changes that are queued while a snapshot is being sent. Beyond it, the catalog is
   * disconnected.
   */
  queuedChangeBytes: 32 * 1024 * 1024,
  /** How often to check whether the catalog is ready for more rows of a snapshot. */
  pollMs: 10,
} as const;

/**
 * A snapshot of all items at one log index. The rows are immutable, so they can still be sent after the market has
 * changed.
 */
export interface ItemsSnapshot {
  readonly index: LogIndex;
  readonly position: Position;
  readonly rows: readonly ItemRow[];
}

export class CatalogLink {
  /** The newest version of the market's rules that this catalog supports, according to its own report. */
  knownRules = 1;
  #awaitedPosition = 0;
  /** The position of the last change that was sent or queued. */
  #lastChangePosition = 0;
  readonly #connection: Pick<Connection, "send" | "close" | "closed" | "queuedBytes">;
  /** The snapshot that is being sent. Undefined once its last part is sent. */
  #snapshot: ItemsSnapshot | undefined;
  /** The number of snapshot rows sent so far. */
  #sentRows = 0;
  #queuedChanges: Uint8Array[] = [];
  #queuedChangeBytes = 0;
  #timer: NodeJS.Timeout | undefined;

  constructor(connection: Pick<Connection, "send" | "close" | "closed" | "queuedBytes">) {
    this.#connection = connection;
  }

  /** The log position that the catalog's pending reads wait for. */
  get awaited(): number {
    return this.#awaitedPosition;
  }

  /** Records that a reader of the catalog waits for this position, and sends the delayed changes at once. */
  waitFor(position: Position): void {
    this.#awaitedPosition = position;
    if (this.#snapshot === undefined) this.#sendQueuedChanges();
  }

  /**
   * Asks the catalog to report, from now on, the log positions that its pending reads are waiting for. Changes that a
   * read waits for are then sent without delay.
   */
  requestAwaitedPositions(): void {
    this.#send(serviceFrames.reportAwaited, {});
  }

  sendNotice(notice: LeadershipNotice): void {
    this.#send(serviceFrames.leadership, notice);
  }

  /**
   * Sends a snapshot of all items. Later calls of `sendChange` must continue from that snapshot's state. Call this only
   * once.
   */
  sendItems(state: ItemsSnapshot): void {
    this.#snapshot = state;
    this.#sendParts();
  }

  /**
   * Sends an encoded change, after which the market is at `position`. The change is queued instead while a snapshot is
   * being sent. With `mayWait`, it may also be delayed briefly, to be sent together with later changes.
   */
  sendChange(body: Uint8Array, position: Position, mayWait: boolean): void {
    const isAwaited = this.#awaitedPosition > this.#lastChangePosition;
    this.#lastChangePosition = position;
    if (this.#snapshot === undefined) {
      if (!mayWait || isAwaited || this.#queuedChangeBytes + body.length > catalogLinkLimits.partBytes) {
        this.#sendQueuedChanges();
        this.#sendChangeFrame(body);
        return;
      }
      this.#timer ??= setTimeout(() => this.#sendQueuedChanges(), applyPauseMs);
    }
    this.#queuedChanges.push(body.slice());
    this.#queuedChangeBytes += body.length;
    if (this.#queuedChangeBytes > catalogLinkLimits.queuedChangeBytes)
      this.disconnect("the catalog reads the initial items too slowly");
  }

  /** Closes the connection. The catalog reconnects and starts again with all items. */
  disconnect(reason: string): void {
    this.closed();
    this.#connection.close(new Error(reason));
  }

  /** Call this when the connection is closed. */
  closed(): void {
    clearTimeout(this.#timer);
    this.#snapshot = undefined;
    this.#queuedChanges = [];
    this.#queuedChangeBytes = 0;
  }

  #sendParts(): void {
    const state = this.#snapshot;
    if (state === undefined) return;
    const full = this.#connection.queuedBytes > catalogLinkLimits.unreadBytes;
    const last = !full && this.#sendPart(state);
    if (!last) this.#timer = setTimeout(() => this.#sendParts(), full ? catalogLinkLimits.pollMs : 0);
    else this.#sendQueuedChanges();
  }

  /** Sends the snapshot's next part, and returns whether it was the last. */
  #sendPart(state: ItemsSnapshot): boolean {
    const { index, position } = state;
    const next = state.rows.slice(this.#sentRows, this.#sentRows + catalogLinkLimits.partRows);
    const { rows } = encodeRows(next, itemsTable.row.write, catalogLinkLimits.partBytes);
    this.#sentRows += new ByteReader(rows).varint();
    const more = this.#sentRows < state.rows.length;
    if (!more) this.#snapshot = undefined;
    const part = { index, position, last: !more, rows };
    this.#send(serviceFrames.feedItems, part);
    return !more;
  }

  #sendQueuedChanges(): void {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const queued = this.#queuedChanges;
    this.#queuedChanges = [];
    this.#queuedChangeBytes = 0;
    for (const body of queued) this.#sendChangeFrame(body);
  }

  #sendChangeFrame(body: Uint8Array): void {
    this.#send(preEncodedChangeFrame, body);
  }

  #send<T>(frame: OutgoingFrame<T>, value: T): void {
    if (this.#connection.closed || this.#connection.send(frame, value)) return;
    this.disconnect("the catalog does not read the change feed");
  }
}
