import type { ItemId } from "../../lib/units.ts";
import { requiresShipping } from "../../market/items/item-table.ts";
import { itemWithId, type Market } from "../../market/state/market.ts";
import type { OrderDetails } from "../../market/tables/order-details.ts";
import { linePartsOf, type OrderLine } from "../../market/tables/order-line.ts";

/**
 * Returns the lines of a new purchase that need shipping, each with the items to ship. A bundle's component is included
 * if either the component or the bundle requires shipping.
 */
export function shippingLines(market: Market, lines: readonly OrderLine[]): OrderDetails["shipping"] {
  let shipping: { line: number; items: ItemId[] }[] | undefined;
  for (let i = 0; i < lines.length; i++) {
    const line = lines[i] as OrderLine;
    const shipsWhole = requiresShipping(itemWithId(market, line.id));
    if (!shipsWhole && line.uses === undefined) continue;
    const parts = linePartsOf([line]).filter(
      ({ id, isUnstocked }) => !isUnstocked && (shipsWhole || requiresShipping(itemWithId(market, id))),
    );
    if (parts.length === 0) continue;
    shipping ??= [];
    shipping.push({ line: i, items: [...new Set(parts.map(({ id }) => id))] });
  }
  return shipping;
}
