/**
 * Splits an order's payment into parts: each line, the shipping, and the fees. Each part has its own discount and
 * taxes.
 */
import type { Adjustment } from "../../tables/order-details.ts";
import { lineAmounts, type PricedLines, splitByWeight, sum, sumOfAdjustments } from "./line-shares.ts";

/** Identifies a tax. Two taxes are the same if both fields are equal. */
export interface TaxIdentity {
  readonly label?: string;
  readonly included: boolean;
}

export interface Tax extends TaxIdentity {
  readonly amountMinor: number;
}

export const taxKey = ({ label = "", included }: Partial<TaxIdentity>): string =>
  `${label} ${included === true}`;

const groupTaxes = (adjustments: readonly Adjustment[]): readonly (readonly Adjustment[])[] => [
  ...Map.groupBy(
    adjustments.filter(({ kind }) => kind === "tax"),
    taxKey,
  ).values(),
];

const sumOfAmounts = (adjustments: readonly Adjustment[]): number =>
  sum(adjustments.map(({ amountMinor }) => amountMinor));

/** Returns the total of each distinct tax of an order. */
export const taxesOf = ({ details }: Pick<PricedLines, "details">): readonly Tax[] =>
  groupTaxes(details?.adjustments ?? []).map((group) => ({
    ...(group[0]?.label !== undefined && { label: group[0].label }),
    included: group[0]?.included === true,
    amountMinor: sumOfAmounts(group),
  }));

/** One part of a payment. None of its amounts is negative. */
export interface PaymentPart {
  readonly kind: "goods" | "shipping" | "fee";
  /** The amount after the discount, with all taxes. */
  paid: number;
  discount: number;
  /** The tax amounts, in the order of `taxesOf`. */
  taxes: number[];
}

/**
 * Splits an order's payment into one part per line, then one for shipping and one for fees. Their `paid` amounts add up
 * to the order's grand total. Computing each part's share of each tax takes most of the work, and changes no other
 * amount. If `taxShares` is "ignored", the parts have no `taxes`.
 */
export function paymentParts(order: PricedLines, taxShares?: "ignored"): readonly PaymentPart[] {
  const adjustments = order.details?.adjustments ?? [];
  const chargedAs = (kind: Adjustment["kind"], of?: "shipping"): number =>
    sumOfAdjustments(adjustments.filter((each) => each.kind === kind && each.of === of));
  const amounts = lineAmounts(order);
  const prices = order.lines.map(({ priceMinor, quantity }) => priceMinor * quantity);
  const lines = amounts.map(({ share, discounted }, i) =>
    newPart("goods", share, (prices[i] ?? 0) - discounted),
  );
  const discount = Math.abs(chargedAs("discount", "shipping"));
  const shipping = newPart(
    "shipping",
    chargedAs("shipping") - discount + chargedAs("tax", "shipping"),
    discount,
  );
  const fees = newPart("fee", chargedAs("fee"), 0);
  const parts = [...lines, shipping, fees];
  const unusedDiscount = sum(paidAmounts(parts)) - sum(prices) - sumOfAdjustments(adjustments);
  deductExcessDiscount(unusedDiscount, [[shipping], [fees], lines]);
  if (taxShares === "ignored") return parts;

  const includedWeights =
    [paidAmounts(lines), paidAmounts(parts)].find((weights) => sum(weights) > 0) ??
    order.lines.map(({ quantity }) => quantity);
  // Split each order-wide tax among the lines. `unlabelled` is each line's share of all order-wide taxes, minus the
  // taxes split so far. Using it as the weight keeps both the total per tax and the total per line exact.
  let unlabelled = amounts.map(({ orderTax }) => orderTax);
  for (const group of groupTaxes(adjustments)) {
    const byPart = Map.groupBy(group, ({ line, of }) => (of === undefined ? line : lines.length));
    const isIncluded = group[0]?.included;
    const shares = splitByWeight(
      sumOfAmounts(byPart.get(undefined) ?? []),
      isIncluded ? includedWeights : unlabelled,
    );
    if (!isIncluded) unlabelled = unlabelled.map((tax, i) => tax - (shares[i] ?? 0));
    for (const [i, { taxes }] of parts.entries())
      taxes.push((shares[i] ?? 0) + sumOfAmounts(byPart.get(i) ?? []));
  }
  return parts;
}

function newPart(kind: PaymentPart["kind"], paid: number, discount: number): PaymentPart {
  return { kind, paid, discount, taxes: [] };
}

/** The price of a part before its discount, and without the taxes that were added to it. */
export const listPriceOf = ({ paid, discount, taxes: amounts }: PaymentPart, taxes: readonly Tax[]): number =>
  paid + discount - amounts.reduce((added, amount, i) => (taxes[i]?.included ? added : added + amount), 0);

export const paidAmounts = (parts: readonly PaymentPart[]): readonly number[] =>
  parts.map(({ paid }) => paid);

/**
 * When a discount exceeds the price of its lines, deducts the excess (`amount`) from other parts of the payment. Each
 * of the `groups` is used up before the next.
 */
function deductExcessDiscount(amount: number, groups: readonly (readonly PaymentPart[])[]): void {
  let left = amount;
  for (const parts of groups) {
    const shares = splitByWeight(Math.min(left, sum(paidAmounts(parts))), paidAmounts(parts));
    for (const [i, part] of parts.entries()) {
      part.paid -= shares[i] ?? 0;
      part.discount += shares[i] ?? 0;
    }
    left -= sum(shares);
  }
}
