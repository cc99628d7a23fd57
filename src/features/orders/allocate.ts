/**
 * Checks and allocates the units of a request in one step, so that what was checked is what is taken. The demand on each
 * item is summed over all lines first, because several lines may take the same item, directly or through `uses`.
 */
import type { ItemId } from "../../base/units.ts";
import { defaultLocation, stockAt } from "../../market/item-stock.ts";
import { findLocation, locationsTable } from "../../market/locations.ts";
import { type Item, indexOf, itemWithId, type Market } from "../../market/market.ts";
import { type OrderLine, partsOf, type Source } from "../../market/order-line.ts";
import type { OneOf } from "../../market/reply.ts";
import { requestLimits } from "../../market/request-limits.ts";
import type { Sourcing } from "./order-request.ts";
import type { allocationRefusals } from "./replies.ts";
import type { Basket } from "./terms-refusal.ts";

type Refusal = OneOf<typeof allocationRefusals>;

/** What a request needs of one item. */
interface Demand {
  readonly item: Item;
  /** The first line that needs it. */
  readonly line: number;
  units: number;
  /** The units that are still to be had, by location. */
  readonly free: Map<string, number>;
}

const freeAt = ({ free }: Demand, location: string): number => free.get(location) ?? 0;

/**
 * The lines with what they take: everything from the first location that has everything, otherwise from one location after
 * another. The units that `basket` drops count as free.
 */
export function allocate(
  market: Market,
  lines: readonly OrderLine[],
  { from, isWhole }: Sourcing = { isWhole: false },
  basket?: Basket,
): readonly OrderLine[] | Refusal {
  const locations =
    from === undefined ? indexOf(market, locationsTable).selling : sellingLocations(market, from);
  if ("reason" in locations) return locations;
  const demands = sumDemands(market, lines);
  for (const { id, quantity, location = defaultLocation, isUnstocked } of partsOf(basket?.dropped ?? [])) {
    const demand = isUnstocked ? undefined : demands.get(id);
    demand?.free.set(location, freeAt(demand, location) + quantity);
  }
  const all = [...demands.values()];
  const whole = locations.find((location) => all.every((demand) => demand.units <= freeAt(demand, location)));
  const short = whole === undefined ? shortage(all, locations, isWhole) : undefined;
  if (short !== undefined) {
    const {
      demand: {
        item: { id, name, held },
        line,
        units: requested,
      },
      available,
    } = short;
    const asked = lines[line] as OrderLine;
    const heldByOthers = partsOf(basket === undefined ? [] : [...basket.kept, ...basket.dropped]).reduce(
      (rest, part) => rest - (part.id === id ? part.quantity : 0),
      held,
    );
    return {
      ...{ reason: "insufficient-stock", line, id, name, requested, available },
      ...(heldByOthers > 0 && { held: heldByOthers }),
      ...(asked.id !== id && { usedBy: asked.name }),
      ...(from !== undefined && { locations }),
      ...(isWhole && { isWhole }),
    };
  }
  const take = (id: ItemId, units: number): { readonly from?: readonly Source[] } => {
    const demand = demands.get(id) as Demand;
    const isImplied = from === undefined && demand.item.places === undefined;
    return isImplied ? {} : { from: takeUnits(demand, units, whole === undefined ? locations : [whole]) };
  };
  const allocated = lines.map((line): OrderLine => {
    const { uses, hasNoStock } = itemWithId(market, line.id).links ?? {};
    const own = hasNoStock ? { from: [] } : take(line.id, line.quantity);
    const used = uses?.map(({ id, units }) => {
      return { id, name: itemWithId(market, id).name, units, ...take(id, units * line.quantity) };
    });
    return { ...line, ...own, ...(used && { uses: used }) };
  });
  return partsOf(allocated).length > requestLimits.partsPerOrder
    ? { reason: "out-of-range", what: "parts" }
    : allocated;
}

/** The canonical names, each once. */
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
    if (demand !== undefined) demand.units += units;
    else {
      const free = new Map([[defaultLocation, stockAt(item).quantity]]);
      for (const { location, quantity } of item.places ?? []) free.set(location, quantity);
      demands.set(item.id, { item, line, units, free });
    }
  };
  for (const [line, { id, quantity }] of lines.entries()) {
    const item = itemWithId(market, id);
    if (!item.links?.hasNoStock) add(item, quantity, line);
    for (const use of item.links?.uses ?? []) add(itemWithId(market, use.id), use.units * quantity, line);
  }
  return demands;
}

/** The item that is lacking, if no single location has everything. */
function shortage(
  demands: readonly Demand[],
  locations: readonly string[],
  isWhole: boolean,
): { readonly demand: Demand; readonly available: number } | undefined {
  const firstLacking = (availableOf: (free: readonly number[]) => number) =>
    demands
      .map((demand) => ({
        demand,
        available: availableOf(locations.map((location) => freeAt(demand, location))),
      }))
      .find(({ demand, available }) => demand.units > available);
  if (!isWhole) return firstLacking((free) => free.reduce((sum, units) => sum + units, 0));
  // If each item is somewhere in full, the first location shows what is missing.
  return firstLacking((free) => Math.max(...free)) ?? firstLacking(([first = 0]) => first);
}

function takeUnits(demand: Demand, units: number, locations: readonly string[]): readonly Source[] {
  const sources: Source[] = [];
  let missing = units;
  for (const location of locations) {
    const quantity = Math.min(missing, freeAt(demand, location));
    if (quantity === 0) continue;
    demand.free.set(location, freeAt(demand, location) - quantity);
    sources.push({ location, quantity });
    missing -= quantity;
  }
  return sources;
}
