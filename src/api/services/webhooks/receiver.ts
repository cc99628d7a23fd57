/**
 * Sends HTTP requests to one webhook's URL, one at a time, over a single keep-alive connection.
 *
 * Redirects are not followed, as Standard Webhooks recommends. A redirect counts as a failure, so it cannot lead to an
 * address that is not allowed.
 */
import { Agent, type ClientRequest, type IncomingMessage, request } from "node:http";
import type { Socket } from "node:net";
import { AddressNotAllowed, type ConnectionOptions, openAllowedConnection } from "./allowed-connection.ts";
import { webhookLimits } from "./limits.ts";
import { parseRetryAfterMs } from "./retry-pause.ts";

/** The result of one attempt to deliver a change to a webhook. */
export type AttemptResult =
  | { readonly kind: "delivered" }
  | {
      readonly kind: "failed";
      /** The error message. It is short, because the market stores it. */
      readonly error: string;
      /** For traces: a code such as `timeout`, if `error` is neither a status nor a system's error code. */
      readonly code?: string;
      /** Whether the receiver answered 410 Gone, which means that it wants no more requests. */
      readonly isGone: boolean;
      /** Set if the receiver asks for fewer requests: with 429, or with 503 and `Retry-After`. */
      readonly isOverloaded?: true;
      /** The delay that the receiver requested with `Retry-After`. */
      readonly retryAfterMs: number;
    };

/** The messages of the failures that have neither a status nor a system's error code, keyed by their code in traces. */
const failures: Readonly<Record<string, string>> = {
  timeout: "the receiver did not reply in time",
  "connection-failed": "the connection failed",
  "connection-lost": "the connection was closed",
  "address-not-allowed": new AddressNotAllowed().message,
};

/** `code` is a key of `failures`, or a system's error code such as `ECONNREFUSED`. */
const failedAttempt = (code: string): AttemptResult => ({
  kind: "failed",
  ...(failures[code] === undefined ? { error: code } : { error: failures[code], code }),
  isGone: false,
  retryAfterMs: 0,
});

function errorCodeOf(error: Error): string {
  if (error instanceof AddressNotAllowed) return "address-not-allowed";
  return "code" in error && typeof error.code === "string" ? error.code : "connection-failed";
}

export interface ReceiverOptions extends ConnectionOptions {
  /** The time limit of a request; by default `webhookLimits.requestMs`. */
  readonly requestMs?: number;
}

export class ReceiverClient {
  readonly #url: URL;
  readonly #options: ReceiverOptions;
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 1 });
  #connectingSocket: Socket | undefined;
  #request: ClientRequest | undefined;
  #isClosed = false;

  constructor(url: string, options: ReceiverOptions) {
    this.#url = new URL(url);
    this.#options = options;
    this.#agent.createConnection = (_, opened) => {
      let connecting: Socket | undefined;
      connecting = openAllowedConnection(this.#url, this.#options, (error, connection) => {
        // Clear the field only if it still holds this socket: a later attempt may have begun to connect already.
        if (this.#connectingSocket === connecting) this.#connectingSocket = undefined;
        // The cast is safe. `connection` is undefined only after an error. Node's own code also omits it in that case,
        // despite the callback's type.
        opened?.(error, connection as Socket);
      });
      this.#connectingSocket = connecting;
      return undefined;
    };
  }

  /** Sends one POST request, and resolves to its result. It never rejects: errors become failed attempts. */
  async post(
    body: string,
    headers: Readonly<Record<string, string>>,
    onStatus?: (status: number) => void,
  ): Promise<AttemptResult> {
    let attempt = await this.#send(body, headers, onStatus);
    // Retry once on a new connection if the receiver closed the idle one just as the request was sent.
    if (attempt === "connection-was-stale" && !this.#isClosed)
      attempt = await this.#send(body, headers, onStatus);
    return attempt === "connection-was-stale" ? failedAttempt("ECONNRESET") : attempt;
  }

  /** Closes the connection. A request that is in flight then fails. */
  close(): void {
    this.#isClosed = true;
    this.#request?.destroy();
    this.#connectingSocket?.destroy();
    this.#agent.destroy();
  }

  #send(
    body: string,
    headers: Readonly<Record<string, string>>,
    onStatus?: (status: number) => void,
  ): Promise<AttemptResult | "connection-was-stale"> {
    const { promise, resolve } = Promise.withResolvers<AttemptResult | "connection-was-stale">();
    const { pathname, search, host } = this.#url;
    const sent = request({
      // `#agent` decides where to connect. Node uses `host` and `port` here only to find a keep-alive connection to
      // reuse.
      host: this.#url.hostname,
      port: this.#url.port,
      agent: this.#agent,
      method: "POST",
      path: pathname + search,
      headers: { ...headers, host, "content-length": Buffer.byteLength(body) },
    });
    this.#request = sent;
    const end = (): void => {
      sent.destroy();
      this.#connectingSocket?.destroy();
    };
    const timer = setTimeout(() => {
      resolve(failedAttempt("timeout"));
      end();
    }, this.#options.requestMs ?? webhookLimits.requestMs);
    sent.on("error", (error) => {
      const wasStale = sent.reusedSocket && ["ECONNRESET", "EPIPE"].includes(errorCodeOf(error));
      resolve(wasStale ? "connection-was-stale" : failedAttempt(errorCodeOf(error)));
    });
    sent.on("close", () => resolve(failedAttempt("connection-lost")));
    sent.on("response", (response) => {
      onStatus?.(response.statusCode ?? 0);
      discardReplyBody(response, () => resolve(responseToAttemptResult(response)));
    });
    sent.end(body);
    return promise.finally(() => clearTimeout(timer));
  }
}

/**
 * Discards the reply's body, so that the connection can be reused. If the body is too long, the connection is closed
 * instead.
 */
function discardReplyBody(response: IncomingMessage, then: () => void): void {
  let bytes = 0;
  response.on("data", (chunk: Buffer) => {
    bytes += chunk.length;
    if (bytes <= webhookLimits.replyBytes) return;
    then();
    response.destroy();
  });
  response.on("end", then);
  response.on("error", then);
}

function responseToAttemptResult({ statusCode = 0, headers }: IncomingMessage): AttemptResult {
  if (statusCode >= 200 && statusCode < 300) return { kind: "delivered" };
  const retryAfterMs = parseRetryAfterMs(headers["retry-after"], Date.now());
  return {
    kind: "failed",
    error: `status ${statusCode}`,
    isGone: statusCode === 410,
    ...((statusCode === 429 || (statusCode === 503 && retryAfterMs > 0)) && { isOverloaded: true }),
    retryAfterMs,
  };
}
