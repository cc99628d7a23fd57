/** How buyers send their requests, which are repeated by the client library's rules until they have a final reply. */
import { randomUUID } from "node:crypto";
import { retryCause, waitBeforeRetryMs } from "../../src/client/retry.ts";
import { CommandFailure, exitCodes } from "../../src/lib/command-line/command-failure.ts";
import { ConnectionPool } from "./connection-pool.ts";
import { type Sleep, sharedSleep } from "./shared-sleep.ts";

/** A POST. */
export interface Call {
  /** What follows `/api/-/`. */
  readonly path: string;
  readonly token: string;
  readonly body: object;
  /** A question to the queue. These have connections of their own, so that no hold waits behind them. */
  readonly isPoll?: true;
  /** Counted from 0, and around. Default: each in turn, or the least busy one, as behind a load balancer. */
  readonly frontend?: number | undefined;
}

export interface Refusal {
  readonly reason: string;
  readonly message: string;
  readonly available?: number | undefined;
}

export type Reply<Data> = { readonly data: Data; readonly error?: undefined } | { readonly error: Refusal };

/** For each front-end. With few, a busy machine answers fewer requests, because each waits for the scheduler. */
const connections = { polls: 128, others: 128 } as const;
/** A slow machine may need long for a failover. */
export const deadlineMs = 120_000;

/** Ends a rehearsal, because the copy gave a request no usable answer. */
export const gaveUp = (why: string): CommandFailure =>
  new CommandFailure(exitCodes.failure, `The rehearsal could not go on: ${why}`);

export const refusalFailure = (what: string, { reason, message }: Refusal): CommandFailure =>
  gaveUp(`${what} was refused with ${reason}: ${message}`);

function requestText({ path, token, body, isPoll }: Call): string {
  const json = JSON.stringify(body);
  const key = isPoll ? "" : `idempotency-key: ${randomUUID()}\r\n`;
  const head = `POST /api/-/${path} HTTP/1.1\r\nhost: bazaar\r\nauthorization: Bearer ${token}\r\n${key}`;
  return `${head}content-type: application/json\r\ncontent-length: ${Buffer.byteLength(json)}\r\n\r\n${json}`;
}

/** The index of the pool with the shortest backlog; among equals, `preferred`. */
const leastBusy = (pools: readonly ConnectionPool[], preferred: number): number =>
  pools.reduce((best, { backlog }, i) => (backlog < (pools[best]?.backlog ?? 0) ? i : best), preferred);

export class BuyerApi {
  readonly sleep: Sleep;
  readonly counts = { requests: 0, repeated: 0 };
  readonly #signal: AbortSignal;
  readonly #pools: Readonly<Record<keyof typeof connections, readonly ConnectionPool[]>>;

  /** `urls`: of the front-ends. `signal` closes the connections, and makes all calls reject. */
  constructor(urls: readonly string[], signal: AbortSignal) {
    const pools = (size: number): ConnectionPool[] => urls.map((url) => new ConnectionPool(url, size));
    this.#pools = { polls: pools(connections.polls), others: pools(connections.others) };
    this.#signal = signal;
    this.sleep = sharedSleep(signal);
    signal.addEventListener("abort", () => {
      for (const pool of Object.values(this.#pools).flat()) pool.close();
    });
  }

  /** Rejects if there is no final reply in time. */
  async call<Data>(call: Call): Promise<Reply<Data>> {
    const pools = call.isPoll ? this.#pools.polls : this.#pools.others;
    const text = requestText(call);
    const first = call.frontend ?? leastBusy(pools, this.counts.requests % pools.length);
    let firstFailureMs: number | undefined;
    this.counts.requests++;
    for (let attempts = 1; ; attempts++) {
      this.#signal.throwIfAborted();
      const outcome = await (pools[(first + attempts - 1) % pools.length] as ConnectionPool).send(text);
      if (outcome.kind === "answered" && retryCause(outcome, true) === undefined)
        return JSON.parse(outcome.body) as Reply<Data>;
      firstFailureMs ??= performance.now();
      if (performance.now() - firstFailureMs > deadlineMs) {
        const last = outcome.kind === "lost" ? outcome.cause.message : outcome.body;
        throw gaveUp(`POST /${call.path} had no answer in ${deadlineMs / 1_000} s: ${last}`);
      }
      this.counts.repeated++;
      await this.sleep(waitBeforeRetryMs(outcome, attempts, Math.random));
    }
  }
}
