/**
 * Works out from which locations a row of an imported tracking table (a list of shipped parcels) takes its units. The
 * result is a list of *parts*: each is a quantity of one item, for one line of the order, at one location.
 */
import { unitsByItem, unitsTakenByLine } from "../../../market/changes/parcel-parts.ts";
import type { PickedParts } from "../../../market/tables/order-events.ts";
import type { OrderRow } from "../../../market/tables/rows.ts";
import type { ParcelRow } from "../../interpret/parcels/parcel-row.ts";

/**
 * Matches one entry of a cell in the column `parts`, such as `2 x Tea (north), 1 x Mug (south)`. It captures the
 * quantity `2` (up to 13 digits) and `Tea (north`. The pattern cannot separate the name from the location, because a
 * name may contain brackets too. The flag `y` stops the search at the first text that is not an entry.
 */
const partPattern = /([1-9]\d{0,12}) x (.+?)\)(?:, (?=\d+ x )|$)/gsy;

/**
 * If the row has a `location`, all its units come from there. Otherwise they come from the locations in its cell
 * `parts`, which Bazaar wrote when it exported the orders for packing. Returns an empty list if the row names no order
 * line, or if that cell does not have exactly the needed quantity of each item.
 */
export function partsOfRow(order: OrderRow, row: ParcelRow): PickedParts {
  const { lineAndQuantity: shipped, location, parts: partsCell = "" } = row;
  if (shipped === undefined) return [];
  const orderLine = order.lines[shipped.line];
  if (orderLine === undefined) return [];
  const { line } = shipped;
  const neededByItem = unitsTakenByLine(order, line, shipped.quantity);
  if (location !== undefined)
    return Array.from(neededByItem, ([id, quantity]) => ({ line, id, quantity, location }));
  // The line of a bundle also takes units of the bundle's components (`uses`). Longer names are tried first, because
  // the entry `1 x Mug (large) (north)` fits both of the names `Mug (large)` and `Mug`.
  const items = [orderLine, ...(orderLine.uses ?? [])].sort((a, b) => b.name.length - a.name.length);
  const parts = [...partsCell.matchAll(partPattern)].flatMap(([, quantity, nameAndLocation = ""]) => {
    const item = items.find(
      ({ id, name }) => neededByItem.has(id) && nameAndLocation.startsWith(`${name} (`),
    );
    if (item === undefined) return [];
    const locationInCell = nameAndLocation.slice(`${item.name} (`.length);
    return { line, id: item.id, quantity: Number(quantity), location: locationInCell };
  });
  const inCellByItem = unitsByItem(parts);
  return [...neededByItem].every(([id, quantity]) => inCellByItem.get(id) === quantity) ? parts : [];
}
