/** Tracks what a line's buyer is owed because a refund had lowered a return, and was then reversed. */
import type { KeptUnits } from "../allocation/kept-units.ts";

export class LineDebts {
  readonly units: KeptUnits;
  /** How much of what refunds have withheld from returns these have paid all the same, from other parts of the order. */
  #madeUp = 0;
  /** What the reversal of each refund has given back to the kept units. */
  readonly #restored = new Map<number | undefined, number>();

  constructor(units: KeptUnits) {
    this.units = units;
  }

  /**
   * Applies a refund that took `paid` from the line. It counts towards what is owed, returned units, and then kept ones.
   * `reserved` of the line's balance is owed for reversed returns. If the refund repeats the reversed refund
   * `repeatedRoot`, it takes from the kept units what that one had taken.
   */
  charge(root: number, paid: number, reserved = 0, repeatedRoot?: number): void {
    const { units } = this;
    const repeated = Math.min(units.balance, this.#restored.get(repeatedRoot) ?? 0);
    const lacking = units.lacking(reserved);
    const settled = Math.min(units.owed, Math.max(0, Math.max(lacking, paid) - repeated));
    if (settled > 0) units.withheld.set(root, settled);
    units.owed -= settled;
    units.deduct(root, Math.max(repeated, lacking - settled));
  }

  /**
   * Records that a return has taken `amount` from other parts in place of this line, which pays `owed` first. A negative
   * amount undoes that: it lowers `#madeUp` first, and then raises `owed`.
   */
  makeUp(amount: number): void {
    const paid = amount > 0 ? Math.min(amount, this.units.owed) : Math.min(0, amount + this.#madeUp);
    this.units.owed -= paid;
    this.#madeUp += amount - paid;
  }

  /** Gives back what a reversed refund has taken from the kept units, and from rules 11 what it has withheld. */
  restore(root: number, restoresBalances: boolean): void {
    const { units } = this;
    if (restoresBalances) this.makeUp(-(units.withheld.get(root) ?? 0));
    const deduction = units.deductions.get(root) ?? 0;
    units.balance += deduction;
    this.#restored.set(root, deduction);
    units.deductions.delete(root);
  }

  /** Undoes `restore` as far as its debt was still `open`, so that a reversed refund can be corrected like any other. */
  reinstate(root: number, open: number): void {
    const { units } = this;
    units.withheld.set(root, Math.min(open, units.withheld.get(root) ?? 0));
    units.deduct(root, Math.min(units.balance, this.#restored.get(root) ?? 0));
  }
}
