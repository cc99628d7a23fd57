/**
 * Importing a shop's inventory file moves the units of every item from `default` to its stores. These moves happen when
 * each row is applied, so their number is not limited. They cannot fail: units that were sold meanwhile come off the
 * stores' quantities.
 */
import { stockAt } from "../../market/items/item-stock.ts";
import type { Item } from "../../market/state/market.ts";
import type { ItemEdit } from "../items/edit-fields.ts";

/** `additions` is an edit that only adds units, of which `moved` come from the default location. */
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
