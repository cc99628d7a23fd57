/**
 * Tracks what is left of the payment for the units of one order line that have not been returned. A return takes its
 * share of this amount, and what is owed because a refund that had lowered an earlier return was reversed.
 *
 * Both together can be less than the line's balance. The difference belongs to returned units that were not refunded in
 * full, for example because of a restocking fee, and a later return does not pay it out.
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
  /** What reversed refunds have withheld from earlier returns. The line's next return or refund pays it. */
  owed = 0;
  /** What is left of the payment for all of these units. */
  #balance: number;
  /** What each refund has taken from these units, keyed by the refund's id. */
  readonly #deductions = new Map<number, number>();
  /** By how much each refund has lowered earlier returns, or paid what was owed for them. */
  readonly #withheld = new Map<number, number>();
  /** How much of that the returns have paid all the same, from other parts of the order. */
  #madeUp = 0;
  /** What the reversal of each refund has given back to these units. */
  readonly #restored = new Map<number | undefined, number>();

  constructor(share: number, ordered: number, part: PaymentPart) {
    this.share = share;
    this.ordered = ordered;
    this.#balance = share;
    this.part = part;
    this.charge(excessDiscountId, 0);
  }

  get count(): number {
    return this.ordered - this.before;
  }

  /** What a return of all these units refunds. */
  get left(): number {
    return this.#balance + this.owed;
  }

  /** Whether refunds or their reversals have changed what is left for these units. */
  get isAdjusted(): boolean {
    const balance = this.#balance + (this.#deductions.get(excessDiscountId) ?? 0);
    return this.owed > 0 || balance !== this.paidFor(this.count);
  }

  /** What was paid for the next `quantity` units. */
  paidFor(quantity: number): number {
    return amountPaidForUnits(this.share, this.ordered, this.before, quantity);
  }

  /** What is left for the next `quantity` units, after their share of earlier refunds, rounded down, with what is owed. */
  leftFor(quantity: number): number {
    const [balance, paid, all] = [this.#balance, this.paidFor(quantity), this.paidFor(this.count)];
    const share = balance < all ? Number((BigInt(balance) * BigInt(paid)) / BigInt(all)) : paid;
    return quantity && share + this.owed;
  }

  /** Removes returned units with their share of each earlier refund, and with what is owed. */
  remove(quantity: number): void {
    const value = this.leftFor(quantity) - this.owed;
    const shares = splitByWeight(this.paidFor(quantity) - value, [...this.#deductions.values()]);
    for (const [i, id] of [...this.#deductions.keys()].entries()) {
      addTo(this.#deductions, id, -(shares[i] ?? 0));
      addTo(this.#withheld, id, shares[i] ?? 0);
    }
    this.before += quantity;
    this.#balance -= value;
    this.owed = 0;
  }

  /**
   * Applies a refund that took `paid` from the line. It counts towards what is owed, returned units, and then these.
   * `reserved` of the line's balance is owed for reversed returns. If the refund repeats the reversed refund `repeatedId`,
   * it takes from these units what that one had taken.
   */
  charge(refundId: number, paid: number, reserved = 0, repeatedId?: number): void {
    const repeated = Math.min(this.#balance, this.#restored.get(repeatedId) ?? 0);
    const lacking = this.left - Math.max(0, this.part.paid - reserved);
    const settled = Math.min(this.owed, Math.max(0, Math.max(lacking, paid) - repeated));
    const amount = Math.max(repeated, lacking - settled);
    if (settled > 0) this.#withheld.set(refundId, settled);
    if (amount > 0) this.#deductions.set(refundId, amount);
    this.owed -= settled;
    this.#balance -= amount;
  }

  /**
   * Records that a return has taken `amount` from other parts in place of this line, which pays `owed` first. A negative
   * amount undoes that: it lowers `#madeUp` first, and then raises `owed`.
   */
  makeUp(amount: number): void {
    const paid = amount > 0 ? Math.min(amount, this.owed) : Math.min(0, amount + this.#madeUp);
    this.owed -= paid;
    this.#madeUp += amount - paid;
  }

  /** Gives back what a reversed refund has taken from these units, and from rules 11 what it has withheld. */
  restore(refundId: number, restoresBalances: boolean): void {
    if (restoresBalances) this.makeUp(-(this.#withheld.get(refundId) ?? 0));
    const deduction = this.#deductions.get(refundId) ?? 0;
    this.#balance += deduction;
    this.#restored.set(refundId, deduction);
    this.#deductions.delete(refundId);
  }
}
