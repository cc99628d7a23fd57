/** The options of the client. */
import type { Random } from "../lib/random.ts";
import type { ClockNs } from "./clock.ts";
import type { Payout } from "./payout-types.ts";

/**
 * The consistency of reads.
 *
 * - `linearizable`: a read sees every write that was acknowledged before it began. Requires a majority of the
 *   replicas.
 * - `session`: a read sees every write that *this client* has made or seen, so time never goes backwards for it. Any
 *   replica that is up to date enough can answer, even without a majority.
 * - `stale`: a read sees any known state; a later read may show an older one.
 */
export type Consistency = "linearizable" | "session" | "stale";

/** Options for connections and retries. */
export interface ConnectionOptions {
  /**
   * The market's URL: `http://host:port` or `https://host:port`. If it has a path, that is prepended to the path of
   * every request. For a certificate from your own certificate authority, start Node with `NODE_EXTRA_CA_CERTS=FILE`.
   */
  readonly url: string;
  /** The maximum number of connections; default 64. Ignored in a browser, which manages its own connections. */
  readonly connections?: number;
  /** The time limit for a call, including all retries; default 30 s. */
  readonly deadlineMs?: number;
  /**
   * If a connection is silent for this long, the request is sent again on a new connection; default 2 s. The timeout
   * doubles with every retry of the request, so that a slow service is not flooded. Raise it for batches of several
   * megabytes, which the service slows down in favour of individual orders.
   */
  readonly attemptTimeoutMs?: number;
  /** The source of random numbers for the jitter between retries. */
  readonly random?: Random;
  /** The monotonic clock with which the client times its calls, in nanoseconds. */
  readonly clock?: ClockNs;
}

export interface ClientOptions extends ConnectionOptions {
  /**
   * An API key's secret, a buyer's token, or `BAZAAR_TOKEN`. If this is a function, it is called before the first
   * request, and again when its token has expired or was refused. It must always return tokens of the same buyer. If it
   * fails, or takes longer than `deadlineMs`, the call throws `not-authorised`.
   */
  readonly token?: string | (() => string | Promise<string>);
  /** The URL path of the market's items, such as `stocks`. By default the client asks the service for it. */
  readonly resource?: string;
  /** How fresh reads must be (docs/build/client.md#freshness). The default is `linearizable`. */
  readonly consistency?: Consistency;
  /**
   * A function that returns a new `Idempotency-Key` of 32 hexadecimal digits. It must never return the same key twice.
   * By default, keys are random.
   */
  readonly newKey?: () => string;
  /**
   * A function that returns the `X-Request-Id` for a request and its retries. This id identifies them in the market's
   * access log. Default: none.
   */
  readonly requestId?: () => string | undefined;
}

export interface RunPayoutsOptions {
  /** Stores the program's place in the change feed. `read` returns `undefined` or "" before the first `write`. */
  readonly position: {
    read(): string | undefined | Promise<string | undefined>;
    write(position: string): unknown;
  };
  /**
   * The program pays only for purchases whose money has changed after this log position. The default is 0, but a first
   * run without this option throws if it finds older refunds to pay.
   */
  readonly start?: number;
  /** The longest pause before the program looks at unfinished payouts, and calls `changedPayments`. The default is a minute. */
  readonly retryMs?: number;
  /** Ends the call after the current purchases. The call then throws the signal's reason. */
  readonly signal?: AbortSignal | undefined;
  /** Called and awaited after each `payOut`, also if it paid nothing. If it throws, the purchase is tried again. */
  readonly onPayout?: (order: number, payout: Payout) => unknown;
  /** Called for each error that the program survives, with the order if it concerns one. The default logs it. */
  readonly onError?: (error: unknown, order?: number) => void;
}
