/**
 * With a *claim*, a front-end tells the leader that it is about to write some items, and acknowledges their cache
 * invalidations in advance (protocol/lease.ts). While the claim is open, the leader may have committed changes whose
 * invalidations have not arrived, so reads of those items must wait. This module tracks the open claims and the waiting
 * reads.
 *
 * The waiting reads need no timer. The leader ends all claims that it has received before it renews the front-end's
 * lease. So within one lease duration, either the claim ends or the lease is lost.
 */
import { type ClaimableItem, type ClaimKey, isClaimed } from "../../../market/items/claimed-items.ts";

export interface ClaimWaiter {
  /** Resumes the waiting read. Called once the blocking claim and all earlier claims have ended. */
  resume(nowMs: number): void;
  /** Called if the front-end loses its cache lease while this read is still waiting. */
  leaseLost(): void;
}

export class Claims {
  /**
   * Maps each claimed item's id or name to the number of its newest open claim. The entries are in ascending order of
   * claim number.
   */
  readonly #newestClaimByKey = new Map<ClaimKey, number>();
  /** Pending reads, keyed by the claim that blocks them. */
  readonly #waitersByClaim = new Map<number, ClaimWaiter[]>();
  #waiterCount = 0;
  /**
   * The number of the most recent claim. It is not reset when the front-end gets a new cache lease, so that no number
   * is ever reused.
   */
  #lastClaimNumber = 0;
  #lastEndedClaim = 0;

  /** The number for the next claim. */
  get next(): number {
    return this.#lastClaimNumber + 1;
  }

  /** The number of the newest open claim, or 0 if none is open. */
  get newest(): number {
    return this.#lastClaimNumber > this.#lastEndedClaim ? this.#lastClaimNumber : 0;
  }

  get waiting(): number {
    return this.#waiterCount;
  }

  isOpen(claim: number): boolean {
    return claim > this.#lastEndedClaim;
  }

  /**
   * Records that a claim was sent to the leader: this front-end is about to write the items with these ids or names.
   * The claim gets the number `this.next`.
   */
  add(keys: readonly ClaimKey[]): void {
    this.#lastClaimNumber++;
    for (const key of keys) {
      this.#newestClaimByKey.delete(key);
      this.#newestClaimByKey.set(key, this.#lastClaimNumber);
    }
  }

  includesAny(items: readonly ClaimableItem[]): boolean {
    return items.some((item) => isClaimed(this.#newestClaimByKey, item));
  }

  /**
   * Makes a read wait until the claim with this number ends. The caller must have checked with `isOpen` that it has not
   * ended yet.
   */
  wait(claim: number, waiter: ClaimWaiter): void {
    this.#waiterCount++;
    const waiters = this.#waitersByClaim.get(claim);
    if (waiters === undefined) this.#waitersByClaim.set(claim, [waiter]);
    else waiters.push(waiter);
  }

  /**
   * Ends all claims numbered up to `through`, and returns the reads that waited for them. (A claim blocks reads of
   * items that this front-end is writing.)
   */
  end(through: number): readonly ClaimWaiter[] {
    const resumed: ClaimWaiter[] = [];
    while (this.#lastEndedClaim < Math.min(through, this.#lastClaimNumber)) {
      const claim = ++this.#lastEndedClaim;
      for (const waiter of this.#waitersByClaim.get(claim) ?? []) resumed.push(waiter);
      this.#waitersByClaim.delete(claim);
    }
    this.#waiterCount -= resumed.length;
    for (const [key, claim] of this.#newestClaimByKey) {
      if (claim > through) break;
      this.#newestClaimByKey.delete(key);
    }
    return resumed;
  }

  /** Ends all claims, and returns all waiting reads. */
  clear(): readonly ClaimWaiter[] {
    return this.end(this.#lastClaimNumber);
  }
}
