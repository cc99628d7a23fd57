/**
 * Makes reads without a lease linearizable. A *barrier* asks the leader for its position, which the leader returns
 * after a majority has confirmed that it still leads. All reads that arrived before the barrier was sent share it.
 * Reads that arrive while a barrier is in flight wait for the next one.
 */

import { cacheLimits } from "../../../api/http/request/limits.ts";
import type { LeaderBarriers } from "../../../api/http/services/read-positions.ts";
import type { Position } from "../../../lib/units.ts";
import type { Replicas } from "../backends/replicas.ts";

interface BarrierWaiter {
  /**
   * Called with the leader's position, or with `undefined` if no leader answered by the deadline or too many reads are
   * waiting.
   */
  readonly then: (at: Position | undefined) => void;
  readonly deadlineMs: number;
}

export class ReadBarriers implements LeaderBarriers {
  readonly #replicas: Pick<Replicas, "ask" | "requestFlush">;
  readonly #now: () => number;
  #waitingReads: BarrierWaiter[] = [];
  /** The reads waiting for the barrier that is currently in flight. */
  #readsInFlight: readonly BarrierWaiter[] = [];

  constructor(replicas: Pick<Replicas, "ask" | "requestFlush">, now: () => number) {
    this.#replicas = replicas;
    this.#now = now;
  }

  /** Calls `then` with the leader's position, confirmed by a majority after this call began. */
  getPosition(deadlineMs: number, then: BarrierWaiter["then"]): void {
    if (this.#waitingReads.length + this.#readsInFlight.length >= cacheLimits.barrierReaders) {
      then(undefined);
      return;
    }
    this.#waitingReads.push({ then, deadlineMs });
    this.#replicas.requestFlush();
  }

  /**
   * Asks the leader for its position once for all waiting reads, unless such a request is already in flight. Call this
   * as late as possible, so that more reads share the request.
   */
  send(): void {
    if (this.#readsInFlight.length > 0 || this.#waitingReads.length === 0) return;
    const readers = this.#waitingReads;
    this.#waitingReads = [];
    this.#readsInFlight = readers;
    const deadlineMs = readers.reduce(
      (earliest, reader) => Math.min(earliest, reader.deadlineMs),
      Number.POSITIVE_INFINITY,
    );
    this.#replicas.ask({ kind: "position" }, { kind: "latest" }, "leader", deadlineMs, (found) => {
      this.#readsInFlight = [];
      const nowMs = this.#now();
      const at = found.kind === "rows" ? found.position : undefined;
      // If the barrier timed out, any read with time remaining waits for the next barrier. After any other failure, all
      // of the barrier's reads fail.
      const expired = at === undefined && nowMs >= deadlineMs;
      const retrying = readers.filter((reader) => expired && reader.deadlineMs > nowMs);
      if (retrying.length > 0) this.#waitingReads = [...retrying, ...this.#waitingReads];
      for (const { then, deadlineMs: untilMs } of readers) if (!expired || untilMs <= nowMs) then(at);
      if (this.#waitingReads.length > 0) this.#replicas.requestFlush();
    });
  }
}
