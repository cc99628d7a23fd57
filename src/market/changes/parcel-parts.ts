/** Works out from which shelves a parcel takes its units. */
import type { ItemId } from "../../lib/units.ts";
import { defaultLocation } from "../items/item-stock.ts";
import type { LineQuantities, PickedParts, RecordedEvent } from "../tables/order-events.ts";
import { type LinePart, sliceSourceLocations } from "../tables/order-line.ts";
import type { OrderRow } from "../tables/rows.ts";
import { committedParts, countUnits, type LineUnits } from "./order-units.ts";

export type ShelvedPart = LinePart & { readonly location: string };

export const withLocation = <Part extends LinePart>(part: Part, location?: string): Part & ShelvedPart => ({
  ...part,
  location: location ?? part.location ?? defaultLocation,
});

/** Sums the quantities of these parts by item id. */
export function unitsByItem(parts: readonly { id: number; quantity: number }[]): ReadonlyMap<ItemId, number> {
  const sums = new Map<ItemId, number>();
  for (const { id, quantity } of parts) sums.set(id as ItemId, (sums.get(id as ItemId) ?? 0) + quantity);
  return sums;
}

/** Returns how many units of each item a parcel takes for `quantity` units of an order line. */
export const unitsTakenByLine = (
  order: OrderRow,
  line: number,
  quantity: number,
): ReadonlyMap<ItemId, number> => unitsByItem(committedParts(order, line, [{ start: 0, end: quantity }]));

/**
 * Returns the parts for shipping `quantity` units of one order line, taken from the top of the pick list. For example,
 * if the list has 2 units at `north` and then 5 at `south`, shipping 3 gives 2 at `north` and 1 at `south`. Returns an
 * empty array if the list has too few units.
 */
export function partsFromPickList(
  order: OrderRow,
  pickList: readonly { line: number; id: number; quantity: number; location: string }[],
  { line, quantity }: LineQuantities[number],
): PickedParts {
  // A line normally needs units of one item. If the line is a bundle, it needs units of each component.
  const neededByItem = unitsTakenByLine(order, line, quantity);
  const parts = [...neededByItem].flatMap(([id, needed]) => {
    const partsOfItem = pickList.filter((part) => part.line === line && part.id === id);
    return sliceSourceLocations(partsOfItem, 0, needed).map((atLocation) => ({ line, id, ...atLocation }));
  });
  const found = unitsByItem(parts);
  return [...neededByItem].every(([id, needed]) => found.get(id) === needed) ? parts : [];
}

/** Returns the shelves from which a parcel took some of a line's units, which follow each other in the parcel. */
export function shelvesOfUnits(
  order: OrderRow,
  { location, parts }: Pick<RecordedEvent<"order-fulfilled">, "location" | "parts">,
  line: number,
  ranges: LineUnits["fulfilled"],
): readonly ShelvedPart[] {
  if (parts === undefined)
    return committedParts(order, line, ranges).map((part) => withLocation(part, location));
  const skipped = (ranges[0]?.start ?? 0) - (ranges[0]?.offset ?? 0);
  return [...unitsTakenByLine(order, line, 1)].flatMap(([id, units]) =>
    sliceSourceLocations(
      parts.filter((part) => part.line === line && part.id === id),
      skipped * units,
      (skipped + countUnits(ranges)) * units,
    ).map((source) => ({ id, ...source })),
  );
}
