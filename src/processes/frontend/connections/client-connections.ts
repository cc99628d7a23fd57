/**
 * Counts client connections and limits their number. At the limit, a new connection replaces an idle one. If no
 * connection can be closed, the new one is refused: its first request is answered with 503, so that the client knows
 * that nothing was done. Only a few connections at a time may wait for this 503. Any further ones, and all refused TLS
 * connections, are closed at once.
 */

import type { Socket } from "node:net";
import QuickLRU from "quick-lru";
import { httpLimits } from "../../../api/http/request/limits.ts";
import { connectionLimitFor } from "../../../lib/net/connection-limit.ts";
import { LruList, type LruNode } from "../cache/lru-list.ts";

/**
 * Returns the maximum number of client connections that a front-end serves, given the process's limit on open files.
 */
export function servedConnectionsMax(openFilesMax: number | undefined): number {
  const reserved = httpLimits.reservedFiles + httpLimits.connectionsRefusedAtOnce;
  return connectionLimitFor(openFilesMax, reserved, httpLimits.connections);
}

/**
 * The record of one accepted connection. While the connection is idle, the record is in an LRU list, from which
 * connections are picked for eviction.
 */
export interface ConnectionSlot extends LruNode<ConnectionSlot> {
  /** The accepted TCP socket, not its TLS wrapper. Undefined once the connection has closed or was evicted. */
  socket: Socket | undefined;
  /** Whether this connection is one of the last to be closed when the front-end nears its connection limit. */
  isProtected: boolean;
  /** The LRU list of idle connections that this connection is in. Undefined while a request is in progress. */
  idleIn: IdleSlots | undefined;
  idleSinceMs: number;
}

/**
 * `#knownAddresses` has the client IP addresses that have had a connection protected from eviction. It remembers at
 * least this many of the latest, and at most twice as many.
 */
const knownAddressesKept = 10_000;

interface IdleSlots {
  readonly list: LruList<ConnectionSlot>;
  count: number;
}

export class ClientConnections {
  readonly max: number;
  /**
   * When the current backlog of waiting-room polls and TLS handshakes began. `PollQueue` clears this once its own
   * queues and the kernel's accept queue are empty.
   */
  backlogSinceMs: number | undefined;
  readonly #now: () => number;
  readonly #warn: (message: string) => void;
  /**
   * The idle connections that are not protected from eviction. This includes new connections that have not completed a
   * TLS handshake or their first request's headers.
   */
  readonly #idleUnprotected: IdleSlots = { list: new LruList(), count: 0 };
  readonly #idleProtected: IdleSlots = { list: new LruList(), count: 0 };
  readonly #knownAddresses = new QuickLRU<string, true>({ maxSize: knownAddressesKept });
  #openCount = 0;
  #evictions = 0;
  #refusals = 0;
  #lastWarningMs = Number.NEGATIVE_INFINITY;
  /** The refused connections that are still open so that they can receive their 503, oldest first. */
  readonly #refused = new Set<Socket>();

  /** `warn` is called when connections are refused, at most once per `httpLimits.refusalWarningEveryMs`. */
  constructor(openFilesMax: number | undefined, now: () => number, warn: (message: string) => void) {
    this.max = servedConnectionsMax(openFilesMax);
    this.#now = now;
    this.#warn = warn;
  }

  /** The number of connections being served. */
  get open(): number {
    return this.#openCount;
  }

  /** The number of connections refused since this process started. */
  get refusals(): number {
    return this.#refusals;
  }

  /** The number of idle connections that have been closed to make room for new ones. */
  get evictions(): number {
    return this.#evictions;
  }

  /**
   * Whether the open connections are near their limit. If so, connections that will not be reused soon should be closed
   * after their replies.
   */
  get isCrowded(): boolean {
    return this.#openCount > this.max * httpLimits.crowdedShare;
  }

  /** Whether so many connections have a request in progress that soon none could be evicted for a new connection. */
  get areMostBusy(): boolean {
    return (
      this.#openCount - this.#idleUnprotected.count - this.#idleProtected.count >
      this.max * httpLimits.busyShare
    );
  }

  /**
   * Registers a new connection until it closes. Returns `undefined` if the connection is refused, in which case the
   * socket may already be destroyed.
   */
  add(socket: Socket): ConnectionSlot | undefined {
    if (this.#openCount >= this.max && !this.#evictIdleConnection()) {
      this.#refuse(socket);
      return undefined;
    }
    const slot: ConnectionSlot = {
      socket,
      isProtected: false,
      idleIn: undefined,
      idleSinceMs: 0,
      newer: undefined,
      older: undefined,
    };
    this.#openCount++;
    this.markIdle(slot);
    socket.on("close", () => this.#freeSlot(slot));
    return slot;
  }

  /** Makes this connection one of the last to be closed when the front-end nears its connection limit. */
  protectFromEviction(slot: ConnectionSlot): void {
    if (slot.isProtected) return;
    slot.isProtected = true;
    this.#knownAddresses.set(slot.socket?.remoteAddress ?? "", true);
  }

  /**
   * Whether a connection from this IP address has been protected from eviction before. Until the TLS handshake is done,
   * the address is the only way to recognise a client.
   */
  isKnownAddress({ remoteAddress }: Socket): boolean {
    return this.#knownAddresses.has(remoteAddress ?? "");
  }

  /** Protects the connection from eviction until `markIdle` is called. */
  markBusy(slot: ConnectionSlot): void {
    if (slot.idleIn === undefined) return;
    slot.idleIn.list.remove(slot);
    slot.idleIn.count--;
    slot.idleIn = undefined;
  }

  markIdle(slot: ConnectionSlot): void {
    if (slot.socket === undefined || slot.idleIn !== undefined) return;
    slot.idleIn = slot.isProtected ? this.#idleProtected : this.#idleUnprotected;
    slot.idleIn.list.touch(slot);
    slot.idleIn.count++;
    slot.idleSinceMs = this.#now();
  }

  #freeSlot(slot: ConnectionSlot): void {
    if (slot.socket === undefined) return;
    this.markBusy(slot);
    slot.socket = undefined;
    this.#openCount--;
  }

  /**
   * Closes one idle connection to make room for a new one, and returns whether it found one to close. Recently opened
   * or used connections are spared, because a request may be in transit.
   *
   * There is one exception, so that a flood of silent clients cannot lock everybody out. If many ordinary connections
   * (those without `protectFromEviction`) are idle, the oldest of them is closed even if it is recent.
   */
  #evictIdleConnection(): boolean {
    const [ordinary, protectedSlot] = [this.#idleUnprotected.list.oldest, this.#idleProtected.list.oldest];
    const areManyIdle = this.#idleUnprotected.count > Math.ceil(this.max * httpLimits.newcomersShare);
    const idleBeforeMs = this.#now() - httpLimits.evictableAfterMs;
    const slot = areManyIdle
      ? ordinary
      : [ordinary, protectedSlot].find((one) => one && one.idleSinceMs <= idleBeforeMs);
    if (slot === undefined) return false;
    slot.socket?.destroy();
    this.#freeSlot(slot);
    this.#evictions++;
    return true;
  }

  /** Closes a refused connection that only lingers after its 503, and returns whether there was one. */
  #evictAnsweredRefusal(): boolean {
    const answered = [...this.#refused].find(({ writableFinished }) => writableFinished);
    return answered !== undefined && this.#refused.delete(answered.destroy());
  }

  #refuse(socket: Socket): void {
    this.#refusals++;
    if (this.#refused.size < httpLimits.connectionsRefusedAtOnce || this.#evictAnsweredRefusal()) {
      this.#refused.add(socket);
      const timer = setTimeout(() => socket.destroy(), httpLimits.refusedConnectionMs);
      socket.once("close", () => {
        this.#refused.delete(socket);
        clearTimeout(timer);
      });
    } else {
      socket.destroy();
    }
    const nowMs = this.#now();
    if (nowMs - this.#lastWarningMs < httpLimits.refusalWarningEveryMs) return;
    this.#lastWarningMs = nowMs;
    this.#warn(
      `${this.max} connections are open, and new ones are refused. The limit depends on the limit on open files, \`ulimit -n\`; see docs/operate/deploy.md#connections.`,
    );
  }
}
