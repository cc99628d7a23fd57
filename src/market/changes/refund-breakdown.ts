/**
 * Breaks each refund down into goods, discount, shipping, fees and each tax.
 *
 * Breakdowns are computed from the order's history and never stored, so orders from older releases have them too. A
 * refund's breakdown depends only on the refunds and reversals before it. Shops file their taxes with these results, so
 * the arithmetic must not change.
 *
 * The back office's browser code uses this file, so it must not import any binary codec.
 */
import { present } from "../../lib/assert.ts";
import {
  amountPaidForUnits,
  amountsPaidPerLine,
  type PricedLines,
  splitByWeight,
  sum,
} from "./line-shares.ts";
import type { RefundStep } from "./order-amounts.ts";
import { type PaymentPart, paidAmounts, paymentParts, type Tax, taxesOf } from "./payment-parts.ts";

/**
 * What one refund consists of. The amounts add up to the refund, not counting taxes that are included in prices. The
 * discount is negative. For a reversal all signs are flipped.
 */
export interface RefundBreakdown {
  readonly goodsMinor: number;
  readonly discountMinor: number;
  readonly shippingMinor: number;
  readonly feeMinor: number;
  readonly taxes: readonly Tax[];
}

type Step = Pick<RefundStep, "kind" | "refundId" | "refundMinor" | "lines" | "of" | "line">;

/** The amounts that one refund has taken from one part of the payment (a line, the shipping or the fees). */
interface RefundedPortion extends PaymentPart {
  readonly from: PaymentPart;
}

/** The parts of a payment (lines, shipping, fees) that a refund should draw on first, each with a maximum amount. */
type LimitsByPart = ReadonlyMap<PaymentPart, number>;

/**
 * Adds a breakdown (into goods, discount, shipping, fees and taxes) to each of an order's returns, refunds, reversals
 * and cancellation. `steps` must list all of them, oldest first.
 */
export function withBreakdowns<Given extends Step>(
  order: PricedLines,
  steps: readonly Given[],
): readonly (Given & { readonly breakdown: RefundBreakdown })[] {
  if (steps.length === 0) return [];
  const [balance, taxes] = [new UnrefundedBalance(order), taxesOf(order)];
  return steps.map((step) => ({ ...step, breakdown: breakdownOf(balance.apply(step), taxes) }));
}

function breakdownOf(portions: readonly RefundedPortion[], taxes: readonly Tax[]): RefundBreakdown {
  const listPrice = ({ paid, discount, taxes: amounts }: RefundedPortion): number =>
    paid + discount - sum(amounts.filter((_, i) => !taxes[i]?.included));
  const priceOf = (kind: RefundedPortion["kind"]): number =>
    sum(portions.filter((portion) => portion.kind === kind).map(listPrice));
  return {
    goodsMinor: priceOf("goods"),
    discountMinor: sum(portions.map(({ discount }) => -discount)),
    shippingMinor: priceOf("shipping"),
    feeMinor: priceOf("fee"),
    taxes: taxes
      .map((tax, i) => ({ ...tax, amountMinor: sum(portions.map((portion) => portion.taxes[i] ?? 0)) }))
      .filter(({ amountMinor }) => amountMinor !== 0),
  };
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
  return deduct(part, part, (amount) => Number((2n * BigInt(amount) * times + by) / (2n * by)));
}

const remainingAmountsByPart = (parts: readonly PaymentPart[]): LimitsByPart =>
  new Map(parts.map((part) => [part, part.paid]));

/** Tracks how much of each part of a payment (lines, shipping and fees) has not been refunded yet. */
class UnrefundedBalance {
  readonly #order: PricedLines;
  readonly #parts: readonly PaymentPart[];
  readonly #paidPerLine: readonly number[];
  /** The returned units of each line. */
  readonly #returnedUnitsPerLine: number[] = [];
  /**
   * The amounts that each refund took from each part of the payment (lines, shipping, fees), keyed by the refund's id.
   */
  readonly #portionsByRefundId = new Map<number, readonly RefundedPortion[]>();
  /**
   * For each return, the amounts that the buyer had paid for the returned units. Keyed by the id of the return's
   * refund.
   */
  readonly #paidForReturnedUnits = new Map<number, LimitsByPart>();
  /**
   * Money still owed for returned units because their refund was reversed, for each part of the payment. The next
   * refund is attributed to these amounts first.
   */
  readonly #owedForReturns = new Map<PaymentPart, number>();

  constructor(order: PricedLines) {
    this.#order = order;
    this.#parts = paymentParts(order);
    this.#paidPerLine = amountsPaidPerLine(order);
  }

  apply(step: Step): readonly RefundedPortion[] {
    const { kind, refundId, refundMinor } = step;
    if (kind === "reversal") return this.#applyReversal(refundId);
    const portions = kind === "return" ? this.#applyReturn(step) : this.#applyRefund(step);
    // Add whatever remains of each part to the order's last refund. Nothing was paid for a fully discounted part, but
    // its price and discount must still appear in some refund.
    if (kind === "cancellation" || (refundMinor > 0 && sum(paidAmounts(this.#parts)) === 0))
      portions.push(...this.#parts.map((part) => deductFraction(part, 1, 1)));
    this.#portionsByRefundId.set(refundId, portions);
    return portions;
  }

  #applyReturn({ refundId, refundMinor, lines = [] }: Step): RefundedPortion[] {
    const values = new Map<PaymentPart, number>();
    const free: RefundedPortion[] = [];
    for (const { line, quantity } of lines) {
      const part = present(this.#parts[line], "a returned line");
      const [ordered, before] = [
        this.#order.lines[line]?.quantity ?? 0,
        this.#returnedUnitsPerLine[line] ?? 0,
      ];
      this.#returnedUnitsPerLine[line] = before + quantity;
      values.set(part, amountPaidForUnits(this.#paidPerLine[line] ?? 0, ordered, before, quantity));
      if (part.paid === 0) free.push(deductFraction(part, quantity, ordered - before));
    }
    this.#paidForReturnedUnits.set(refundId, values);
    return [...free, ...this.#takeFromParts(refundMinor, [values])];
  }

  #applyRefund({ refundMinor, of, line }: Step): RefundedPortion[] {
    const meant = this.#parts.filter(({ kind }, i) => i === (line ?? i) && kind === (of ?? kind));
    const owed = new Map(meant.map((part) => [part, this.#owedForReturns.get(part) ?? 0]));
    const portions = this.#takeFromParts(refundMinor, [owed, remainingAmountsByPart(meant)]);
    for (const { from, paid } of portions) this.#addOwed(from, -paid);
    return portions;
  }

  #applyReversal(refundId: number): readonly RefundedPortion[] {
    for (const [part, value] of this.#paidForReturnedUnits.get(refundId) ?? []) this.#addOwed(part, value);
    const portions = present(this.#portionsByRefundId.get(refundId), "a reversed refund");
    return portions.map((portion) => deduct(portion.from, portion, (amount) => -amount));
  }

  #addOwed(part: PaymentPart, amount: number): void {
    this.#owedForReturns.set(part, Math.max(0, (this.#owedForReturns.get(part) ?? 0) + amount));
  }

  /**
   * Deducts a refund from the `preferred` payment parts first, then from shipping, fees and goods. Within each group it
   * is split proportionally.
   */
  #takeFromParts(amount: number, preferred: readonly LimitsByPart[]): RefundedPortion[] {
    const portions: RefundedPortion[] = [];
    let left = amount;
    for (const group of [...preferred, ...(["shipping", "fee", "goods"] as const)]) {
      if (left === 0) break;
      const limits =
        typeof group === "string"
          ? remainingAmountsByPart(this.#parts.filter(({ kind }) => kind === group))
          : group;
      const available = Array.from(limits, ([{ paid }, limit]) => Math.min(paid, limit));
      const shares = splitByWeight(Math.min(left, sum(available)), available);
      for (const [i, part] of [...limits.keys()].entries())
        if (shares[i]) portions.push(deductFraction(part, shares[i], part.paid));
      left -= sum(shares);
    }
    return portions;
  }
}
