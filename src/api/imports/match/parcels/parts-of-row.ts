/** Works out from which shelves a row of a tracking table takes its units. */
import { unitsByItem, unitsTakenByLine } from "../../../../market/changes/parcel-parts.ts";
import type { PickedParts } from "../../../../market/tables/order-events.ts";
import type { OrderRow } from "../../../../market/tables/rows.ts";
import type { ParcelRow } from "../../interpret/parcels/parcel-file.ts";

/**
 * One entry of the export's column `parts`, such as `2 x Tea (north)`. Names and locations may contain brackets. The
 * pattern is sticky, so that a cell without an entry is read only once.
 */
const partPattern = /([1-9]\d{0,12}) x (.+?)\)(?:, (?=\d+ x )|$)/gsy;

/**
 * A row's `location` applies to all its units. Without one, the cell `parts` says what the pick list said when it was
 * exported. Returns no parts if the row names no line, or if that cell does not fit the row's quantity.
 */
export function partsOfRow(order: OrderRow, { units, location, parts = "" }: ParcelRow): PickedParts {
  const ordered = units && order.lines[units.line];
  if (units === undefined || ordered === undefined) return [];
  const { line } = units;
  const taken = unitsTakenByLine(order, line, units.quantity);
  if (location !== undefined)
    return Array.from(taken, ([id, quantity]) => ({ line, id, quantity, location }));
  const items = [ordered, ...(ordered.uses ?? [])].sort((a, b) => b.name.length - a.name.length);
  const listed = [...parts.matchAll(partPattern)].flatMap(([, quantity, rest = ""]) => {
    const item = items.find(({ id, name }) => taken.has(id) && rest.startsWith(`${name} (`));
    return item
      ? { line, id: item.id, quantity: Number(quantity), location: rest.slice(item.name.length + 2) }
      : [];
  });
  const sums = unitsByItem(listed);
  return [...taken].every(([id, quantity]) => sums.get(id) === quantity) ? listed : [];
}
