/**
 * The model's own money calculations, written from the manual and independently of the production code. All amounts are
 * small, so multiplying them loses no precision.
 */
import { type Adjustment, type Basket, type Line, shopItems, sum } from "./model-actions.ts";

export const lineListPrice = ({ name, quantity }: Line): number => shopItems[name].priceMinor * quantity;

function sumAdjustments({ adjustments = [] }: Basket, counts: (adjustment: Adjustment) => boolean): number {
  return sum(adjustments.filter((each) => !each.included && counts(each)).map((each) => each.amountMinor));
}

/** What the shop charges for the basket. */
export const basketGrandTotal = (basket: Basket): number =>
  sum(basket.lines.map(lineListPrice)) + sumAdjustments(basket, () => true);

/**
 * Splits `amount` among lines in proportion to `weights`, and returns the share of line `line`. Leftover cents go to
 * the lines with the largest remainders (the largest remainder method).
 */
function proratedShare(amount: number, weights: readonly number[], line: number): number {
  const total = sum(weights);
  const remainders = weights.map((weight) => (amount * weight) % total);
  const own = remainders[line] ?? 0;
  const before = remainders.filter((other, i) => other > own || (other === own && i < line)).length;
  return (amount * (weights[line] ?? 0) - own) / total + (before < sum(remainders) / total ? 1 : 0);
}

/**
 * What the buyer paid for `units` units of an order line, including discounts and taxes, rounded down. Assumes that no
 * discount makes a line free.
 */
export function amountPaidForUnits(basket: Basket, line: number, units: number): number {
  const of = (kind: Adjustment["kind"], at?: number): number =>
    sumAdjustments(basket, (each) => each.kind === kind && each.line === at && each.of === undefined);
  const reduced = basket.lines.map((each, i) => lineListPrice(each) + of("discount", i));
  const net = reduced.map((value, i) => value - proratedShare(-of("discount"), reduced, i));
  const gross = (net[line] ?? 0) + proratedShare(of("tax"), net, line) + of("tax", line);
  return Math.floor((gross * units) / (basket.lines[line]?.quantity ?? 1));
}
