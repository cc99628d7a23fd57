/** Encodings of market definitions. They are canonical, because `definitionHash` is computed over them. */

import { ByteWriter, DecodeError } from "../../lib/bytes.ts";
import type { Fields } from "../../lib/codec.ts";
import {
  type Codec,
  checked,
  choice,
  constant,
  extendedRecord,
  flag,
  integer,
  list,
  optional,
  record,
  varint,
} from "../../lib/codec.ts";
import type { Hash128 } from "../../lib/hash128.ts";
import { componentsRequest, productRequest } from "../items/item-links.ts";
import { locationName, perLocationListCodec } from "../items/item-stock.ts";
import { itemTerms } from "../items/item-terms.ts";
import { itemName, price, text } from "../values/field-codecs.ts";
import { requestLimits } from "../values/request-limits.ts";
import { decimalsMax } from "./currency.ts";
import {
  accessKinds,
  type ItemDefaults,
  type ItemDefinition,
  type LocationDefinition,
  type MarketDefaults,
  type MarketDefinition,
  type Side,
} from "./definition.ts";
import { type DefinitionProblem, validateDefinition, validateItem } from "./definition-validation.ts";

function describeFirstProblem([first]: readonly DefinitionProblem[]): string | undefined {
  return first && `invalid market definition: ${first.path} ${first.problem}`;
}

const stockQuantity = integer(0, requestLimits.stockMax, "a stock");

export const locationFields = { name: locationName, sells: flag(1) } satisfies Fields<LocationDefinition>;

const uncheckedItemCodec = record("an item", {
  name: itemName,
  title: optional(1, text("a title")),
  topic: optional(2, text("a topic")),
  sku: optional(4, text("a sku")),
  terms: optional(8, itemTerms),
  priceMinor: price,
  quantity: stockQuantity,
  product: optional(16, productRequest),
  uses: optional(32, componentsRequest),
  hasNoStock: optional(64, constant(true)),
  stocks: optional(
    128,
    perLocationListCodec(record("a stock", { location: locationName, quantity: stockQuantity })),
  ),
} satisfies Fields<ItemDefinition>);

export const itemDefinition: Codec<ItemDefinition> = checked(uncheckedItemCodec, (item) =>
  describeFirstProblem(validateItem(item)),
);

const itemListCodec = (codec: Codec<ItemDefinition>): Codec<readonly ItemDefinition[]> =>
  list(codec, 0, requestLimits.itemsMax, "a number of items");

/** This codec validates each item, but does not check the items against each other. */
export const itemDefinitions = itemListCodec(itemDefinition);

const canBuyFlag = 1;
const canSellFlag = 2;
const sellFirstFlag = 4;

const sidesCodec: Codec<readonly Side[]> = {
  flags: canBuyFlag | canSellFlag | sellFirstFlag,
  flagsOf: (value) =>
    (value.includes("buy") ? canBuyFlag : 0) |
    (value.includes("sell") ? canSellFlag : 0) |
    (value.length === 2 && value[0] === "sell" ? sellFirstFlag : 0),
  write() {},
  read(_, flags = 0) {
    const buy: readonly Side[] = flags & canBuyFlag ? ["buy"] : [];
    const sell: readonly Side[] = flags & canSellFlag ? ["sell"] : [];
    if ((flags & sellFirstFlag) === 0) return [...buy, ...sell];
    if (buy.length + sell.length < 2)
      throw new DecodeError(
        "the encoded market definition is inconsistent: its sell-first flag is set, which is valid only if both buy and sell orders are allowed",
      );
    return ["sell", "buy"];
  },
};

const definitionWithoutLocations = record("a definition", {
  name: text("a market's name"),
  resource: text("a resource"),
  currency: text("a currency"),
  sides: sidesCodec,
  decimals: optional(64, integer(0, decimalsMax, "a number of decimals")),
  restock: optional(8, record("a restock rule", { everyTicks: varint(), when: varint(), to: varint() })),
  maxQuantity: optional(16, varint()),
  maxPerOrder: optional(32, varint()),
  itemCount: optional(128, varint()),
  items: itemListCodec(uncheckedItemCodec),
} satisfies Fields<Omit<MarketDefinition, "locations" | keyof MarketDefaults>>);

const locations = perLocationListCodec(record("a location", locationFields));

/**
 * Encodes a definition with its optional locations. The definition's flags have no bit left to announce them, so the
 * locations are written first, after a zero byte. This is unambiguous, because the flags are never zero: every market
 * allows buying or selling.
 */
const definitionWithLocations: Codec<MarketDefinition> = {
  write(writer, definition) {
    if (definition.locations !== undefined) {
      writer.u8(0);
      locations.write(writer, definition.locations);
    }
    definitionWithoutLocations.write(writer, definition);
  },
  read: (reader) => ({
    ...(reader.skipIf(0) && { locations: locations.read(reader) }),
    ...definitionWithoutLocations.read(reader),
  }),
};

export const saleUnitsPerBuyerCodec = integer(1, requestLimits.quantityMax, "the units per buyer");

export const itemDefaultsFields = {
  requiresShipping: flag(1),
  coversBundles: optional(2, constant(true)),
  saleUnitsPerBuyer: optional(4, saleUnitsPerBuyerCodec),
} satisfies Fields<ItemDefaults>;

/**
 * Encodes a market's definition. If any of the optional fields below is present, the encoding starts with two zero
 * bytes. This cannot be confused with `definitionWithLocations`, where a leading zero byte is followed by a non-zero
 * number of locations.
 */
export const marketDefinition: Codec<MarketDefinition> = checked<MarketDefinition>(
  extendedRecord(definitionWithLocations, 2, {
    itemDefaults: optional(1, record("the defaults for new items", itemDefaultsFields)),
    hideSalesFigures: optional(2, constant(true)),
    access: optional(4, choice(accessKinds)),
  }),
  (definition) => describeFirstProblem(validateDefinition(definition)),
);

/** Hashes a market's definition, so that replicas can check that they were given the same one. */
export function definitionHash(definition: MarketDefinition): Hash128 {
  const writer = new ByteWriter();
  marketDefinition.write(writer, definition);
  return writer.hash();
}
