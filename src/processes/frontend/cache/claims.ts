/**
 * Tracks the open claims of a front-end's lease session, and the reads that wait for those claims to end. With a
 * *claim*, a front-end acknowledges in advance the cache invalidations for items that it is about to write
 * (protocol/lease.ts). So while a claim is open, the leader may have committed entries whose invalidations have not
 * arrived.
 *
 * The waiting reads need no timer. The leader ends all claims that it has received before it renews the lease, so
 * within one lease duration either a claim ends or its session does.
 */
import { type ClaimableItem, type ClaimKey, isClaimed } from "../../../market/items/claimed-items.ts";

export interface ClaimWaiter {
  /** Called when the claim that this read waits for has ended, along with all earlier claims. */
  resume(nowMs: number): void;
  /** Called if the lease session ends before the claim does. */
  leaseLost(): void;
}

export class Claims {
  /**
   * Maps each claimed item's id or name to the number of the newest open claim on it. Entries are in ascending order of
   * claim number.
   */
  readonly #newestClaimByKey = new Map<ClaimKey, number>();
  /** Pending reads, keyed by the claim that blocks them. */
  readonly #waitersByClaim = new Map<number, ClaimWaiter[]>();
  #waiterCount = 0;
  /** The number of the most recent claim. It is never reset, so that a later lease session never reuses a number. */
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

  /** Records that a claim on these item ids or names was sent to the leader. The claim gets the number `this.next`. */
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

  /** Makes a read wait until the claim ends. The caller must have checked `isOpen`. */
  wait(claim: number, waiter: ClaimWaiter): void {
    this.#waiterCount++;
    const waiters = this.#waitersByClaim.get(claim);
    if (waiters === undefined) this.#waitersByClaim.set(claim, [waiter]);
    else waiters.push(waiter);
  }

  /** Ends the claims up to this number, and returns the reads that waited for them. */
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
