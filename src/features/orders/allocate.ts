/**
 * Checks the stock for a request and chooses the locations in one step, so that exactly the checked units are taken.
 * The demand on each item is first summed over all lines, because several lines may need the same item, directly or as
 * a component of a bundle.
 */

import type { ItemId } from "../../lib/units.ts";
import { coversBundles } from "../../market/items/bundle-terms.ts";
import { defaultLocation, stockAt, stockByLocation } from "../../market/items/item-stock.ts";
import { isHidden } from "../../market/items/item-table.ts";
import { type Item, itemWithId, type Market, tableIndexOf } from "../../market/state/market.ts";
import type { OneOf } from "../../market/state/reply.ts";
import { findLocation, locationsTable } from "../../market/stock/locations.ts";
import { linePartsOf, type OrderLine, type UnitsFromLocation } from "../../market/tables/order-line.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { safeDefaultsSince } from "../../market/versions.ts";
import type { ExistingUnits } from "./check-terms-of-sale.ts";
import type { Sourcing } from "./order-request.ts";
import type { allocationRefusals } from "./replies.ts";
import { isDownloadInLine } from "./shipping-lines.ts";

type Refusal = OneOf<typeof allocationRefusals>;

const tooManyAllocationsRefusal = { reason: "out-of-range", what: "parts" } as const;

/** The units of one item that a request needs, over all its lines. */
interface Demand {
  readonly item: Item;
  /** The index of the request's first order line that needs the item. */
  readonly line: number;
  units: number;
  /** Downloads are on no shelf. They come from `default`, and have no say in the choice of locations. */
  isDownload: boolean;
  /** The item's units that are still free, by location. Locations are added when they are first looked up. */
  readonly free: Map<string, number>;
  /** Whether `free` covers all of the item's locations. */
  isComplete: boolean;
}

/**
 * Returns the item's free units at a location, minus those already allocated to this request. A location's stock is
 * looked up only when it is needed, because the first few locations can fill most requests.
 */
function freeUnitsAt(demand: Demand, location: string): number {
  const { item, free } = demand;
  if (!free.has(location) && !demand.isComplete) {
    demand.isComplete = free.size > 2;
    for (const place of demand.isComplete ? stockByLocation(item) : [stockAt(item, location)])
      if (!free.has(place.location)) free.set(place.location, place.quantity);
  }
  return free.get(location) ?? 0;
}

/**
 * Chooses the locations from which each line takes its units. It prefers the first location that can fill the whole
 * request, and otherwise takes from one location after another. Units that the same command gives back
 * (`basket.dropped`) count as free.
 */
export function allocateUnits(
  market: Market,
  lines: readonly OrderLine[],
  { from, isWhole }: Sourcing = { isWhole: false },
  basket: Omit<ExistingUnits, "since"> = { kept: [], dropped: [] },
): readonly OrderLine[] | Refusal {
  const locations =
    from === undefined ? tableIndexOf(market, locationsTable).selling : sellingLocations(market, from);
  if ("reason" in locations) return locations;
  const least = lines.reduce((sum, { id }) => sum + 1 + (itemWithId(market, id).links?.uses?.length ?? 0), 0);
  if (least > requestLimits.partsPerOrder) return tooManyAllocationsRefusal;
  const demands = sumDemands(market, lines);
  for (const { id, quantity, location = defaultLocation, isUnstocked } of linePartsOf(basket.dropped)) {
    const demand = isUnstocked ? undefined : demands.get(id);
    demand?.free.set(location, freeUnitsAt(demand, location) + quantity);
  }
  const all = [...demands.values()];
  const soldOut = all.find(
    (demand) => demand.isDownload && demand.units > freeUnitsAt(demand, defaultLocation),
  );
  if (soldOut !== undefined) return shortageRefusal(market, soldOut, [defaultLocation], lines, basket);
  const shelved = all.filter(({ isDownload }) => !isDownload);
  const whole = locations.find((location) =>
    shelved.every((demand) => demand.units <= freeUnitsAt(demand, location)),
  );
  if (whole === undefined) {
    const counted = isWhole ? [bestStockedLocation(shelved, locations)] : locations;
    const short = shelved.find((demand) => demand.units > totalFreeUnitsAt(demand, counted));
    if (short !== undefined)
      return {
        ...shortageRefusal(market, short, counted, lines, basket),
        ...((from !== undefined || isWhole) && { locations: counted }),
        ...(isWhole && { isWhole }),
      };
  }
  const take = (id: ItemId, units: number): { readonly from?: readonly UnitsFromLocation[] } => {
    const demand = demands.get(id) as Demand;
    const isImplied = from === undefined && demand.item.places === undefined;
    const only = demand.isDownload ? defaultLocation : whole;
    return isImplied ? {} : { from: takeUnits(demand, units, only === undefined ? locations : [only]) };
  };
  const allocated = lines.map((line): OrderLine => {
    const { uses, hasNoStock } = itemWithId(market, line.id).links ?? {};
    const own = hasNoStock ? { from: [] } : take(line.id, line.quantity);
    const used = uses?.map((use) => ({
      ...componentOfLine(market, use),
      ...take(use.id, use.units * line.quantity),
    }));
    return { ...line, ...own, ...(used && { uses: used }) };
  });
  return linePartsOf(allocated).length > requestLimits.partsPerOrder ? tooManyAllocationsRefusal : allocated;
}

/** Returns what an order line stores about one component of a bundle, without its locations. */
export function componentOfLine(
  market: Market,
  { id, units }: { readonly id: ItemId; readonly units: number },
): NonNullable<OrderLine["uses"]>[number] {
  const item = itemWithId(market, id);
  return {
    id,
    name: item.name,
    units,
    ...(isHidden(item) && { hidden: true }),
    ...(coversBundles(item) && { covered: true }),
  };
}

/**
 * Normalises a request's choice of stock locations for storing, by using their canonical names. `allocateUnits` must
 * have accepted that choice.
 */
export function canonicalLocationChoice(market: Market, { from, isWhole }: Sourcing): Sourcing {
  return from === undefined
    ? { isWhole }
    : { from: sellingLocations(market, from) as readonly string[], isWhole };
}

/** Returns the canonical names of the locations to sell from, without duplicates. */
function sellingLocations(market: Market, names: readonly string[]): readonly string[] | Refusal {
  const found = new Set<string>();
  for (const given of names) {
    const location = findLocation(market, given);
    if (location === undefined) return { reason: "location-not-found", location: given };
    if (!location.sells) return { reason: "location-not-selling", location: location.name };
    found.add(location.name);
  }
  return [...found];
}

function sumDemands(market: Market, lines: readonly OrderLine[]): ReadonlyMap<ItemId, Demand> {
  const demands = new Map<ItemId, Demand>();
  const add = (item: Item, units: number, line: number): void => {
    const demand = demands.get(item.id);
    const ordered = itemWithId(market, (lines[line] as OrderLine).id);
    const isDownload = isDownloadInLine(market, { id: ordered.id, uses: ordered.links?.uses }, item);
    if (demand === undefined)
      demands.set(item.id, { item, line, units, isDownload, free: new Map(), isComplete: false });
    else {
      demand.units += units;
      demand.isDownload &&= isDownload;
    }
  };
  for (const [line, { id, quantity }] of lines.entries()) {
    const item = itemWithId(market, id);
    if (!item.links?.hasNoStock) add(item, quantity, line);
    for (const use of item.links?.uses ?? []) add(itemWithId(market, use.id), use.units * quantity, line);
  }
  return demands;
}

const totalFreeUnitsAt = (demand: Demand, locations: readonly string[]): number =>
  locations.reduce((sum, location) => sum + freeUnitsAt(demand, location), 0);

/** Returns the location with the smallest shortfall. Ties go to the earlier location. */
function bestStockedLocation(demands: readonly Demand[], locations: readonly string[]): string {
  const missing = locations.map((location) =>
    demands.reduce((sum, demand) => sum + Math.max(0, demand.units - freeUnitsAt(demand, location)), 0),
  );
  return locations[missing.indexOf(Math.min(...missing))] as string;
}

/**
 * Builds the `insufficient-stock` refusal for the given locations. If the request changes a hold, the units that stay
 * in that hold are added to both `requested` and `available`, and are not reported as `held`.
 */
function shortageRefusal(
  market: Market,
  demand: Demand,
  locations: readonly string[],
  lines: readonly OrderLine[],
  basket: Omit<ExistingUnits, "since">,
) {
  const { item, line, units } = demand;
  const { id, name } = item;
  let held = 0;
  for (const place of stockByLocation(item)) if (locations.includes(place.location)) held += place.held;
  for (const part of linePartsOf(basket.returned ? [] : [...basket.kept, ...basket.dropped]))
    if (part.id === id && locations.includes(part.location ?? defaultLocation)) held -= part.quantity;
  const kept = linePartsOf(basket.kept).reduce(
    (sum, part) => (part.id === id ? sum + part.quantity : sum),
    0,
  );
  const asked = lines[line] as OrderLine;
  return {
    ...({
      reason: "insufficient-stock",
      line,
      id,
      name,
      requested: kept + units,
      available: kept + totalFreeUnitsAt(demand, locations),
    } as const),
    ...(held > 0 && { held }),
    ...(asked.id !== id && { usedBy: asked.name }),
    ...(item.links?.uses && market.rules.version >= safeDefaultsSince && { isOwnStock: true as const }),
  };
}

function takeUnits(
  demand: Demand,
  units: number,
  locations: readonly string[],
): readonly UnitsFromLocation[] {
  const sources: UnitsFromLocation[] = [];
  let missing = units;
  for (const location of locations) {
    if (missing === 0) break;
    const quantity = Math.min(missing, freeUnitsAt(demand, location));
    if (quantity === 0) continue;
    demand.free.set(location, freeUnitsAt(demand, location) - quantity);
    sources.push({ location, quantity });
    missing -= quantity;
  }
  return sources;
}
