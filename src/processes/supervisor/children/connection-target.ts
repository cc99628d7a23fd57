/**
 * The supervisor's handle for passing client connections from the public port to one front-end. It also tracks whether
 * that front-end responds.
 *
 * The supervisor keeps its copy of a socket open until the front-end has acknowledged it, which the front-end does
 * before it reads a byte. If the front-end exits before that, nothing was read from the connection, and another
 * front-end can serve it. Only one transfer to each front-end is in progress at a time, because a connection that was
 * sent to a paused process (SIGSTOP) cannot be taken back. Node sends handles one at a time anyway.
 */
import type { Socket } from "node:net";
import { assert } from "../../../lib/assert.ts";
import type { Child } from "./child.ts";

/** A front-end that has not responded for this long gets no connections. */
const unresponsiveAfterMs = 200;

export type SendOutcome = "taken" | "moved" | "not-taken";

interface Transfer {
  readonly child: Child;
  readonly sinceMs: number;
  readonly settle: (outcome: SendOutcome) => void;
}

export class ConnectionTarget {
  readonly #isReady: () => boolean;
  #child: Child | undefined;
  #respondedAt = Number.NEGATIVE_INFINITY;
  #isFull = false;
  /** Only one ping is outstanding at a time, so that pings do not pile up in the IPC channel of a paused process. */
  #isPingPending = false;
  #transfer: Transfer | undefined;
  #responseListener: () => void = () => undefined;

  /** `isReady` returns whether the process has reported that it is ready and was not paused since. */
  constructor(isReady: () => boolean) {
    this.#isReady = isReady;
  }

  /** Sets the function that is called whenever the front-end answers a ping or reports that it is ready. */
  onResponse(listener: () => void): void {
    this.#responseListener = listener;
  }

  /** Call this each time the front-end's process is started. */
  attach(child: Child): void {
    this.#child = child;
    this.#respondedAt = Number.NEGATIVE_INFINITY;
    this.#isPingPending = false;
    // Wait for "close", because "exit" may come before the process's last message, and "disconnect" is not emitted
    // during a socket transfer.
    child.once("close", () => this.#failTransfer(child));
  }

  ping(hasBacklog = false): void {
    if (this.#isPingPending || !this.#isReady() || this.#child?.connected !== true) return;
    this.#isPingPending = true;
    this.#child.send({ kind: "ping", ...(hasBacklog && { hasBacklog }) }, undefined, {}, () => undefined);
  }

  /** Records that the front-end is responsive. Call this when it has sent the message `pong` or `ready`. */
  recordResponse(isFull = false): void {
    this.#isPingPending = false;
    this.#isFull = isFull;
    this.#respondedAt = performance.now();
    this.#responseListener();
  }

  /** Call this when the front-end has acknowledged a connection with the message `taken`. */
  recordAcknowledgement(): void {
    this.#finishTransfer(this.#child?.pid === process.pid ? "moved" : "taken");
  }

  /** When the current socket transfer began, or `undefined` if the front-end is free to receive a connection. */
  get busySinceMs(): number | undefined {
    return this.#transfer?.sinceMs;
  }

  /** Whether the front-end said in its last ping response that it has reached its connection limit. */
  get isFull(): boolean {
    return this.#isFull;
  }

  /** Whether the front-end is ready, and has responded within the last `unresponsiveAfterMs`. */
  isResponsive(nowMs: number): boolean {
    return (
      nowMs - this.#respondedAt <= unresponsiveAfterMs && this.#isReady() && this.#child?.connected === true
    );
  }

  /**
   * Sends a connection to the front-end. Call this only while no other transfer is in progress. It never rejects, and
   * resolves to:
   * - `taken`: the front-end has the connection, and the caller must close its own copy.
   * - `not-taken`: nothing was read from the connection, and another front-end can serve it.
   * - `moved`: the front-end runs in this process, and now owns the socket itself.
   */
  send(socket: Socket): Promise<SendOutcome> {
    const child = this.#child;
    assert(child !== undefined && this.#transfer === undefined, "one connection is transferred at a time");
    const { promise, resolve } = Promise.withResolvers<SendOutcome>();
    this.#transfer = { child, sinceMs: performance.now(), settle: resolve };
    child.send({ kind: "connection" }, socket, { keepOpen: true }, (error) => {
      if (error !== null) this.#failTransfer(child);
    });
    return promise;
  }

  #failTransfer(child: Child): void {
    if (this.#transfer?.child === child) this.#finishTransfer("not-taken");
  }

  #finishTransfer(outcome: SendOutcome): void {
    const settle = this.#transfer?.settle;
    this.#transfer = undefined;
    settle?.(outcome);
  }
}
