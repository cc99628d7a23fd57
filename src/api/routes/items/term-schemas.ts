/** The schemas of an item's terms in requests and replies. */
import { type TermName, type TermValues, termDeclarations } from "../../../market/items/term-declarations.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { flag, integerIn, newText, time } from "../../http/schemas/fields.ts";
import { describe, optional, type Reader } from "../../http/schemas/reader.ts";
import { boolean, integer, nullable, string, timestamp } from "../../http/schemas/replies.ts";

/** What the API's reference says of each term. By default, a reply has the same description as a request. */
const termMeanings: Readonly<Record<TermName, readonly [request: string, reply?: string]>> = {
  retired: [
    "`true`: it cannot be ordered, and is missing from lists. Its orders and holds stay.",
    "A retired item cannot be ordered, and is missing from lists.",
  ],
  maxPerOrder: ["Units that one order may have."],
  maxPerCustomer: [
    "Units that one `customer` may buy or hold, over all orders that are not cancelled. Orders must then name their customer. Orders from before the limit was first set do not count.",
    "Units that one customer may buy or hold.",
  ],
  availableFrom: ["When the item goes on sale.", "When sales begin."],
  availableUntil: ["When its sales end; not before `availableFrom`.", "When sales end."],
  hidden: [
    "`true` hides it from buyers. It is also hidden from callers without a key, unless the market's access is `open`.",
    "Buyers cannot see the item. Nor can callers without a key, unless the market's access is `open`.",
  ],
  coversBundles: [
    "`true`: its sale dates and limits also apply to the bundles that contain it. Bundles that were bought earlier do not count.",
    "Its sale dates and limits also apply to the bundles that contain it.",
  ],
  requiresShipping: [
    "`true`: units that are sold from now on count as `committed` until they are shipped.",
    "Sold units count as `committed` until they are shipped.",
  ],
  unit: [
    "What one unit is, such as `g`. Quantities are integers: sell 300 g, not 0.3 kg.",
    "What one unit is, such as `g`.",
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
