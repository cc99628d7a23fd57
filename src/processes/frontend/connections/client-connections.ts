/**
 * Counts clients' connections and limits their number. At the limit, a new connection replaces an idle one. If none can
 * be closed, the new one is refused: its first request is answered with 503, so that the client knows that nothing was done.
 * Only a few are refused in this way at a time; any more are closed at once, as are those that would speak TLS.
 */
import type { Socket } from "node:net";
import { httpLimits } from "../../../api/http/request/limits.ts";
import { connectionLimitFor } from "../../../lib/net/connection-limit.ts";
import { LruList, type LruNode } from "../cache/lru-list.ts";

/** How many connections a front-end serves, given the process's limit on open files and connections. */
export function servedConnectionsMax(openFilesMax: number | undefined): number {
  const reserved = httpLimits.reservedFiles + httpLimits.connectionsRefusedAtOnce;
  return connectionLimitFor(openFilesMax, reserved, httpLimits.connections);
}

/** A served connection's entry in the LRU lists of idle connections. */
export interface ConnectionSlot extends LruNode<ConnectionSlot> {
  /** The accepted socket, below TLS. Undefined once the slot is freed. */
  socket: Socket | undefined;
  /** Whether the connection is protected from early eviction. See `Peer.protectFromEviction`. */
  isProtected: boolean;
  /** The idle list that contains this slot. Undefined while a request is in progress. */
  idleIn: IdleSlots | undefined;
  idleSinceMs: number;
}

/** The maximum number of remembered addresses of protected connections. The oldest address is forgotten first. */
const knownAddressesMax = 10_000;

interface IdleSlots {
  readonly list: LruList<ConnectionSlot>;
  count: number;
}

export class ClientConnections {
  readonly max: number;
  /**
   * When the current backlog began. `PollQueue` clears this once its polls, its handshakes and the kernel's accept
   * queue are drained.
   */
  backlogSinceMs: number | undefined;
  readonly #now: () => number;
  readonly #warn: (message: string) => void;
  /** Idle connections that are not protected, including those that have not completed a handshake or a request head. */
  readonly #ordinary: IdleSlots = { list: new LruList(), count: 0 };
  readonly #protected: IdleSlots = { list: new LruList(), count: 0 };
  readonly #knownAddresses = new Set<string | undefined>();
  #open = 0;
  #evictions = 0;
  #refusals = 0;
  #warnedMs = Number.NEGATIVE_INFINITY;
  /** Refused connections that wait for their 503. */
  #pendingRefusals = 0;

  /** `warn` is called when connections are refused, but not often. */
  constructor(openFilesMax: number | undefined, now: () => number, warn: (message: string) => void) {
    this.max = servedConnectionsMax(openFilesMax);
    this.#now = now;
    this.#warn = warn;
  }

  /** The number of connections being served. */
  get open(): number {
    return this.#open;
  }

  /** Connections that were refused since the start. */
  get refusals(): number {
    return this.#refusals;
  }

  /** The number of idle connections that have been closed to make room for new ones. */
  get evictions(): number {
    return this.#evictions;
  }

  /** Whether connections are scarce, so that those that will not be reused soon should be closed after their replies. */
  get isCrowded(): boolean {
    return this.#open > this.max * httpLimits.crowdedShare;
  }

  /** Whether so many connections are busy that soon none could be closed for a new one. */
  get areMostBusy(): boolean {
    return this.#open - this.#ordinary.count - this.#protected.count > this.max * httpLimits.busyShare;
  }

  /** Counts a new connection until it closes. Returns `undefined` if it is refused; the socket may then be destroyed already. */
  add(socket: Socket): ConnectionSlot | undefined {
    if (this.#open >= this.max && !this.#evict()) {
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
    this.#open++;
    this.markIdle(slot);
    socket.on("close", () => this.#free(slot));
    return slot;
  }

  /** Protects the connection from early eviction. See `Peer.protectFromEviction`. */
  protectFromEviction(slot: ConnectionSlot): void {
    if (slot.isProtected) return;
    slot.isProtected = true;
    const [known, address] = [this.#knownAddresses, slot.socket?.remoteAddress];
    known.delete(address);
    if (known.add(address).size > knownAddressesMax) known.delete(known.values().next().value);
  }

  /** Whether a connection from the same address was protected. Nothing else tells clients apart before a TLS handshake. */
  isKnownAddress({ remoteAddress }: Socket): boolean {
    return this.#knownAddresses.has(remoteAddress);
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
    slot.idleIn = slot.isProtected ? this.#protected : this.#ordinary;
    slot.idleIn.list.touch(slot);
    slot.idleIn.count++;
    slot.idleSinceMs = this.#now();
  }

  #free(slot: ConnectionSlot): void {
    if (slot.socket === undefined) return;
    this.markBusy(slot);
    slot.socket = undefined;
    this.#open--;
  }

  /**
   * Closes an idle connection, if possible. Recently opened or used connections stay, because a request may be in
   * transit. If many ordinary connections are idle, the oldest is closed anyway: otherwise a flood of silent clients
   * could lock everybody out.
   */
  #evict(): boolean {
    const [ordinary, protectedSlot] = [this.#ordinary.list.oldest, this.#protected.list.oldest];
    const areManyIdle = this.#ordinary.count > Math.ceil(this.max * httpLimits.newcomersShare);
    const idleBeforeMs = this.#now() - httpLimits.evictableAfterMs;
    const slot = areManyIdle
      ? ordinary
      : [ordinary, protectedSlot].find((one) => one && one.idleSinceMs <= idleBeforeMs);
    if (slot === undefined) return false;
    slot.socket?.destroy();
    this.#free(slot);
    this.#evictions++;
    return true;
  }

  #refuse(socket: Socket): void {
    this.#refusals++;
    if (this.#pendingRefusals < httpLimits.connectionsRefusedAtOnce) {
      this.#pendingRefusals++;
      const timer = setTimeout(() => socket.destroy(), httpLimits.refusedConnectionMs);
      socket.once("close", () => {
        this.#pendingRefusals--;
        clearTimeout(timer);
      });
    } else {
      socket.destroy();
    }
    const nowMs = this.#now();
    if (nowMs - this.#warnedMs < httpLimits.refusalWarningEveryMs) return;
    this.#warnedMs = nowMs;
    this.#warn(
      `${this.max} connections are open, and new ones are refused. The limit depends on the limit on open files, \`ulimit -n\`; see docs/operations.md.`,
    );
  }
}
