/**
 * Compares the parcels of a tracking table with the pick list, and with the parcels that their order has already. What
 * a row leaves open is taken from the pick list, because that is what the packers had in their hands.
 */
import { activeFulfillments, parcelsWithTracking } from "../../../../features/orders/fulfillments.ts";
import type { PackingOrder } from "../../../../market/changes/packing-order.ts";
import { unitsTakenByLine } from "../../../../market/changes/parcel-parts.ts";
import { currentTracking } from "../../../../market/changes/shown-order.ts";
import { defaultLocation } from "../../../../market/items/item-stock.ts";
import { sum } from "../../../../market/money/allocation/line-shares.ts";
import {
  eventsOfKind,
  type LineQuantities,
  type PickedParts,
  type RecordedEvent,
} from "../../../../market/tables/order-events.ts";
import { sliceSourceLocations } from "../../../../market/tables/order-line.ts";
import type { OrderRow, OrderState } from "../../../../market/tables/rows.ts";
import { foldName } from "../../../../market/values/names.ts";

import type { ParcelRow } from "../../interpret/parcels/parcel-file.ts";
import { partsOfRow } from "./parts-of-row.ts";

export type ListedParts = PackingOrder["parts"];
/** Returns the parts that the pick list has for an order. */
export type PickList = (order: number) => ListedParts;
type Parcel = RecordedEvent<"order-fulfilled">;
type Rows = readonly ParcelRow[];

/** Returns the first shelves that the pick list names for these units, or none if it has too few. */
export function listedPartsOf(
  order: OrderRow,
  listed: ListedParts,
  units: LineQuantities[number],
): PickedParts {
  const { line, quantity } = units;
  const taken = [...unitsTakenByLine(order, line, quantity)];
  const parts = taken.flatMap(([id, count]) => {
    const shelves = listed.filter((part) => part.line === line && part.id === id);
    return sliceSourceLocations(shelves, 0, count).map((shelf) => ({ line, id, ...shelf }));
  });
  return sum(parts.map((part) => part.quantity)) === sum(taken.map(([, count]) => count)) ? parts : [];
}

/** Takes `parts` off the pick list. Returns the rest, and the locations where the list had too few. */
export function takeFromList(listed: ListedParts, parts: PickedParts) {
  const rest = listed.map((part) => ({ ...part }));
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

/** The folded names of these parts' locations. */
const namesOf = (parts: readonly { readonly location?: string }[]): ReadonlySet<string> =>
  new Set(parts.map(({ location = defaultLocation }) => foldName(location)));

const locationsOf = (parcel: Parcel) => namesOf(parcel.location ? [parcel] : (parcel.parts ?? parcel.moved));

const hasLeftFrom = (parcel: Parcel, names: Iterable<string>): boolean =>
  [...names].every((name) => locationsOf(parcel).has(foldName(name)));

const hasUnitsOf = ({ lines }: Parcel, { units }: ParcelRow): boolean =>
  lines.some(({ line, quantity }) => line === units?.line && quantity === units.quantity);

/** The locations that the rows name, under `location` or `parts`. */
const namedBy = ({ order }: OrderState, rows: Rows) =>
  namesOf([...rows.filter(({ location }) => location), ...rows.flatMap((row) => partsOfRow(order, row))]);

/**
 * Whether the order has the rows' parcel already: one with their tracking text, their locations and their units.
 * Returns `"changed"` if such a parcel has one of their lines with another quantity, or lacks some of their lines.
 */
export function isRecorded(state: OrderState, rows: Rows): boolean | "changed" {
  const named = namedBy(state, rows);
  const namesAll = rows.every((row) => partsOfRow(state.order, row).length > 0);
  const lines = parcelsWithTracking(state, rows[0]?.tracking)
    .filter((parcel) => hasLeftFrom(parcel, named))
    .filter((parcel) => !namesAll || named.size === locationsOf(parcel).size)
    .flatMap((parcel) => parcel.lines);
  const ofRow = ({ units }: ParcelRow) => lines.filter(({ line }) => line === (units?.line ?? line));
  const hasRow = (row: ParcelRow): boolean =>
    ofRow(row).some(({ quantity }) => quantity === (row.units?.quantity ?? quantity));
  return rows.every(hasRow) || (rows.some((row) => ofRow(row).length > 0) && "changed");
}

/** Returns the order's parcels whose tracking text is none of `texts`. */
function otherParcels(state: OrderState, texts: ReadonlySet<string>): readonly Parcel[] {
  const known = new Set(parcelsWithTracking(state, texts));
  return activeFulfillments(state).filter((parcel) => !known.has(parcel));
}

/** Whether a parcel with none of `texts` has left `from`, or else has the rows' units and another text, such as a typo. */
export function hasOtherParcel(state: OrderState, texts: ReadonlySet<string>, rows: Rows, from?: string) {
  const tracked = currentTracking(state);
  return otherParcels(state, texts)
    .filter(({ id }) => from !== undefined || tracked.has(id))
    .filter((parcel) => hasLeftFrom(parcel, from === undefined ? namedBy(state, rows) : [from]))
    .some((parcel) => rows.every((row) => hasUnitsOf(parcel, row)));
}

/**
 * Whether the rows may be a reprinted label of a parcel that has left, and would ship another location's units as
 * `parts`. Rows without lines can repeat only a parcel that their own table lists, with one of `texts`.
 */
export function mayBeReprint(
  state: OrderState,
  rows: Rows,
  texts: ReadonlySet<string>,
  parts: PickedParts,
  exceedsList: boolean,
): boolean {
  const [named, unlisted] = [namedBy(state, rows), otherParcels(state, texts)];
  const mayBeWhole = ({ lines }: Parcel): boolean => named.size > 0 || rows.length === lines.length;
  const fits = (parcel: Parcel, row: ParcelRow): boolean =>
    row.units ? hasUnitsOf(parcel, row) && mayBeWhole(parcel) : !unlisted.includes(parcel);
  return activeFulfillments(state)
    .filter((parcel) => hasLeftFrom(parcel, named) && rows.every((row) => fits(parcel, row)))
    .some((parcel) =>
      named.size > 0 ? exceedsList : new Set([...locationsOf(parcel), ...namesOf(parts)]).size > 1,
    );
}

/**
 * Whether a parcel with the text `tracking` was undone, and the order has since got one whose text is none of `texts`.
 * The table is then older than that correction. A parcel that stood beside it and is recorded again replaces nothing.
 */
export function wasReplaced(state: OrderState, tracking: string, texts: ReadonlySet<string>): boolean {
  const parcels = eventsOfKind(state, "order-fulfilled");
  const textOf = ({ id }: { readonly id: number }) => parcels[id - 1]?.texts?.tracking;
  const undos = eventsOfKind(state, "fulfillment-cancelled");
  const undone = undos.findLast((undo) => textOf(undo) === tracking);
  if (undone === undefined) return false;
  const earlier = parcels.filter(({ position }) => position < undone.position);
  const beside = undos.filter(
    ({ id, position }) => id <= earlier.length && position > (earlier[undone.id - 1]?.position ?? 0),
  );
  const others = otherParcels(state, new Set([...texts, ...beside.flatMap((undo) => textOf(undo) ?? [])]));
  return others.some(({ id }) => id > earlier.length);
}
