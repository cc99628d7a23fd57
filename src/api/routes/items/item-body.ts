/** The bodies of `POST /<resource>` (a new item) and of `PATCH` (changes to an item). */

import type { CommandOf } from "../../../app/schema.ts";
import type { ItemDefinition } from "../../../market/definition/definition.ts";
import { type ItemTerms, salePeriodProblem, type TermsChange } from "../../../market/items/item-terms.ts";
import { termNames } from "../../../market/items/term-declarations.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { noteField } from "../../http/route.ts";
import { flag, integerIn, newName, newText, price, sku, text } from "../../http/schemas/fields.ts";
import type { Reader, ValuesOf } from "../../http/schemas/reader.ts";
import {
  annotate,
  convert,
  describe,
  Invalid,
  invalid,
  missingField,
  object,
  optional,
  optionalOrNull,
} from "../../http/schemas/reader.ts";
import {
  componentsField,
  locationStocksField,
  optionsField,
  readInitialStock,
  readLinks,
} from "./link-fields.ts";
import { removableField, termRequestFields } from "./term-schemas.ts";

const { stockMax } = requestLimits;
const stockQuantity = integerIn(0, stockMax);
const termFields = termRequestFields(termNames);

/** Splits a request body into the item's terms of sale (limits, dates and so on) and its other fields. */
export function splitTerms<Body extends ValuesOf<typeof termFields>>(
  body: Body,
): { readonly terms: TermsChange; readonly others: Omit<Body, keyof typeof termFields> } | Invalid {
  const terms: Record<string, unknown> = {};
  const others: Record<string, unknown> = {};
  for (const [name, value] of Object.entries(body)) {
    if (name in termFields) terms[name] = value === false ? null : value;
    else others[name] = value;
  }
  const wrong = salePeriodProblem(terms);
  return wrong === undefined ? { terms, others: others as Body } : invalid(wrong);
}

const isEmpty = (fields: object): boolean => Object.keys(fields).length === 0;

type WithNote = ValuesOf<typeof noteField>;

interface TextSchemas {
  readonly name: Reader<string>;
  readonly other: Reader<string>;
}

const nameDescription =
  "The item's name, which must be unique. If you rename the item, existing orders keep its old name.";
const itemPrice = describe("The unit price in the currency's smallest unit, such as cents.", price);

const labelFields = (other: Reader<string>, entry: typeof optionalOrNull) => ({
  title: entry(describe("A longer name.", other)),
  topic: entry(describe("The item's category, by which you can filter the list of items.", other)),
  sku: entry(describe("Your own unique code, such as a barcode.", sku)),
});

function newItemSchema({ name, other }: TextSchemas): Reader<ItemDefinition & WithNote> {
  const body = object("an item", {
    name: describe(nameDescription, name),
    ...labelFields(other, optionalOrNull),
    priceMinor: itemPrice,
    quantity: optional(
      describe(
        "The initial stock. If you send `uses` and leave this out, the item is a bundle without a stock of its own.",
        stockQuantity,
      ),
    ),
    location: optional(
      describe(
        "The location that gets the initial stock. If you leave it out, the location named `default` is used.",
        text,
      ),
    ),
    locations: optional(locationStocksField),
    product: optionalOrNull(newText),
    options: optionalOrNull(optionsField),
    uses: optionalOrNull(componentsField),
    ...termFields,
    ...noteField,
  });
  return convert(body, (fields) => {
    const split = splitTerms(fields);
    if (split instanceof Invalid) return split;
    // `null` means "remove this setting", so a new item can ignore it. The exceptions are `requiresShipping` and
    // `coversBundles`: there `null` becomes `false`, to override the market's default.
    const terms: ItemTerms = {
      ...Object.fromEntries(Object.entries(split.terms).filter(([, term]) => term !== null)),
      ...(split.terms.requiresShipping === null && { requiresShipping: false }),
      ...(split.terms.coversBundles === null && { coversBundles: false }),
    };
    const { name, title, topic, sku, priceMinor, note } = fields;
    const texts = {
      name,
      priceMinor,
      ...(title && { title }),
      ...(topic && { topic }),
      ...(sku && { sku }),
      ...(note && { note }),
    };
    const links = readLinks(fields);
    const units = readInitialStock(fields);
    if (links instanceof Invalid) return links;
    if (units instanceof Invalid) return units;
    const { product, uses: used } = links;
    return {
      ...texts,
      ...units,
      ...(!isEmpty(terms) && { terms }),
      ...(product && { product }),
      ...(used && { uses: used }),
    };
  });
}

/** A command that changes an item, without its request id and without the reference to the item. */
export type ItemChange =
  Omit<CommandOf<"change-item">, "id" | "item"> | Omit<CommandOf<"edit-item">, "id" | "item">;

function itemChangeSchema({ other }: TextSchemas): Reader<ItemChange & WithNote> {
  const fields = {
    priceMinor: optional(itemPrice),
    delta: optional(
      describe("Units to add to the stock, or to remove if negative.", integerIn(-stockMax, stockMax)),
    ),
    ...labelFields(other, optional),
    name: optional(describe(nameDescription, newName)),
    onHand: optional(
      describe(
        "The units that you counted on the shelf, including those that are held or wait to be shipped. Do not count units that were sold while `requiresShipping` was off: Bazaar treats them as already gone.",
        integerIn(0, stockMax),
      ),
    ),
    expected: optional(
      describe(
        "The stock that Bazaar showed at the location when you began to count the shelf: `quantity` + `held` + `committed`. Send it together with `onHand`. If the sum has changed since, Bazaar refuses your count. When you count a bundle's own stock, such as gift boxes, use `ownQuantity` in place of `quantity`.",
        integerIn(0),
      ),
    ),
    location: optional(
      describe(
        "The location to which `delta` or `onHand` applies. If you leave it out, the location named `default` is used.",
        text,
      ),
    ),
    product: removableField("The product of which the item is a variant (docs/build/stock.md).", newText),
    options: optional(optionsField),
    uses: removableField(
      "A bundle's components: the other items whose stock each sale of this item takes.",
      componentsField,
    ),
    force: optional(
      describe(
        "With `uses`: if true, the new components' stock already allows for this item's earlier sales.",
        flag,
      ),
    ),
    ...termFields,
  };
  const read = (body: ValuesOf<typeof fields>): ItemChange | Invalid => {
    if (isEmpty(body))
      return invalid(`the request changes nothing; give at least one of ${Object.keys(fields).join(", ")}`);
    const split = splitTerms(body);
    if (split instanceof Invalid) return split;
    const {
      onHand,
      expected,
      priceMinor,
      delta,
      location,
      product: _,
      options: __,
      uses: ___,
      force,
      ...texts
    } = split.others;
    if (force !== undefined && body.uses === undefined)
      return invalid('force applies only to a change of components; add "uses", or leave it out');
    const { options, ...withoutOptions } = body;
    const keepsProduct = options !== undefined && body.product === undefined;
    const links = readLinks(keepsProduct ? withoutOptions : body);
    if (links instanceof Invalid) return links;
    if (location !== undefined && (delta ?? onHand ?? expected) === undefined)
      return invalid(
        'location applies only to a change of stock; add "delta", or both "onHand" and "expected"',
      );
    const later = {
      ...links,
      ...(keepsProduct && { options }),
      ...(location !== undefined && { location }),
      ...(force && { force }),
    };
    const amounts = {
      ...(priceMinor !== undefined && { priceMinor }),
      ...(delta !== undefined && { delta }),
    };
    const terms = isEmpty(split.terms) ? undefined : split.terms;
    const edit = {
      kind: "edit-item",
      ...amounts,
      ...later,
      ...(terms && { terms }),
      ...(!isEmpty(texts) && { texts }),
    } as const;
    if (onHand === undefined && expected === undefined)
      // A stored reply is found by the command's content, so these fields must always give the command `change-item`.
      return (terms ?? texts.name) === undefined && isEmpty(later)
        ? { kind: "change-item", ...amounts, ...texts }
        : edit;
    if (delta !== undefined)
      return invalid("a change can have either delta or onHand, not both; leave one of them out");
    if (onHand === undefined) return missingField("onHand", fields.onHand);
    return expected === undefined
      ? invalid(
          'onHand needs "expected", so that a sale during the count is not lost; add what the location had when you began: quantity (or ownQuantity) + held + committed',
        )
      : { ...edit, count: { onHand, expected } };
  };
  return convert(object("a change", { ...fields, ...noteField }), ({ note, ...body }) => {
    const change = read(body);
    return note === undefined || change instanceof Invalid ? change : { ...change, note };
  });
}

const cleanedTextSchemas: TextSchemas = { name: newName, other: newText };

export const newItemBody = annotate(newItemSchema(cleanedTextSchemas), {
  title: "NewItem",
  dependentRequired: { location: ["quantity"] },
  // A field that is `null` counts as absent.
  dependentSchemas: {
    options: {
      anyOf: [
        { properties: { options: { type: "null" } } },
        { required: ["product"], properties: { product: { type: "string" } } },
      ],
    },
  },
  not: {
    oneOf: [
      { required: ["quantity", "locations"] },
      { properties: { quantity: false, locations: false, uses: { type: "null" } } },
    ],
  },
  examples: [{ name: "Something new", priceMinor: 100, quantity: 10 }],
});

export const itemChangeBody = annotate(itemChangeSchema(cleanedTextSchemas), {
  title: "ItemChange",
  minProperties: 1,
  dependentRequired: { onHand: ["expected"], expected: ["onHand"] },
  dependentSchemas: {
    location: { anyOf: [{ required: ["delta"] }, { required: ["onHand"] }] },
    options: { properties: { product: { type: "string" } } },
  },
  not: { oneOf: [{ required: ["delta", "onHand"] }, { required: ["note"], maxProperties: 1 }] },
  examples: [{ delta: 1 }],
});

/**
 * Rules version 1 did not normalise texts. To recognise a repeat of a request from that time, parse its texts
 * unchanged.
 */
const rulesV1TextSchemas: TextSchemas = { name: text, other: text };
export const rulesV1ItemBody = newItemSchema(rulesV1TextSchemas);
export const rulesV1ChangeBody = itemChangeSchema(rulesV1TextSchemas);
