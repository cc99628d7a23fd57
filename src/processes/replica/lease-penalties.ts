/**
 * Refuses leases to slow front-ends. Every write waits until all lease holders have acknowledged its invalidation, so
 * one slow holder delays all writes. A front-end that delays writes gets no lease for a while, and for longer each
 * time. Without a lease it still answers reads, by asking other processes instead of its cache. Penalties are kept by
 * the front-end's name, so they outlast connections and sessions.
 */

export const penaltyLimits = {
  /**
   * A front-end is denied leases for a while if it takes longer than this to acknowledge an invalidation. A healthy one
   * takes one or two milliseconds.
   */
  slowMs: 100,
  /** Length of the first penalty. Each further one is twice as long, up to the maximum. */
  penaltyMs: 1_000,
  penaltyMsMax: 16_000,
  /** After a front-end has gone this long without a penalty, its next penalty has the initial length again. */
  resetAfterMs: 60_000,
  /** The maximum number of front-ends whose penalties are remembered. The oldest are dropped first. */
  namesMax: 64,
} as const;

interface Penalty {
  refusedUntil: number;
  penaltyMs: number;
}

export class LeasePenalties {
  readonly #penalties = new Map<string, Penalty>();

  /** Whether this front-end may have a lease now. */
  allows(name: string, now: number): boolean {
    const penalty = this.#penalties.get(name);
    return penalty === undefined || now >= penalty.refusedUntil;
  }

  /** Starts a penalty for a front-end that delayed writes. Does nothing if a penalty is already running. */
  penalize(name: string, now: number): void {
    const before = this.#penalties.get(name);
    if (before !== undefined && now < before.refusedUntil) return;
    const isReset = before === undefined || now - before.refusedUntil > penaltyLimits.resetAfterMs;
    const penaltyMs = isReset
      ? penaltyLimits.penaltyMs
      : Math.min(before.penaltyMs * 2, penaltyLimits.penaltyMsMax);
    this.#penalties.delete(name);
    this.#penalties.set(name, { refusedUntil: now + penaltyMs, penaltyMs });
    const [oldest] = this.#penalties.keys();
    if (oldest !== undefined && this.#penalties.size > penaltyLimits.namesMax) this.#penalties.delete(oldest);
  }
}
