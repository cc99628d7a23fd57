/**
 * Decides which of an order's unshipped units go into a parcel, and from which shelves the parcel takes them. The units
 * may have been reserved at other locations: see market/stock/rebooking.ts.
 */
import {
  committedParts,
  countUnits,
  hasReturnedUnits,
  remainingCommittedParts,
  type UnitRange,
  undoFulfillment,
  unitsByLine,
  unitsToShip,
} from "../../market/changes/order-units.ts";
import {
  partsFromPickList,
  type ShelvedPart,
  shelvesOfUnits,
  unitsByItem,
  unitsTakenByLine,
  withLocation,
} from "../../market/changes/parcel-parts.ts";
import {
  defaultLocation,
  locationName,
  locationsWithDisplacedUnits,
  onHand,
  stockAt,
} from "../../market/items/item-stock.ts";
import { itemWithId, type Market } from "../../market/state/market.ts";
import { refusal } from "../../market/state/reply.ts";
import type { Transaction } from "../../market/state/transaction.ts";
import { displaceUnits } from "../../market/stock/ledger.ts";
import { ShelfPicker } from "../../market/stock/shelf-picker.ts";
import { itemRefusalFields, quantityRefusalFields } from "../../market/stock/stock-refusals.ts";
import { eventsOfKind, type LineQuantities, type PickedParts } from "../../market/tables/order-events.ts";
import type { LinePart, OrderLine } from "../../market/tables/order-line.ts";
import type { OrderRow, OrderState } from "../../market/tables/rows.ts";
import { lineIndex } from "../../market/values/field-codecs.ts";
import { shelfRules } from "./shipping-lines.ts";

/** With neither `location` nor `parts`, each unit ships from the location that the order took it from. */
interface Parcel {
  /** The parcel's units, each with the location that the order took it from. */
  readonly moved: readonly LinePart[];
  /** The location from which the whole parcel ships. */
  readonly location?: string;
  /** The shelves from which the parcel takes its units, if there are several. */
  readonly parts?: PickedParts;
}

const shelvesOf = ({ moved, location, parts }: Parcel): readonly ShelvedPart[] =>
  parts ?? moved.map((part) => withLocation(part, location));

/**
 * The refusal for a shipment whose location has too few units. `available` counts all units physically there, including
 * those that are sold but not yet shipped.
 */
export const notAtLocation = refusal("not-at-location", 246, {
  ...itemRefusalFields,
  ...quantityRefusalFields,
  location: locationName,
});

/** Returns a refusal if a location has fewer units on hand than the parcel takes from it. */
export function checkParcelStock(market: Market, parcel: Parcel) {
  for (const same of Map.groupBy(shelvesOf(parcel), ({ id, location }) => `${id} ${location}`).values()) {
    const { id, location } = same[0] as ShelvedPart;
    const item = itemWithId(market, id);
    const requested = same.reduce((sum, { quantity }) => sum + quantity, 0);
    const available = onHand(stockAt(item, location));
    if (requested > available)
      return { reason: "not-at-location", id, name: item.name, requested, available, location } as const;
  }
  return undefined;
}

/** Returns the first line for which `parts` lists anything other than what the parcel takes for that line. */
export function findMismatchedLine(
  order: OrderRow,
  lines: LineQuantities,
  parts: PickedParts,
): number | undefined {
  for (const [line, listed] of Map.groupBy(parts, (part) => part.line)) {
    const taken = unitsTakenByLine(order, line, lines.find((each) => each.line === line)?.quantity ?? 0);
    const sums = unitsByItem(listed);
    if (sums.size !== taken.size || [...sums].some(([id, units]) => taken.get(id) !== units)) return line;
  }
  return undefined;
}

/**
 * Returns the shelves that the order's pick list names for `lines`. `ahead` are the older orders, oldest first, which get
 * the units of a short shelf before this one.
 */
export function partsAsListed(
  market: Market,
  ahead: readonly OrderState[],
  state: OrderState,
  lines: LineQuantities,
): PickedParts {
  const picker = new ShelfPicker();
  const pick = (part: LinePart) => picker.pick(itemWithId(market, part.id), withLocation(part));
  for (const older of ahead)
    if (older.cancellation === undefined) for (const part of remainingCommittedParts(older)) pick(part);
  const pickList = unitsByLine(state).flatMap(({ unfulfilled }, line) =>
    committedParts(state.order, line, unfulfilled)
      .flatMap(pick)
      .map((part) => ({ line, ...part })),
  );
  return lines.flatMap((each) => partsFromPickList(state.order, pickList, each));
}

/**
 * Chooses a parcel's units and their shelves. The lines that `named` lists leave from the shelves that it names, and
 * the others from `location`. Without either, units leave from where the pick list would have them if this order were
 * the oldest. `named` must match the lines (`findMismatchedLine`), and all locations must have their canonical names.
 */
export function packParcel(
  market: Market,
  state: OrderState,
  lines: LineQuantities,
  location?: string,
  named: PickedParts = [],
): Parcel {
  const { order } = state;
  const units = unitsByLine(state);
  const byLine = lines.map((each) => {
    const [shipped] = unitsToShip(order, units[each.line]?.unfulfilled ?? [], each, location);
    return { line: each.line, booked: committedParts(order, each.line, shipped) };
  });
  const moved = byLine.flatMap(({ booked }) => booked);
  if (location !== undefined && named.length === 0) return { moved, location };
  if (!shelfRules.of(market).picksEachPart) return moveWholeParcel(market, state, lines, moved);
  const picker = new ShelfPicker();
  const parts = byLine.flatMap(({ line, booked }) => {
    const listed = named.filter((part) => part.line === line);
    if (listed.length > 0) return listed;
    const own = booked.map((part) => withLocation({ line, ...part }, location));
    return location === undefined
      ? own.flatMap((part) => picker.pick(itemWithId(market, part.id), part))
      : own;
  });
  const summary = (all: readonly ShelvedPart[]): string =>
    JSON.stringify(all.map((part) => [part.id, part.quantity, part.location]));
  if (location === undefined && summary(parts) === summary(shelvesOf({ moved }))) return { moved };
  const [only, ...others] = new Set(parts.map((part) => part.location));
  if (others.length === 0) return packParcel(market, state, lines, only);
  // A recorded parcel's `location` decides which units it has, so a parcel without one must choose them without one.
  return location === undefined ? { moved, parts } : packParcel(market, state, lines, undefined, parts);
}

/**
 * The default before `picksEachPart`. If a booked location has run out, and exactly one other location keeps units in
 * its place and can fill the whole parcel, the parcel ships from there.
 */
function moveWholeParcel(
  market: Market,
  state: OrderState,
  lines: LineQuantities,
  moved: Parcel["moved"],
): Parcel {
  const missing = checkParcelStock(market, { moved });
  const others = missing === undefined ? [] : locationsWithDisplacedUnits(itemWithId(market, missing.id));
  const elsewhere = others.length === 1 ? packParcel(market, state, lines, others[0]) : undefined;
  return elsewhere && checkParcelStock(market, elsewhere) === undefined ? elsewhere : { moved };
}

/** Pairs the units in `booked` with the same items' units in `shelves`, and displaces those whose locations differ. */
function displaceToShelves(
  transaction: Transaction,
  booked: readonly LinePart[],
  shelves: readonly ShelvedPart[],
  sign: 1 | -1,
): void {
  const unpaired = Map.groupBy(
    shelves.map((shelf) => ({ ...shelf })),
    ({ id }) => id,
  );
  for (const { id, quantity, location = defaultLocation } of booked) {
    let left = quantity;
    for (const shelf of unpaired.get(id) ?? []) {
      const units = Math.min(left, shelf.quantity);
      shelf.quantity -= units;
      left -= units;
      displaceUnits(transaction, itemWithId(transaction.market, id), sign * units, location, shelf.location);
    }
  }
}

/**
 * Adjusts the stock when a parcel's units were reserved at one location but ship from another. `sign` is -1 when the
 * parcel leaves, and 1 when it comes back.
 */
export function recordParcelAtOtherLocation(transaction: Transaction, parcel: Parcel, sign: 1 | -1): void {
  displaceToShelves(transaction, parcel.moved, shelvesOf(parcel), sign);
}

/** Returns the shelves that some shipped units of a line have left. */
function shelvesLeft(state: OrderState, line: number, range: UnitRange): PickedParts {
  const parcel = eventsOfKind(state, "order-fulfilled").find(({ id }) => id === range.fulfillment) ?? {};
  return shelvesOfUnits(state.order, parcel, line, [range]).map((shelf) => ({ ...shelf, line }));
}

type ReturnedLine = { readonly line: number; readonly shipped?: readonly UnitRange[] };

/** Whether it matters which of a line's shipped units come back: some stay, and one item has left several locations. */
export function hasUnclearOrigin(state: OrderState, returned: readonly ReturnedLine[]): boolean {
  const units = unitsByLine(state);
  return returned.some(({ line, shipped }) => {
    const all = units[line]?.fulfilled ?? [];
    if (shipped === undefined || countUnits(shipped) === countUnits(all)) return false;
    const shelves = all.flatMap((range) => shelvesLeft(state, line, range));
    const locations = new Map(shelves.map(({ id, location }) => [id, location]));
    return shelves.some(({ id, location }) => location !== locations.get(id));
  });
}

/**
 * Returns the units that undoing a parcel commits again, and the shelves that get them. Returns undefined if the other
 * parcels do not cover the units that were returned.
 */
export function unpackParcel(
  market: Market,
  state: OrderState,
  parcel: Parcel & { readonly id: number; readonly lines: LineQuantities },
): Parcel | undefined {
  if (!hasReturnedUnits(state, parcel.id)) return parcel;
  const units = unitsByLine(state);
  const kept = units.map(({ fulfilled }) => countUnits(fulfilled));
  const isCovered = parcel.lines.every(({ line, quantity }) => quantity <= (kept[line] ?? 0));
  if (!isCovered || !shelfRules.of(market).reassignsReturns) return undefined;
  const undone = units.map((each) => undoFulfillment(each, parcel.id));
  return {
    moved: undone.flatMap(({ freed }, line) => committedParts(state.order, line, freed)),
    parts: undone.flatMap(({ origins }, line) => origins.flatMap((range) => shelvesLeft(state, line, range))),
  };
}

/** Restocks returned units at the locations from which they were shipped. `state` is the order before the return. */
export function restockAtParcelOrigin(
  transaction: Transaction,
  state: OrderState,
  lines: readonly ReturnedLine[],
): void {
  for (const { line, shipped = [] } of lines)
    for (const range of shipped) {
      const booked = committedParts(state.order, line, [range]);
      displaceToShelves(transaction, booked, shelvesLeft(state, line, range), 1);
    }
}

export const writeOffTooLarge = refusal("write-off-too-large", 238, {
  line: lineIndex,
  location: locationName,
  ...quantityRefusalFields,
});

/**
 * Refuses to write off more unshipped units at `location` than can be missing there. Of a bundle, as many can be
 * missing as it takes to write off all that the location has of one part.
 */
export function checkWriteOff(
  market: Market,
  lines: readonly { line: number; given: OrderLine; uncommitted?: readonly LinePart[] }[],
  location: string,
) {
  const unshipped = lines.filter(({ uncommitted }) => uncommitted !== undefined);
  const missing = unitsByItem(unshipped.map(({ given }) => given));
  for (const { line, given, uncommitted = [] } of unshipped) {
    const perPart = Array.from(unitsByItem(uncommitted), ([id, units]) =>
      Math.ceil((onHand(stockAt(itemWithId(market, id), location)) * given.quantity) / units),
    );
    const available = Math.max(0, ...perPart);
    const requested = missing.get(given.id) ?? 0;
    if (requested > available)
      return { reason: "write-off-too-large", line, location, requested, available } as const;
  }
  return undefined;
}

/**
 * Takes written-off, unshipped units from the shelf at `location`, as far as it has that item on hand. The others
 * leave the shelf where they are booked.
 */
export function writeOffAtShelf(
  transaction: Transaction,
  booked: readonly LinePart[],
  location: string,
): void {
  for (const part of booked) {
    const item = itemWithId(transaction.market, part.id);
    const units = Math.max(0, Math.min(part.quantity, onHand(stockAt(item, location))));
    displaceUnits(transaction, item, units, location, part.location ?? defaultLocation);
  }
}
