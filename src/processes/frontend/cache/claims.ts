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
  readonly #keys = new Map<ClaimKey, number>();
  /** Pending reads, keyed by the claim that blocks them. */
  readonly #waiters = new Map<number, ClaimWaiter[]>();
  #waiting = 0;
  /** The number of the most recent claim. It is never reset, so that a later lease session never reuses a number. */
  #lastNumber = 0;
  #endedThrough = 0;

  /** The number for the next claim. */
  get next(): number {
    return this.#lastNumber + 1;
  }

  /** The number of the newest open claim, or 0 if none is open. */
  get newest(): number {
    return this.#lastNumber > this.#endedThrough ? this.#lastNumber : 0;
  }

  get waiting(): number {
    return this.#waiting;
  }

  isOpen(claim: number): boolean {
    return claim > this.#endedThrough;
  }

  /** Records that a claim on these item ids or names was sent to the leader. The claim gets the number `this.next`. */
  add(keys: readonly ClaimKey[]): void {
    this.#lastNumber++;
    for (const key of keys) {
      this.#keys.delete(key);
      this.#keys.set(key, this.#lastNumber);
    }
  }

  includesAny(items: readonly ClaimableItem[]): boolean {
    return items.some((item) => isClaimed(this.#keys, item));
  }

  /** Makes a read wait until the claim ends. The caller must have checked `isOpen`. */
  wait(claim: number, waiter: ClaimWaiter): void {
    this.#waiting++;
    const waiters = this.#waiters.get(claim);
    if (waiters === undefined) this.#waiters.set(claim, [waiter]);
    else waiters.push(waiter);
  }

  /** Ends the claims up to this number, and returns the reads that waited for them. */
  end(through: number): readonly ClaimWaiter[] {
    const resumed: ClaimWaiter[] = [];
    while (this.#endedThrough < Math.min(through, this.#lastNumber)) {
      const claim = ++this.#endedThrough;
      for (const waiter of this.#waiters.get(claim) ?? []) resumed.push(waiter);
      this.#waiters.delete(claim);
    }
    this.#waiting -= resumed.length;
    for (const [key, claim] of this.#keys) {
      if (claim > through) break;
      this.#keys.delete(key);
    }
    return resumed;
  }

  /** Ends all claims, and returns all waiting reads. */
  clear(): readonly ClaimWaiter[] {
    return this.end(this.#lastNumber);
  }
}
