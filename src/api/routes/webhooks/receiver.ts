/**
 * Sends requests to one webhook, one at a time, over one connection that stays open between them.
 *
 * Redirects are not followed, as Standard Webhooks recommends: a redirect counts as a failure, so the address that is
 * allowed is the only one that is reached.
 */
import { Agent, type ClientRequest, type IncomingMessage, request } from "node:http";
import type { Socket } from "node:net";
import { AddressNotAllowed, type ConnectionOptions, openAllowedConnection } from "./allowed-connection.ts";
import { webhookLimits } from "./limits.ts";
import { retryAfterMs } from "./retry-pause.ts";

/** The result of an attempt. */
export type Attempt =
  | { readonly kind: "delivered" }
  | {
      readonly kind: "failed";
      /** The error message. It is short, because the market stores it. */
      readonly error: string;
      /** The receiver wants no more requests. */
      readonly isGone: boolean;
      /** The delay that the receiver requested with `Retry-After`. */
      readonly retryAfterMs: number;
    };

const failedAttempt = (error: string): Attempt => ({ kind: "failed", error, isGone: false, retryAfterMs: 0 });

function describeError(error: Error): string {
  if (error instanceof AddressNotAllowed) return error.message;
  return "code" in error && typeof error.code === "string" ? error.code : "the connection failed";
}

export interface ReceiverOptions extends ConnectionOptions {
  /** The time limit of a request; by default `webhookLimits.requestMs`. */
  readonly requestMs?: number;
}

export class Receiver {
  readonly #url: URL;
  readonly #options: ReceiverOptions;
  readonly #agent = new Agent({ keepAlive: true, maxSockets: 1 });
  #connecting: Socket | undefined;
  #request: ClientRequest | undefined;

  constructor(url: string, options: ReceiverOptions) {
    this.#url = new URL(url);
    this.#options = options;
    this.#agent.createConnection = (_, opened) => {
      let connecting: Socket | undefined;
      connecting = openAllowedConnection(this.#url, this.#options, (error, connection) => {
        // The next attempt may have begun.
        if (this.#connecting === connecting) this.#connecting = undefined;
        // The callback's type requires a connection, but Node itself omits it on errors.
        opened?.(error, connection as Socket);
      });
      this.#connecting = connecting;
      return undefined;
    };
  }

  /** Never rejects. */
  async post(body: string, headers: Readonly<Record<string, string>>): Promise<Attempt> {
    const attempt = await this.#send(body, headers);
    // The receiver may have closed the idle connection at the same moment.
    return attempt === "connection-was-stale" ? await this.#sendAnew(body, headers) : attempt;
  }

  async #sendAnew(body: string, headers: Readonly<Record<string, string>>): Promise<Attempt> {
    const attempt = await this.#send(body, headers);
    return attempt === "connection-was-stale" ? failedAttempt("ECONNRESET") : attempt;
  }

  /** Ends the current request, which then fails. */
  close(): void {
    this.#request?.destroy();
    this.#connecting?.destroy();
    this.#agent.destroy();
  }

  #send(body: string, headers: Readonly<Record<string, string>>): Promise<Attempt | "connection-was-stale"> {
    const { promise, resolve } = Promise.withResolvers<Attempt | "connection-was-stale">();
    const { pathname, search, host } = this.#url;
    const sent = request({
      // The agent opens the connections. `host` and `port` only serve as the key of the keep-alive connection.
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
      this.#connecting?.destroy();
    };
    const timer = setTimeout(() => {
      resolve(failedAttempt("no reply in time"));
      end();
    }, this.#options.requestMs ?? webhookLimits.requestMs);
    sent.on("error", (error) => {
      const wasStale = sent.reusedSocket && ["ECONNRESET", "EPIPE"].includes(describeError(error));
      resolve(wasStale ? "connection-was-stale" : failedAttempt(describeError(error)));
    });
    sent.on("close", () => resolve(failedAttempt("the connection was closed")));
    sent.on("response", (response) => {
      readReply(response, () => resolve(resultOf(response)));
    });
    sent.end(body);
    return promise.finally(() => clearTimeout(timer));
  }
}

/** Reads the reply to its end, so that the connection can be used again. A long one ends the connection instead. */
function readReply(response: IncomingMessage, then: () => void): void {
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

function resultOf({ statusCode = 0, headers }: IncomingMessage): Attempt {
  if (statusCode >= 200 && statusCode < 300) return { kind: "delivered" };
  return {
    kind: "failed",
    error: `status ${statusCode}`,
    isGone: statusCode === 410,
    retryAfterMs: retryAfterMs(headers["retry-after"], Date.now()),
  };
}
