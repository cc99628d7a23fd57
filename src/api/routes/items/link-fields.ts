/** The request fields for an item's links: its product, its components (if it is a bundle), and its locations. */

import type { ItemEdit } from "../../../features/items/edit-fields.ts";
import { itemId } from "../../../lib/units.ts";
import { type ItemDefinition, toStockFields } from "../../../market/definition/definition.ts";
import { hasRepeatedName, type ProductRequest } from "../../../market/items/item-links.ts";
import type { ItemReference } from "../../../market/items/item-reference.ts";
import { defaultLocation } from "../../../market/items/item-stock.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { integerIn, newText, sku, text } from "../../http/schemas/fields.ts";
import type { Entries, Reader, ValuesOf } from "../../http/schemas/reader.ts";
import {
  asFields,
  convert,
  describe,
  field,
  Invalid,
  invalid,
  list,
  missingField,
  mustBe,
  object,
  optional,
  publishAs,
  readValue,
} from "../../http/schemas/reader.ts";

const { itemsMax, optionsPerItem, usesPerItem, quantityMax, stockMax, locationsMax } = requestLimits;

/** The fields by which a request names an item. */
export const itemIdentifierFields = { name: text, id: integerIn(1, itemsMax), sku };

/**
 * Builds the schema of an object that refers to an item. Besides `entries`, the object must have exactly one of `name`,
 * `id` and `sku`. That field is parsed into `item`.
 */
export function objectWithItemReference<const E extends Entries>(
  what: string,
  entries: E,
): Reader<ValuesOf<E> & { readonly item: ItemReference }> {
  const names = {
    name: optional(itemIdentifierFields.name),
    id: optional(itemIdentifierFields.id),
    sku: optional(itemIdentifierFields.sku),
  };
  const read = convert(
    object(what, { ...names, ...entries }) as Reader<ValuesOf<typeof names>>,
    ({ name, id, sku, ...others }) => {
      const [item, second]: readonly ItemReference[] = [
        ...(name === undefined ? [] : [{ kind: "name", name } as const]),
        ...(id === undefined ? [] : [{ kind: "id", id: itemId(id) } as const]),
        ...(sku === undefined ? [] : [{ kind: "sku", sku } as const]),
      ];
      if (item === undefined || second !== undefined)
        return invalid("must have exactly one of name, id and sku");
      return { ...(others as ValuesOf<E>), item };
    },
  );
  return publishAs(read, {
    oneOf: Object.entries(itemIdentifierFields).map(([key, schema]) =>
      object(what, { [key]: schema, ...entries }),
    ),
  });
}

export const optionsField = field<Required<ProductRequest>["options"]>(
  { type: "object", maxProperties: optionsPerItem, propertyNames: newText, additionalProperties: newText },
  (value) => {
    const options = asFields(value);
    if (options === undefined || Object.keys(options).length > optionsPerItem)
      return mustBe(`an object of at most ${optionsPerItem} texts, such as {"size": "42"}`, value);
    const read: { name: string; value: string }[] = [];
    for (const [key, given] of Object.entries(options)) {
      const name = readValue(newText, key, "the name of an option");
      if ("status" in name) return new Invalid(() => name.message);
      const chosen = readValue(newText, given, `options.${name.value}`);
      if ("status" in chosen) return new Invalid(() => chosen.message);
      read.push({ name: name.value, value: chosen.value });
    }
    return hasRepeatedName(read.map(({ name }) => name))
      ? invalid("has two option names that differ only in letter case; remove one of them")
      : read;
  },
);

export const componentsField = describe(
  "A bundle's components: the other items whose stock each sale of this item takes.",
  list(
    "items",
    objectWithItemReference("a use", {
      units: optional(
        describe(
          "How many units of this component one unit of the bundle takes. Default: 1.",
          integerIn(1, quantityMax),
        ),
      ),
    }),
    usesPerItem,
  ),
);

export const locationStocksField = describe(
  "The units at each location, instead of `quantity`.",
  convert(
    list("locations", object("a stock", { name: text, quantity: integerIn(0, stockMax) }), locationsMax),
    (all) =>
      hasRepeatedName(all.map(({ name }) => name))
        ? invalid("lists the same location twice; list it once, with the total quantity")
        : all,
  ),
);

interface LinkFields {
  readonly product?: string | null;
  readonly options?: ProductRequest["options"];
  readonly uses?: readonly { readonly item: ItemReference; readonly units?: number }[] | null;
}

export function readLinks({
  product: name,
  options: chosen,
  uses: used,
}: LinkFields): Pick<ItemEdit, "product" | "uses"> | Invalid {
  if (chosen !== undefined && typeof name !== "string")
    return invalid("options apply only to the variants of a product; add the field product");
  return {
    ...(name !== undefined && {
      product: name === null ? null : { name, ...(chosen && { options: chosen }) },
    }),
    ...(used !== undefined && { uses: (used ?? []).map(({ item, units = 1 }) => ({ item, units })) }),
  };
}

interface StockFields extends Pick<LinkFields, "uses"> {
  readonly quantity?: number;
  readonly location?: string;
  readonly locations?: readonly { readonly name: string; readonly quantity: number }[];
}

/** Reads the initial stock of a new item. */
export function readInitialStock({
  quantity,
  location,
  locations,
  uses: used,
}: StockFields): Pick<ItemDefinition, "quantity" | "stocks" | "hasNoStock"> | Invalid {
  if (quantity !== undefined && locations !== undefined)
    return invalid("an item can have either quantity or locations, not both; leave one of them out");
  if (quantity !== undefined) return toStockFields([{ name: location ?? defaultLocation, quantity }]);
  if (location !== undefined || (locations ?? used) === undefined)
    return missingField("quantity", integerIn(0, stockMax));
  return locations === undefined ? { quantity: 0, hasNoStock: true } : toStockFields(locations);
}
