/**
 * Importing a shop's inventory file moves the units of every item from the location `default` to the shop's stores.
 * Each move happens when its row is applied, so the limit on stock reductions does not apply. A move cannot fail: if
 * units were sold meanwhile, the stores receive fewer.
 */
import { stockAt } from "../../market/items/item-stock.ts";
import type { Item } from "../../market/state/market.ts";
import type { ItemEdit } from "../items/edit-fields.ts";

/**
 * Extends `additions`, an edit that only adds units, so that it also takes `moved` units from the default location. If
 * fewer are left there, the other locations receive fewer.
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
