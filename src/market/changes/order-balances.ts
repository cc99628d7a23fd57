/**
 * Keeps a balance for each part of an order's payment: each line, the shipping and the fees. Every refund takes from
 * these balances, so no part gives back more than was paid for it.
 *
 * Balances are computed from the order's history. Shops file their taxes with the results, so the arithmetic must not
 * change for steps that are recorded. A step that follows newer rules says so in a field of its own.
 *
 * The back office's browser code uses this file, so it must not import any binary codec.
 */
import { present } from "../../lib/assert.ts";
import type { RefundTarget } from "../tables/order-events.ts";
import type { ReturnRow } from "../tables/rows.ts";
import { addTo, KeptUnits } from "./kept-units.ts";
import { amountsPaidPerLine, type PricedLines, splitByWeight, sum } from "./line-shares.ts";
import { listPriceOf, type PaymentPart, paidAmounts, paymentParts, taxesOf } from "./payment-parts.ts";
import { type AmountsByPart, type RefundOfReturn, ReturnDebts, totalOf } from "./return-debts.ts";

/** A refund of any kind, or its reversal, as far as it affects the balances. */
export interface BalanceStep extends RefundTarget {
  readonly kind: "return" | "refund" | "cancellation" | "reversal";
  /** An order numbers its refunds from 1. A reversal has the id of the refund that it reverses. */
  readonly refundId: number;
  /** The refunded amount, which is negative for a reversal. */
  readonly refundMinor: number;
  readonly lines?: readonly Pick<ReturnRow["lines"][number], "line" | "quantity" | "leftMinor">[];
  readonly restoresBalances?: true;
  /** Whether a refund has a reference, which says that it was paid elsewhere, as a chargeback is. */
  readonly isPaidAlready?: boolean;
}

/** The amounts that one refund has taken from one part of the payment (a line, the shipping or the fees). */
export interface RefundedPortion extends PaymentPart {
  readonly from: PaymentPart;
}

interface AppliedRefund extends RefundOfReturn {
  readonly step: BalanceStep;
  readonly portions: RefundedPortion[];
  /** The debts for other returns that a return has paid beyond its own units. */
  readonly paidForOthers: AmountsByPart | undefined;
  /** For a return or a refund that corrects one: what was paid for the returned units of each line. */
  readonly prices: AmountsByPart | undefined;
  /** The reversed return that the refund corrects, or the reversed refund that it repeats. */
  readonly corrected?: AppliedRefund | undefined;
  /** From rules 11, for a return or a refund that corrects one: takes an amount as that return does. */
  readonly take: ((amount: number) => RefundedPortion[]) | undefined;
}

/** Subtracts `amounts`, each passed through `scale`, from the payment part `from`. Returns what was subtracted. */
function deduct(from: PaymentPart, amounts: PaymentPart, scale: (amount: number) => number): RefundedPortion {
  const [paid, discount, taxes] = [scale(amounts.paid), scale(amounts.discount), amounts.taxes.map(scale)];
  from.paid -= paid;
  from.discount -= discount;
  from.taxes = from.taxes.map((tax, i) => tax - (taxes[i] ?? 0));
  return { from, kind: from.kind, paid, discount, taxes };
}

/**
 * Deducts the fraction `numerator / denominator` from each remaining amount of a payment part, and returns what was
 * deducted. Amounts are rounded half up.
 */
function deductFraction(part: PaymentPart, numerator: number, denominator: number): RefundedPortion {
  const [times, by] = [BigInt(numerator), BigInt(denominator)];
  return deduct(part, part, (amount) => {
    // An order can need millions of these divisions. BigInt is slow, and below 2^53 plain numbers are as exact.
    const twice = 2 * amount * numerator;
    if (twice >= 0 && denominator > 0 && Number.isSafeInteger(twice + denominator))
      return Math.floor((twice + denominator) / (2 * denominator));
    return Number((2n * BigInt(amount) * times + by) / (2n * by));
  });
}

/** What a refund has taken from each part, apart from the debts for other returns that it has paid. */
function takenForItself({ portions, paidForOthers = new Map() }: AppliedRefund): AmountsByPart {
  const taken = new Map(Array.from(paidForOthers, ([part, debt]) => [part, -debt]));
  for (const { from, paid } of portions) addTo(taken, from, paid);
  return taken;
}

/** Lowers the amounts in proportion, so that they add up to `total` at most. */
function cappedAt(total: number, amounts: AmountsByPart): AmountsByPart {
  const shares = splitByWeight(Math.min(total, totalOf(amounts)), [...amounts.values()]);
  return new Map(Array.from(amounts.keys(), (part, i) => [part, shares[i] ?? 0]));
}

const remainingAmountsByPart = (parts: readonly PaymentPart[]): AmountsByPart =>
  new Map(parts.map((part) => [part, part.paid]));

export class OrderBalances {
  readonly #order: PricedLines;
  /** What is left of each part, in the order of `paymentParts`. */
  readonly parts: readonly PaymentPart[];
  /** The units of each line that have not been returned. */
  readonly keptUnits: readonly KeptUnits[];
  readonly #refundsById = new Map<number, AppliedRefund>();
  readonly debts = new ReturnDebts<AppliedRefund>();
  /** The reversed refunds that can be repeated exactly, because no other refund has taken their amounts since. */
  #repeatable: readonly AppliedRefund[] = [];

  /**
   * Computes the balances after `steps`, which are the order's refunds and reversals, oldest first. What was paid does not
   * depend on the shares of the taxes, which take most of the work: `taxes: "ignored"` leaves them out.
   */
  constructor(order: PricedLines, steps: readonly BalanceStep[] = [], taxes?: "ignored") {
    this.#order = order;
    this.parts = paymentParts(order).map((part) => (taxes === "ignored" ? { ...part, taxes: [] } : part));
    this.keptUnits = amountsPaidPerLine(order).map(
      (share, i) => new KeptUnits(share, order.lines[i]?.quantity ?? 0, present(this.parts[i], "a line")),
    );
    for (const step of steps) this.apply(step);
  }

  /** Applies the order's next refund or reversal, and returns what it takes from each part. */
  apply(step: BalanceStep): readonly RefundedPortion[] {
    const { kind, refundId, refundMinor, of, line } = step;
    if (kind === "reversal") return this.#applyReversal(step);
    const equal = this.#repeatable.filter(
      ({ step: was }) =>
        kind === "refund" && was.refundMinor === refundMinor && was.of === of && was.line === line,
    );
    // The amount that is owed for a return pays that return, even if another reversed refund had this amount.
    const paysReturn = equal.length > 0 && this.debts.hasReturnOf(refundMinor, this.#partsNamedBy(step));
    const original = equal.findLast(({ take }) => take) ?? (paysReturn ? undefined : equal.at(-1));
    this.#repeatable = original ? this.#repeatable.filter((each) => each !== original) : [];
    const refund = kind === "return" ? this.#applyReturn(step) : this.#applyRefund(step, original);
    // Add whatever remains of each part to the order's last refund. Nothing was paid for a fully discounted part, but
    // its price and discount must still appear in some refund. From rules 11, a return has only its own goods.
    const rest = this.parts.filter((_, i) => !(refund.take && this.keptUnits[i]?.count));
    if (kind === "cancellation" || (!original && refundMinor > 0 && sum(paidAmounts(this.parts)) === 0))
      refund.portions.push(...rest.map((part) => deductFraction(part, 1, 1)));
    this.debts.add(refund.paidForOthers, -1);
    this.debts.dropPaid(refund.corrected);
    const [taken, reserved] = [takenForItself(refund), this.debts.total > 0 ? this.debts.byPart : undefined];
    for (const units of this.keptUnits) {
      const paid = (taken.get(units.part) ?? 0) - (refund.settled.get(units.part) ?? 0);
      units.charge(refundId, paid, reserved?.get(units.part), original?.step.refundId);
    }
    this.#makeUp(refund, 1);
    this.#refundsById.set(refundId, refund);
    return refund.portions;
  }

  /** What a return takes from other parts makes up for what its own lines lack of the units' price. */
  #makeUp(refund: AppliedRefund, sign: 1 | -1): void {
    const { prices } = refund;
    if (prices === undefined) return;
    const taken = takenForItself(refund);
    const beyond = sum(Array.from(taken, ([part, paid]) => (prices.has(part) ? 0 : paid)));
    const gaps = this.keptUnits.map(({ part }) =>
      Math.max(0, (prices.get(part) ?? 0) - (taken.get(part) ?? 0)),
    );
    for (const [i, share] of splitByWeight(Math.min(beyond, sum(gaps)), gaps).entries())
      this.keptUnits[i]?.makeUp(sign * share);
  }

  #applyReturn(step: BalanceStep): AppliedRefund {
    const { lines = [], refundMinor } = step;
    const returned = lines.map(({ line, quantity, leftMinor }) => {
      const units = present(this.keptUnits[line], "a returned line");
      const [{ part, count, isAdjusted }, paid] = [units, units.paidFor(quantity) + units.owed];
      const price = quantity * (this.#order.lines[line]?.priceMinor ?? 0);
      units.remove(quantity);
      return { part, quantity, count, paid, price, isAdjusted, value: leftMinor ?? paid };
    });
    const values = new Map(returned.map(({ part, value }) => [part, value]));
    // An amount that the shop chose may exceed what is left of the units. Up to their price, it stays in their lines.
    const restOfPrices = new Map(returned.map(({ part, paid, value }) => [part, Math.max(0, paid - value)]));
    const followsBalances = lines.some(({ leftMinor }) => leftMinor !== undefined);
    const take = (amount: number, debts: AmountsByPart = new Map()): RefundedPortion[] => {
      const free = returned.filter(({ part }) => part.paid === 0);
      const portions = free.map(({ part, quantity, count }) => deductFraction(part, quantity, count));
      portions.push(...this.#takeFromParts(amount, [values, debts, restOfPrices]));
      for (const { part, price, isAdjusted, value } of followsBalances ? returned : []) {
        const taken = portions.filter(({ from }) => from === part);
        if (!isAdjusted && part.paid > 0 && sum(paidAmounts(taken)) === value)
          portions.push(this.#roundToPrice(part, taken, price));
      }
      return portions;
    };
    const rests = sum(
      returned.map(({ part, paid, value }) => Math.max(0, Math.min(paid, part.paid) - value)),
    );
    const paidForOthers = followsBalances
      ? this.#debtsPaidBy(refundMinor - totalOf(values), rests)
      : undefined;
    const portions = take(refundMinor, paidForOthers);
    const prices = new Map(returned.map(({ part, paid }) => [part, paid]));
    const settled = followsBalances ? cappedAt(refundMinor, values) : values;
    return {
      step,
      portions,
      settled,
      paidForOthers,
      prices,
      values,
      take: followsBalances ? take : undefined,
    };
  }

  /**
   * Returns what a return pays for earlier, reversed returns. `excess` is its amount beyond its default. An excess that is
   * smaller than those debts first refunds `restOfPrices`, the shipping and the fees.
   */
  #debtsPaidBy(excess: number, restOfPrices: number): AmountsByPart | undefined {
    const charges = sum(paidAmounts(this.parts.filter(({ kind }) => kind !== "goods")));
    const amount = excess >= totalOf(this.debts.byPart) ? excess : excess - restOfPrices - charges;
    return amount > 0 ? cappedAt(amount, this.debts.byPart) : undefined;
  }

  /** Makes the goods in `taken` equal `price`. The odd cents go to the discount, or else to the added taxes. */
  #roundToPrice(part: PaymentPart, taken: readonly PaymentPart[], price: number): RefundedPortion {
    const all = taxesOf(this.#order);
    let gap = Math.min(price - sum(taken.map((each) => listPriceOf(each, all))), listPriceOf(part, all));
    const shift = (sign: 1 | -1, column: (of: PaymentPart) => number): number => {
      const amount = Math.max(-sum(taken.map(column)), Math.min(sign * gap, column(part)));
      gap -= sign * amount;
      return amount;
    };
    const discount = shift(1, (of) => of.discount);
    const taxes = part.taxes.map((_, i) => (all[i]?.included ? 0 : shift(-1, (of) => of.taxes[i] ?? 0)));
    return deduct(part, { ...part, paid: 0, discount, taxes }, (amount) => amount);
  }

  #partsNamedBy({ of, line }: RefundTarget): readonly PaymentPart[] {
    return this.parts.filter(({ kind }, i) => i === (line ?? i) && kind === (of ?? kind));
  }

  /** If the refund repeats the reversed refund `original`, it takes the same amounts. */
  #applyRefund(step: BalanceStep, original: AppliedRefund | undefined): AppliedRefund {
    const [{ refundMinor }, meant] = [step, this.#partsNamedBy(step)];
    const debts = new Map(meant.map((part) => [part, this.debts.byPart.get(part) ?? 0]));
    for (const units of this.keptUnits) if (debts.has(units.part)) addTo(debts, units.part, units.owed);
    // A correction settles the whole debt for its return, whatever its amount.
    const { corrected = original, owed = debts } =
      !original && step.kind === "refund"
        ? this.debts.findDebtToPay(refundMinor, debts, step.isPaidAlready)
        : {};
    const { take, prices, values } = corrected ?? {};
    const portions =
      original?.portions.map((portion) => deduct(portion.from, portion, (amount) => amount)) ??
      take?.(refundMinor) ??
      this.#takeFromParts(refundMinor, [owed, remainingAmountsByPart(meant)]);
    const settled = new Map<PaymentPart, number>();
    for (const [part, amount] of corrected?.settled ??
      portions.map(({ from, paid }) => [from, paid] as const)) {
      const debt = Math.min(amount, this.debts.byPart.get(part) ?? 0);
      addTo(this.debts.byPart, part, -debt);
      addTo(settled, part, debt);
    }
    return {
      step,
      portions,
      settled: take && values ? cappedAt(refundMinor, values) : settled,
      paidForOthers: original?.paidForOthers,
      corrected,
      prices,
      values,
      take,
    };
  }

  #applyReversal({ refundId, restoresBalances }: BalanceStep): readonly RefundedPortion[] {
    const refund = present(this.#refundsById.get(refundId), "a reversed refund");
    if (restoresBalances || refund.step.kind === "return") this.debts.add(refund.settled);
    this.debts.add(refund.paidForOthers);
    if (restoresBalances) this.#repeatable = [...this.#repeatable, refund];
    if (refund.take) this.debts.markUnpaid(refund);
    this.#makeUp(refund, -1);
    for (const units of this.keptUnits) units.restore(refundId, restoresBalances === true);
    return refund.portions.map((portion) => deduct(portion.from, portion, (amount) => -amount));
  }

  /**
   * Deducts a refund from the `preferred` parts first, each up to its amount, then from shipping, fees and goods. Within each group it
   * is split proportionally.
   */
  #takeFromParts(amount: number, preferred: readonly AmountsByPart[]): RefundedPortion[] {
    const portions: RefundedPortion[] = [];
    let left = amount;
    const ofKind = (kind: string) => remainingAmountsByPart(this.parts.filter((part) => part.kind === kind));
    for (const limits of [...preferred, ...["shipping", "fee", "goods"].map(ofKind)]) {
      if (left === 0) break;
      const available = Array.from(limits, ([{ paid }, limit]) => Math.min(paid, limit));
      const shares = splitByWeight(Math.min(left, sum(available)), available);
      for (const [i, part] of [...limits.keys()].entries())
        if (shares[i]) portions.push(deductFraction(part, shares[i], part.paid));
      left -= sum(shares);
    }
    return portions;
  }
}
