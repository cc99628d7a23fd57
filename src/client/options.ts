/** The options of the client. */
import type { Random } from "../lib/random.ts";
import type { ClockNs } from "./clock.ts";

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
   * `http://host:port` or `https://host:port`. A path is prepended to the path of every request. For a certificate of your
   * own authority, start Node with `NODE_EXTRA_CA_CERTS=FILE`.
   */
  readonly url: string;
  /** The maximum number of connections; default 64. A browser chooses for itself. */
  readonly connections?: number;
  /** The time limit for a call, including all retries; default 30 s. */
  readonly deadlineMs?: number;
  /**
   * If a connection is silent for this long, the request is sent again on a new connection; default 2 s. The timeout
   * doubles with every retry of the request, so that a slow service does not get more and more requests. Raise it for
   * batches of several megabytes, which make way for single orders.
   */
  readonly attemptTimeoutMs?: number;
  /** The source of random numbers for the jitter between retries. */
  readonly random?: Random;
  readonly clock?: ClockNs;
}

export interface ClientOptions extends ConnectionOptions {
  /**
   * A key's secret, a buyer's token, or `BAZAAR_TOKEN`. A function is called for the first request, and again when its token
   * has expired or was refused. It must return tokens of the same buyer. If it fails, or takes longer than `deadlineMs`,
   * the call throws `not-authorised`.
   */
  readonly token?: string | (() => string | Promise<string>);
  /** The path of the market's items, such as `stocks`. Default: the client finds it. */
  readonly resource?: string;
  /** The consistency of all reads; default `linearizable`. */
  readonly consistency?: Consistency;
  /** Returns a new `Idempotency-Key` of 32 hexadecimal digits, never the same twice. Default: random. */
  readonly newKey?: () => string;
  /** Returns the `X-Request-Id` of a request and its retries, by which the market's access log finds them. Default: none. */
  readonly requestId?: () => string | undefined;
}
