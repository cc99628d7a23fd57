/** Counts how many units of a sale's items a purchase takes, including units inside bundles. */
import type { ItemId } from "../../lib/units.ts";
import { type Item, itemWithId, type Market } from "../../market/state/market.ts";
import { type SaleRow, saleOfItem } from "./tables.ts";

interface Line {
  readonly id: ItemId;
  readonly quantity: number;
  readonly uses?: readonly { readonly id: ItemId; readonly units: number }[] | undefined;
}

/**
 * Builds an order line for `quantity` units of the item. For a bundle, the line includes the bundle's current
 * components.
 */
export const lineForItem = ({ id, links }: Item, quantity = 1): Line => ({ id, quantity, uses: links?.uses });

/**
 * Counts how many units these order lines take from the sale. Only items and components that are in the sale count.
 * - A plain item counts as 1 per ordered unit.
 * - A bundle outside the sale counts as the units of its components.
 * - A bundle in the sale counts as the units of its components, but at least 1. If the sale has no `unitsPerBuyer`, it
 *   counts as exactly 1.
 */
export function countSaleUnits(market: Market, sale: SaleRow, lines: readonly Line[]): number {
  const isOfSale = (id: ItemId): boolean => saleOfItem(market, itemWithId(market, id))?.id === sale.id;
  let sum = 0;
  for (const { id, quantity, uses = [] } of lines) {
    const used = uses.reduce((units, use) => units + (isOfSale(use.id) ? use.units : 0), 0);
    if (isOfSale(id)) sum += quantity * (sale.unitsPerBuyer === undefined ? 1 : Math.max(1, used));
    else sum += quantity * used;
  }
  return sum;
}
