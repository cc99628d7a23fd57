/**
 * The public port of a market with several front-ends. The supervisor listens on it, and hands each accepted socket to
 * one of the responsive front-ends, round robin.
 *
 * Sockets are handed over instead of proxied. A proxy would copy every byte twice more, and all traffic would go
 * through one process. A handover costs the supervisor work only once per connection, so a busy or paused supervisor
 * delays new connections, but not requests on existing ones. The front-ends could instead share the listening socket at
 * no cost, but then the kernel would give connections to paused front-ends too.
 *
 * The supervisor pings the front-ends to see which ones respond. When a front-end dies, only the connections that it
 * had begun to serve are lost.
 *
 * With TLS, the market's additional plain HTTP port (layout.ts) is served in the same way.
 */

import { createServer, type Server, type Socket } from "node:net";
import { present } from "../../lib/assert.ts";
import { systemErrorCode } from "../../lib/failure.ts";
import type { Address } from "../../lib/net/address.ts";
import { connectionLimitFor } from "../../lib/net/connection-limit.ts";
import { listen, portOf } from "../../lib/net/server-socket.ts";
import type { ConnectionTarget } from "./children/connection-target.ts";
import { publicPortFailure } from "./children/public-port-failure.ts";

const pingEveryMs = 50;
/**
 * How long to wait for the next front-end in the round robin while it is still accepting its previous connection. After
 * this time it is skipped. Without the wait, the quickest front-end would get most long-lived connections of a burst.
 */
const busyFrontendWaitMs = 10;

/**
 * The number of file descriptors that the supervisor reserves for its children's IPC channels, output pipes and logs,
 * and for the control socket.
 */
const reservedFileDescriptors = 256;

interface PublicPortLimits {
  /** The maximum number of connections that wait for a front-end. Further ones are closed at once. */
  readonly waiting: number;
  /** A connection that has waited this long is closed. */
  readonly waitMs: number;
}

const publicPortLimits: PublicPortLimits = { waiting: 1_024, waitMs: 2_000 };

/**
 * Returns the limits for the market's public TCP port. The number of waiting connections is lowered if necessary, so
 * that the supervisor stays within its limit of open files.
 */
export function limitsWithinOpenFileLimit(openFilesMax: number | undefined): PublicPortLimits {
  const waiting = connectionLimitFor(openFilesMax, reservedFileDescriptors, publicPortLimits.waiting);
  return { ...publicPortLimits, waiting };
}

/** What the public port needs of a front-end in order to hand connections to it. */
export type FrontendTarget = Pick<
  ConnectionTarget,
  "onResponse" | "ping" | "isResponsive" | "isFull" | "busySinceMs" | "send"
>;

interface WaitingConnection {
  readonly socket: Socket;
  readonly untilMs: number;
}

export class PublicPort {
  readonly #servers: Server[] = [];
  readonly #limits: PublicPortLimits;
  #targets: readonly FrontendTarget[] = [];
  /** The index of the front-end whose turn is next in the round robin. */
  #nextTargetIndex = 0;
  /** The connections that wait for a front-end, oldest first. */
  #waitingConnections: WaitingConnection[] = [];
  #pingTimer: NodeJS.Timeout | undefined;
  #busyFrontendTimer: NodeJS.Timeout | undefined;
  #isClosed = false;

  private constructor(limits: PublicPortLimits) {
    this.#limits = limits;
  }

  /**
   * Listens on all the addresses, whose connections share one queue. Throws `CommandFailure` if listening on one of
   * them fails.
   */
  static async open(addresses: readonly Address[], limits = publicPortLimits): Promise<PublicPort> {
    const port = new PublicPort(limits);
    for (const address of addresses) {
      // `pauseOnConnect` keeps the supervisor from reading data meant for the front-end. `noDelay` stays in effect
      // after the socket is handed to a front-end.
      const server = createServer({ pauseOnConnect: true, noDelay: true }, (socket) => port.#accept(socket));
      port.#servers.push(server);
      // Make the kernel's accept queue as long as this class's own queue of waiting connections. A client that finds
      // the accept queue full retries only after a second.
      await listen(server, { ...address, backlog: limits.waiting }).catch((error: Error) => {
        port.close();
        throw publicPortFailure(address.host, address.port, systemErrorCode(error) ?? error.message);
      });
    }
    return port;
  }

  /** The port on which the first address is listening. Use it to learn the actual port if port 0 was requested. */
  get port(): number {
    return portOf(present(this.#servers[0], "an address"));
  }

  /**
   * Starts handing connections to these front-ends. Until this is called, accepted connections wait in the queue. Call
   * it only once.
   */
  serve(targets: readonly FrontendTarget[]): void {
    this.#targets = targets;
    for (const target of targets) target.onResponse(() => this.#dispatch());
    this.#pingTimer = setInterval(() => this.#tick(), pingEveryMs);
  }

  /** Stops listening, and closes the queued connections. Connections already handed to a front-end stay open. */
  close(): void {
    this.#isClosed = true;
    clearInterval(this.#pingTimer);
    clearTimeout(this.#busyFrontendTimer);
    for (const server of this.#servers) server.close();
    for (const { socket } of this.#waitingConnections) socket.destroy();
    this.#waitingConnections = [];
  }

  #accept(socket: Socket): void {
    // Ignore socket errors: the client may disconnect while its connection waits for a front-end.
    socket.on("error", () => undefined);
    if (this.#waitingConnections.length >= this.#limits.waiting) {
      socket.destroy();
      return;
    }
    this.#waitingConnections.push({ socket, untilMs: performance.now() + this.#limits.waitMs });
    this.#dispatch();
  }

  #tick(): void {
    for (const target of this.#targets) target.ping(this.#waitingConnections.length > 0);
    this.#dispatch();
    const now = performance.now();
    const expired = this.#waitingConnections.filter(({ untilMs }) => untilMs <= now);
    if (expired.length === 0) return;
    this.#waitingConnections = this.#waitingConnections.filter(({ untilMs }) => untilMs > now);
    for (const { socket } of expired) socket.destroy();
  }

  #dispatch(): void {
    while (this.#waitingConnections.length > 0) {
      const target = this.#pickNextFrontend();
      if (target === undefined) return;
      const next = this.#waitingConnections.shift();
      if (next !== undefined) void this.#send(next, target);
    }
  }

  /**
   * Picks the front-end for the next connection, round robin. Returns `undefined` if no front-end responds. Also
   * returns `undefined` while it waits for the next front-end in line to accept its previous connection.
   */
  #pickNextFrontend(): FrontendTarget | undefined {
    const now = performance.now();
    // Skip front-ends that are at their connection limit. If all are, hand the connection to one anyway, so that the
    // client gets a 503.
    const hasRoom = this.#targets.some((target) => target.isResponsive(now) && !target.isFull);
    for (let i = 0; i < this.#targets.length; i++) {
      const at = (this.#nextTargetIndex + i) % this.#targets.length;
      const target = this.#targets[at];
      if (target?.isResponsive(now) !== true || (hasRoom && target.isFull)) continue;
      const { busySinceMs } = target;
      if (busySinceMs === undefined) {
        this.#nextTargetIndex = at + 1;
        return target;
      }
      const waitMs = busySinceMs + busyFrontendWaitMs - now;
      if (waitMs > 0) {
        this.#dispatchLater(waitMs);
        return undefined;
      }
    }
    return undefined;
  }

  #dispatchLater(afterMs: number): void {
    this.#busyFrontendTimer ??= setTimeout(() => {
      this.#busyFrontendTimer = undefined;
      this.#dispatch();
    }, afterMs);
  }

  async #send(connection: WaitingConnection, target: FrontendTarget): Promise<void> {
    const outcome = await target.send(connection.socket);
    if (outcome === "not-taken" && !this.#isClosed) this.#waitingConnections.unshift(connection);
    else if (outcome !== "moved") connection.socket.destroy();
    this.#dispatch();
  }
}
