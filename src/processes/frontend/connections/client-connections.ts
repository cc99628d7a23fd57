/**
 * Counts clients' connections and limits their number. Beyond the limit, open connections continue, and a new
 * one is refused: its first request is answered with 503, so that the client knows that nothing was done.
 * Only a few are refused in this way at a time; any more are closed at once, as are those that would speak TLS.
 */
import type { Socket } from "node:net";
import { httpLimits } from "../../../api/http/exchange/limits.ts";
import { connectionsWithin } from "../../../lib/net/connection-limit.ts";

/** How many connections a front-end serves, given the process's limit on open files and connections. */
export function servedConnectionsMax(openFilesMax: number | undefined): number {
  const reserved = httpLimits.reservedFiles + httpLimits.connectionsRefusedAtOnce;
  return connectionsWithin(openFilesMax, reserved, httpLimits.connections);
}

export class ClientConnections {
  readonly max: number;
  readonly #now: () => number;
  readonly #warn: (message: string) => void;
  #open = 0;
  #refusals = 0;
  #warnedMs = Number.NEGATIVE_INFINITY;
  /** Refused connections that wait for their 503. */
  #refused = 0;

  /** `warn` is called when connections are refused, but not often. */
  constructor(openFilesMax: number | undefined, now: () => number, warn: (message: string) => void) {
    this.max = servedConnectionsMax(openFilesMax);
    this.#now = now;
    this.#warn = warn;
  }

  /** Connections that are served. */
  get open(): number {
    return this.#open;
  }

  /** Connections that were refused since the start. */
  get refusals(): number {
    return this.#refusals;
  }

  /** Counts a new connection until it closes. Returns false if it is refused; it may then be destroyed already. */
  add(socket: Socket): boolean {
    if (this.#open >= this.max) {
      this.#refuse(socket);
      return false;
    }
    this.#open++;
    socket.once("close", () => this.#open--);
    return true;
  }

  #refuse(socket: Socket): void {
    this.#refusals++;
    if (this.#refused < httpLimits.connectionsRefusedAtOnce) {
      this.#refused++;
      const timer = setTimeout(() => socket.destroy(), httpLimits.refusedConnectionMs);
      socket.once("close", () => {
        this.#refused--;
        clearTimeout(timer);
      });
    } else {
      socket.destroy();
    }
    const nowMs = this.#now();
    if (nowMs - this.#warnedMs < httpLimits.refusalWarningEveryMs) return;
    this.#warnedMs = nowMs;
    this.#warn(
      `${this.max} connections are open, and new ones are refused. The limit follows from \`ulimit -n\` (docs/operations.md).`,
    );
  }
}
