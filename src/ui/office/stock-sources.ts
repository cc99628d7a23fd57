/** Says on an order's page where a line's units have left from, and where the others lie. */
import { sum } from "../../market/money/allocation/line-shares.ts";
import { formatInteger } from "../shared/format.ts";
import type { Api, Order } from "./office.ts";

type Places = readonly { readonly location: string; readonly quantity: number }[];
type Parts = readonly Api["PickedPart"][];

function placesText(places: Places): string {
  const texts = [...Map.groupBy(places, ({ location }) => location)].map(
    ([location, all]) => `${location} (${formatInteger(sum(all.map(({ quantity }) => quantity)))})`,
  );
  return texts.length > 0 ? `from ${texts.join(", ")}` : "";
}

/**
 * Returns “shipped from north (2), to ship from south (1)”, or for a bundle “2 × Tea; 1 × Cup from south (1)”. An order
 * keeps the locations at which it was placed, so parcels and the `pickList` take precedence over those.
 */
export function stockSourcesText(order: Order, line: number, pickList: Parts): string {
  const { id, from, uses = [], quantity: ordered = 0 } = order.lines[line] ?? {};
  const parcels = (order.fulfillments ?? []).filter(({ cancelledAt }) => !cancelledAt);
  const sourcesOf = (item: number | undefined, units: number, booked: Places = []): string => {
    const own = (parts: Parts): Parts => parts.filter((part) => part.line === line && part.id === item);
    const shipped = parcels.flatMap(({ lines, location, parts = [] }): Places => {
      const quantity = units * (lines.find((each) => each.line === line)?.quantity ?? 0);
      if (own(parts).length > 0 || quantity === 0 || booked.length === 0) return own(parts);
      if (location === undefined && quantity === units * ordered) return booked;
      // A parcel that names no location does not tell which of the reserved units it took.
      return [{ location: location ?? booked.map((each) => each.location).join(" or "), quantity }];
    });
    const open = booked.length > 0 ? own(pickList) : [];
    if (shipped.length === 0) return placesText(open.length > 0 ? open : booked);
    return `shipped ${placesText(shipped)}${open.length > 0 ? `, to ship ${placesText(open)}` : ""}`;
  };
  const used = uses.map((each) =>
    `${formatInteger(each.units * ordered)} × ${each.name} ${sourcesOf(each.id, each.units, each.from)}`.trim(),
  );
  return [sourcesOf(id, 1, from), ...used].filter(Boolean).join("; ");
}
