/**
 * Applies a product's purchase limits, which count the units of all its variants together. Part of the reference model
 * of bundles, variants and locations.
 */
import type { Line, LinkedAnswer } from "../../../check/linked-history.ts";
import { type Purchase, pairKey, type StockState, sum } from "./model-stock.ts";

/**
 * Returns a refusal for each product's purchase limit that `purchase` would exceed.
 *
 * If the purchase changes an existing hold, pass the lines that stay in the hold as `kept`, and remove the hold from
 * `stock` first.
 */
export function limitRefusals(
  stock: StockState,
  purchase: Purchase,
  kept: readonly Line[],
): readonly LinkedAnswer[] {
  const { customer, lines } = purchase;
  const held = [...stock.holds.values()].flatMap((hold) => (hold.customer === customer ? hold.lines : []));
  return [...stock.limits].flatMap(([name, { maxPerOrder, maxPerCustomer }]) => {
    const unitsIn = (some: Purchase["lines"]): number =>
      sum(some.map(({ item, quantity }) => (stock.items.get(item)?.product === name ? quantity : 0)));
    if (unitsIn(lines) === 0) return [];
    const had = unitsIn(held) + (stock.bought.get(pairKey(name, customer)) ?? 0);
    return [
      { reason: "max-quantity-exceeded", name, available: maxPerOrder },
      { reason: "customer-limit", name, available: Math.max(0, maxPerCustomer - had) },
    ].filter(({ available }) => unitsIn([...lines, ...kept]) > available);
  });
}
