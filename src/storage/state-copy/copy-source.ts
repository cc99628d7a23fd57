/**
 * The server side of a state copy. It sends a snapshot of this replica's store, at one log index, to a *copier*
 * (another replica, or a backup), while this replica keeps working.
 *
 * The store reads and encodes all rows, without delaying answers to clients. Each part is sent on request, so a slow
 * copier costs only the snapshot that stays open for it.
 */

import { present, unreachable } from "../../lib/assert.ts";
import { type ByteReader, DecodeError } from "../../lib/bytes.ts";
import { OperatingFailure } from "../../lib/failure.ts";
import type { Connection } from "../../lib/net/connection.ts";
import { readMessage } from "../../lib/net/frame.ts";
import type { ConnectionHandler } from "../../lib/net/listener.ts";
import type { LogIndex } from "../../lib/units.ts";
import { type CopyReply, type CopyRequest, copyReplies, copyRequests } from "../../protocol/copy.ts";
import type { Snapshot, Store } from "../store/port.ts";
import type { AppendOnlyTable } from "../store/row-ranges.ts";
import { statePartBytes } from "../store/snapshot-state.ts";

export const copySourceLimits = {
  /** The maximum number of concurrent copies from one replica. Further ones are refused. */
  copies: 2,
  partBytes: statePartBytes,
  /**
   * The approximate size of one reply with rows of an append-only table. A reply has at least one row, if any is left.
   */
  rangeBytes: 512 * 1024,
  /**
   * A copying client that sends no request for this long is disconnected, so that the store can release its snapshot.
   */
  idleMs: 30_000,
} as const;

export interface CopySourceOptions {
  readonly store: Pick<Store, "flush" | "flushed" | "openSnapshot">;
  /** The newest version of the rules that this replica and every process connected to it support. */
  readonly knownRules: () => number;
  /** Returns the object keys of the log segments that this replica has recently written into its archive. */
  readonly archived?: () => readonly string[];
  /** Lets tests use smaller parts than `copySourceLimits` does. */
  readonly partBytes?: number;
  readonly rangeBytes?: number;
}

/** Serves copies of one replica's state. */
export class CopySource {
  readonly #options: Required<CopySourceOptions>;
  readonly #links = new Set<CopyClientHandler>();
  #activeCopies = 0;

  constructor(options: CopySourceOptions) {
    const { partBytes, rangeBytes } = copySourceLimits;
    this.#options = { partBytes, rangeBytes, archived: () => [], ...options };
  }

  /** Takes over a new connection whose first message has identified the peer as a client that copies state. */
  accept(connection: Connection): ConnectionHandler {
    const link = new CopyClientHandler(connection, this.#options, () => this.#admit(link));
    this.#links.add(link);
    void link.released.then(() => this.#links.delete(link));
    return link;
  }

  /** Takes one of the limited slots for concurrent copies, until `link` is released. Returns false if none is free. */
  #admit(link: CopyClientHandler): boolean {
    if (this.#activeCopies >= copySourceLimits.copies) return false;
    this.#activeCopies++;
    void link.released.then(() => this.#activeCopies--);
    return true;
  }

  /** Ends all copies. Resolves when they no longer use the store. */
  async close(): Promise<void> {
    await Promise.all(Array.from(this.#links, (link) => link.close()));
  }
}

/** The connection to one copying client, together with the snapshot of the store that this client is copying. */
class CopyClientHandler implements ConnectionHandler {
  readonly #connection: Connection;
  readonly #options: Required<CopySourceOptions>;
  readonly #admit: () => boolean;
  readonly #released = Promise.withResolvers<void>();
  readonly #idleTimer: NodeJS.Timeout;
  #phase: "new" | "copying" | "over" = "new";
  #answering = false;
  #closed = false;
  #snapshot: Snapshot | undefined;
  /** The parts of the snapshot's state that are still to be sent. */
  #unsentParts: Uint8Array[] = [];

  constructor(connection: Connection, options: Required<CopySourceOptions>, admit: () => boolean) {
    this.#connection = connection;
    this.#options = options;
    this.#admit = admit;
    const expire = (): void =>
      connection.close(
        new Error(
          `the state transfer timed out: the receiving replica sent no request for ${copySourceLimits.idleMs} ms`,
        ),
      );
    this.#idleTimer = setTimeout(expire, copySourceLimits.idleMs).unref();
  }

  /** Resolves when the connection is closed and the store's snapshot is released. */
  get released(): Promise<void> {
    return this.#released.promise;
  }

  close(): Promise<void> {
    this.#connection.close();
    return this.released;
  }

  frame(kind: number, body: ByteReader): void {
    const request = readMessage(copyRequests, kind, body);
    if (this.#answering)
      throw new DecodeError("the copying replica sent a request before the last one was answered");
    if (!this.#isExpected(request))
      throw new DecodeError(`the copying replica sent an unexpected request: ${request.kind}`);
    this.#answering = true;
    this.#computeAnswer(request).then(
      (answer) => this.#sendAnswer(answer),
      (error) => {
        if (!(error instanceof OperatingFailure)) throw error;
        this.#sendAnswer({ kind: "refused", code: error.code });
      },
    );
  }

  closed(): void {
    this.#closed = true;
    clearTimeout(this.#idleTimer);
    // The snapshot cannot be released while a request is reading it. In that case, `#sendAnswer` releases it later.
    if (!this.#answering) this.#releaseSnapshot();
  }

  #isExpected(request: CopyRequest): boolean {
    if (request.kind === "rules" || request.kind === "archived") return true;
    if (request.kind === "begin") return this.#phase === "new";
    if (request.kind === "more") return this.#unsentParts.length > 0;
    return this.#phase === "copying" && this.#unsentParts.length === 0;
  }

  async #computeAnswer(request: CopyRequest): Promise<CopyReply> {
    switch (request.kind) {
      case "begin":
        return this.#beginCopy(request.atLeast);
      case "more":
        return this.#nextStateReply();
      case "orders":
      case "cancellations":
      case "journal":
      case "answers":
        return this.#rowsReply(request.kind, request.cursor);
      case "rules":
        return { kind: "rules", version: this.#options.knownRules() };
      case "archived":
        return { kind: "archived", keys: Buffer.from(this.#options.archived().join("\n")) };
      default:
        return unreachable(request);
    }
  }

  async #beginCopy(atLeast: LogIndex): Promise<CopyReply> {
    const { store } = this.#options;
    const refused = { kind: "refused", code: "unavailable" } as const;
    if (!this.#admit()) return refused;
    // Refuse early if the store has not reached the log index `atLeast`. Clients repeat the request until it has, and
    // opening a snapshot for each attempt would be wasteful.
    await store.flush();
    if (store.flushed < atLeast) return refused;
    // This call rejects if the store is empty, or is itself receiving a copy from another replica.
    this.#snapshot = await store.openSnapshot(this.#options.partBytes);
    this.#unsentParts = [...this.#snapshot.stateParts];
    this.#phase = "copying";
    return this.#nextStateReply();
  }

  async #rowsReply(table: AppendOnlyTable, cursor: number): Promise<CopyReply> {
    return {
      kind: "rows",
      rows: await this.#requireSnapshot().rows(table, cursor, this.#options.rangeBytes),
    };
  }

  #nextStateReply(): CopyReply {
    const { index, term } = this.#requireSnapshot();
    const bytes = present(this.#unsentParts.shift(), "a part of the state");
    return { kind: "state", index, term, more: this.#unsentParts.length > 0, bytes };
  }

  #requireSnapshot(): Snapshot {
    return present(this.#snapshot, "the snapshot of a running copy");
  }

  #sendAnswer(answer: CopyReply): void {
    this.#answering = false;
    if (answer.kind === "refused") this.#phase = "over";
    if (this.#closed) {
      this.#releaseSnapshot();
      return;
    }
    this.#idleTimer.refresh();
    // A failed send can only mean that the connection is lost, so close it. The send queue cannot be full, because only
    // one answer is sent at a time.
    if (!this.#connection.send<unknown>(copyReplies[answer.kind], answer)) this.#connection.close();
  }

  #releaseSnapshot(): void {
    this.#phase = "over";
    const closing = this.#snapshot === undefined ? Promise.resolve() : this.#snapshot.close();
    this.#snapshot = undefined;
    this.#unsentParts = [];
    void closing.then(this.#released.resolve);
  }
}
