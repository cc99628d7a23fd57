/**
 * Keeps one connection to an address open: connects, and reconnects with a short back-off when the connection is lost.
 * A refused connection is reported separately, because it reveals within milliseconds that the peer process is gone. A
 * peer that merely does not respond can be detected only by a timeout.
 */

import type { ByteReader } from "../bytes.ts";
import { systemErrorCode } from "../failure.ts";
import type { Address } from "./address.ts";
import { Connection } from "./connection.ts";
import type { OutgoingFrame } from "./frame.ts";
import { linkFaults } from "./link-faults.ts";
import { memoryPortAt } from "./memory-link.ts";
import { connectTo } from "./secure-link.ts";

/**
 * The address of a process to connect to. If `name` is given, injected network faults (link-faults.ts) apply to the
 * connection.
 */
export interface DialedAddress extends Address {
  readonly name?: string;
}

export interface DialerEvents {
  /** Called when the connection is established. Frames that are sent during this call go out before any others. */
  connected(connection: Connection): void;
  frame(kind: number, body: ByteReader): void;
  /** An established connection ended. */
  lost(): void;
  /** The connection was refused: no process listens at the address. */
  refused(): void;
}

const initialBackoffMs = 10;
const backoffMaxMs = 200;
/** How long to wait for a peer that neither accepts nor refuses a connection, because it is paused or cut off. */
const dialTimeoutMs = 1_000;

export class Dialer {
  readonly #address: DialedAddress;
  readonly #events: DialerEvents;
  #connection: Connection | undefined;
  #established = false;
  #backoffMs = initialBackoffMs;
  #redialTimer: NodeJS.Timeout | undefined;
  #closed = false;

  constructor(address: DialedAddress, events: DialerEvents) {
    this.#address = address;
    this.#events = events;
    this.#dial();
  }

  get connected(): boolean {
    return this.#established;
  }

  /** Returns false and sends nothing if there is no connection or its queue is full. */
  send<T>(frame: OutgoingFrame<T>, value: T): boolean {
    return this.#established && this.#connection?.send(frame, value) === true;
  }

  /** Close the connection and reconnect, because the peer does not respond or sent an invalid reply. */
  reset(): void {
    this.#connection?.close();
  }

  close(): void {
    this.#closed = true;
    clearTimeout(this.#redialTimer);
    this.#connection?.close();
  }

  #dial(): void {
    const { name } = this.#address;
    if (name !== undefined && linkFaults.connectingHangs(name)) {
      this.#redialTimer = setTimeout(() => this.#onConnectionEnded(undefined), dialTimeoutMs);
      return;
    }
    const onReady = (): void => {
      clearTimeout(timeout);
      this.#established = true;
      this.#backoffMs = initialBackoffMs;
      this.#events.connected(connection);
    };
    const socket = memoryPortAt(this.#address)?.connect(onReady) ?? connectTo(this.#address, onReady);
    const timeout = setTimeout(() => connection.close(), dialTimeoutMs);
    const frame = (kind: number, body: ByteReader): void => this.#events.frame(kind, body);
    const closed = (error: Error | undefined): void => {
      clearTimeout(timeout);
      this.#onConnectionEnded(error);
    };
    const connection = new Connection(socket, { frame, closed }, name);
    this.#connection = connection;
  }

  #onConnectionEnded(error: Error | undefined): void {
    const wasEstablished = this.#established;
    this.#established = false;
    this.#connection = undefined;
    if (this.#closed) return;
    this.#redialTimer = setTimeout(() => this.#dial(), this.#backoffMs);
    this.#backoffMs = Math.min(this.#backoffMs * 2, backoffMaxMs);
    if (wasEstablished) this.#events.lost();
    else if (systemErrorCode(error) === "ECONNREFUSED") this.#events.refused();
  }
}
