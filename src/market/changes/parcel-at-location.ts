/**
 * Divides an order's pick list among the locations that pack it. A location packs the units whose parts all lie there.
 * The bundles that remain need parts from several locations. They belong to the location of their first part, so that
 * no unit gets two labels.
 */

import { sum } from "../money/allocation/line-shares.ts";
import type { PackingOrder } from "./packing-order.ts";
import { unitsByItem } from "./parcel-parts.ts";

type Part = PackingOrder["parts"][number];

/** Some units of an order line, and what they take from the shelves. */
export interface PackedLine {
  readonly line: number;
  readonly quantity: number;
  readonly parts: readonly Part[];
}

function shareOfLocation({ line, quantity, parts: listed }: PackedLine, location: string): PackedLine {
  const totals = unitsByItem(listed);
  const perUnit = ({ id }: Part): number => (totals.get(id) ?? 0) / quantity;
  const parts = Array.from(Map.groupBy(listed, (part) => `${part.id} ${part.location}`).values(), (same) => ({
    ...(same[0] as Part),
    quantity: sum(same.map((part) => part.quantity)),
  }));
  const byLocation = Map.groupBy(parts, (part) => part.location);
  const wholeUnitsAt = (at: string): number => {
    const here = byLocation.get(at) ?? [];
    return here.length < totals.size
      ? 0
      : Math.min(...here.map((part) => Math.floor(part.quantity / perUnit(part))));
  };
  const leftOver = (part: Part): number => part.quantity - wholeUnitsAt(part.location) * perUnit(part);
  const packsRest = parts.find((part) => leftOver(part) > 0)?.location === location;
  const packed = (part: Part): number =>
    (part.location === location ? part.quantity - leftOver(part) : 0) + (packsRest ? leftOver(part) : 0);
  const rest = packsRest ? quantity - sum([...byLocation.keys()].map(wholeUnitsAt)) : 0;
  return {
    line,
    quantity: wholeUnitsAt(location) + rest,
    parts: parts.map((part) => ({ ...part, quantity: packed(part) })).filter((part) => part.quantity > 0),
  };
}

/** Returns the units of an order that `location` packs. Without a location, it returns all that are left to ship. */
export function parcelAtLocation(
  { lines, parts }: PackingOrder,
  location: string | undefined,
): readonly PackedLine[] {
  return [...Map.groupBy(parts, ({ line }) => line)]
    .map(([line, listed]) => ({ line, quantity: lines[line]?.unfulfilled ?? 0, parts: listed }))
    .map((all) => (location === undefined ? all : shareOfLocation(all, location)))
    .filter(({ quantity }) => quantity > 0);
}
