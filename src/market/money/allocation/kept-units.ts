/**
 * Tracks what is left of the payment for the units of one order line that have not been returned. A return takes its
 * share of this amount, and what is owed because a refund that had lowered an earlier return was reversed.
 *
 * Both together can be less than the line's balance. The difference belongs to returned units that were not refunded in
 * full, for example because of a restocking fee, and a later return does not pay it out.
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
  /** What a reversal has left owed for earlier returns (../legacy). The line's next return pays it. */
  owed = 0;
  /** What is left of the payment for all of these units. */
  balance: number;
  /** What each refund has taken from these units. This and the next maps are keyed by the refund's `root`. */
  readonly deductions = new Map<number, number>();
  /** By how much each refund has lowered later returns, or paid what was owed for earlier ones. */
  readonly withheld = new Map<number, number>();
  /** How much of that each return has paid all the same, because the shop chose an amount above its default. */
  readonly advances = new Map<number, number>();
  /** What corrections have added to each refund since the line's last return. No returned unit has borne that. */
  readonly #increases = new Map<number, { readonly taken: number; readonly deducted: number }>();

  constructor(share: number, ordered: number, part: PaymentPart) {
    this.share = share;
    this.ordered = ordered;
    this.balance = share;
    this.part = part;
    this.charge(excessDiscountId);
  }

  get count(): number {
    return this.ordered - this.before;
  }

  /** What a return of all these units refunds. */
  get left(): number {
    return this.balance + this.owed;
  }

  /** Whether refunds or their reversals have changed what is left for these units. */
  get isAdjusted(): boolean {
    const balance = this.balance + (this.deductions.get(excessDiscountId) ?? 0);
    return this.owed > 0 || balance !== this.paidFor(this.count);
  }

  /** What was paid for the next `quantity` units. */
  paidFor(quantity: number): number {
    return amountPaidForUnits(this.share, this.ordered, this.before, quantity);
  }

  /** What is left for the next `quantity` units, after their share of earlier refunds, rounded down, with what is owed. */
  leftFor(quantity: number): number {
    const [balance, paid, all] = [this.balance, this.paidFor(quantity), this.paidFor(this.count)];
    const share = balance < all ? Number((BigInt(balance) * BigInt(paid)) / BigInt(all)) : paid;
    return quantity && share + this.owed;
  }

  /** Removes returned units with their share of each earlier refund, and with what is owed. */
  remove(quantity: number): void {
    const value = this.leftFor(quantity) - this.owed;
    const shares = splitByWeight(this.paidFor(quantity) - value, [...this.deductions.values()]);
    for (const [i, id] of [...this.deductions.keys()].entries()) {
      addTo(this.deductions, id, -(shares[i] ?? 0));
      addTo(this.withheld, id, shares[i] ?? 0);
    }
    this.before += quantity;
    this.balance -= value;
    this.owed = 0;
    this.#increases.clear();
  }

  /** What the line lacks to refund these units, if `reserved` of it is owed for other units. Negative if it has more. */
  lacking(reserved = 0): number {
    return this.left - Math.max(0, this.part.paid - reserved);
  }

  /**
   * Call it after a refund has taken from the line. The refund counts towards returned units first, and then these.
   * `increase` is how much more it has taken than the refund that it corrects.
   */
  charge(root: number, reserved = 0, increase = 0): void {
    const lacking = Math.max(0, this.lacking(reserved));
    this.deduct(root, lacking);
    if (increase > 0) this.#addIncrease(root, increase, lacking);
  }

  #addIncrease(root: number, taken: number, deducted: number): void {
    const before = this.#increases.get(root) ?? { taken: 0, deducted: 0 };
    this.#increases.set(root, { taken: before.taken + taken, deducted: before.deducted + deducted });
  }

  /** Lowers the increase of a refund by up to `amount`, and returns the rest of `amount`. */
  #undoIncrease(root: number, amount: number): number {
    const { taken = 0, deducted = 0 } = this.#increases.get(root) ?? {};
    const [undone, kept] = [
      Math.min(amount, taken),
      Math.min(amount, deducted, this.deductions.get(root) ?? 0),
    ];
    this.#addIncrease(root, -undone, -kept);
    this.deduct(root, -kept);
    return amount - undone;
  }

  deduct(root: number, amount: number): void {
    if (amount !== 0) addTo(this.deductions, root, amount);
    this.balance -= amount;
  }

  /**
   * Lowers a refund by `amount`. These units and those that were returned since get it back in the proportion in which
   * they bore the refund. Returns what is due for the returned ones.
   */
  giveBack(root: number, amount: number): number {
    const rest = this.#undoIncrease(root, amount);
    const [deducted, withheld] = [this.deductions.get(root) ?? 0, this.withheld.get(root) ?? 0];
    const [kept = 0, returned = 0] = splitByWeight(Math.min(rest, deducted + withheld), [deducted, withheld]);
    this.deduct(root, -kept);
    addTo(this.withheld, root, -returned);
    let due = returned;
    for (const [later, advance] of this.advances) {
      const paid = later > root ? Math.min(due, advance) : 0;
      if (paid <= 0) continue;
      addTo(this.advances, later, -paid);
      due += this.giveBack(later, paid) - paid;
    }
    return due;
  }
}
