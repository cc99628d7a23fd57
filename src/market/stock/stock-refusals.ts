/** The refusals about items and stock that several features share. */
import {
  type Codec,
  constant,
  integer,
  type OptionalCodec,
  optional,
  record,
  varint,
} from "../../lib/codec.ts";
import { locationName, perLocationListCodec } from "../items/item-stock.ts";
import { extendedRefusal, refusal } from "../state/reply.ts";
import { existingItemId, itemName, text } from "../values/field-codecs.ts";
import { requestLimits } from "../values/request-limits.ts";

const lineNumber = integer(0, requestLimits.linesPerOrder, "a line");

/** The index, from 0, of the order line that caused a refusal. It is absent if an item edit was refused. */
const refusedLineIndex: OptionalCodec<number> = {
  isOptional: true,
  write: (writer, index) => writer.varint(index === undefined ? 0 : index + 1),
  read(reader) {
    const number = lineNumber.read(reader);
    return number === 0 ? undefined : number - 1;
  },
};

export const itemRefusalFields = { id: existingItemId, name: itemName };
/**
 * `requested` is the quantity summed over all lines that name the item. `available` is the most that would have been
 * accepted.
 */
export const quantityRefusalFields = { requested: varint(), available: varint() };

/**
 * Extra fields of a refusal for exceeding a limit. `product` is set if the limit applies to the item's whole product.
 * The refusal's quantities are then totals over all variants of that product.
 */
export const productRefusalFields = { product: optional(1, text("a product")) };

export const describeShortage = (short: { name: string; requested: number; available: number }): string =>
  `${short.requested} ${short.name} asked, ${short.available} available`;

const insufficientStock = extendedRefusal(
  refusal(
    "insufficient-stock",
    2,
    { line: refusedLineIndex, ...itemRefusalFields, ...quantityRefusalFields },
    describeShortage,
  ),
  50,
  {
    /** Units that are reserved for other buyers, and may become available again. */
    held: optional(1, varint()),
    /** The ordered bundle, if the item that ran out is one of its components. */
    usedBy: optional(2, itemName),
    /** The locations to which the request was restricted. */
    locations: optional(4, perLocationListCodec(locationName)),
    /** Set if the request required all units to come from one location. */
    isWhole: optional(8, constant(true)),
    /** The location's units that are not free, if a count or an edit would remove some of them. */
    reserved: optional(16, record("reserved units", { held: varint(), committed: varint() })),
    /** Set if the item is a bundle, and what ran out is its own stock. */
    isOwnStock: optional(32, constant(true)),
  },
);

export const stockRefusals = [
  insufficientStock,
  extendedRefusal(
    refusal(
      "max-quantity-exceeded",
      3,
      { line: refusedLineIndex, ...itemRefusalFields, ...quantityRefusalFields },
      describeShortage,
    ),
    59,
    productRefusalFields,
  ),
] as const;

export const unknownLocation = refusal(
  "location-not-found",
  51,
  { location: locationName },
  ({ location }) => location,
);

/** Refuses to add or remove units of a bundle that has no stock of its own. */
export const noOwnStock = refusal(
  "no-own-stock",
  52,
  { line: refusedLineIndex, ...itemRefusalFields },
  ({ name }) => name,
);

export const unknownItem = refusal(
  "item-not-found",
  1,
  { line: refusedLineIndex, item: text("an item") },
  ({ item }) => item,
);

/**
 * Names the value that would exceed its limit in an `out-of-range` refusal. These strings are part of stored replies,
 * so they must not change.
 */
export type OutOfRangeValue =
  | "total"
  | "volume"
  | "supply"
  | "quantity"
  | "items"
  | "locations"
  | "variants"
  | "parts"
  | "lines"
  | "returns"
  | "deliveries"
  | "the number of customers"
  | "the size of the import"
  | "the number of items whose stock one import lowers";

export const outOfRange = refusal(
  "out-of-range",
  6,
  { what: text("a word") as Codec<OutOfRangeValue> },
  ({ what }) => what,
);
