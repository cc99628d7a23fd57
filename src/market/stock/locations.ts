/**
 * The market's stock locations. Their table is here and not in a feature, because the ledger moves units between them.
 */
import { type CodecValue, flag, integer, record } from "../../lib/codec.ts";
import type { ItemId } from "../../lib/units.ts";
import { defaultLocation, locationName, type StockMovement } from "../items/item-stock.ts";
import { type Market, rowsOf, tableIndexOf } from "../state/market.ts";
import { putRow, type Transaction } from "../state/transaction.ts";
import { type TableIndex, table } from "../tables/table.ts";
import { foldName } from "../values/names.ts";
import { requestLimits } from "../values/request-limits.ts";
import { stockSince } from "../versions.ts";

export const locationRow = record("a location", {
  /** Ids number the locations in order of creation. `default` has id 0, and no row. */
  id: integer(0, requestLimits.locationsMax - 1, "a location's id"),
  name: locationName,
  sells: flag(1),
});
export type Location = CodecValue<typeof locationRow>;

/** Indexes the locations. They are never changed or removed, because orders refer to them by name. */
class LocationIndex implements TableIndex<Location> {
  /** The locations, keyed by their case-folded names, in the order of their ids. */
  readonly byName = new Map<string, Location>();
  readonly selling: string[] = [];

  constructor(rows: readonly Location[]) {
    for (const row of [{ id: 0, name: defaultLocation, sells: true }, ...rows]) this.replace(undefined, row);
  }

  replace(_: Location | undefined, added: Location | undefined): void {
    if (added === undefined) return;
    this.byName.set(foldName(added.name), added);
    if (added.sells) this.selling.push(added.name);
  }
}

export const locationsTable = table({
  name: "locations",
  since: stockSince,
  code: 16,
  row: locationRow,
  key: ["id"],
  index: (rows) => new LocationIndex(rows),
  problem(rows) {
    const isDense = rows.every(({ id }) => id >= 1 && id <= rows.length);
    return isDense && new LocationIndex(rows).byName.size > rows.length
      ? undefined
      : "the ids of the locations have a gap, or two have the same name";
  },
});

export const allLocations = (market: Market): readonly Location[] => [
  ...tableIndexOf(market, locationsTable).byName.values(),
];

/** Finds a location by name, ignoring the case of A–Z. */
export const findLocation = (market: Market, name: string): Location | undefined =>
  tableIndexOf(market, locationsTable).byName.get(foldName(name));

/** Returns these records with their locations' canonical names, or a refusal if a location does not exist. */
export function withCanonicalLocations<Part extends { readonly location: string }>(
  market: Market,
  parts: readonly Part[],
): readonly Part[] | { readonly reason: "location-not-found"; readonly location: string } {
  const unknown = parts.find(({ location }) => findLocation(market, location) === undefined);
  if (unknown !== undefined) return { reason: "location-not-found", location: unknown.location };
  return parts.map((part) => ({ ...part, location: (findLocation(market, part.location) as Location).name }));
}

/** Adds a location. The caller must ensure that its name is free, and that the limit on locations is not reached. */
export function createLocation(transaction: Transaction, { name, sells }: Omit<Location, "id">): Location {
  const row = { id: tableIndexOf(transaction.market, locationsTable).byName.size, name, sells };
  putRow(transaction, locationsTable, row);
  return row;
}

/**
 * Whether the market has bundles or more than one location. If so, one order line may take units of several items, or
 * from several locations (order-line.ts).
 */
export const hasBundlesOrLocations = (market: Market): boolean =>
  market.users.size > 0 || rowsOf(market, locationsTable).size > 0;

/** The movement that adds `units` to an item's stock at a location. */
export function stockMovementAt(
  id: ItemId,
  { name: location, sells }: Omit<Location, "id">,
  units: number,
): StockMovement {
  if (location === defaultLocation) return { id, quantity: units, held: 0 };
  return sells
    ? { id, quantity: units, held: 0, location }
    : { id, quantity: 0, held: 0, location, aside: units };
}
