/** The schemas of an item's terms in requests and replies. */
import { type TermName, type TermValues, termDeclarations } from "../../../market/items/term-declarations.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { flag, integerIn, newText, time } from "../../http/schemas/fields.ts";
import { describe, optional, type Reader } from "../../http/schemas/reader.ts";
import { boolean, integer, nullable, string, timestamp } from "../../http/schemas/replies.ts";

/** What the API's reference says of each term. By default, a reply has the same description as a request. */
const termMeanings: Readonly<Record<TermName, readonly [request: string, reply?: string]>> = {
  retired: [
    "If true, the item cannot be ordered, and is left out of lists. Its existing orders and holds stay valid.",
    "A retired item cannot be ordered, and is missing from lists.",
  ],
  maxPerOrder: ["The most units of this item that one order may have."],
  maxPerCustomer: [
    "Units that one `customer` may buy or hold, over all orders that are not cancelled. With this limit, every order of the item must name its customer. Orders from before the limit was first set do not count.",
    "The most units of this item that one customer may buy or hold.",
  ],
  availableFrom: ["When the item goes on sale.", "When sales begin."],
  availableUntil: [
    "The time from which the item can no longer be bought. It must not be before `availableFrom`.",
    "When sales end.",
  ],
  hidden: [
    "If true, the item is hidden from buyers. It is also hidden from callers without a key, unless they may administer the market.",
    "If true, buyers cannot see the item. Callers without a key cannot see it either, unless they may administer the market.",
  ],
  coversBundles: [
    "If true, the item's sale dates and limits also apply to the bundles that contain it. Bundles that were bought before you set this do not count towards the limits.",
    "If true, the item's sale dates and purchase limits also apply to the bundles that contain it.",
  ],
  requiresShipping: [
    "If true, units that are sold from now on count as `committed` until they are shipped.",
    "If true, the item's sold units count as `committed` until they are shipped.",
  ],
  unit: [
    "The item's unit of measure, such as `g` for grams. Quantities are integers: sell 300 g, not 0.3 kg.",
    "The item's unit of measure, such as `g` for grams.",
  ],
};

const schemasByKind: Readonly<Record<keyof TermValues, readonly [request: Reader, reply: Reader]>> = {
  flag: [flag, boolean],
  setting: [flag, boolean],
  count: [integerIn(1, requestLimits.stockMax), integer],
  time: [time, timestamp],
  text: [newText, string],
};

export const removableField = <T>(meaning: string, schema: Reader<T>) =>
  optional(describe(`${meaning} \`null\` removes it.`, nullable(schema)));

function fieldsOf<Name extends TermName, Field>(
  names: readonly Name[],
  side: 0 | 1,
  create: (meaning: string, schema: Reader) => Field,
) {
  const listed = (Object.keys(termMeanings) as Name[]).filter((name) => names.includes(name));
  const fieldOf = (name: TermName): Field =>
    create(
      termMeanings[name][side] ?? termMeanings[name][0],
      schemasByKind[termDeclarations[name].kind][side],
    );
  return Object.fromEntries(listed.map((name) => [name, fieldOf(name)])) as Record<Name, Field>;
}

/** In these fields, `null` or `false` removes a term. */
export const termRequestFields = <Name extends TermName>(names: readonly Name[]) =>
  fieldsOf(names, 0, removableField);
export const termReplyFields = <Name extends TermName>(names: readonly Name[]) =>
  fieldsOf(names, 1, describe);
