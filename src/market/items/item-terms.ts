/** An item's terms of sale, such as purchase limits and sale dates: their encoding, and how edits change them. */

import type { Codec, CodecValue, Fields } from "../../lib/codec.ts";
import { boolean, checked, constant, integer, nullable, optional, record, varint } from "../../lib/codec.ts";
import type { Position } from "../../lib/units.ts";
import { itemText } from "../values/field-codecs.ts";
import { requestLimits } from "../values/request-limits.ts";
import {
  isLowerBound,
  limitTermNames,
  type TermName,
  type TermValue,
  type TermValues,
  termDeclarations,
  termNames,
} from "./term-declarations.ts";

/** An item's terms of sale. An absent field imposes no restriction. */
export type ItemTerms = { readonly [Name in TermName]?: TermValue<Name> };

/** An edit of an item's terms of sale. An absent field stays as it is, and `null` removes it. */
export type TermsChange = { readonly [Name in TermName]?: TermValue<Name> | null };

const codecsByKind: { readonly [Kind in keyof TermValues]: Codec<TermValues[Kind]> } = {
  flag: constant(true),
  setting: boolean,
  count: integer(1, requestLimits.stockMax, "a limit on units"),
  time: integer(0, requestLimits.timeMax, "a time"),
  text: itemText("a term's text"),
};

const termCodecs = <Terms>(wrap: (codec: Codec<unknown>) => Codec<unknown>): Fields<Terms> =>
  Object.fromEntries(
    Object.entries(termDeclarations).map(([name, { kind, bit }]) => [
      name,
      optional(bit, wrap(codecsByKind[kind])),
    ]),
  ) as Fields<Terms>;

const termsFields = termCodecs<ItemTerms>((codec) => codec);

const emptyTermsProblem = (terms: object): string | undefined =>
  Object.keys(terms).length === 0 ? "an item's terms must have at least one field" : undefined;

export const itemTerms = checked(record("terms", termsFields), emptyTermsProblem);

export const storedTerms = checked(
  record("terms", {
    ...termsFields,
    /**
     * The log position of the command that first set `maxPerCustomer`. Only purchases from then on count towards that
     * limit.
     */
    countedSince: optional(64, varint<Position>()),
  }),
  emptyTermsProblem,
);
export type StoredTerms = CodecValue<typeof storedTerms>;

export const termsChange = record("a change of terms", termCodecs<TermsChange>(nullable));

/** Returns the lowest rules version that supports the terms of sale in a new item or an edit. */
export function minRulesForTerms({
  terms,
  product,
}: {
  readonly terms?: TermsChange;
  readonly product?: { readonly terms?: ItemTerms } | null;
}): number {
  let version = 1;
  for (const name of termNames)
    if (terms?.[name] !== undefined || product?.terms?.[name] !== undefined)
      version = Math.max(version, termDeclarations[name].since);
  return version;
}

/**
 * Applies an edit to an item's terms of sale. Returns undefined if no term remains. `at` is the log position of the
 * editing command.
 */
export function applyTermsChange(
  terms: StoredTerms | undefined,
  change: TermsChange & { readonly countedSince?: null },
  at: Position,
): StoredTerms | undefined {
  const changed: Record<string, unknown> = { ...terms };
  for (const [name, value] of Object.entries(change)) {
    if (value === null || value === false) delete changed[name];
    else changed[name] = value;
  }
  // Copy the fields in a fixed order (the codec's), so that equal terms are always stored as identical text.
  const next: { maxPerCustomer?: number; countedSince?: Position } = {};
  for (const name of [...termNames, "countedSince"])
    if (changed[name] !== undefined) Object.assign(next, { [name]: changed[name] });
  if (next.maxPerCustomer !== undefined) next.countedSince ??= at;
  return Object.keys(next).length === 0 ? undefined : next;
}

/** Combines an item's terms with its product's terms, taking the stricter value of each. */
export function stricterTerms(own: ItemTerms = {}, shared: ItemTerms): ItemTerms {
  const terms = { ...shared, ...own };
  for (const name of limitTermNames) {
    const [first, second] = [own[name], shared[name]];
    if (first !== undefined && second !== undefined)
      terms[name] = (isLowerBound(name) ? Math.max : Math.min)(first, second);
  }
  return terms;
}

/** Returns an error message, without a full stop, if `availableFrom` is after `availableUntil`. */
export function salePeriodProblem({
  availableFrom: from,
  availableUntil: until,
}: TermsChange): string | undefined {
  if (typeof from !== "number" || typeof until !== "number" || from <= until) return undefined;
  const [start, end] = [from, until].map((ms) => new Date(ms).toISOString());
  return `availableFrom (${start}) is after availableUntil (${end}), so the item could never be bought; swap or correct them`;
}
