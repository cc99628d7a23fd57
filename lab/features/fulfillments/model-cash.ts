/** The model's independent money calculations, written from the manual. Its amounts are small, so their products are exact. */
import { type Adjustment, type Basket, goods, type Line, sum } from "./model-actions.ts";

export const priceOf = ({ name, quantity }: Line): number => goods[name].priceMinor * quantity;

function sumAdjustments({ adjustments = [] }: Basket, counts: (adjustment: Adjustment) => boolean): number {
  return sum(adjustments.filter((each) => !each.included && counts(each)).map((each) => each.amountMinor));
}

/** What the shop charges for the basket. */
export const chargeFor = (basket: Basket): number =>
  sum(basket.lines.map(priceOf)) + sumAdjustments(basket, () => true);

/** The largest remainder method: a line gets one of the cents that are left over if few enough others rank before it. */
function proratedShare(amount: number, weights: readonly number[], line: number): number {
  const total = sum(weights);
  const remainders = weights.map((weight) => (amount * weight) % total);
  const own = remainders[line] ?? 0;
  const before = remainders.filter((other, i) => other > own || (other === own && i < line)).length;
  return (amount * (weights[line] ?? 0) - own) / total + (before < sum(remainders) / total ? 1 : 0);
}

/** What the buyer has paid for the given number of units of a line, rounded down. No discount may make a line free. */
export function paidFor(basket: Basket, line: number, units: number): number {
  const of = (kind: Adjustment["kind"], at?: number): number =>
    sumAdjustments(basket, (each) => each.kind === kind && each.line === at && each.of === undefined);
  const reduced = basket.lines.map((each, i) => priceOf(each) + of("discount", i));
  const net = reduced.map((value, i) => value - proratedShare(-of("discount"), reduced, i));
  const gross = (net[line] ?? 0) + proratedShare(of("tax"), net, line) + of("tax", line);
  return Math.floor((gross * units) / (basket.lines[line]?.quantity ?? 1));
}
