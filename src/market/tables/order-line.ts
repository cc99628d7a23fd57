/**
 * A line of an order or of a hold. It stores which components it took and from which locations, so that exactly those
 * units are given back, even if the item has changed since.
 */
import type { CodecValue } from "../../lib/codec.ts";
import { constant, extendedList, integer, list, nullable, optional, record } from "../../lib/codec.ts";
import type { ItemId } from "../../lib/units.ts";
import { unitsPerBundle } from "../items/item-links.ts";
import {
  defaultLocation,
  locationName,
  perLocationListCodec,
  type StockMovement,
} from "../items/item-stock.ts";
import { existingItemId, itemName, price, quantity, text } from "../values/field-codecs.ts";
import { requestLimits } from "../values/request-limits.ts";

const { linesPerOrder, usesPerItem, stockMax } = requestLimits;

const unitsFromLocation = record("a source", {
  location: locationName,
  quantity: integer(1, stockMax, "a number of units"),
});
export type UnitsFromLocation = CodecValue<typeof unitsFromLocation>;

/**
 * A codec for the locations that supplied the units, in the order in which they were used. If the list is absent, all
 * units came from the location `default`.
 */
const sourceLocationsField = (least: number) => optional(1, perLocationListCodec(unitsFromLocation, least));

const plainLineFields = {
  id: existingItemId,
  /** The item's canonical name. Under rules version 1, the caller's spelling. */
  name: itemName,
  quantity,
  /** Price per unit when the order was applied. */
  priceMinor: price,
};

const orderLine = record("an order's line", {
  ...plainLineFields,
  /**
   * The locations from which the ordered item's own units were taken, not counting its components. The list is empty
   * for a bundle that had no stock of its own.
   */
  from: sourceLocationsField(0),
  uses: optional(
    2,
    list(
      record("a used item", {
        id: existingItemId,
        name: itemName,
        units: unitsPerBundle,
        from: sourceLocationsField(1),
        /** The component was hidden when its units were taken, so the buyer does not see it. */
        hidden: optional(2, constant(true)),
        /**
         * Set if the component had `coversBundles` when its units were taken. Those units then count towards the
         * component's purchase limits until they are given back.
         */
        covered: optional(4, constant(true)),
        sku: optional(8, text("a sku")),
      }),
      1,
      usesPerItem,
      "a number of uses",
    ),
  ),
  /** The item's sku at the sale, or `null` if it had none. Absent in holds, and in orders from before rules version 13. */
  sku: optional(4, nullable(text("a sku"))),
});
export type OrderLine = CodecValue<typeof orderLine>;

/** The sku that exports show for an order's line. A line from before rules version 13 has only its item's `current` one. */
export const exportedSku = ({ sku }: OrderLine, current: string | undefined): string | undefined =>
  sku === undefined ? current : (sku ?? undefined);

/** Whether all units come from the item's own stock at the default location. */
export const isPlainLine = (line: OrderLine): boolean => line.from === undefined && line.uses === undefined;

export const orderLines = extendedList(
  record("an order's line", plainLineFields),
  orderLine,
  (line) => line.sku === undefined && isPlainLine(line),
  linesPerOrder,
  "a number of lines",
);

/** The units that an order line took from one item's stock at one location. */
export interface LinePart {
  readonly id: ItemId;
  readonly quantity: number;
  /** The name of the stock location. If absent, it is the location named `default`. */
  readonly location?: string;
  /** The item has no stock of its own, so these units are neither taken from a stock nor returned to one. */
  readonly isUnstocked?: true;
}

function addParts(
  parts: LinePart[],
  id: ItemId,
  units: number,
  sources: readonly UnitsFromLocation[] | undefined,
): void {
  if (sources === undefined) parts.push({ id, quantity: units });
  else if (sources.length === 0) parts.push({ id, quantity: units, isUnstocked: true });
  for (const { location, quantity } of sources ?? [])
    parts.push(location === defaultLocation ? { id, quantity } : { id, quantity, location });
}

/** Splits lines into "parts": the units taken from each item or component at each location. */
export function linePartsOf(lines: readonly OrderLine[]): readonly LinePart[] {
  if (lines.every(isPlainLine)) return lines;
  const parts: LinePart[] = [];
  for (const line of lines) {
    addParts(parts, line.id, line.quantity, line.from);
    for (const use of line.uses ?? []) addParts(parts, use.id, use.units * line.quantity, use.from);
  }
  return parts;
}

/** Returns the length of `linePartsOf(lines)` without building the list. */
export function countParts(lines: readonly OrderLine[]): number {
  let count = 0;
  for (const { from, uses } of lines) {
    count += from?.length || 1;
    if (uses !== undefined) for (const use of uses) count += use.from?.length ?? 1;
  }
  return count;
}

/**
 * Returns the stock movements for the units of these lines. The arguments `free` and `held` say whether the free and
 * the held stock rise (1), fall (-1) or stay the same (0).
 */
export function lineStockMovements(
  lines: readonly OrderLine[],
  free: number,
  held: number,
): readonly StockMovement[] {
  return linePartsOf(lines).map(({ id, quantity, location, isUnstocked }) => ({
    id,
    quantity: isUnstocked ? 0 : free * quantity,
    held: held * quantity,
    ...(location !== undefined && { location }),
  }));
}

/**
 * Returns a copy of `movements` that also records a change in committed (sold but unshipped) units. With `sign` 1, the
 * units in `parts` become committed; with -1, they stop being committed.
 */
export function withCommittedUnits(
  movements: readonly StockMovement[],
  parts: readonly LinePart[],
  sign: number,
): readonly StockMovement[] {
  if (parts.length === 0) return movements;
  const all = [...movements];
  const stockOf = ({ id, location = defaultLocation }: LinePart): string => `${id} ${location}`;
  const indexes = Map.groupBy(all.keys(), (i) => stockOf(all[i] as StockMovement));
  for (const part of parts) {
    const i = indexes.get(stockOf(part))?.shift() ?? all.length;
    all[i] = { ...(all[i] ?? { ...part, quantity: 0, held: 0 }), committed: sign * part.quantity };
  }
  return all;
}

/** Returns the locations of the units [`start`, `end`), counted from 0 through all `sources`. */
export function sliceSourceLocations(
  sources: readonly UnitsFromLocation[],
  start: number,
  end: number,
): readonly UnitsFromLocation[] {
  let before = 0;
  return sources.flatMap(({ location, quantity: all }) => {
    const quantity = Math.min(before + all, end) - Math.max(before, start);
    before += all;
    return quantity > 0 ? [{ location, quantity }] : [];
  });
}

/** Returns a line with only the units [`start`, `end`), counted from 0, and their components and locations. */
export function sliceLine(line: OrderLine, start: number, end: number): OrderLine {
  const uses = line.uses?.map((use) =>
    use.from === undefined
      ? use
      : { ...use, from: sliceSourceLocations(use.from, start * use.units, end * use.units) },
  );
  return {
    ...line,
    quantity: end - start,
    ...(line.from && { from: sliceSourceLocations(line.from, start, end) }),
    ...(uses && { uses }),
  };
}

/** Combines the source locations of two lines, if they record any. */
function joinSourceLocations(
  first: readonly UnitsFromLocation[] | undefined,
  second: readonly UnitsFromLocation[] | undefined,
): { readonly from?: readonly UnitsFromLocation[] } {
  if (first === undefined || second === undefined) return {};
  const units = new Map<string, number>();
  for (const { location, quantity } of [...first, ...second])
    units.set(location, (units.get(location) ?? 0) + quantity);
  return { from: Array.from(units, ([location, quantity]) => ({ location, quantity })) };
}

/** Returns a key that is equal for lines which differ only in their quantities and locations. */
function lineMergeKey({ id, priceMinor, from, uses = [] }: OrderLine): string {
  const form = (sources: readonly UnitsFromLocation[] | undefined): number =>
    sources === undefined ? -1 : Math.sign(sources.length);
  const used = uses.flatMap((use) => [use.id, use.units, use.covered, form(use.from)]);
  return [id, priceMinor, form(from), ...used].join();
}

/** Joins adjacent lines that have the same item, price and components. */
export function joinLines(lines: readonly OrderLine[]): readonly OrderLine[] {
  const joined: OrderLine[] = [];
  for (const line of lines) {
    const last = joined.at(-1);
    if (last === undefined || lineMergeKey(last) !== lineMergeKey(line)) joined.push(line);
    else {
      const uses = last.uses?.map((use, i) => ({
        ...use,
        ...joinSourceLocations(use.from, line.uses?.[i]?.from),
      }));
      const quantity = last.quantity + line.quantity;
      joined[joined.length - 1] = {
        ...last,
        quantity,
        ...joinSourceLocations(last.from, line.from),
        ...(uses && { uses }),
      };
    }
  }
  return joined;
}
