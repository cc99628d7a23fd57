/**
 * Keeps the public port open while a market's only front-end restarts.
 *
 * The front-end binds the port, and sends the supervisor a copy of the listening socket. The supervisor never accepts
 * on that copy, so it costs a request nothing. When the front-end exits, the copy keeps the socket open, and new
 * connections wait in the kernel's accept queue. The next run asks for the socket when it can answer them.
 *
 * If no run will come, or none asks in time, the supervisor closes its copy. The kernel then resets the waiting
 * connections and refuses new ones, until a later run binds the port again.
 *
 * The next run first waits up to 2 s for its session, so that the waiting orders do not get 503. A run that hangs in
 * its start therefore holds no copy, and the supervisor alone can close the port.
 *
 * The socket travels as Node's bare handle. If it travelled as a `net.Server`, the supervisor would accept connections
 * too, and the backlog would fall to 511.
 */

import type { ListeningSocket } from "../../../lib/net/listening-socket.ts";

/**
 * The longest time that the port stays open without a front-end that accepts connections. It covers the longest delay
 * before a restart (lifecycle.ts), the start itself, and the new run's wait for a session.
 */
export const unattendedMsMax = 10_000;

export class KeptPort {
  #socket: ListeningSocket | undefined;
  #closeTimer: NodeJS.Timeout | undefined;

  get isOpen(): boolean {
    return this.#socket !== undefined;
  }

  /** Keeps this copy of the socket on which the front-end has begun to listen. */
  keep(socket: ListeningSocket): void {
    this.close();
    this.#socket = socket;
  }

  /** Notes that no front-end accepts connections any more. Further calls before `lend` do not extend the time. */
  noteUnattended(): void {
    if (this.isOpen) this.#closeTimer ??= setTimeout(() => this.close(), unattendedMsMax).unref();
  }

  /** Returns the socket for a run that will accept on it at once, or `undefined` if the port was closed meanwhile. */
  lend(): ListeningSocket | undefined {
    this.#cancelCloseTimer();
    return this.#socket;
  }

  /** Closes the supervisor's copy. A front-end that listens on the socket is not affected. */
  close(): void {
    this.#cancelCloseTimer();
    this.#socket?.close();
    this.#socket = undefined;
  }

  #cancelCloseTimer(): void {
    clearTimeout(this.#closeTimer);
    this.#closeTimer = undefined;
  }
}
