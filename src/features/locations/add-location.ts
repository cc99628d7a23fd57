/** Adds a location, by a command of its own or by a row of an import. */
import { change } from "../../market/change.ts";
import type { LocationDefinition } from "../../market/definition.ts";
import { recordChange, type Transaction } from "../../market/entry.ts";
import { locationName } from "../../market/item-stock.ts";
import {
  allLocations,
  createLocation,
  findLocation,
  type Location,
  locationRow,
} from "../../market/locations.ts";
import type { Market } from "../../market/market.ts";
import { type OneOf, refusal } from "../../market/reply.ts";
import { requestLimits } from "../../market/request-limits.ts";
import { outOfRange } from "../../market/stock-refusals.ts";

export const renderLocation = ({ name, sells }: Location): string => JSON.stringify({ name, sells });

export const locationAdded = change({
  kind: "location-added",
  code: 51,
  fields: { location: locationRow },
  personal: undefined,
  movements: () => [],
  show: ({ location }) => ({ number: location.id, details: `"location":${renderLocation(location)}` }),
});

export const locationRefusals = [
  refusal("location-taken", 57, { location: locationName }, ({ location }) => location),
  outOfRange,
] as const;

/** `others`: how many others will be added before it. */
export function locationRefusal(
  market: Market,
  name: string,
  others = 0,
): OneOf<typeof locationRefusals> | undefined {
  if (findLocation(market, name) !== undefined) return { reason: "location-taken", location: name };
  const hasRoom = allLocations(market).length + others < requestLimits.locationsMax;
  return hasRoom ? undefined : { reason: "out-of-range", what: "locations" };
}

/** Adds a location for which there is no refusal. */
export function addLocation(transaction: Transaction, definition: LocationDefinition): Location {
  const location = createLocation(transaction, definition);
  recordChange(transaction, locationAdded, { location });
  return location;
}
