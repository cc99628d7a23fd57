/** Counts how many of a sale's units a purchase takes. */
import type { ItemId } from "../../lib/units.ts";
import { type Item, itemWithId, type Market } from "../../market/state/market.ts";
import { type SaleRow, saleOfItem } from "./tables.ts";

interface Line {
  readonly id: ItemId;
  readonly quantity: number;
  readonly uses?: readonly { readonly id: ItemId; readonly units: number }[] | undefined;
}

/** Builds a line with the item's current components. */
export const lineForItem = ({ id, links }: Item, quantity = 1): Line => ({ id, quantity, uses: links?.uses });

/**
 * Counts how many of the sale's units these lines take. A bundle counts as those of its components that are in the
 * sale. An item that is itself in the sale counts as at least one unit, and as exactly one if the sale has no
 * `unitsPerBuyer`.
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
