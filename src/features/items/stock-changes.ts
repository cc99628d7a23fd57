/**
 * Checks and applies changes that the shop makes to an item's stock at its locations, such as deliveries and transfers.
 */
import { type CodecValue, record, signed } from "../../lib/codec.ts";
import {
  defaultLocation,
  locationName,
  perLocationListCodec,
  physicalStockByLocation,
  type StockMovement,
  stockAt,
} from "../../market/items/item-stock.ts";
import type { Item, Market } from "../../market/state/market.ts";
import type { OneOf } from "../../market/state/reply.ts";
import type { Transaction } from "../../market/state/transaction.ts";
import { checkDefaultStockChange, maxStock, moveUnits } from "../../market/stock/ledger.ts";
import { findLocation, type Location, stockMovementAt } from "../../market/stock/locations.ts";
import { noOwnStock, outOfRange, stockRefusals, unknownLocation } from "../../market/stock/stock-refusals.ts";
import type { ItemRow } from "../../market/tables/rows.ts";
import { shelfRules } from "../orders/shipping-lines.ts";

export const stockChangeFields = {
  location: locationName,
  /** Units added, or removed if negative. */
  delta: signed(1),
};

export const stockChanges = perLocationListCodec(record("a change of stock", stockChangeFields));
export type StockChanges = CodecValue<typeof stockChanges>;

export const stockChangeRefusals = [...stockRefusals, outOfRange, unknownLocation, noOwnStock] as const;

/** Finds a location by any spelling of its name. */
export type FindLocation = (name: string) => Omit<Location, "id"> | undefined;

/** Adds the held and committed units to the refusal of a count or an edit, if the missing units can be among them. */
export function withReservedUnits(market: Market, item: Item, refusal: OneOf<typeof stockChangeRefusals>) {
  if (refusal.reason !== "insufficient-stock" || !shelfRules.of(market).picksEachPart) return refusal;
  const { requested, available, locations: [location] = [defaultLocation] } = refusal;
  const { held = 0, committed = 0 } =
    physicalStockByLocation(item).find((at) => at.location === location) ?? {};
  return requested > available + held + committed ? refusal : { ...refusal, reserved: { held, committed } };
}

/** Returns a refusal unless all stock changes can be made. Each location may occur once. */
export function checkStockChanges(
  market: Market,
  item: Item,
  changes: StockChanges,
  find: FindLocation = (name) => findLocation(market, name),
): OneOf<typeof stockChangeRefusals> | undefined {
  const { id, name } = item;
  let selling = 0;
  for (const { location: given, delta } of changes) {
    const location = find(given);
    if (location === undefined) return { reason: "location-not-found", location: given };
    if (delta === 0) continue;
    if (item.links?.hasNoStock) return { reason: "no-own-stock", id, name };
    const { quantity: available, supplied } = stockAt(item, location.name);
    const isNamed = item.places !== undefined || location.name !== defaultLocation;
    if (available + delta < 0)
      return {
        reason: "insufficient-stock",
        id,
        name,
        requested: -delta,
        available,
        ...(isNamed && { locations: [location.name] }),
      };
    if (!Number.isSafeInteger(supplied + delta) && isNamed) return { reason: "out-of-range", what: "supply" };
    if (location.sells) selling += delta;
    else if (delta > 0 && available + delta > maxStock(market))
      return { reason: "out-of-range", what: "quantity" };
  }
  const tooMany = selling > 0 ? checkDefaultStockChange(market, item, selling) : undefined;
  return (
    tooMany ??
    (Number.isSafeInteger(item.supplied + selling) ? undefined : { reason: "out-of-range", what: "supply" })
  );
}

/** Applies validated stock changes. Returns them with the canonical names of their locations. */
export function changeStocks(transaction: Transaction, item: Item, changes: StockChanges): StockChanges {
  return changes.map(({ location: given, delta }) => {
    const { name: location } = findLocation(transaction.market, given) as Location;
    moveUnits(transaction, item, "supply", "free", delta, location);
    return { location, delta };
  });
}

/** Converts stock changes to movements for the change feed. `item` must already reflect the changes. */
export const toStockMovements = (item: ItemRow, changes: StockChanges): readonly StockMovement[] =>
  changes
    .filter(({ delta }) => delta !== 0)
    .map(({ location: name, delta }) =>
      stockMovementAt(item.id, { name, sells: !stockAt(item, name).isAside }, delta),
    );
