/**
 * When a shop's per-store inventory file is imported, each item's units move from the location `default` to those
 * stores. A row's move is computed when the row is applied, so it is exempt from the import's limit on stock
 * reductions. A move cannot fail: if some units were sold meanwhile, the stores receive fewer.
 */
import { stockAt } from "../../market/items/item-stock.ts";
import type { Item } from "../../market/state/market.ts";
import type { ItemEdit } from "../items/edit-fields.ts";

/**
 * Extends the edit `additions`, which adds units at other locations, so that it also takes `moved` units from the
 * default location. If the default location has too few, the additions are reduced by the shortfall.
 */
export function withMovedUnits(item: Item, additions: ItemEdit, moved = 0): ItemEdit {
  if (moved === 0 || additions.stocks === undefined) return additions;
  let missing = Math.max(0, moved - stockAt(item).quantity);
  const delta = missing - moved;
  const stocks = additions.stocks.map(({ location, delta: added }) => {
    const sold = Math.min(missing, added);
    missing -= sold;
    return { location, delta: added - sold };
  });
  return { ...additions, delta, stocks };
}
