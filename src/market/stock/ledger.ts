/**
 * The ledger: the only code that changes an item's units. Every change moves units from one account to another, so that
 * quantity + held = supplied − bought + sold holds by construction, for the item and at each of its locations.
 */

import { assert, present } from "../../lib/assert.ts";
import { itemId } from "../../lib/units.ts";
import type { ItemDefinition } from "../definition/definition.ts";
import { defaultLocation, type LocationStock, stockAt } from "../items/item-stock.ts";
import { applyTermsChange } from "../items/item-terms.ts";
import { type Item, insertItem, itemWithId, type Market } from "../state/market.ts";
import type { OneOf } from "../state/reply.ts";
import { recordItemChange, type Transaction } from "../state/transaction.ts";
import { isPlainLine, type LinePart, linePartsOf, type OrderLine } from "../tables/order-line.ts";
import type { Mutable } from "../tables/rows.ts";
import { changeLinks, joinProduct, setComponents } from "./link-items.ts";
import { findLocation, type Location } from "./locations.ts";
import type { stockRefusals } from "./stock-refusals.ts";

/**
 * The ledger's accounts. `supply` is outside the market (the shop's suppliers and write-offs), `free` can be bought,
 * `held` is reserved by holds, and `customers` has the units that were sold.
 */
export type Account = "supply" | "free" | "held" | "customers";

const netChangeOf = (account: Account, from: Account, to: Account, units: number): number =>
  (to === account ? units : 0) - (from === account ? units : 0);

/**
 * Moves units between two accounts at a location. A negative number reverses the direction. Records the movement and
 * the changed item. The caller has checked the stock. At a location that does not sell, units move only between
 * `supply` and `free`.
 */
export function moveUnits(
  transaction: Transaction,
  item: Item,
  from: Account,
  to: Account,
  units: number,
  location: string = defaultLocation,
): void {
  if (units === 0) return;
  const { id } = item;
  const quantity = netChangeOf("free", from, to, units);
  const held = netChangeOf("held", from, to, units);
  // The accounts are swapped, because negating the result could give -0, which V8 does not store as a small integer.
  const supplied = netChangeOf("supply", to, from, units);
  const place =
    location === defaultLocation
      ? undefined
      : changeLocationStock(transaction.market, item, location, { quantity, held, supplied });
  if (place?.isAside)
    transaction.stockMovements.push({ id, quantity: 0, held: 0, location, aside: quantity });
  else {
    const counters: Mutable<Item> = item;
    counters.quantity += quantity;
    counters.held += held;
    counters.supplied += supplied;
    transaction.stockMovements.push(
      place === undefined ? { id, quantity, held } : { id, quantity, held, location },
    );
  }
  const left = place ?? (item.places === undefined ? item : stockAt(item));
  assert(left.quantity >= 0 && left.held >= 0, () => `item ${id} lacks ${units} units for ${from} → ${to}`);
  if (to === "supply" && from !== "free" && units > 0)
    countWriteOff(transaction.market, item, units, location);
  recordItemChange(transaction, item);
}

/**
 * Adds to an item's count of written-off units, so that imports can tell write-offs from stock edits. This function
 * only counts: the caller must take the units out of the stock.
 */
export function countWriteOff(
  market: Market,
  item: Mutable<Item>,
  units: number,
  location: string = defaultLocation,
): void {
  if (!market.rules.countsWriteOffs || item.links?.hasNoStock) return;
  const add = (before = 0): number => Math.min(before + units, Number.MAX_SAFE_INTEGER);
  if (location === defaultLocation) item.writtenOff = add(item.writtenOff);
  else
    item.places = item.places?.map((at) =>
      at.location === location ? { ...at, writtenOff: add(at.writtenOff) } : at,
    );
}

/**
 * Marks sold units as awaiting shipment (`sign` 1), or removes that mark (-1). Either way they stay in the account
 * `customers`.
 */
export function changeCommittedUnits(
  transaction: Transaction,
  parts: readonly LinePart[],
  sign: 1 | -1,
): void {
  for (const part of parts) {
    const { id, location } = part;
    const item: Mutable<Item> = itemWithId(transaction.market, id);
    const units = sign * part.quantity;
    const { committed: before = 0, ...place } = stockAt(item, location);
    const committed = before + units;
    assert(committed >= 0, () => `item ${id} has only ${before} committed units`);
    item.committed = (item.committed ?? 0) + units || undefined;
    if (location !== undefined)
      item.places = item.places?.map((at) =>
        at.location === location ? { ...place, ...(committed > 0 && { committed }) } : at,
      );
    transaction.stockMovements.push({ ...part, quantity: 0, held: 0, committed: units });
    recordItemChange(transaction, item);
  }
}

/**
 * Records that units physically moved to another location, while they stay booked at the original one. See
 * rebooking.ts.
 */
export function displaceUnits(
  transaction: Transaction,
  item: Mutable<Item>,
  units: number,
  from: string,
  to: string,
): void {
  if (units === 0 || from === to) return;
  for (const [location, change] of [
    [from, -units],
    [to, units],
  ] as const) {
    item.places = item.places?.map((at) => {
      if (at.location !== location) return at;
      const { displaced = 0, ...place } = at;
      return displaced + change === 0 ? place : { ...place, displaced: displaced + change };
    });
    const where = location !== defaultLocation && { location };
    transaction.stockMovements.push({ id: item.id, quantity: 0, held: 0, displaced: change, ...where });
  }
  recordItemChange(transaction, item);
}

/**
 * Applies a change to an item's stock at one location, and returns the new stock there. The `places` array is replaced,
 * never modified, because earlier rows of the item share it.
 */
function changeLocationStock(
  market: Market,
  item: Mutable<Item>,
  location: string,
  change: Omit<LocationStock, "location" | "isAside">,
): LocationStock {
  const { places = [] } = item;
  const before = stockAt(item, location);
  const locationOf = (name: string): Location => present(findLocation(market, name), "a place's location");
  const index = places.indexOf(before);
  const place = {
    location,
    isAside: index === -1 ? !locationOf(location).sells : before.isAside,
    quantity: before.quantity + change.quantity,
    held: before.held + change.held,
    supplied: before.supplied + change.supplied,
    ...(before.writtenOff !== undefined && { writtenOff: before.writtenOff }),
    ...(before.committed !== undefined && { committed: before.committed }),
    ...(before.displaced !== undefined && { displaced: before.displaced }),
  };
  if (index !== -1) item.places = places.with(index, place);
  else {
    const { id } = locationOf(location);
    item.places = places.toSpliced(
      places.findLastIndex((each) => locationOf(each.location).id < id) + 1,
      0,
      place,
    );
  }
  return place;
}

/**
 * Moves all units of an order line, including a bundle's components, between two accounts of the ledger. A bundle
 * without its own stock has no `free` account, so its own units move from or to `supply` instead.
 */
export function moveLine(transaction: Transaction, line: OrderLine, from: Account, to: Account): void {
  const { market } = transaction;
  if (isPlainLine(line)) return moveUnits(transaction, itemWithId(market, line.id), from, to, line.quantity);
  for (const { id, quantity, location, isUnstocked } of linePartsOf([line])) {
    const actual = (account: Account): Account => (isUnstocked && account === "free" ? "supply" : account);
    moveUnits(transaction, itemWithId(market, id), actual(from), actual(to), quantity, location);
  }
  return undefined;
}

/**
 * Moves an order line's units like `moveLine`, and adds them to the item's traded volume. Cancellations and returns do
 * not lower the volume.
 */
export function moveLineAndAddVolume(
  transaction: Transaction,
  line: OrderLine,
  from: Account,
  to: Account,
): void {
  const { market } = transaction;
  const item: Mutable<Item> = itemWithId(market, line.id);
  if (item.volume === 0 && market.rules.countsSellVolume && market.definition?.sides.includes("sell"))
    item.sellVolume = 0;
  if (from === "customers" && item.sellVolume !== undefined) item.sellVolume += line.quantity;
  item.volume += line.quantity;
  moveLine(transaction, line, from, to);
}

/**
 * Adds an item with the next id. The caller must ensure that its name is free, that the market has room for it, and
 * that its locations and components exist.
 */
export function createItem(transaction: Transaction, definition: ItemDefinition): Item {
  const { market } = transaction;
  const { items, position } = market;
  const { terms: given, quantity, product, uses, hasNoStock, stocks = [], ...texts } = definition;
  const terms = given && applyTermsChange(undefined, given, position);
  const empty = { id: itemId(items.length + 1), quantity: 0, volume: 0, supplied: 0, changed: position };
  const item = insertItem(market, { ...texts, ...empty, ...(terms && { terms }) });
  // Start with a zero hash, because the new item has contributed nothing to the state hash yet.
  item.hash = [0, 0, 0, 0];
  if (product !== undefined) joinProduct(market, item, product);
  if (uses !== undefined) setComponents(market, item, uses);
  if (hasNoStock) changeLinks(market, item, { hasNoStock });
  recordItemChange(transaction, item);
  moveUnits(transaction, item, "supply", "free", quantity);
  for (const stock of stocks) {
    const location = findLocation(market, stock.location);
    if (location !== undefined) moveUnits(transaction, item, "supply", "free", stock.quantity, location.name);
  }
  return item;
}

/** The maximum stock of one item in this market, including held units. */
export function maxStock(market: Market): number {
  return (
    present(market.definition, "a bootstrapped market's definition").maxQuantity ?? market.rules.stockMax
  );
}

/**
 * Checks whether the item's stock at the location `default` can change by `units`, which is negative for a removal.
 * Returns a refusal, or `undefined` if it can. `line` is the index of the order line that causes the change, if any.
 */
export function checkDefaultStockChange(
  market: Market,
  item: Item,
  units: number,
  line?: number,
): OneOf<typeof stockRefusals> | undefined {
  const { id, name, quantity, held } = item;
  const free = item.places === undefined ? quantity : stockAt(item).quantity;
  const available = units < 0 ? free : Math.max(0, maxStock(market) - quantity - held);
  const requested = Math.abs(units);
  if (requested <= available) return undefined;
  const facts = { ...(line !== undefined && { line }), id, name, requested, available };
  if (units > 0) return { reason: "max-quantity-exceeded", ...facts };
  const isReported = line !== undefined && held > 0 && market.rules.reportsHeldUnits;
  return {
    reason: "insufficient-stock",
    ...facts,
    ...(isReported && { held }),
    ...(item.places && { locations: [defaultLocation] }),
  };
}
