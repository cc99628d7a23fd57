/**
 * Parses market files, which operators write by hand. Parsing collects all problems instead of stopping at the
 * first. An unknown field is a problem too: it is most likely misspelt.
 */

import { equalHash, type Hash128 } from "../../lib/hash128.ts";
import { editableProductTermNames, termNames } from "../items/term-declarations.ts";
import type { Mutable } from "../tables/rows.ts";
import { requestLimits } from "../values/request-limits.ts";
import { type CurrencySettings, currencySettingsFor, marketDecimals, toMinor } from "./currency.ts";
import type {
  ItemDefaults,
  ItemDefinition,
  MarketDefaults,
  MarketDefinition,
  RestockRule,
  Side,
} from "./definition.ts";
import { definitionHash } from "./definition-codec.ts";
import { cleanText, FieldReader, numberInText, readTerms } from "./definition-fields.ts";
import { StockReader, stockFields } from "./definition-file-stock.ts";
import type { DefinitionProblem } from "./definition-validation.ts";
import {
  problemsMax,
  tooManyItemsMessage,
  validateDefinition,
  validateNewDefinition,
} from "./definition-validation.ts";

export type ParsedDefinition =
  | { readonly ok: true; readonly definition: MarketDefinition }
  | { readonly ok: false; readonly problems: readonly DefinitionProblem[] };

/** Parses and validates the definition of a new market. `value` is the market file, parsed as JSON. */
export function parseDefinition(value: unknown, defaults: MarketDefaults = {}): ParsedDefinition {
  const problems: DefinitionProblem[] = [];
  const definition = readMarket(value, currencySettingsFor, defaults, problems);
  // Validate only if `readMarket` found no problems. It replaces values of a wrong type with placeholders, which
  // validation would report as further problems.
  if (problems.length === 0)
    problems.push(...validateDefinition(definition), ...validateNewDefinition(definition));
  return problems.length === 0 ? { ok: true, definition } : { ok: false, problems };
}

/**
 * Whether `market` was created from the market file `value` (parsed JSON). Stored markets may have texts that are not
 * normalised, unknown currencies, and other defaults than a new market, so none of these counts as a difference. If
 * `market` holds only the first items of a large definition, pass the hash of the whole definition as `hash`.
 */
export function isDefinitionOf(market: MarketDefinition, value: unknown, hash?: Hash128): boolean {
  const problems: DefinitionProblem[] = [];
  const { decimals } = market;
  const money = (currency: string): CurrencySettings => ({
    currency,
    ...(decimals !== undefined && { decimals }),
  });
  const definition = readMarket(value, money, market, problems);
  return (
    problems.length === 0 &&
    equalHash(definitionHash(definition), hash ?? definitionHash(cleanedDefinition(market)))
  );
}

function cleanedDefinition(market: MarketDefinition): MarketDefinition {
  const items = market.items.map((item) => ({
    ...item,
    name: cleanText(item.name),
    ...(item.title !== undefined && { title: cleanText(item.title) }),
    ...(item.topic !== undefined && { topic: cleanText(item.topic) }),
  }));
  return { ...market, name: cleanText(market.name), items };
}

const marketFields = [
  "name",
  "resource",
  "currency",
  "sides",
  "items",
  "restock",
  "maxQuantity",
  "maxPerOrder",
  "locations",
  "products",
  "itemDefaults",
  "hideSalesFigures",
];

function readMarket(
  value: unknown,
  moneyOf: (currency: string) => CurrencySettings,
  defaults: MarketDefaults,
  problems: DefinitionProblem[],
): MarketDefinition {
  const fields = new FieldReader(value, "", marketFields, problems);
  const money = moneyOf(fields.has("currency") ? fields.text("currency") : "USD");
  const stock = new StockReader(fields);
  const itemDefaults = fields.has("itemDefaults")
    ? readItemDefaults(fields, defaults.itemDefaults)
    : defaults.itemDefaults;
  const definition: Mutable<MarketDefinition> = {
    name: fields.text("name"),
    resource: fields.text("resource"),
    ...money,
    sides: readSides(fields),
    items: readItems(fields, (item) => readItem(item, money, stock, itemDefaults), problems),
    ...(itemDefaults && { itemDefaults }),
    ...(fields.flag("hideSalesFigures", defaults.hideSalesFigures) && { hideSalesFigures: true }),
    ...(defaults.access && { access: defaults.access }),
  };
  stock.reportUnusedProducts();
  if (stock.locations.length > 0) definition.locations = stock.locations;
  if (fields.has("restock")) definition.restock = readRestock(fields.get("restock"), problems);
  for (const name of ["maxQuantity", "maxPerOrder"] as const)
    if (fields.has(name)) definition[name] = fields.number(name);
  return definition;
}

function readItemDefaults(market: FieldReader, defaults: ItemDefaults | undefined): ItemDefaults {
  const known = ["requiresShipping", "coversBundles", "saleUnitsPerBuyer"];
  const fields = market.child("itemDefaults", market.get("itemDefaults"), known);
  const stated = fields.get("saleUnitsPerBuyer");
  // As in `PATCH /item-defaults`, null removes the default.
  const units =
    stated === undefined
      ? defaults?.saleUnitsPerBuyer
      : stated === null
        ? undefined
        : fields.number("saleUnitsPerBuyer");
  return {
    requiresShipping: fields.flag("requiresShipping", defaults?.requiresShipping),
    ...(fields.flag("coversBundles", defaults?.coversBundles) && { coversBundles: true }),
    ...(units !== undefined && { saleUnitsPerBuyer: units }),
  };
}

function readSides(fields: FieldReader): readonly Side[] {
  if (!fields.has("sides")) return ["buy"];
  return fields.list("sides", '"buy" and "sell"').flatMap((side, i): Side[] => {
    if (side === "buy" || side === "sell") return [side];
    fields.addProblem(`sides[${i}]`, 'must be "buy" or "sell"');
    return [];
  });
}

function readItems(
  fields: FieldReader,
  read: (item: FieldReader) => ItemDefinition,
  problems: DefinitionProblem[],
): readonly ItemDefinition[] {
  const values = fields.list("items", "items");
  if (values.length > requestLimits.itemsMax) {
    fields.addProblem("items", tooManyItemsMessage(values.length));
    return [];
  }
  const items: ItemDefinition[] = [];
  for (const [i, item] of values.entries()) {
    if (problems.length >= problemsMax) break;
    items.push(read(new FieldReader(item, `items[${i}]`, itemFields, problems)));
  }
  return items;
}

const itemFields = [
  ...["name", "title", "topic", "sku", "price", "priceMinor", "quantity"],
  ...new Set([...editableProductTermNames, ...termNames, ...stockFields]),
];

function readItem(
  fields: FieldReader,
  money: CurrencySettings,
  stock: StockReader,
  defaults?: ItemDefaults,
): ItemDefinition {
  const name = fields.text("name");
  const item: Mutable<ItemDefinition> = {
    name,
    priceMinor: readPrice(fields, money),
    ...stock.read(fields, name),
  };
  for (const text of ["title", "topic"] as const) if (fields.has(text)) item[text] = fields.text(text);
  if (fields.has("sku")) item.sku = readSku(fields);
  const terms = readTerms(fields, defaults);
  return Object.keys(terms).length === 0 ? item : { ...item, terms };
}

/** Reads an item's SKU without trimming it, because spaces in a code may be significant. */
function readSku(fields: FieldReader): string {
  const value = fields.get("sku");
  if (typeof value === "string") return value.normalize("NFC");
  fields.addProblem(
    "sku",
    `must be a text${typeof value === "number" ? ": write it in quotes, with all its zeros" : ""}`,
  );
  return "";
}

function readPrice(fields: FieldReader, money: CurrencySettings): number {
  const price = fields.get("price");
  if (price === undefined && fields.has("priceMinor")) return fields.number("priceMinor");
  const { currency } = money;
  const decimals = marketDecimals(money);
  const minor = typeof price === "number" ? toMinor(price, currency, decimals) : undefined;
  const expected = `must be an amount of ${currency}, such as ${decimals === 0 ? 1799 : 17.99}`;
  if (price === undefined) fields.addProblem("price", `is missing; it ${expected}`);
  else if (fields.has("priceMinor"))
    fields.addProblem("price", "is given together with priceMinor; give only one of them");
  else if (minor === undefined) {
    const meant = numberInText(price);
    const isAmount = meant !== undefined && toMinor(meant, currency, decimals) !== undefined;
    fields.addProblem("price", isAmount ? `is a text; write ${meant} without quotes` : expected);
  } else if (minor > requestLimits.priceMinorMax)
    fields.addProblem("price", `must be at most ${requestLimits.priceMinorMax} minor units`);
  return minor ?? 0;
}

function readRestock(value: unknown, problems: DefinitionProblem[]): RestockRule {
  const fields = new FieldReader(value, "restock", ["every", "when", "to"], problems);
  return { everyTicks: fields.number("every"), when: fields.number("when"), to: fields.number("to") };
}
