/**
 * Sends requests over a pool of Node's keep-alive connections. Unlike `fetch`, this can tell whether a failed request
 * was sent, leaves a connection that has fallen silent, and takes less processor time.
 */
import type { Agent, ClientRequest } from "node:http";
import type { Duplex } from "node:stream";
import type { ClockNs } from "./clock.ts";
import { attempt, httpModule, type Target } from "./node-attempt.ts";
import type { Attempt, AttemptOutcome, AttemptTimeouts, Transport } from "./transport.ts";

/**
 * An idle connection older than this is closed. There may be several front-ends behind one address, and a restarted
 * one gets requests only over new connections.
 */
const connectionAgeMsMax = 5_000;

/**
 * Whether Node's own `node:http` can be used. It cannot in a browser. Cloudflare's workerd, Bun and Deno have their
 * own versions of it, whose events do not prove that a request was not sent.
 */
export const hasNodeModules =
  typeof globalThis.process?.getBuiltinModule === "function" &&
  Boolean(process.versions?.llhttp) &&
  !("bun" in process.versions || "deno" in process.versions);

export class NodeTransport implements Transport {
  readonly #target: Target;
  readonly #openRequests = new Set<ClientRequest>();

  constructor(url: URL, connections: number, clock: ClockNs) {
    const isSecure = url.protocol === "https:";
    // `fifo` uses all connections in turn, which spreads requests over all front-ends behind one address.
    const agent = new (httpModule(isSecure).Agent)({
      keepAlive: true,
      maxSockets: connections,
      maxFreeSockets: connections,
      scheduling: "fifo",
    });
    limitConnectionAge(agent, connectionAgeMsMax, clock);
    // URLs have brackets around IPv6 addresses, but `connect` expects none.
    const hostname = url.hostname.replace(/^\[|\]$/g, "");
    this.#target = { agent, hostname, port: Number(url.port || (isSecure ? 443 : 80)), isSecure };
  }

  async send(what: Attempt, timeouts: AttemptTimeouts): Promise<AttemptOutcome> {
    let sent: ClientRequest | undefined;
    const outcome = await attempt(this.#target, what, timeouts, (request) => {
      sent = request;
      this.#openRequests.add(request);
    });
    if (sent !== undefined) this.#openRequests.delete(sent);
    if (outcome.kind === "lost" && outcome.silent) this.#closeIdleConnections();
    return outcome;
  }

  /**
   * Closes all idle connections after a timeout. A paused front-end that does not respond on one connection does not
   * respond on the others either, while new connections may reach another front-end behind the same address.
   */
  #closeIdleConnections(): void {
    for (const sockets of Object.values(this.#target.agent.freeSockets)) {
      for (const socket of sockets ?? []) socket.destroy();
    }
  }

  close(): void {
    for (const request of this.#openRequests) request.destroy(new Error("the client was closed"));
    this.#target.agent.destroy();
  }
}

/**
 * Makes `agent` close a connection that becomes idle if it is older than `ageMsMax`. The age counts from the end of the
 * connection's first request.
 */
function limitConnectionAge(agent: Agent, ageMsMax: number, clock: ClockNs): void {
  const since = new WeakMap<Duplex, number>();
  const keep = agent.keepSocketAlive.bind(agent);
  // Node calls this when a connection becomes idle. If a request is queued, Node reuses the connection without this
  // check, whatever its age.
  agent.keepSocketAlive = (socket): boolean => {
    const now = clock();
    const first = since.get(socket);
    if (first === undefined) since.set(socket, now);
    else if (now - first > ageMsMax * 1e6) return false;
    const kept: unknown = keep(socket);
    return kept !== false;
  };
}
