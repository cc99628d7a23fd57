/** Parses products, uses and locations, as parse.ts does other replies. */
import { type Fields, fields, flag, integer, list, listOf, optionalFields, text, textMap } from "./fields.ts";
import type { ItemDefaults } from "./order-types.ts";
import type { LiveStock } from "./sale-types.ts";
import type { Product, StockLocation, Transfer } from "./types.ts";

const saleTerms = {
  retired: flag,
  hidden: flag,
  requiresShipping: flag,
  maxPerOrder: integer,
  maxPerCustomer: integer,
  availableFrom: text,
  availableUntil: text,
};

const from = listOf((source) => ({
  location: text(source, "location"),
  quantity: integer(source, "quantity"),
}));

const uses = listOf((use) => ({
  id: integer(use, "id"),
  name: text(use, "name"),
  units: integer(use, "units"),
  ...optionalFields(use, { from }),
}));

export const lineStockFields = { from, uses, unfulfilled: integer, fulfilled: integer };

export const itemStockFields = {
  unitsSold: integer,
  hidden: flag,
  product: text,
  options: textMap,
  requiresShipping: flag,
  committed: integer,
  onHand: integer,
  productTerms: (item: Fields, name: string) => optionalFields(fields(item[name], `"${name}"`), saleTerms),
  uses,
  ownQuantity: integer,
  locations: listOf((stock) => ({
    name: text(stock, "name"),
    quantity: integer(stock, "quantity"),
    held: integer(stock, "held"),
    ...optionalFields(stock, { sells: flag, committed: integer, onHand: integer }),
  })),
};

export function parseItemDefaults(value: unknown): ItemDefaults {
  return { requiresShipping: flag(fields(value, "the defaults of items"), "requiresShipping") };
}

export function parseProduct(value: unknown): Product {
  const product = fields(value, "a product");
  return {
    name: text(product, "name"),
    variants: integer(product, "variants"),
    ...optionalFields(product, { ...saleTerms, formerName: text }),
  };
}

export function parseLocation(value: unknown): StockLocation {
  const location = fields(value, "a location");
  return { name: text(location, "name"), sells: flag(location, "sells") };
}

export function parseLocations(value: unknown): StockLocation[] {
  return list(value, "the list of locations").map(parseLocation);
}

const movedLines = listOf((line) => ({
  id: integer(line, "id"),
  name: text(line, "name"),
  quantity: integer(line, "quantity"),
}));

export function parseTransfer(value: unknown): Transfer {
  const transfer = fields(value, "a transfer");
  return { from: text(transfer, "from"), to: text(transfer, "to"), lines: movedLines(transfer, "lines") };
}

const liveItems = listOf((item) => ({
  name: text(item, "name"),
  available: integer(item, "available"),
  held: integer(item, "held"),
  ...optionalFields(item, { options: textMap }),
}));

export function parseLiveStock(event: Fields): LiveStock {
  return { items: liveItems(event, "items"), ...optionalFields(event, { stale: flag }) };
}
