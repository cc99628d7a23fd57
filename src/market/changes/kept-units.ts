/**
 * Tracks what is left of the payment for the units of one order line that have not been returned. A return takes its
 * share of this amount.
 *
 * The amount can be less than the line's balance. The difference belongs to returned units that were not refunded in
 * full, for example because of a restocking fee, and a later return does not pay it out. The amount can also exceed
 * what was paid for the units, if a refund that had lowered an earlier return was reversed. The excess is owed.
 *
 * Like line-shares.ts, this file must not import any binary codec.
 */
import { amountPaidForUnits, splitByWeight } from "./line-shares.ts";
import type { PaymentPart } from "./payment-parts.ts";

export function addTo<Key>(amounts: Map<Key, number>, key: Key, amount: number): void {
  amounts.set(key, (amounts.get(key) ?? 0) + amount);
}

/** Stands for the discount of another line that exceeded its price. No refund has this id. */
const excessDiscountId = -1;

/** `share` is what was paid for all `ordered` units of the line. `before` of them were returned. */
export class KeptUnits {
  readonly share: number;
  readonly ordered: number;
  readonly part: PaymentPart;
  before = 0;
  /** What is left of the payment for all of these units. */
  left: number;
  /** What each refund has taken from these units, keyed by the refund's id. */
  readonly #deductions = new Map<number, number>();
  /** By how much each refund has lowered earlier returns. */
  readonly #withheld = new Map<number, number>();
  /** How much of that the returns have paid all the same, from other parts of the order. */
  #madeUp = 0;
  /** What the reversal of each refund has added to `left`. */
  readonly #restored = new Map<number | undefined, number>();

  constructor(share: number, ordered: number, part: PaymentPart) {
    this.share = share;
    this.ordered = ordered;
    this.left = share;
    this.part = part;
    this.charge(excessDiscountId, 0);
  }

  get count(): number {
    return this.ordered - this.before;
  }

  /** What reversed refunds have withheld from earlier returns. The line's next return or refund pays it. */
  get owed(): number {
    return Math.max(0, this.left - this.paidFor(this.count));
  }

  /** Whether refunds or their reversals have changed what is left for these units. */
  get isAdjusted(): boolean {
    return this.left + (this.#deductions.get(excessDiscountId) ?? 0) !== this.paidFor(this.count);
  }

  /** What was paid for the next `quantity` units. */
  paidFor(quantity: number): number {
    return amountPaidForUnits(this.share, this.ordered, this.before, quantity);
  }

  /** What is left for the next `quantity` units, after their share of earlier refunds, rounded down, with what is owed. */
  leftFor(quantity: number): number {
    const [{ left }, paid, all] = [this, this.paidFor(quantity), this.paidFor(this.count)];
    return left < all ? Number((BigInt(left) * BigInt(paid)) / BigInt(all)) : quantity && paid + left - all;
  }

  /** Removes returned units with their share of each earlier refund. */
  remove(quantity: number): void {
    const value = this.leftFor(quantity);
    const shares = splitByWeight(Math.max(0, this.paidFor(quantity) - value), [...this.#deductions.values()]);
    for (const [i, id] of [...this.#deductions.keys()].entries()) {
      addTo(this.#deductions, id, -(shares[i] ?? 0));
      addTo(this.#withheld, id, shares[i] ?? 0);
    }
    this.before += quantity;
    this.left -= value;
  }

  /**
   * Applies a refund that took `paid` from the line. It counts towards what is owed, returned units, and then these.
   * `reserved` of the line's balance is owed for reversed returns. If the refund repeats the reversed refund `repeatedId`,
   * it undoes that reversal.
   */
  charge(refundId: number, paid: number, reserved = 0, repeatedId?: number): void {
    const lacking = this.left - Math.max(0, this.part.paid - reserved);
    const amount = Math.max(
      lacking,
      Math.min(Math.max(this.owed, this.#restored.get(repeatedId) ?? 0), paid),
    );
    if (amount <= 0) return;
    this.#deductions.set(refundId, amount);
    this.left -= amount;
  }

  /** Changes how much was made up for. That pays what is owed, and what is taken back beyond the rest is owed again. */
  makeUp(amount: number): void {
    const paid = amount > 0 ? Math.min(amount, this.owed) : Math.min(0, amount + this.#madeUp);
    this.left -= paid;
    this.#madeUp += amount - paid;
  }

  /** Gives back what a reversed refund has taken from these units, and from rules 11 what it has withheld. */
  restore(refundId: number, restoresBalances: boolean): void {
    const before = this.left;
    if (restoresBalances) this.makeUp(-(this.#withheld.get(refundId) ?? 0));
    this.left += this.#deductions.get(refundId) ?? 0;
    this.#deductions.delete(refundId);
    this.#restored.set(refundId, this.left - before);
  }
}
