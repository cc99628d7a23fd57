/**
 * Sends the HTTP requests of a rehearsal's simulated buyers. Each request is retried, by the same rules as in the
 * client library, until it has a final reply.
 */
import { randomUUID } from "node:crypto";
import { retryCause, waitBeforeRetryMs } from "../../src/client/retry.ts";
import { CommandFailure, exitCodes } from "../../src/lib/command-line/command-failure.ts";
import { browserPost, formatRequest, preflightOf, serverPost } from "../harness/browser-requests.ts";
import { ConnectionPool } from "./connection-pool.ts";
import { createSharedSleep } from "./shared-sleep.ts";

/** A POST request to the market. */
export interface BuyerApiCall {
  /** The part of the path after `/api/`. */
  readonly path: string;
  readonly token: string;
  readonly body: object;
  /** The customer whose browser sends the request. By default, the shop's server sends it. */
  readonly browser?: string | undefined;
  /**
   * Whether the request polls the sale's waiting room. Polls have lower priority, so other requests never wait behind
   * them.
   */
  readonly isPoll?: true;
  /** The front-end's index, modulo the number of front-ends. The default is round robin. */
  readonly frontend?: number | undefined;
}

export interface Refusal {
  readonly reason: string;
  readonly message: string;
  readonly available?: number | undefined;
}

export type Reply<Data> = { readonly data: Data; readonly error?: undefined } | { readonly error: Refusal };

export interface ConnectionCounts {
  readonly opened: number;
  /** The highest number of connections that were open to one front-end at once. */
  readonly peak: number;
  /** The number of connections that got a 503 because the front-end was at its connection limit. */
  readonly refused: number;
}

/** The most connections that the simulated shop's server keeps open to each front-end. */
const shopServerConnectionCount = 16;
/**
 * How long a rehearsal keeps retrying one request. It is generous, because a failover can take long on a slow machine.
 */
export const requestDeadlineMs = 120_000;

/** Builds the error that ends a rehearsal when the market under test gives no usable answer to a request. */
export const rehearsalFailure = (why: string): CommandFailure =>
  new CommandFailure(exitCodes.failure, `The rehearsal could not go on: ${why}`);

export const refusalFailure = (what: string, { reason, message }: Refusal): CommandFailure =>
  rehearsalFailure(`${what} was refused with ${reason}: ${message}`);

/**
 * `urls` are the addresses of the front-ends, and `connectionsMax` is the most connections to open to each. Aborting
 * `signal` closes the connections, and makes all calls reject.
 */
export function createBuyerApi(urls: readonly string[], connectionsMax: number, signal: AbortSignal) {
  const counts = { requests: 0, repeated: 0 };
  /** For each path, the customers whose browser has cached the answer to its CORS preflight. */
  const preflighted = new Map<string, Set<string>>();
  let refusedConnectionCount = 0;
  const pools = urls.map((url) => new ConnectionPool(url, connectionsMax));
  const sleep = createSharedSleep(signal);
  signal.addEventListener("abort", () => {
    for (const pool of pools) pool.close();
  });

  async function send<Data>(call: BuyerApiCall, text: string): Promise<Reply<Data>> {
    const client = call.browser ?? `shop ${counts.requests % shopServerConnectionCount}`;
    const first = call.frontend ?? counts.requests;
    let firstFailureMs: number | undefined;
    counts.requests++;
    for (let attempts = 1; ; attempts++) {
      signal.throwIfAborted();
      const pool = pools[(first + attempts - 1) % pools.length] as ConnectionPool;
      const outcome = await pool.send(client, text, call.isPoll === true);
      if (outcome.kind === "answered" && retryCause(outcome, true) === undefined)
        return JSON.parse(outcome.body) as Reply<Data>;
      if (outcome.kind === "answered" && outcome.body.includes("Too many connections"))
        refusedConnectionCount++;
      firstFailureMs ??= performance.now();
      if (performance.now() - firstFailureMs > requestDeadlineMs) {
        const last = outcome.kind === "lost" ? outcome.cause.message : outcome.body;
        throw rehearsalFailure(`POST /${call.path} had no answer in ${requestDeadlineMs / 1_000} s: ${last}`);
      }
      counts.repeated++;
      await sleep(waitBeforeRetryMs(outcome, attempts, Math.random));
    }
  }

  return {
    counts,
    sleep,

    get connections(): ConnectionCounts {
      return {
        opened: pools.reduce((sum, { counts }) => sum + counts.opened, 0),
        peak: Math.max(...pools.map(({ counts }) => counts.peak)),
        refused: refusedConnectionCount,
      };
    },

    /**
     * Sends a request, retrying at the next front-end after each failure. Rejects if there is no final reply within
     * `requestDeadlineMs`. A browser's first request to a path follows a CORS preflight.
     */
    async call<Data>(call: BuyerApiCall): Promise<Reply<Data>> {
      const { path, token, body, browser, isPoll } = call;
      const post = browser === undefined ? serverPost : browserPost;
      const request = post(`/api/${path}`, token, body, isPoll ? undefined : randomUUID());
      if (browser !== undefined && !preflighted.get(path)?.has(browser)) {
        const { error } = await send(call, formatRequest(preflightOf(request)));
        if (error !== undefined) throw refusalFailure("a browser's CORS preflight", error);
        preflighted.set(path, (preflighted.get(path) ?? new Set<string>()).add(browser));
      }
      return await send(call, formatRequest(request));
    },
  };
}
export type BuyerApi = ReturnType<typeof createBuyerApi>;
