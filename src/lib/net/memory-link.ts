/** Connections within one process, for a standalone market. They carry the same bytes as TCP, without system calls. */
import { EventEmitter } from "node:events";
import type { Address } from "./address.ts";

/**
 * The most deliveries that a socket makes in microtasks before it yields to the event loop. Without a limit, two
 * sockets that keep answering each other would starve all I/O.
 */
const deliveriesPerTurn = 16;

/**
 * One end of an in-memory connection. Like a real socket, it emits "data" and "close" events, and always
 * asynchronously.
 */
export class MemorySocket extends EventEmitter {
  destroyed = false;
  /** The number of written bytes that the other end has not received yet. */
  writableLength = 0;
  readonly peer: MemorySocket;
  #undeliveredChunks: Uint8Array[] = [];
  #deliveriesThisTurn = 0;

  /** If no `peer` is given, the constructor creates the other end too. */
  constructor(peer?: MemorySocket) {
    super();
    this.peer = peer ?? new MemorySocket(this);
  }

  /** Sends `bytes` without copying them, so the caller must not change them afterwards. */
  write(bytes: Uint8Array): void {
    if (this.destroyed) return;
    this.writableLength += bytes.length;
    if (this.#undeliveredChunks.push(bytes) > 1) return;
    if (this.#deliveriesThisTurn++ === 0) setImmediate(this.#resetDeliveryCount);
    if (this.#deliveriesThisTurn <= deliveriesPerTurn) queueMicrotask(this.#deliver);
    else setImmediate(this.#deliver);
  }

  /** Closes this socket. Its peer still receives the data already written, and then closes too. */
  destroy(): void {
    if (this.destroyed) return;
    this.destroyed = true;
    setImmediate(() => {
      this.peer.destroy();
      this.emit("close");
    });
  }

  readonly #resetDeliveryCount = (): void => {
    this.#deliveriesThisTurn = 0;
  };

  readonly #deliver = (): void => {
    const written = this.#undeliveredChunks;
    this.#undeliveredChunks = [];
    this.writableLength = 0;
    for (const { buffer, byteOffset, length } of written)
      if (!this.peer.destroyed) this.peer.emit("data", Buffer.from(buffer, byteOffset, length));
  };
}

/** An address within this process. Connections to it wait until it has a listener. */
class MemoryPort {
  #listener = Promise.withResolvers<(socket: MemorySocket) => void>();

  listen(accept: (socket: MemorySocket) => void): void {
    this.#listener.resolve(accept);
  }

  close(): void {
    this.#listener = Promise.withResolvers();
  }

  /** Returns the client socket of a new connection. Calls `onReady` once a listener has accepted it. */
  connect(onReady: () => void): MemorySocket {
    const socket = new MemorySocket();
    void this.#listener.promise.then((accept) => {
      if (socket.destroyed) return;
      accept(socket.peer);
      onReady();
    });
    return socket;
  }
}

const memoryPortsByAddress = new Map<string, MemoryPort>();
const addressKey = ({ host, port }: Address): string => `${host}:${port}`;

/**
 * Makes this process connect to `address` through memory instead of TCP. The listener for that address must be in this
 * process too. Other processes still connect by TCP.
 */
export function linkInMemory(address: Address): void {
  memoryPortsByAddress.set(addressKey(address), new MemoryPort());
}

export const memoryPortAt = (address: Address): MemoryPort | undefined =>
  memoryPortsByAddress.get(addressKey(address));
