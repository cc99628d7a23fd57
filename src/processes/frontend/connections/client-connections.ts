/**
 * Counts clients' connections and limits their number. At the limit, a new connection replaces an idle one. If none can
 * be closed, the new one is refused: its first request is answered with 503, so that the client knows that nothing was done.
 * Only a few are refused in this way at a time; any more are closed at once, as are those that would speak TLS.
 */
import type { Socket } from "node:net";
import { httpLimits } from "../../../api/http/request/limits.ts";
import { connectionsWithin } from "../../../lib/net/connection-limit.ts";
import { LruList, type LruNode } from "../cache/lru-list.ts";

/** How many connections a front-end serves, given the process's limit on open files and connections. */
export function servedConnectionsMax(openFilesMax: number | undefined): number {
  const reserved = httpLimits.reservedFiles + httpLimits.connectionsRefusedAtOnce;
  return connectionsWithin(openFilesMax, reserved, httpLimits.connections);
}

/** A served connection's place among the others. */
export interface Slot extends LruNode<Slot> {
  /** The accepted socket, below TLS. Undefined once the slot is freed. */
  socket: Socket | undefined;
  /** See `Peer.spare`. */
  isSpared: boolean;
  /** Undefined while a request is in progress. */
  idleIn: IdleSlots | undefined;
  idleSinceMs: number;
}

/** Beyond this, the address whose connection was spared longest ago is forgotten. */
const knownAddressesMax = 10_000;

interface IdleSlots {
  readonly list: LruList<Slot>;
  count: number;
}

export class ClientConnections {
  readonly max: number;
  /** `PollQueue` sets it while polls or handshakes wait there, and until the kernel's accept queue is empty too. */
  backlogSinceMs: number | undefined;
  readonly #now: () => number;
  readonly #warn: (message: string) => void;
  /** It includes connections that have not completed a handshake or the head of a request. */
  readonly #ordinary: IdleSlots = { list: new LruList(), count: 0 };
  readonly #spared: IdleSlots = { list: new LruList(), count: 0 };
  readonly #knownAddresses = new Set<string | undefined>();
  #open = 0;
  #evictions = 0;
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

  /** Idle connections that were closed for new ones since the start. */
  get evictions(): number {
    return this.#evictions;
  }

  /** Whether connections that will not be needed soon should end with their replies. */
  get isCrowded(): boolean {
    return this.#open > this.max * httpLimits.crowdedShare;
  }

  /** Whether so many connections are busy that soon none could be closed for a new one. */
  get areMostBusy(): boolean {
    return this.#open - this.#ordinary.count - this.#spared.count > this.max * httpLimits.busyShare;
  }

  /** Counts a new connection until it closes. Undefined: it is refused, and may be destroyed already. */
  add(socket: Socket): Slot | undefined {
    if (this.#open >= this.max && !this.#evict()) {
      this.#refuse(socket);
      return undefined;
    }
    const slot: Slot = {
      socket,
      isSpared: false,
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

  /** See `Peer.spare`. */
  spare(slot: Slot): void {
    if (slot.isSpared) return;
    slot.isSpared = true;
    const [known, address] = [this.#knownAddresses, slot.socket?.remoteAddress];
    known.delete(address);
    if (known.add(address).size > knownAddressesMax) known.delete(known.values().next().value);
  }

  /** Whether a connection from the same address was spared. Nothing else tells clients apart before a TLS handshake. */
  isKnown({ remoteAddress }: Socket): boolean {
    return this.#knownAddresses.has(remoteAddress);
  }

  /** The connection is not closed for another until `markIdle`. */
  markBusy(slot: Slot): void {
    if (slot.idleIn === undefined) return;
    slot.idleIn.list.remove(slot);
    slot.idleIn.count--;
    slot.idleIn = undefined;
  }

  markIdle(slot: Slot): void {
    if (slot.socket === undefined || slot.idleIn !== undefined) return;
    slot.idleIn = slot.isSpared ? this.#spared : this.#ordinary;
    slot.idleIn.list.touch(slot);
    slot.idleIn.count++;
    slot.idleSinceMs = this.#now();
  }

  #free(slot: Slot): void {
    if (slot.socket === undefined) return;
    this.markBusy(slot);
    slot.socket = undefined;
    this.#open--;
  }

  /**
   * A request may be on its way over a connection that was opened or used a moment ago, so such a connection stays.
   * The exception is the oldest of many ordinary ones. Otherwise a fast stream of silent clients could keep everybody out.
   */
  #evict(): boolean {
    const [ordinary, spared] = [this.#ordinary.list.oldest, this.#spared.list.oldest];
    const areMany = this.#ordinary.count > Math.ceil(this.max * httpLimits.newcomersShare);
    const idleBeforeMs = this.#now() - httpLimits.evictableAfterMs;
    const slot = areMany
      ? ordinary
      : [ordinary, spared].find((one) => one && one.idleSinceMs <= idleBeforeMs);
    if (slot === undefined) return false;
    slot.socket?.destroy();
    this.#free(slot);
    this.#evictions++;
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
