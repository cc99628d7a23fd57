/**
 * An order's *pick list* tells the packers which units to fetch from where. Each entry is a *part*: a quantity of one
 * item (`id`), for one line of the order, at one location. An import of parcels takes each parcel's parts off the list.
 */
import type { PackingOrder } from "../../../market/changes/packing-order.ts";
import type { PickedParts } from "../../../market/tables/order-events.ts";
import { foldName } from "../../../market/values/names.ts";

/** One order's pick list. Unlike the `PickedParts` that a parcel records, its parts have their items' names. */
export type ListedParts = PackingOrder["parts"];
export type PickListLookup = (order: number) => ListedParts;

/**
 * Whether `pickList` has as many units for each line as the order (`packingView`) still has to ship. The numbers differ
 * if the order has changed since the list was read, or if an earlier parcel took other units than the list had.
 */
export function isPickListCurrent(pickList: ListedParts, packingView: PackingOrder): boolean {
  // The result is a text such as `2,0,1`, so that two results can be compared with `===`.
  const unitsPerLine = (parts: ListedParts): string => {
    const counts = packingView.lines.map(() => 0);
    for (const { line, quantity } of parts) counts[line] = (counts[line] ?? 0) + quantity;
    return `${counts}`;
  };
  return unitsPerLine(pickList) === unitsPerLine(packingView.parts);
}

/**
 * Subtracts a parcel's `parts` from a copy of the pick list. `rest` is what remains on the list. `exceeded` has the
 * location of each part that takes more units than the list has at that location.
 */
export function takeFromPickList(pickList: ListedParts, parts: PickedParts) {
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
