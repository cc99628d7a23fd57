/** A product's limits in the model of linked items: they count the units of all its variants together. */
import type { Line, LinkedAnswer } from "../../../check/linked-history.ts";
import { type Purchase, pairKey, type Stock, sum } from "./model-stock.ts";

/** `kept` are the existing lines that the purchase extends; no hold in `stock` contains them. */
export function limitRefusals(
  stock: Stock,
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
