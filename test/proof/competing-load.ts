/**
 * Heavy requests that must not delay a market's orders: searches, order lists, filters, replies that the client never
 * reads, and very large batches. Each load has a fixed number of clients, and runs until it is stopped.
 */
import { Agent, type OutgoingHttpHeaders, request } from "node:http";
import { connect } from "node:net";
import { setTimeout as sleep } from "node:timers/promises";
import {
  busyCustomer,
  largeMarketResource,
  maxLinesCustomer,
  maxOrderLines,
  rareItem,
} from "./large-market.ts";

export const loadKinds = ["searches", "lists", "filter", "batches", "silent-readers"] as const;
export type LoadKind = (typeof loadKinds)[number];

/** A pseudo-status under which to count a batch that was answered with 200, but in which some orders failed. */
const partlyFailedStatus = 207;

/** Called with the status of each reply; 0 if the connection ended without one. */
type StatusCounter = (status: number) => void;

export interface CompetingLoad {
  readonly name: string;
  readonly kind: LoadKind;
  /** Whether this load is included when all kinds of load run together. Lighter variants of a load are not. */
  readonly isLargest: boolean;
  run(port: number, signal: AbortSignal, count: StatusCounter): Promise<void>;
}

const host = "127.0.0.1";
/** How long a client waits after a refused request before it sends the next. */
const pauseAfterRefusalMs = 250;
const errorJsonPrefix = '{"error":';
const batchTimeoutMs = 60_000;
const silentConnectionMs = 5_000;
const manyLineOrdersPerBatch = 1_800;

interface LoadRequest {
  readonly path: string;
  readonly body?: string;
}

/** Sends one request, and resolves to its status once the whole reply has arrived, or to 0 if the connection fails. */
function sendRequest(
  port: number,
  agent: Agent,
  { path, body }: LoadRequest,
  signal: AbortSignal,
): Promise<number> {
  const headers: OutgoingHttpHeaders =
    body === undefined
      ? {}
      : { "content-type": "application/json", "content-length": Buffer.byteLength(body) };
  return new Promise((resolve) => {
    const method = body === undefined ? "GET" : "POST";
    const sent = request({ host, port, agent, path, method, headers, signal }, (reply) => {
      let status = reply.statusCode ?? 0;
      if (body !== undefined && status === 200) {
        let text = "";
        reply.setEncoding("latin1").on("data", (chunk: string) => {
          text = text.slice(-errorJsonPrefix.length) + chunk;
          if (text.includes(errorJsonPrefix)) status = partlyFailedStatus;
        });
      }
      reply.resume();
      reply.once("end", () => resolve(status));
      reply.once("error", () => resolve(0));
    });
    sent.once("error", () => resolve(0));
    sent.end(body);
  });
}

interface RequestLoadOptions {
  readonly name: string;
  readonly kind: LoadKind;
  readonly isLargest?: boolean;
  /** The number of concurrent clients. Each sends its next request as soon as the previous one is answered. */
  readonly clients: number;
  readonly next: (number: number) => LoadRequest;
}

function requestLoad({ name, kind, isLargest = true, clients, next }: RequestLoadOptions): CompetingLoad {
  const run: CompetingLoad["run"] = async (port, signal, count) => {
    const agent = new Agent({ keepAlive: true, maxSockets: clients });
    let number = 0;
    const client = async (): Promise<void> => {
      while (!signal.aborted) {
        // Wait for a batch's reply even after the load is stopped. The market would keep processing an abandoned batch,
        // and disturb the next measurement.
        const isAwaited = kind === "batches";
        const status = await sendRequest(
          port,
          agent,
          next(number++),
          isAwaited ? AbortSignal.timeout(batchTimeoutMs) : signal,
        );
        if (signal.aborted && !isAwaited) return;
        count(status);
        if (status !== 200) await sleep(pauseAfterRefusalMs, undefined, { signal }).catch(() => undefined);
      }
    };
    await Promise.all(Array.from({ length: clients }, client));
    agent.destroy();
  };
  return { name, kind, isLargest, run };
}

/** Creates a load of clients that request a long list and never read the reply. Each reconnects every few seconds. */
function nonReadingLoad(name: string, clients: number, path: string): CompetingLoad {
  const client = async (port: number, signal: AbortSignal): Promise<void> => {
    const socket = connect({ host, port });
    socket.on("error", () => undefined);
    // The socket has no data listener, so Node stops reading once its buffer is full.
    socket.write(`GET ${path} HTTP/1.1\r\nHost: ${host}\r\n\r\n`);
    await sleep(silentConnectionMs, undefined, { signal }).catch(() => undefined);
    socket.destroy();
  };
  const run: CompetingLoad["run"] = async (port, signal, count) => {
    const lane = async (): Promise<void> => {
      while (!signal.aborted) {
        await client(port, signal);
        count(0);
      }
    };
    await Promise.all(Array.from({ length: clients }, lane));
  };
  return { name, kind: "silent-readers", isLargest: true, run };
}

/** Builds a search request with a new search text each time, so that no cache can answer it. */
const uniqueSearchRequest = (number: number): LoadRequest => ({
  path: `/${largeMarketResource}?q=nowhere-${number}`,
});
const listPath = "/orders?limit=1000";
const manyLineOrdersListPath = `${listPath}&customer=${maxLinesCustomer}`;
let cachedBatchBody: string | undefined;

function largeBatchBody(): string {
  cachedBatchBody ??= JSON.stringify({
    orders: Array.from({ length: manyLineOrdersPerBatch }, () => ({ lines: maxOrderLines() })),
  });
  return cachedBatchBody;
}

export const competingLoads: readonly CompetingLoad[] = [
  requestLoad({
    name: "20 searches",
    kind: "searches",
    isLargest: false,
    clients: 20,
    next: uniqueSearchRequest,
  }),
  requestLoad({ name: "200 searches", kind: "searches", clients: 200, next: uniqueSearchRequest }),
  requestLoad({ name: "200 order lists", kind: "lists", clients: 200, next: () => ({ path: listPath }) }),
  requestLoad({
    name: "200 lists of orders with 100 lines",
    kind: "lists",
    clients: 200,
    next: () => ({ path: manyLineOrdersListPath }),
  }),
  nonReadingLoad("200 clients that never read", 200, manyLineOrdersListPath),
  requestLoad({
    name: "6 filters by customer and item",
    kind: "filter",
    clients: 6,
    next: () => ({ path: `/orders?customer=${busyCustomer}&name=${rareItem}` }),
  }),
  requestLoad({
    name: "3 batches of 1,800 orders of 100 lines",
    kind: "batches",
    clients: 3,
    next: () => ({ path: "/orders/batch", body: largeBatchBody() }),
  }),
];
