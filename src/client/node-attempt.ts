/**
 * One attempt: sends an HTTP request on a keep-alive connection, and returns the reply or how the request was lost.
 * Uses Node's own HTTP client, whose connection pool is sufficient here, and which saves the dependency on undici.
 */
import type { Agent, ClientRequest, request } from "node:http";
import { type Attempt, type AttemptOutcome, type AttemptTimeouts, answered } from "./transport.ts";

export interface Target {
  readonly agent: Agent;
  readonly hostname: string;
  readonly port: number;
  /** Whether `agent` is an HTTPS agent. */
  readonly isSecure?: boolean;
}

/**
 * Returns Node's `http` or `https` module. It is looked up at run time instead of imported, so that browsers and their
 * bundlers can load this file.
 */
export function httpModule(isSecure = false): {
  readonly Agent: typeof Agent;
  readonly request: typeof request;
} {
  return isSecure ? process.getBuiltinModule("node:https") : process.getBuiltinModule("node:http");
}

/**
 * Send a request once. Never rejects: connection errors are returned as an outcome. `started` gets the request
 * object, so that the caller can abort it.
 */
export function attempt(
  target: Target,
  what: Attempt,
  { silenceMs, wholeMs }: AttemptTimeouts,
  started: (request: ClientRequest) => void,
): Promise<AttemptOutcome> {
  return new Promise((resolve) => {
    let silent = false;
    const outgoing = httpModule(target.isSecure).request({
      agent: target.agent,
      hostname: target.hostname,
      port: target.port,
      method: what.method,
      path: what.path,
      headers: what.headers,
      timeout: silenceMs,
      signal: what.streamUntil,
    });
    // Count the request as unsent only while it provably waits in the agent's queue, or for its socket to connect. The
    // absence of events is no proof: outside Node, `node:http` may send a request without emitting any.
    let isUnsent = Object.values(target.agent.requests).some((queue) => queue?.at(-1) === outgoing);
    const end = (outcome: AttemptOutcome): void => {
      clearTimeout(deadline);
      resolve(outcome);
    };
    const lost = (cause: Error): void => end({ kind: "lost", definite: isUnsent, silent, cause });
    const deadline = setTimeout(() => {
      const cause = new Error(`no answer within ${wholeMs} ms`);
      // A request that still waits for a connection emits no event when it is destroyed, so report the loss here.
      lost(cause);
      outgoing.destroy(cause);
    }, wholeMs);
    outgoing.on("socket", (socket) => {
      isUnsent = socket.connecting === true;
      if (isUnsent) socket.once(target.isSecure ? "secureConnect" : "connect", () => (isUnsent = false));
    });
    outgoing.on("timeout", () => {
      silent = true;
      outgoing.destroy(new Error(`no answer within ${silenceMs} ms`));
    });
    outgoing.on("error", lost);
    outgoing.on("response", (incoming) => {
      const header = (name: string): string | undefined => {
        const value = incoming.headers[name];
        return typeof value === "string" ? value : undefined;
      };
      incoming.setEncoding("utf8");
      incoming.on("error", lost);
      if (what.streamUntil !== undefined && incoming.statusCode === 200) {
        outgoing.setTimeout(0);
        const chunks: AsyncIterator<string, undefined> = incoming[Symbol.asyncIterator]();
        return end({ ...answered(200, "", header), stream: async () => (await chunks.next()).value });
      }
      let body = "";
      incoming.on("data", (chunk: string) => (body += chunk));
      incoming.on("end", () => end(answered(incoming.statusCode ?? 0, body, header)));
    });
    started(outgoing);
    outgoing.end(what.body);
  });
}
