/**
 * Splits an order's payment into parts: each line, the shipping, and the fees. Each part has its own discount and
 * taxes.
 */
import type { Adjustment } from "../../tables/order-details.ts";
import {
  chargedAs,
  lineAmounts,
  type PricedLines,
  splitByWeight,
  sum,
  sumOfAdjustments,
} from "./line-shares.ts";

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
  const { amounts, wholeOrderTaxes } = lineAmounts(order);
  const prices = order.lines.map(({ priceMinor, quantity }) => priceMinor * quantity);
  const lines = amounts.map(({ share, discounted }, i) =>
    newPart("goods", share, (prices[i] ?? 0) - discounted),
  );
  const [shippingTax = 0, feesTax = 0] = wholeOrderTaxes.slice(lines.length);
  const discount = Math.abs(chargedAs(order, "discount", "shipping"));
  const shipping = newPart(
    "shipping",
    chargedAs(order, "shipping") - discount + chargedAs(order, "tax", "shipping") + shippingTax,
    discount,
  );
  const fees = newPart("fee", chargedAs(order, "fee") + feesTax, 0);
  const parts = [...lines, shipping, fees];
  const unusedDiscount = sum(paidAmounts(parts)) - sum(prices) - sumOfAdjustments(adjustments);
  deductExcessDiscount(unusedDiscount, [[shipping], [fees], lines]);
  if (taxShares === "ignored") return parts;

  const includedWeights =
    [paidAmounts(lines), paidAmounts(parts)].find((weights) => sum(weights) > 0) ??
    order.lines.map(({ quantity }) => quantity);
  // Each part's share of the added taxes that cover several parts, minus the taxes split so far. Using it as the weight
  // keeps both the total per tax and the total per part exact.
  const unsplit = { goods: amounts.map(({ goodsTax }) => goodsTax), order: wholeOrderTaxes };
  const partsOfTax = taxLocator(order, parts);
  const split = (entries: readonly Adjustment[]): readonly number[] => {
    const [tax, amount] = [entries[0] as Adjustment, sumOfAmounts(entries)];
    if (tax.included) {
      const covered = partsOfTax(tax);
      const weights = parts.map(({ paid }, i) => (covered?.has(i) ? paid : 0));
      return splitByWeight(amount, sum(weights) > 0 ? weights : includedWeights);
    }
    const target = tax.of === "order" ? "order" : "goods";
    const shares = splitByWeight(amount, unsplit[target]);
    unsplit[target] = unsplit[target].map((left, i) => left - (shares[i] ?? 0));
    return shares;
  };
  for (const group of groupTaxes(adjustments)) {
    const byPart = Map.groupBy(group, ({ line, of }) => (of === "shipping" ? lines.length : (line ?? of)));
    const spread = [...byPart]
      .filter(([part]) => typeof part !== "number")
      .map(([, entries]) => split(entries));
    for (const [i, { taxes }] of parts.entries())
      taxes.push(sum(spread.map((shares) => shares[i] ?? 0)) + sumOfAmounts(byPart.get(i) ?? []));
  }
  return parts;
}

export const isUnassignedIncludedTax = ({ included, line, of }: Adjustment): boolean =>
  included === true && (line ?? of) === undefined;

/**
 * Returns a function that finds the indexes of the `parts` that a tax was charged on. If the order does not tell, its
 * result is undefined, and the tax is split among the lines.
 */
export function taxLocator(
  order: PricedLines,
  parts: readonly PaymentPart[],
): (tax: Adjustment) => ReadonlySet<number> | undefined {
  const unassigned = order.details?.spreadsIncludedTax && locateUnassignedTaxes(order, parts);
  return (tax) => {
    const covered =
      unassigned && isUnassignedIncludedTax(tax)
        ? unassigned.get(taxKey(tax))
        : new Set(partsNamedBy(order, parts, tax));
    return covered?.size ? covered : undefined;
  };
}

/** Whether an included tax that names no part is in other parts than `"of": "goods"` would name. */
export function spreadsTaxUnlikeGoods(order: PricedLines): boolean {
  if (!order.details?.spreadsIncludedTax) return false;
  const parts = paymentParts(order, "ignored");
  return [...new Set(locateUnassignedTaxes(order, parts).values())].some(
    (covered) =>
      covered.size > 0 &&
      parts.some(({ kind, paid }, i) => paid > 0 && covered.has(i) !== (kind === "goods")),
  );
}

function partsNamedBy(
  { lines }: PricedLines,
  parts: readonly PaymentPart[],
  { line, of }: Adjustment,
): readonly number[] {
  if (of === "shipping") return [lines.length];
  if (of !== undefined) return [...(of === "goods" ? lines : parts).keys()];
  return line === undefined ? [] : [line];
}

/**
 * Locates each included tax, by its `taxKey`, as far as its entries name no part. If they match the price of some parts,
 * it is in those. Otherwise it is in parts without a tax of their own, or in none if these cost less than the tax.
 */
function locateUnassignedTaxes(
  order: PricedLines,
  parts: readonly PaymentPart[],
): ReadonlyMap<string, ReadonlySet<number>> {
  const taxes = order.details?.adjustments?.filter(({ kind }) => kind === "tax") ?? [];
  const oneForEachTarget = new Map(taxes.map((tax) => [tax.of ?? tax.line, tax]));
  const taxed = new Set([...oneForEachTarget.values()].flatMap((tax) => partsNamedBy(order, parts, tax)));
  const priceOf = (isCounted: (i: number) => boolean): Price => {
    const indexes = parts.flatMap(({ paid }, i) => (paid > 0 && isCounted(i) ? i : []));
    return { covered: new Set(indexes), paid: sum(indexes.map((i) => parts[i]?.paid ?? 0)) };
  };
  const isGoods = (i: number): boolean => i < order.lines.length;
  const [untaxedGoods, untaxed] = [
    priceOf((i) => isGoods(i) && !taxed.has(i)),
    priceOf((i) => !taxed.has(i)),
  ];
  const prices = [untaxedGoods, untaxed, priceOf(isGoods), priceOf(() => true)];
  // A shop may round the net price of each unit.
  const tolerance = sum(order.lines.map(({ quantity }) => quantity));

  const locate = (entries: readonly Adjustment[]): ReadonlySet<number> => {
    const gross = sum(entries.filter(({ amountMinor }) => amountMinor > 0).map(grossOf));
    const distanceOf = ({ paid }: Price): number => Math.abs(paid - gross);
    const [matching] = prices
      .filter((price) => price.paid > 0 && distanceOf(price) <= tolerance)
      .sort((a, b) => distanceOf(a) - distanceOf(b));
    if (matching !== undefined) return matching.covered;
    if (entries.every((entry) => grossOf(entry) <= untaxedGoods.paid)) return untaxedGoods.covered;
    return sumOfAmounts(entries) <= untaxed.paid ? untaxed.covered : new Set();
  };
  const entriesByTax = Map.groupBy(taxes.filter(isUnassignedIncludedTax), taxKey);
  return new Map([...entriesByTax].map(([key, entries]) => [key, locate(entries)]));
}

/** What was paid for the parts with these indexes. */
type Price = Readonly<{ covered: ReadonlySet<number>; paid: number }>;

/** The price that includes a tax. If the tax states no taxable amount, the result matches and fits no price. */
const grossOf = ({ amountMinor, taxableMinor = Number.POSITIVE_INFINITY }: Adjustment): number =>
  amountMinor + taxableMinor;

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
