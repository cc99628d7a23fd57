/**
 * A front-end as a target for connections to the public port: tells whether it responds, and passes client
 * connections to it.
 *
 * The supervisor keeps its copy of a connection open until the front-end has acknowledged it, which it does before it
 * reads a byte. If the front-end ends before that, nothing was read from the connection and another front-end can
 * serve it. Only one transfer to each front-end is in progress at a time, because a connection that was sent to a
 * paused process (SIGSTOP) cannot be taken back. Node sends handles one at a time anyway.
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
  /** One ping at a time: more of them would pile up in the channel of a paused process. */
  #isPingPending = false;
  #transfer: Transfer | undefined;
  #listener: () => void = () => undefined;

  /** `isReady` returns whether the process has reported that it is ready and was not paused since. */
  constructor(isReady: () => boolean) {
    this.#isReady = isReady;
  }

  /** Call `listener` after each response. */
  onResponse(listener: () => void): void {
    this.#listener = listener;
  }

  /** Call this each time the front-end's process is started. */
  attach(child: Child): void {
    this.#child = child;
    this.#respondedAt = Number.NEGATIVE_INFINITY;
    this.#isPingPending = false;
    // "close" comes after the last message of the process, unlike "exit". "disconnect" is not emitted during a transfer.
    child.once("close", () => this.#failed(child));
  }

  ping(hasBacklog = false): void {
    if (this.#isPingPending || !this.#isReady() || this.#child?.connected !== true) return;
    this.#isPingPending = true;
    this.#child.send({ kind: "ping", ...(hasBacklog && { hasBacklog }) }, undefined, {}, () => undefined);
  }

  /** Call this when the process has sent `pong` or `ready`. */
  responded(isFull = false): void {
    this.#isPingPending = false;
    this.#isFull = isFull;
    this.#respondedAt = performance.now();
    this.#listener();
  }

  /** Call this when the process has sent `taken`. */
  acknowledged(): void {
    this.#settle(this.#child?.pid === process.pid ? "moved" : "taken");
  }

  /** When the current transfer began. Undefined if the front-end is free to receive a connection. */
  get busySinceMs(): number | undefined {
    return this.#transfer?.sinceMs;
  }

  /** Whether the front-end has as many connections as it accepts, by its last response. */
  get isFull(): boolean {
    return this.#isFull;
  }

  /** Whether the front-end is ready and responds. */
  isResponsive(nowMs: number): boolean {
    return (
      nowMs - this.#respondedAt <= unresponsiveAfterMs && this.#isReady() && this.#child?.connected === true
    );
  }

  /**
   * Send a connection to the front-end. Call this only while no other transfer is in progress. Never rejects.
   * `taken`: the caller must close its copy of the connection. `not-taken`: nothing was read from it, and another
   * front-end can serve it. `moved`: the front-end runs in this process, and now owns the socket itself.
   */
  send(socket: Socket): Promise<SendOutcome> {
    const child = this.#child;
    assert(child !== undefined && this.#transfer === undefined, "one connection is transferred at a time");
    const { promise, resolve } = Promise.withResolvers<SendOutcome>();
    this.#transfer = { child, sinceMs: performance.now(), settle: resolve };
    child.send({ kind: "connection" }, socket, { keepOpen: true }, (error) => {
      if (error !== null) this.#failed(child);
    });
    return promise;
  }

  #failed(child: Child): void {
    if (this.#transfer?.child === child) this.#settle("not-taken");
  }

  #settle(outcome: SendOutcome): void {
    const settle = this.#transfer?.settle;
    this.#transfer = undefined;
    settle?.(outcome);
  }
}
