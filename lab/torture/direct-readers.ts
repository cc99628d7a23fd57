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

function startDirectReader(
  { cluster, items, askEveryMs }: DirectReaderOptions,
  number: number,
  port: number,
  onRead: ReadListener,
): () => void {
  const pending = new Map<number, { readonly item: string; readonly start: number }>();
  let nextCorrelationId = 1;
  const handleReply = (answer: ReadReply): void => {
    const end = monotonicNs();
    const asked = pending.get(answer.correlationId);
    pending.delete(answer.correlationId);
    if (asked === undefined || answer.kind === "failed") return;
    const [row] = readItemRows(answer.rows);
    const read = { client: firstReaderClientId + number, op: "read", ...asked, end } as const;
    if (row === undefined) return onRead({ ...read, status: 404 });
    const { quantity, volume, priceMinor, changed: position } = row;
    onRead({ ...read, status: 200, position, value: { quantity, volume, priceMinor } });
  };
  const name = `reader-${number}`;
  const hello = { cluster, role: "frontend", name, id: latestRules, incarnation: 1 } as const;
  const dialer = new Dialer(
    { host: "127.0.0.1", port },
    {
      connected: (connection) => void connection.send(helloFrame, hello),
      frame: (kind, body) => {
        if (kind === serviceFrames.readReplies.kind)
          for (const answer of serviceFrames.readReplies.read(body)) handleReply(answer);
      },
      lost: () => pending.clear(),
      refused: () => undefined,
    },
  );
  const timer = setInterval(() => {
    if (pending.size > maxPendingReads) return;
    const correlationId = nextCorrelationId++;
    const item = present(items[correlationId % items.length], "item");
    const question = { correlationId, freshness: { kind: "latest" }, query: { kind: "item", item } } as const;
    const start = monotonicNs();
    if (dialer.send(readRequests, [question])) pending.set(correlationId, { item, start });
  }, askEveryMs);
  return () => {
    clearInterval(timer);
    dialer.close();
  };
}

/** Starts several direct readers for each replica. They run until the result is disposed of. */
export function startDirectReaders(options: DirectReaderOptions, onRead: ReadListener): DisposableStack {
  const readers = new DisposableStack();
  const ports = options.ports.flatMap((port) =>
    Array.from({ length: options.readersPerReplica }, () => port),
  );
  for (const [number, port] of ports.entries())
    readers.defer(startDirectReader(options, number, port, onRead));
  return readers;
}
