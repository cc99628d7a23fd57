/**
 * Parses replies about products, bundles and locations. As in parse.ts, a malformed body throws `MalformedReply`, and
 * unknown fields are ignored.
 */
import {
  type Fields,
  flag,
  integer,
  list,
  listOf,
  optionalFields,
  type Parser,
  text,
  textMap,
} from "./fields.ts";
import type { ItemDefaults } from "./order-types.ts";
import * as generated from "./parsers.generated.ts";
import type { LiveStock } from "./sale-types.ts";
import type { Product, StockLocation, Transfer } from "./types.ts";

export const parseItemDefaults: Parser<ItemDefaults> = generated.parseItemDefaults;

export const parseProduct: Parser<Product> = generated.parseProduct;

export const parseLocation: Parser<StockLocation> = generated.parseLocation;

export function parseLocations(value: unknown): StockLocation[] {
  return list(value, "the list of locations").map(parseLocation);
}

export const parseTransfer: Parser<Transfer> = generated.parseTransfer;

const parseLiveItems = listOf((item) => ({
  name: text(item, "name"),
  available: integer(item, "available"),
  held: integer(item, "held"),
  ...optionalFields(item, { options: textMap }),
}));

export function parseLiveStock(event: Fields): LiveStock {
  return { items: parseLiveItems(event, "items"), ...optionalFields(event, { stale: flag }) };
}
