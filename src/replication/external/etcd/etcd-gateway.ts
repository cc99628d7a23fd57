/**
 * Sends HTTP requests to the JSON gateway of an etcd cluster, so that no gRPC package is needed. Requests stay with one
 * etcd server, and move to the next one after a failure.
 */

import { Agent as HttpAgent, request as httpRequest, type IncomingMessage } from "node:http";
import { Agent as HttpsAgent, request as httpsRequest } from "node:https";
import { type ConnectionOptions, connect } from "node:tls";
import { parseJsonObject } from "../../../lib/json-object.ts";
import { connectionProblem } from "../port/connection-problem.ts";
import { EtcdError, etcdRefusal, isEtcdError } from "./etcd-error.ts";

export interface GatewayOptions {
  readonly endpoints: readonly { readonly host: string; readonly port: number }[];
  /** Gives the TLS options for each new connection. Without it, requests use plain HTTP. */
  readonly tls?: () => ConnectionOptions;
  /** An etcd server that does not answer within this time is considered down. */
  readonly timeoutMs: number;
  /** The result of `etcdctlCommand` for this cluster, with which advice to the operator begins its commands. */
  readonly etcdctl: string;
}

export type EtcdAnswer = Readonly<Record<string, unknown>>;

/** Receives the streamed responses of an etcd watch, until `signal` is aborted. */
export interface Watcher {
  readonly onAnswer: (answer: EtcdAnswer) => void;
  readonly signal: AbortSignal;
}

export class EtcdGateway {
  readonly #options: GatewayOptions;
  readonly #agent: HttpAgent | HttpsAgent;
  /** One cancel function for each watch that is open on the current etcd server. */
  readonly #watchCancellers = new Set<() => void>();
  #currentEndpointIndex = 0;

  constructor(options: GatewayOptions) {
    this.#options = options;
    const { tls } = options;
    this.#agent = new (tls === undefined ? HttpAgent : HttpsAgent)({ keepAlive: true });
    // This also bypasses the agent's cache of TLS sessions: a resumed session would keep the earlier certificate.
    if (tls)
      this.#agent.createConnection = (target) => connect({ ...(target as ConnectionOptions), ...tls() });
  }

  /** Posts a request, and rejects with `EtcdError` on failure. With a watcher, the promise settles when the watch ends. */
  post(path: string, body: unknown, token: string | undefined, watcher?: Watcher): Promise<EtcdAnswer> {
    const { endpoints, tls, timeoutMs, etcdctl } = this.#options;
    const asked = this.#currentEndpointIndex;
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
        this.#watchCancellers.delete(end);
        sent.destroy();
        resolve({});
      };
      const fail = (cause: unknown): void => {
        if (isOver) return;
        const error =
          cause instanceof EtcdError ? cause : unanswered("other", connectionProblem(cause), cause);
        reject(error);
        end();
        // Try another etcd server next. This one may refuse only because it has no leader, or has not yet seen a newly
        // granted permission.
        if (isEtcdError(error, "silent", "other", "not-permitted") && !watcher?.signal.aborted)
          this.#switchToNextEndpoint(asked);
      };
      const timer = setTimeout(() => fail(unanswered("silent", "timed out")), timeoutMs);
      if (watcher !== undefined) this.#watchCancellers.add(end);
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
            if (!isOver) watcher.onAnswer(parseAnswer(line, response, etcdctl));
          }
        }
        clearTimeout(timer);
        if (isStream && text === "")
          throw new Error("etcd unexpectedly closed the watch stream, which reports changes to keys");
        resolve(parseAnswer(text, response, etcdctl));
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
   * Switches to the next etcd server. Open watches are ended so that they reconnect there too: a watch on a partitioned
   * or paused server would stay silent forever.
   */
  #switchToNextEndpoint(member: number): void {
    // Several requests may fail at once. Only the first failure switches to the next server.
    if (this.#currentEndpointIndex !== member) return;
    this.#currentEndpointIndex++;
    for (const end of this.#watchCancellers) end();
  }
}

/**
 * The fields of all response formats of the etcd gateway, versions 3.4 to 3.6. A watch's responses are wrapped in
 * `result`.
 */
interface GatewayResponse extends EtcdAnswer {
  readonly header?: unknown;
  readonly result?: GatewayResponse;
  readonly message?: string;
  readonly error?: string | { readonly message?: string };
  readonly canceled?: boolean;
  readonly cancel_reason?: string;
}

/** Parses a response. Throws if it is an error, or does not come from etcd. */
function parseAnswer(text: string, { statusCode, headers }: IncomingMessage, etcdctl: string): EtcdAnswer {
  const parsed: GatewayResponse | undefined = parseJsonObject(text);
  const answer = parsed?.result ?? parsed ?? {};
  const { header, message, error, canceled, cancel_reason: reason } = answer;
  // etcd keeps the stream of a cancelled watch open, so throw to end it.
  if (canceled) throw etcdRefusal(reason ?? "the watch was canceled", etcdctl);
  if (statusCode === 200 && header !== undefined) return answer;
  const words = message ?? (typeof error === "string" ? error : error?.message);
  if (typeof words === "string") throw etcdRefusal(words, etcdctl);
  // If etcd refuses a request before it reaches the JSON gateway (for example because the client certificate has a
  // common name), the error is plain text.
  const isPlain = statusCode !== 404 && headers["content-type"]?.startsWith("text/plain");
  if (statusCode !== 200 && isPlain)
    throw etcdRefusal(text.trim().replace(/\s+/g, " ").slice(0, 200), etcdctl);
  throw new Error(
    `the answer is not from etcd (status ${statusCode}); is another program listening at this address, or is --enable-grpc-gateway off?`,
  );
}
