/** The HTTP errors for refusals that concern an item's name or stock. */

import type { Refusal } from "../../../app/schema.ts";
import { shortenText } from "../../../imports/cells/fitted-text.ts";
import { commonErrorKinds, itemNotFound } from "../../http/request/problem.ts";
import { describe, optional } from "../../http/schemas/reader.ts";
import { integer, string, timestamp } from "../../http/schemas/replies.ts";
import type { Views } from "../../http/writes/change-context.ts";
import { outOfRangeMessage } from "./range-refusals.ts";

export const formatIsoTime = (ms: number | undefined): string | undefined =>
  ms === undefined ? undefined : new Date(ms).toISOString();

/**
 * The error fields that identify an item. `line` is absent if the request was a change of the item rather than an
 * order.
 */
export const itemErrorFields = { name: string, line: optional(integer) };
export const quantityErrorFields = { requested: integer, available: integer };

export const productErrorFields = {
  product: optional(describe("Present if the limit belongs to the item's product.", string)),
};

export const quote = (name: string): string => JSON.stringify(name);

/** Shortens and quotes a name, for error messages that are long already. The error's JSON fields keep the full name. */
const quoteShort = (name: string): string => quote(shortenText(name, 40));

export const unitsText = (count: number): string => (count === 1 ? "1 unit" : `${count || "no"} units`);

type Shortage = Extract<Refusal, { reason: "insufficient-stock" }>;

/** Says how to remove held or committed units that a count has found missing. */
function reservedUnitsAdvice({ requested, available, locations, reserved }: Shortage): string {
  if (reserved === undefined) return locations ? " Ask for fewer, or name another location." : "";
  const { held, committed } = reserved;
  const missingAt = locations === undefined ? "" : ` and "missingAt": ${quoteShort(locations[0] ?? "")}`;
  const holds = ` It has ${unitsText(held)} in holds: release these with "restock": false, which writes their units off. To write off only some, pause offers to waiting lists, release the holds, and count again.`;
  const orders = ` It has ${unitsText(committed)} committed to orders: record the parcels that have left, or return ${Math.min(committed, requested - available)} of the unshipped units, or just enough bundles that contain them, with "restock": false${missingAt}.`;
  return (held > 0 ? holds : "") + (committed > 0 ? orders : "");
}

function shortageMessage(refusal: Shortage): string {
  const { name, line, requested, available, held, usedBy, locations, isWhole, isOwnStock } = refusal;
  const where =
    locations === undefined
      ? ""
      : ` at ${locations.slice(0, 5).map(quoteShort).join(", ")}${locations.length > 5 ? ", …" : ""}`;
  // If the refusal has no order line, the request was an operator's stock reduction, stocktake or transfer.
  if (line === undefined)
    return `The stock of ${quoteShort(name)}${where} cannot fall by ${requested}: it has ${unitsText(available)} free.${reservedUnitsAdvice(refusal)}`;
  const named = usedBy === undefined ? quote(name) : `${quote(name)}, which ${quote(usedBy)} uses`;
  const item = usedBy === undefined ? named : `${named},`;
  const holds =
    held === undefined ? "" : ` ${held === 1 ? "1 unit is" : `${held} units are`} held, and may come back.`;
  if (isWhole)
    return `No single location has everything. The closest lacks ${named}: there are ${available}${where}, not ${requested}. Ask for fewer, or allow a split.${holds}`;
  const why = isOwnStock
    ? " It is a bundle that also has a stock of its own, and that has run out. To sell more, add units to the bundle itself, or replace it by a bundle that you create without a quantity."
    : "";
  if (available === 0) return `${item} is sold out${where}.${why}${holds}`;
  return `Only ${available} of ${item} ${available === 1 ? "is" : "are"} in stock${where}, not ${requested}. Ask for fewer, or wait for more.${holds}`;
}

export const itemRefusals = {
  "item-not-found": {
    ...commonErrorKinds["item-not-found"],
    facts: { item: string, line: optional(integer) },
    message: ({ item }) => itemNotFound(item).message,
  },
  "insufficient-stock": {
    status: 409,
    meaning:
      "The item `name` has too few units. `available` says how many can be bought, and `held` how many are in holds and may come back. If the item is needed for a bundle, `usedBy` names that bundle.",
    facts: {
      ...itemErrorFields,
      ...quantityErrorFields,
      held: optional(
        describe(
          "Units that holds reserve. They go back on sale if those holds expire or are released.",
          integer,
        ),
      ),
      usedBy: optional(describe("The line's item, if `name` is one that it uses.", string)),
      committed: optional(
        describe(
          "Present if a count or a reduction of the stock was refused: the units that orders have not shipped yet.",
          integer,
        ),
      ),
      location: optional(describe("With `committed`: the location whose stock was to fall.", string)),
    },
    values: ({ name, line, requested, available, held, usedBy, reserved, locations }) => ({
      ...{ name, line, requested, available, held, usedBy },
      ...(reserved && { ...reserved, location: locations?.[0] }),
    }),
    message: shortageMessage,
  },
  "no-own-stock": {
    status: 409,
    meaning:
      "The item is a bundle that only uses the units of other items, so it has no stock of its own to change.",
    facts: itemErrorFields,
    message: ({ name }) => `${quote(name)} has no stock of its own. Name the items that it uses instead.`,
  },
  "period-reversed": {
    status: 422,
    meaning:
      "After this edit, `availableFrom` would be later than `availableUntil`, so nothing could be bought.",
    facts: { availableFrom: timestamp, availableUntil: timestamp },
    values: ({ from, until }) => ({
      availableFrom: formatIsoTime(from),
      availableUntil: formatIsoTime(until),
    }),
    message: ({ from, until }) =>
      `The sale would end (${formatIsoTime(until)}) before it begins (${formatIsoTime(from)}). Send both availableFrom and availableUntil, or null for the one that no longer applies.`,
  },
  "not-a-variant": {
    status: 400,
    meaning: "The request sets a variant's `options`, such as its size, but the item belongs to no product.",
    facts: { name: string },
    message: ({ name }) =>
      `${quote(name)} is not a variant, so it cannot have options. Name its product too.`,
  },
  "options-taken": {
    status: 409,
    meaning:
      "The item `name` would have the same `options` as `other`, which is a variant of the same product.",
    facts: { name: string, other: string },
    message: ({ name, other }) =>
      `${quote(name)} would have the same options as the variant ${quote(other)}, so buyers could not tell them apart. Give one of them other options.`,
  },
  "uses-nested": {
    status: 409,
    meaning: "A bundle cannot be a part of another bundle.",
    facts: { name: string },
    message: ({ name }) =>
      `${quote(name)} cannot both use other items and be used by one, because bundles cannot be nested. In uses, list the items that hold the stock directly.`,
  },
  "uses-repeated": {
    status: 422,
    meaning: "A bundle's list of components (`uses`) names an item twice.",
    facts: { name: string },
    message: ({ name }) => `The field uses lists ${quote(name)} twice. Add its units up in one entry.`,
  },
  "max-quantity-exceeded": {
    status: 409,
    meaning:
      "The request exceeds the item's limit per order, or would raise its stock above what the market allows for one item (`maxQuantity` in docs/build/market-files.md).",
    facts: { ...itemErrorFields, ...quantityErrorFields, ...productErrorFields },
    message: ({ name, product = name, requested, available }) =>
      `${requested} units of ${quote(product)} are too many: the limit per order or the item's maximum stock allows ${available} at most.`,
  },
  "stock-changed": {
    status: 409,
    meaning:
      "The stock count was refused, because the stock differs from the request's `expected`. `onHand` is the current number of units.",
    facts: { name: string, onHand: integer, location: optional(string) },
    message: ({ name, onHand, location }) =>
      location !== undefined
        ? `The location ${quote(location)} has ${onHand} of ${quote(name)}, which is not the expected quantity. A stocktake counts one location: name it with location. If this is the one, something was bought, sold, held, shipped or counted since; count again.`
        : `The market has ${onHand} of ${quote(name)} now, which is not the expected quantity: something was bought, sold, held, shipped or counted since. Count again, or correct your count by the difference.`,
  },
  "out-of-range": {
    status: 422,
    meaning:
      "The request would exceed a limit, such as the largest stock of an item or the largest total of an order (docs/reference/limits.md). The error's message says which limit.",
    message: ({ what }) => outOfRangeMessage(what),
  },
  "name-taken": {
    status: 409,
    meaning: "Another item has this name.",
    facts: { name: string },
    message: ({ name }) => `There is an item ${quote(name)} already. Choose another name.`,
  },
  "sku-taken": {
    status: 409,
    meaning: "Another item has this sku.",
    facts: { sku: string },
    message: ({ sku }) =>
      `Another item has the sku ${quote(sku)}. Choose another sku, or change that item's sku first.`,
  },
} satisfies Views["refusals"];
