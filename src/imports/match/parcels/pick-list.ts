/**
 * An order's *pick list* tells the packers which units to fetch from where. Each entry is a *part*: a quantity of one
 * item, for one line of the order, at one location. An import takes each parcel's parts off the list.
 */

import type { PackingOrder } from "../../../market/changes/packing-order.ts";
import { unitsByItem, unitsTakenByLine } from "../../../market/changes/parcel-parts.ts";
import type { PickedParts } from "../../../market/tables/order-events.ts";
import type { OrderRow } from "../../../market/tables/rows.ts";
import { foldName } from "../../../market/values/names.ts";
import type { ParcelRow } from "../../interpret/parcels/parcel-row.ts";

/** Unlike the `PickedParts` that a parcel records, these have their items' names. */
export type ListedParts = PackingOrder["parts"];
export type PickListLookup = (order: number) => ListedParts;

/** False if the order has changed since the list was read, or if a parcel took other units than the list had. */
export function isPickListCurrent(pickList: ListedParts, { lines, parts }: PackingOrder): boolean {
  const surplus = lines.map(() => 0);
  for (const { line, quantity } of pickList) surplus[line] = (surplus[line] ?? 0) + quantity;
  for (const { line, quantity } of parts) surplus[line] = (surplus[line] ?? 0) - quantity;
  return surplus.every((units) => units === 0);
}

/** `exceeded` has the location of each part that takes more units than the list has there. */
export function takeFromPickList(
  pickList: ListedParts,
  parts: PickedParts,
): { rest: ListedParts; exceeded: string[] } {
  const rest = pickList.map((part) => ({ ...part }));
  const exceeded = parts.flatMap(({ line, id, quantity, location }) => {
    let missing = quantity;
    for (const part of rest) {
      if (part.line !== line || part.id !== id || foldName(part.location) !== foldName(location)) continue;
      const units = Math.min(missing, part.quantity);
      part.quantity -= units;
      missing -= units;
    }
    return missing > 0 ? location : [];
  });
  return { rest: rest.filter(({ quantity }) => quantity > 0), exceeded };
}

/** Captures `2` and `Tea (north` in `2 x Tea (north), 1 x Mug (south)`. A name may contain brackets too. */
const partPattern = /([1-9]\d{0,12}) x (.+?)\)(?:, (?=\d+ x )|$)/gsy;

/**
 * A row's units come from its `location`, or else from those in its cell `parts`, which Bazaar's export for labels has.
 * Returns no parts if the row names no order line, or if that cell does not have exactly the needed units.
 */
export function partsOfRow(order: OrderRow, row: ParcelRow): PickedParts {
  const { lineAndQuantity: shipped, location, parts: cell = "" } = row;
  const orderLine = shipped && order.lines[shipped.line];
  if (!shipped || !orderLine) return [];
  const { line } = shipped;
  const needed = unitsTakenByLine(order, line, shipped.quantity);
  if (location !== undefined)
    return Array.from(needed, ([id, quantity]) => ({ line, id, quantity, location }));
  // Longer names are tried first, because `1 x Mug (large) (north)` fits both `Mug (large)` and `Mug`.
  const items = [orderLine, ...(orderLine.uses ?? [])].sort((a, b) => b.name.length - a.name.length);
  const parts = [...cell.matchAll(partPattern)].flatMap(([, units, text = ""]) => {
    const item = items.find(({ id, name }) => needed.has(id) && text.startsWith(`${name} (`));
    if (item === undefined) return [];
    return { line, id: item.id, quantity: Number(units), location: text.slice(`${item.name} (`.length) };
  });
  const inCell = unitsByItem(parts);
  return [...needed].every(([id, quantity]) => inCell.get(id) === quantity) ? parts : [];
}
