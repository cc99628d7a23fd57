/**
 * Decides which of an order's unshipped units go into a parcel, and from which location the parcel ships. The units may
 * have been reserved at another location: see market/stock/rebooking.ts.
 */
import {
  committedParts,
  countUnits,
  splitUnits,
  unitsByLine,
  unitsToShip,
} from "../../market/changes/order-units.ts";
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
import { itemRefusalFields, quantityRefusalFields } from "../../market/stock/stock-refusals.ts";
import { eventsOfKind, type LineQuantities } from "../../market/tables/order-events.ts";
import type { LinePart } from "../../market/tables/order-line.ts";
import type { OrderState } from "../../market/tables/rows.ts";

interface Parcel {
  /** The parcel's units, each with the location that the order took it from. */
  readonly moved: readonly LinePart[];
  /**
   * The location from which the parcel ships. If absent, each unit ships from the location that the order took it from.
   */
  readonly location?: string;
}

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
  const taken = parcel.moved.map((part) => ({
    ...part,
    location: parcel.location ?? part.location ?? defaultLocation,
  }));
  for (const same of Map.groupBy(taken, ({ id, location }) => `${id} ${location}`).values()) {
    const { id, location } = same[0] as (typeof taken)[number];
    const item = itemWithId(market, id);
    const requested = same.reduce((sum, { quantity }) => sum + quantity, 0);
    const available = onHand(stockAt(item, location));
    if (requested > available)
      return { reason: "not-at-location", id, name: item.name, requested, available, location } as const;
  }
  return undefined;
}

/**
 * Chooses a parcel's units and the location it ships from. Unless `location` is given, units ship from where the order
 * reserved them.
 *
 * That location may have run out, because it shipped other orders whose units were reserved elsewhere. Those other
 * locations then have a surplus. If there is exactly one, and it can fill the parcel, the parcel ships from there.
 */
export function packParcel(
  market: Market,
  state: OrderState,
  lines: LineQuantities,
  location?: string,
): Parcel {
  const { order } = state;
  const units = unitsByLine(state);
  const moved = lines.flatMap((each) => {
    const [shipped] = unitsToShip(order, units[each.line]?.unfulfilled ?? [], each, location);
    return committedParts(order, each.line, shipped);
  });
  if (location !== undefined) return { moved, location };
  const missing = checkParcelStock(market, { moved });
  const others = missing === undefined ? [] : locationsWithDisplacedUnits(itemWithId(market, missing.id));
  const elsewhere = others.length === 1 ? packParcel(market, state, lines, others[0]) : undefined;
  return elsewhere && checkParcelStock(market, elsewhere) === undefined ? elsewhere : { moved };
}

/**
 * Adjusts the stock when a parcel's units were reserved at one location but ship from another. `sign` is -1 when the
 * parcel leaves, and 1 when it comes back.
 */
export function recordParcelAtOtherLocation(
  transaction: Transaction,
  { moved, location }: Parcel,
  sign: 1 | -1,
): void {
  if (location === undefined) return;
  for (const { id, quantity, location: booked = defaultLocation } of moved)
    displaceUnits(transaction, itemWithId(transaction.market, id), sign * quantity, booked, location);
}

/** Restocks returned units at the locations from which they were shipped. `state` is the order before the return. */
export function restockAtParcelOrigin(
  transaction: Transaction,
  state: OrderState,
  lines: readonly (LineQuantities[number] & { readonly fulfilled?: boolean })[],
): void {
  const parcels = eventsOfKind(state, "order-fulfilled");
  if (parcels.every(({ location }) => location === undefined)) return;
  const units = unitsByLine(state);
  for (const { line, quantity } of lines.filter(({ fulfilled }) => fulfilled)) {
    const shipped = units[line]?.fulfilled ?? [];
    for (const range of splitUnits(shipped, countUnits(shipped) - quantity)[1]) {
      const parcel = parcels.find(({ id }) => id === range.fulfillment);
      recordParcelAtOtherLocation(
        transaction,
        { ...parcel, moved: committedParts(state.order, line, [range]) },
        1,
      );
    }
  }
}
