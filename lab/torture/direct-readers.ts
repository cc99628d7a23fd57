/**
 * Readers that bypass the front-ends and ask every order replica for its latest state, whether it leads or not. A
 * front-end asks only the replica that it believes to be the leader, which would hide a replica that wrongly believes
 * it still leads. Reads are sent without waiting for answers, because the interesting ones are those that a paused
 * replica finds when it resumes.
 */

import { readItemRows } from "../../src/api/http/reads/decoding.ts";
import { latestRules } from "../../src/app/schema.ts";
import { monotonicNs } from "../../src/client/clock.ts";
import { present } from "../../src/lib/assert.ts";
import { Dialer } from "../../src/lib/net/dialer.ts";
import { helloFrame } from "../../src/protocol/hello.ts";
import { readRequests } from "../../src/protocol/reads/read-request.ts";
import { type ReadReply, serviceFrames } from "../../src/protocol/service.ts";
import type { RecordedOperation } from "../shopper/recorder.ts";

/** The most unanswered reads that one direct reader may have. At this limit, it sends no more. */
const maxPendingReads = 20_000;
/** The first client id of the direct readers. It is above the ids of all other clients in a history. */
const firstReaderClientId = 10_000;

export interface DirectReaderOptions {
  /** The cluster's name, which its processes put into their handshake. */
  readonly cluster: string;
  /** Ports of the order replicas. */
  readonly ports: readonly number[];
  readonly items: readonly string[];
  /**
   * The number of reader connections to each replica. A resumed replica handles its connections in the order in which
   * data arrived on them. With several connections, it is likely to handle a read before it learns of the new leader.
   */
  readonly readersPerReplica: number;
  readonly askEveryMs: number;
}

/**
 * Receives each answered read as a history operation. An operation without `value` means that the replica did not know
 * the item.
 */
type ReadListener = (operation: RecordedOperation) => void;

interface PendingRead {
  readonly item: string;
  readonly start: number;
}

class DirectReader {
  readonly #clientId: number;
  readonly #items: readonly string[];
  readonly #onRead: ReadListener;
  readonly #dialer: Dialer;
  readonly #timer: NodeJS.Timeout;
  readonly #pendingReads = new Map<number, PendingRead>();
  #nextCorrelationId = 1;

  constructor(reading: DirectReaderOptions, number: number, port: number, read: ReadListener) {
    this.#clientId = firstReaderClientId + number;
    this.#items = reading.items;
    this.#onRead = read;
    const name = `reader-${number}`;
    this.#dialer = new Dialer(
      { host: "127.0.0.1", port },
      {
        connected: (connection) => {
          connection.send(helloFrame, {
            cluster: reading.cluster,
            role: "frontend",
            name,
            id: latestRules,
            incarnation: 1,
          });
        },
        frame: (kind, body) => {
          if (kind === serviceFrames.readReplies.kind)
            for (const answer of serviceFrames.readReplies.read(body)) this.#handleReply(answer);
        },
        lost: () => this.#pendingReads.clear(),
        refused: () => undefined,
      },
    );
    this.#timer = setInterval(() => this.#sendRead(), reading.askEveryMs);
  }

  #sendRead(): void {
    if (this.#pendingReads.size > maxPendingReads) return;
    const correlationId = this.#nextCorrelationId++;
    const item = present(this.#items[correlationId % this.#items.length], "item");
    const question = { correlationId, freshness: { kind: "latest" }, query: { kind: "item", item } } as const;
    const start = monotonicNs();
    const sent = this.#dialer.send(readRequests, [question]);
    if (sent) this.#pendingReads.set(correlationId, { item, start });
  }

  #handleReply(answer: ReadReply): void {
    const end = monotonicNs();
    const asked = this.#pendingReads.get(answer.correlationId);
    this.#pendingReads.delete(answer.correlationId);
    if (asked === undefined || answer.kind === "failed") return;
    const [row] = readItemRows(answer.rows);
    const found = { client: this.#clientId, op: "read", ...asked, end, status: row ? 200 : 404 } as const;
    if (row === undefined) return this.#onRead(found);
    const { quantity, volume, priceMinor, changed: position } = row;
    this.#onRead({ ...found, position, value: { quantity, volume, priceMinor } });
  }

  close(): void {
    clearInterval(this.#timer);
    this.#dialer.close();
  }
}

/** Starts several direct readers for each replica. They run until `close` is called. */
export class DirectReaders {
  readonly #readers: readonly DirectReader[];

  constructor(reading: DirectReaderOptions, read: ReadListener) {
    const ports = reading.ports.flatMap((port) =>
      Array.from({ length: reading.readersPerReplica }, () => port),
    );
    this.#readers = ports.map((port, number) => new DirectReader(reading, number, port, read));
  }

  close(): void {
    for (const reader of this.#readers) reader.close();
  }
}
