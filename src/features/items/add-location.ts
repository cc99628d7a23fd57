/** Adds a stock location, for the command `add-location` or for a row of an import. */
import { change } from "../../market/changes/change.ts";
import type { LocationDefinition } from "../../market/definition/definition.ts";
import { locationName } from "../../market/items/item-stock.ts";
import type { Market } from "../../market/state/market.ts";
import { type OneOf, refusal } from "../../market/state/reply.ts";
import { recordChange, type Transaction } from "../../market/state/transaction.ts";
import {
  allLocations,
  createLocation,
  findLocation,
  type Location,
  locationRow,
} from "../../market/stock/locations.ts";
import { outOfRange } from "../../market/stock/stock-refusals.ts";
import { requestLimits } from "../../market/values/request-limits.ts";

export const locationForApi = ({ name, sells }: Location) => ({ name, sells });

export const locationAdded = change({
  kind: "location-added",
  code: 51,
  fields: { location: locationRow },
  personal: undefined,
  stockMovements: () => [],
  show: ({ location }) => ({ number: location.id, details: { location: locationForApi(location) } }),
});

export const locationRefusals = [
  refusal("location-taken", 57, { location: locationName }, ({ location }) => location),
  outOfRange,
] as const;

/**
 * Checks that a location with this name can be added. `others` is the number of locations that will be added before it.
 */
export function checkNewLocation(
  market: Market,
  name: string,
  others = 0,
): OneOf<typeof locationRefusals> | undefined {
  if (findLocation(market, name) !== undefined) return { reason: "location-taken", location: name };
  const hasRoom = allLocations(market).length + others < requestLimits.locationsMax;
  return hasRoom ? undefined : { reason: "out-of-range", what: "locations" };
}

/** Adds a location that has passed `checkNewLocation`. */
export function addLocation(transaction: Transaction, definition: LocationDefinition): Location {
  const location = createLocation(transaction, definition);
  recordChange(transaction, locationAdded, { location });
  return location;
}
