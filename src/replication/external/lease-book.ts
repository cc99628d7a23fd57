/**
 * Tracks the cache leases that one leader has granted. It also determines which entries the lease holders have
 * acknowledged, because only those can be committed.
 *
 * A lease's duration counts from one of the leader's successful writes to etcd or PostgreSQL. So it expires before a
 * new leader acts, unless its holder has surrendered it (record-roster.ts).
 */
import { assert } from "../../lib/assert.ts";
import { type FrontendId, type LogIndex, logIndex } from "../../lib/units.ts";
import { leaseTimes } from "../raft/lease-times.ts";

interface Lease {
  readonly frontend: FrontendId;
  /** The time by which the lease will certainly have expired, even if its holder's clock runs slower. */
  expiresAt: number;
  acknowledged: LogIndex;
}

export class LeaseBook {
  readonly #leases = new Map<number, Lease>();

  /**
   * Grants a new lease (`fresh`) or renews one, for `remainingMs`. Returns whether that succeeded. `last` is the index
   * of the newest entry: a new holder need not acknowledge entries up to it.
   */
  grant(
    holder: number,
    fresh: boolean,
    frontend: FrontendId,
    remainingMs: number,
    now: number,
    last: LogIndex,
  ): boolean {
    const held = this.#leases.get(holder);
    assert(!fresh || held === undefined, () => `holder number ${holder} was used before`);
    const isLive = fresh || (held !== undefined && held.expiresAt > now);
    if (!isLive || remainingMs <= (fresh ? 2 * leaseTimes.renewEveryMs : 0)) return false;
    const expiresAt = now + remainingMs * leaseTimes.driftMargin;
    if (held !== undefined) held.expiresAt = Math.max(held.expiresAt, expiresAt);
    else {
      this.#removeExpired(now);
      this.#leases.set(holder, { frontend, expiresAt, acknowledged: last });
    }
    return true;
  }

  acknowledge(holder: number, through: LogIndex): void {
    const lease = this.#leases.get(holder);
    if (lease !== undefined && through > lease.acknowledged) lease.acknowledged = through;
  }

  end(holder: number): void {
    this.#leases.delete(holder);
  }

  /** Returns the highest index that all holders of live leases have acknowledged. The result is capped at `index`. */
  acknowledgedThrough(index: LogIndex, now: number): LogIndex {
    let limit: number = index;
    for (const { expiresAt, acknowledged } of this.#leases.values())
      if (expiresAt > now && acknowledged < limit) limit = acknowledged;
    return logIndex(limit);
  }

  /** Returns the front-ends that have a live lease. */
  holders(now: number): readonly FrontendId[] {
    this.#removeExpired(now);
    return Array.from(this.#leases.values(), ({ frontend }) => frontend);
  }

  /** Returns when the next live lease expires, or `undefined` if there is none. */
  nextExpiry(now: number): number | undefined {
    let next: number | undefined;
    for (const { expiresAt } of this.#leases.values())
      if (expiresAt > now && (next === undefined || expiresAt < next)) next = expiresAt;
    return next;
  }

  /** Removes expired leases. They have no effect, but would accumulate. */
  #removeExpired(now: number): void {
    for (const [holder, { expiresAt }] of this.#leases) if (expiresAt <= now) this.#leases.delete(holder);
  }
}
