/**
 * Spreads discounts and taxes over an order's lines, in integer arithmetic. The product of two amounts can exceed 2^53,
 * and then needs BigInt. The back office uses this file too, so it must import no codec: codecs generate code, which
 * the page's Content Security Policy forbids.
 */
import type { Adjustment } from "../../tables/order-details.ts";
import type { OrderRow } from "../../tables/rows.ts";

export const sum = (values: readonly number[]): number => values.reduce((total, value) => total + value, 0);

export const sumOfAdjustments = (adjustments: readonly Adjustment[] = []): number =>
  sum(adjustments.map(({ amountMinor, included }) => (included ? 0 : amountMinor)));

/**
 * Splits an amount by weight, using the largest remainder method. Ties go to the lower index. Unless the amount is 0,
 * some weight must be positive.
 */
export function splitByWeight(amount: number, weights: readonly number[]): readonly number[] {
  if (amount === 0) return weights.map(() => 0);
  const total = sum(weights);
  const shares = weights.map((weight) => exactShare(amount, weight, total));
  const left = amount - sum(shares.map(({ share }) => share));
  for (const each of shares.toSorted((a, b) => b.remainder - a.remainder).slice(0, left)) each.share++;
  return shares.map(({ share }) => share);
}

/** Divides `amount * weight` by `total`. BigInt is slow, and below 2^53 plain numbers are as exact. */
function exactShare(amount: number, weight: number, total: number): { share: number; remainder: number } {
  const product = amount * weight;
  if (total > 0 && Number.isSafeInteger(product)) {
    const remainder = product % total;
    return { share: (product - remainder) / total, remainder };
  }
  const [dividend, divisor] = [BigInt(amount) * BigInt(weight), BigInt(total)];
  return { share: Number(dividend / divisor), remainder: Number(dividend % divisor) };
}

export interface PricedLines extends Pick<OrderRow, "details"> {
  readonly lines: readonly { readonly priceMinor: number; readonly quantity: number }[];
}

interface LineAmounts {
  /** The line's price after discounts. */
  readonly discounted: number;
  /** The line's share of the taxes that were added to all goods. */
  readonly goodsTax: number;
  /** The amount paid for the line, after discounts and taxes. */
  readonly share: number;
}

/** The sum of the adjustments of one kind that are added to the prices, and name exactly this in `of`. */
export const chargedAs = (
  { details }: PricedLines,
  kind: Adjustment["kind"],
  of?: Adjustment["of"],
): number => sumOfAdjustments(details?.adjustments?.filter((each) => each.kind === kind && each.of === of));

/**
 * Splits the taxes that were added to the whole order over its `discounted` lines, then its shipping and its fees. The
 * result is empty if there are none.
 */
function wholeOrderTaxShares(order: PricedLines, discounted: readonly number[]): readonly number[] {
  const taxMinor = chargedAs(order, "tax", "order");
  if (taxMinor === 0) return [];
  const shipping = chargedAs(order, "shipping") + chargedAs(order, "discount", "shipping");
  const amounts = [...discounted, shipping, chargedAs(order, "fee")];
  return splitByWeight(taxMinor, sum(amounts) > 0 ? amounts : order.lines.map(({ quantity }) => quantity));
}

/**
 * Returns what was paid for each line, with its discounts and taxes. Fees and shipping, and the discounts and taxes on
 * shipping, are left out. `wholeOrderTaxes` also has the shares of the shipping and the fees.
 */
export function lineAmounts(order: PricedLines): {
  readonly amounts: readonly LineAmounts[];
  readonly wholeOrderTaxes: readonly number[];
} {
  const { lines, details } = order;
  const amountOf = (kind: Adjustment["kind"], line?: number): number =>
    sumOfAdjustments(
      details?.adjustments?.filter((each) => each.kind === kind && each.line === line && !each.of),
    );
  const weights = (values: readonly number[]): readonly number[] =>
    sum(values) > 0 ? values : lines.map(({ quantity }) => quantity);
  const values = lines.map(({ priceMinor, quantity }, i) =>
    Math.max(0, priceMinor * quantity + amountOf("discount", i)),
  );
  const discounts = splitByWeight(-amountOf("discount"), weights(values));
  const discounted = values.map((value, i) => Math.max(0, value - (discounts[i] ?? 0)));
  const taxes = splitByWeight(amountOf("tax") + chargedAs(order, "tax", "goods"), weights(discounted));
  const wholeOrderTaxes = wholeOrderTaxShares(order, discounted);
  const amounts = discounted.map((value, i) => {
    const goodsTax = taxes[i] ?? 0;
    return {
      discounted: value,
      goodsTax,
      share: value + goodsTax + (wholeOrderTaxes[i] ?? 0) + amountOf("tax", i),
    };
  });
  return { amounts, wholeOrderTaxes };
}

export const amountsPaidPerLine = (order: PricedLines): readonly number[] =>
  lineAmounts(order).amounts.map(({ share }) => share);

/**
 * Returns how much was paid for `quantity` units of an order line. `ordered` is the line's total quantity, and `share`
 * is the total paid for it. `before` counts the units that were returned earlier, which affects rounding.
 */
export function amountPaidForUnits(share: number, ordered: number, before: number, quantity: number): number {
  const ofFirst = (units: number): number => Number((BigInt(share) * BigInt(units)) / BigInt(ordered));
  return ofFirst(before + quantity) - ofFirst(before);
}
