/**
 * Tracks what an order's buyer is owed for returns whose refund was reversed, and decides which of these returns a new
 * refund corrects.
 */

import { addTo } from "../allocation/kept-units.ts";
import { sum } from "../allocation/line-shares.ts";
import type { PaymentPart } from "../allocation/payment-parts.ts";
import { type AmountsByPart, totalOf } from "../allocation/portions.ts";

/** A return, or a refund that corrects one. */
export interface RefundOfReturn {
  /** The debt for returned units that the refund has settled. */
  readonly settled: AmountsByPart;
  /** What the return refunds of each line by default. */
  readonly values: AmountsByPart | undefined;
}

const dueOf = ({ settled }: RefundOfReturn): number => totalOf(settled);
const defaultOf = ({ values }: RefundOfReturn): number => totalOf(values);

export class ReturnDebts<Refund extends RefundOfReturn> {
  /** The debt of each part. The next refund is attributed to these amounts first. */
  readonly byPart = new Map<PaymentPart, number>();
  /** From rules 11: the reversed returns, or their reversed corrections, that no refund has corrected since. */
  readonly #unpaid = new Set<Refund>();
  /** Those of them that a refund can still correct, because other refunds have not paid off their lines' debts. */
  #correctable: readonly Refund[] = [];

  /** The debt for returns under rules 11. An older debt does not count, because a return of that time may have paid it. */
  get total(): number {
    return Math.min(sum(Array.from(this.#unpaid, dueOf)), totalOf(this.byPart));
  }

  add(amounts: AmountsByPart = new Map(), sign: 1 | -1 = 1): void {
    for (const [part, amount] of amounts) addTo(this.byPart, part, sign * amount);
  }

  markUnpaid(refund: Refund): void {
    this.#unpaid.add(refund);
    if (defaultOf(refund) > 0) this.#correctable = [...this.#correctable, refund];
  }

  /** Call it after a correction has closed `amount` of a refund's debt. The rest is owed again if its payment is reversed. */
  close(refund: Refund, amount: number): void {
    const isPartial = this.#unpaid.has(refund) && amount < dueOf(refund);
    this.dropPaid(refund);
    if (isPartial) this.#unpaid.add(refund);
  }

  /** Whether exactly `amount` is owed for a return that has one of these parts. */
  hasReturnOf(amount: number, parts: readonly PaymentPart[]): boolean {
    return this.#correctable.some(
      (each) => dueOf(each) === amount && parts.some((part) => each.settled.has(part)),
    );
  }

  /** Call it after each refund has lowered the debts, with the return that it has corrected, if any. */
  dropPaid(corrected: Refund | undefined): void {
    if (corrected) this.#unpaid.delete(corrected);
    const isOpen = (each: Refund): boolean =>
      dueOf(each) === 0 || [...each.settled].some(([part, due]) => due > 0 && this.byPart.get(part));
    this.#correctable = this.#correctable.filter((each) => each !== corrected && isOpen(each));
  }

  /**
   * Finds the reversed return that a refund corrects. `owed` has the debts of the parts that the refund names.
   * - A return with the refund's amount is preferred, then the only one, then the smallest whose default covers the amount.
   * - A refund that pays exactly all debts corrects none. Nor does one that pays exactly the debts that belong to no such
   *   return; the result's `owed` then has only those.
   * - A refund that was paid already, such as a chargeback, corrects only a return with its amount or that default.
   */
  findDebtToPay(
    amount: number,
    owed: AmountsByPart,
    isPaidAlready = false,
  ): { corrected?: Refund | undefined; owed?: AmountsByPart } {
    const isWithin = (debts: AmountsByPart) => (each: Refund) =>
      [...each.settled].every(([part, debt]) => debt <= (debts.get(part) ?? -1));
    const all = this.#correctable.filter(isWithin(this.byPart));
    const [unpaid, total] = [all.filter(isWithin(owed)), totalOf(owed)];
    // A return of several lines may be named by any of them.
    const named = all.filter(({ settled }) => [...settled.keys()].some((part) => owed.has(part)));
    const equal = [...named, ...unpaid].findLast((each) => dueOf(each) === amount);
    if (equal || amount === total) return { corrected: equal };
    if (isPaidAlready) return { corrected: named.findLast((each) => defaultOf(each) === amount) };
    if (amount === total - sum(unpaid.map(dueOf))) {
      const others = new Map(owed);
      for (const { settled } of unpaid)
        for (const [part, debt] of settled) others.set(part, Math.max(0, (others.get(part) ?? 0) - debt));
      return { owed: others };
    }
    const candidates = amount > total ? named : unpaid;
    const [smallest] = candidates
      .filter((each) => defaultOf(each) >= amount)
      .sort((a, b) => defaultOf(a) - defaultOf(b));
    return { corrected: candidates.length === 1 ? candidates[0] : smallest };
  }
}
