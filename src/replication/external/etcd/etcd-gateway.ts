/**
 * HTTP requests to the JSON gateway of an etcd cluster, which needs no package. Each request goes to the member that
 * answered last, and to another one after a failure.
 */

import { Agent as HttpAgent, request as httpRequest, type IncomingMessage } from "node:http";
import { Agent as HttpsAgent, request as httpsRequest } from "node:https";
import type { SecureContextOptions } from "node:tls";
import { parseJsonObject } from "../../../lib/json-object.ts";
import { connectionProblem } from "../port/connection-problem.ts";
import { EtcdError, etcdRefusal, isEtcdError } from "./etcd-error.ts";

export interface GatewayOptions {
  readonly endpoints: readonly { readonly host: string; readonly port: number }[];
  /** The TLS options. Without them, requests use plain HTTP. */
  readonly tls?: Pick<SecureContextOptions, "ca" | "cert" | "key">;
  /** A member that does not answer within this time is considered down. */
  readonly timeoutMs: number;
}

export type EtcdAnswer = Readonly<Record<string, unknown>>;

/** Receives the answers of a watch, until the signal ends it. */
export interface Watcher {
  readonly onAnswer: (answer: EtcdAnswer) => void;
  readonly signal: AbortSignal;
}

export class EtcdGateway {
  readonly #options: GatewayOptions;
  readonly #agent: HttpAgent | HttpsAgent;
  /** Each function ends a watch on the current member. */
  readonly #watches = new Set<() => void>();
  #current = 0;

  constructor(options: GatewayOptions) {
    this.#options = options;
    const { tls } = options;
    this.#agent =
      tls === undefined ? new HttpAgent({ keepAlive: true }) : new HttpsAgent({ keepAlive: true, ...tls });
  }

  /** Posts a request, and rejects with `EtcdError` on failure. With a watcher, the promise settles when the watch ends. */
  post(path: string, body: unknown, token: string | undefined, watcher?: Watcher): Promise<EtcdAnswer> {
    const { endpoints, tls, timeoutMs } = this.#options;
    const asked = this.#current;
    const { host, port } = endpoints[asked % endpoints.length] as GatewayOptions["endpoints"][number];
    const headers = token === undefined ? {} : { authorization: token };
    const options = {
      agent: this.#agent,
      host,
      port,
      path,
      method: "POST",
      headers,
      signal: watcher?.signal,
    };
    const unanswered = (kind: "silent" | "other", reason: string, cause?: unknown): EtcdError =>
      new EtcdError(kind, `etcd does not answer at ${host}:${port}: ${reason}`, undefined, cause);
    return new Promise((resolve, reject) => {
      const sent = tls === undefined ? httpRequest(options) : httpsRequest(options);
      let isOver = false;
      const end = (): void => {
        isOver = true;
        clearTimeout(timer);
        this.#watches.delete(end);
        sent.destroy();
        resolve({});
      };
      const fail = (cause: unknown): void => {
        if (isOver) return;
        const error =
          cause instanceof EtcdError ? cause : unanswered("other", connectionProblem(cause), cause);
        reject(error);
        end();
        // A member that has no leader, or lags behind a new permission, refuses while others may serve.
        if (isEtcdError(error, "silent", "other", "not-permitted") && !watcher?.signal.aborted)
          this.#leave(asked);
      };
      const timer = setTimeout(() => fail(unanswered("silent", "timed out")), timeoutMs);
      if (watcher !== undefined) this.#watches.add(end);
      const read = async (response: IncomingMessage): Promise<void> => {
        const isStream = watcher !== undefined && response.statusCode === 200;
        let text = "";
        for await (const part of response.setEncoding("utf8")) {
          text += part;
          if (!isStream) continue;
          const lines = text.split("\n");
          text = lines.pop() ?? "";
          for (const line of lines.filter((one) => one !== "")) {
            clearTimeout(timer);
            if (!isOver) watcher.onAnswer(parseAnswer(line, response));
          }
        }
        clearTimeout(timer);
        if (isStream && text === "") throw new Error("it has ended the watch");
        resolve(parseAnswer(text, response));
      };
      sent.on("response", (response) => void read(response).catch(fail));
      sent.on("error", fail);
      sent.end(JSON.stringify(body));
    });
  }

  close(): void {
    this.#agent.destroy();
  }

  /**
   * Switches to the next member. Open watches are ended so that they move too: a watch on a partitioned or paused
   * member would stay silent for ever.
   */
  #leave(member: number): void {
    // Several requests may fail at once: only the first one goes on to the next member.
    if (this.#current !== member) return;
    this.#current++;
    for (const end of this.#watches) end();
  }
}

/** All forms in which the gateways of etcd 3.4 to 3.6 answer. A watch has its answers in `result`. */
interface Message extends EtcdAnswer {
  readonly header?: unknown;
  readonly result?: Message;
  readonly message?: string;
  readonly error?: string | { readonly message?: string };
  readonly canceled?: boolean;
  readonly cancel_reason?: string;
}

/** Parses a response. Throws if it is an error, or does not come from etcd. */
function parseAnswer(text: string, { statusCode, headers }: IncomingMessage): EtcdAnswer {
  const parsed: Message | undefined = parseJsonObject(text);
  const answer = parsed?.result ?? parsed ?? {};
  const { header, message, error, canceled, cancel_reason: reason } = answer;
  // The stream of a cancelled watch stays open.
  if (canceled) throw etcdRefusal(reason ?? "the watch was canceled");
  if (statusCode === 200 && header !== undefined) return answer;
  const words = message ?? (typeof error === "string" ? error : error?.message);
  if (typeof words === "string") throw etcdRefusal(words);
  // If etcd refuses a request before it reaches the gateway, for example over a certificate with a common name, the
  // error is plain text.
  const isPlain = statusCode !== 404 && headers["content-type"]?.startsWith("text/plain");
  if (statusCode !== 200 && isPlain) throw etcdRefusal(text.trim().replace(/\s+/g, " ").slice(0, 200));
  throw new Error(
    `the answer is not from etcd (status ${statusCode}); is another program listening at this address, or is --enable-grpc-gateway off?`,
  );
}
