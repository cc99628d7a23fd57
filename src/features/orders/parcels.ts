/**
 * Decides which committed units a parcel takes, and from which location it ships. market/stock/rebooking.ts explains
 * what happens if that is not where the units are booked.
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
  onHand,
  stockAt,
  surplusLocations,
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
  /** The parcel's units, with the locations at which they are booked. */
  readonly moved: readonly LinePart[];
  /** The location from which the parcel ships. If absent, each unit ships from where it is booked. */
  readonly location?: string;
}

/**
 * Refuses a shipment because its location has too few units. `available` counts all units physically there, including
 * those sold to others.
 */
export const notAtLocation = refusal("not-at-location", 246, {
  ...itemRefusalFields,
  ...quantityRefusalFields,
  location: locationName,
});

/** Returns a refusal if a shelf has fewer units than the parcel takes from it. */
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
 * Chooses the units of a parcel and its location. By default, units ship from where they are booked. But earlier
 * parcels may have emptied that location, leaving their own booked units elsewhere. If those are all at one location
 * that can fill this parcel, it ships from there.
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
  const others = missing === undefined ? [] : surplusLocations(itemWithId(market, missing.id));
  const elsewhere = others.length === 1 ? packParcel(market, state, lines, others[0]) : undefined;
  return elsewhere && checkParcelStock(market, elsewhere) === undefined ? elsewhere : { moved };
}

/**
 * Records that a parcel left from (`sign` -1) or came back to (`sign` 1) another location than where its units are
 * booked.
 */
export function displaceParcel(transaction: Transaction, { moved, location }: Parcel, sign: 1 | -1): void {
  if (location === undefined) return;
  for (const { id, quantity, location: booked = defaultLocation } of moved)
    displaceUnits(transaction, itemWithId(transaction.market, id), sign * quantity, booked, location);
}

/** Puts returned units back on the shelves from which their parcels left. `state` is the order before the return. */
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
      displaceParcel(transaction, { ...parcel, moved: committedParts(state.order, line, [range]) }, 1);
    }
  }
}
