/** The arithmetic of taking amounts from the parts of a payment, with their share of discount and taxes. */
import { addTo } from "./kept-units.ts";
import { splitByWeight, sum } from "./line-shares.ts";
import type { PaymentPart } from "./payment-parts.ts";

/** An amount for some parts of a payment: lines, shipping or fees. */
export type AmountsByPart = ReadonlyMap<PaymentPart, number>;

/** The amounts that one refund has taken from one part of the payment (a line, the shipping or the fees). */
export interface RefundedPortion extends PaymentPart {
  readonly from: PaymentPart;
}

/** Subtracts `amounts` from the payment part `from`, or adds them if `sign` is -1. Returns what was subtracted. */
export function deduct(from: PaymentPart, amounts: PaymentPart, sign: 1 | -1 = 1): RefundedPortion {
  const taxes = sign === 1 ? amounts.taxes : amounts.taxes.map((tax) => 0 - tax);
  const portion = {
    from,
    kind: from.kind,
    paid: sign * amounts.paid,
    discount: sign * amounts.discount,
    taxes,
  };
  from.paid -= portion.paid;
  from.discount -= portion.discount;
  for (let i = 0; i < taxes.length; i++) from.taxes[i] = (from.taxes[i] ?? 0) - (taxes[i] ?? 0);
  return portion;
}

/** Takes the same amounts again, or gives them back if `sign` is -1. */
export const repeatPortions = (portions: readonly RefundedPortion[], sign: 1 | -1): RefundedPortion[] =>
  portions.map((portion) => deduct(portion.from, portion, sign));

/** Returns `amount * numerator / denominator`, rounded half up. */
export function fractionOf(amount: number, numerator: number, denominator: number): number {
  // An order can need millions of these divisions. BigInt is slow, and below 2^53 plain numbers are as exact.
  const twice = 2 * amount * numerator;
  if (twice >= 0 && denominator > 0 && twice + denominator <= Number.MAX_SAFE_INTEGER)
    return Math.floor((twice + denominator) / (2 * denominator));
  return Number((2n * BigInt(amount) * BigInt(numerator) + BigInt(denominator)) / (2n * BigInt(denominator)));
}

/** Deducts a fraction of each remaining amount of a payment part, and returns what was deducted. */
export function deductFraction(part: PaymentPart, numerator: number, denominator: number): RefundedPortion {
  const scale = (amount: number): number => fractionOf(amount, numerator, denominator);
  // A plain loop is several times faster here than `map`.
  const taxes = part.taxes.slice();
  for (let i = 0; i < taxes.length; i++) taxes[i] = fractionOf(taxes[i] ?? 0, numerator, denominator);
  return deduct(part, {
    kind: part.kind,
    paid: scale(part.paid),
    discount: scale(part.discount),
    taxes,
  });
}

export const totalOf = (amounts: AmountsByPart = new Map()): number => sum([...amounts.values()]);

/** Gives each of the `parts` an amount. Unlike `new Map(entries)`, it needs no array for each entry. */
function amountsFor(
  parts: Iterable<PaymentPart>,
  amountOf: (part: PaymentPart, index: number) => number,
): AmountsByPart {
  const amounts = new Map<PaymentPart, number>();
  for (const part of parts) amounts.set(part, amountOf(part, amounts.size));
  return amounts;
}

/** Lowers the amounts in proportion, so that they add up to `total` at most. */
export function cappedAt(total: number, amounts: AmountsByPart): AmountsByPart {
  const shares = splitByWeight(Math.min(total, totalOf(amounts)), [...amounts.values()]);
  return amountsFor(amounts.keys(), (_, i) => shares[i] ?? 0);
}

/** What is left of each of these parts. */
export const remainingAmountsByPart = (parts: readonly PaymentPart[]): AmountsByPart =>
  amountsFor(parts, ({ paid }) => paid);

export function paidByPart(portions: readonly RefundedPortion[]): Map<PaymentPart, number> {
  const taken = new Map<PaymentPart, number>();
  for (const { from, paid } of portions) addTo(taken, from, paid);
  return taken;
}

/** Subtracts `less` from each amount, down to 0. */
export const without = (amounts: AmountsByPart, less: AmountsByPart): AmountsByPart =>
  amountsFor(amounts.keys(), (part) => Math.max(0, (amounts.get(part) ?? 0) - (less.get(part) ?? 0)));
