import { effectiveTerms } from "../../market/items/bundle-terms.ts";
import { highestPurchaseLimit } from "../../market/items/highest-purchase-limit.ts";
import { isRetired } from "../../market/items/item-table.ts";
import type { Market } from "../../market/state/market.ts";
import { itemsNeedingTicket, itemsOfSale, type SaleItemsAndProducts } from "./stock.ts";
import { saleLimits } from "./tables.ts";

/**
 * Suggests a sale's `unitsPerBuyer`: the highest purchase limit of its items, or `fallback` if they have none. The
 * result is at least enough to buy any one bundle.
 */
export function suggestUnitsPerBuyer(market: Market, goods: SaleItemsAndProducts, fallback: number): number {
  const items = itemsOfSale(market, goods);
  const ids = new Set(items.map(({ id }) => id));
  let proposed = highestPurchaseLimit(items.map((item) => effectiveTerms(market.items, item))) ?? fallback;
  for (const { links } of itemsNeedingTicket(market, goods).filter((item) => !isRetired(item))) {
    const used = links?.uses?.reduce((sum, { id, units }) => sum + (ids.has(id) ? units : 0), 0) ?? 0;
    proposed = Math.max(proposed, used);
  }
  return Math.min(proposed, saleLimits.unitsPerBuyerMax);
}
