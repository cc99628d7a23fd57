/** An item's terms of sale, such as purchase limits and sale dates: their encoding, and how edits change them. */
import type { CodecValue, Fields } from "../../lib/codec.ts";
import { boolean, checked, constant, integer, nullable, optional, record, varint } from "../../lib/codec.ts";
import type { Position } from "../../lib/units.ts";
import { itemText } from "../values/field-codecs.ts";
import { requestLimits } from "../values/request-limits.ts";
import { correctionsSince, integritySince } from "../versions.ts";

/** An item's terms of sale. An absent field imposes no restriction. */
export interface ItemTerms {
  /** The item cannot be ordered, and is missing from lists. */
  readonly retired?: true;
  /** Maximum units in one order. */
  readonly maxPerOrder?: number;
  /** The maximum number of units that one customer may buy or hold in total. Cancelled orders do not count. */
  readonly maxPerCustomer?: number;
  /** The item is on sale from `availableFrom` (inclusive) to `availableUntil` (exclusive), in Unix milliseconds. */
  readonly availableFrom?: number;
  readonly availableUntil?: number;
  /** What one unit is, such as `g` or `bottle`. Only a label. */
  readonly unit?: string;
  /**
   * The item is hidden from buyers. It is also hidden from anonymous callers, unless the market's access mode is open.
   */
  readonly hidden?: true;
  /**
   * If true, sold units stay committed until they are shipped. `false` only serves to override the default for new
   * items, and is not stored.
   */
  readonly requiresShipping?: boolean;
  /**
   * Whether the item's sale dates and limits also apply to bundles that contain it. `false` only serves to override a
   * default, and is not stored.
   */
  readonly coversBundles?: boolean;
}

const unitLimit = integer(1, requestLimits.stockMax, "a limit on units");
const unixTimeMs = integer(0, requestLimits.timeMax, "a time");
const unitLabel = itemText("a unit");

const termsFields = {
  retired: optional(1, constant(true)),
  maxPerOrder: optional(2, unitLimit),
  maxPerCustomer: optional(4, unitLimit),
  availableFrom: optional(8, unixTimeMs),
  availableUntil: optional(16, unixTimeMs),
  unit: optional(32, unitLabel),
  hidden: optional(256, constant(true)),
  requiresShipping: optional(512, boolean),
  coversBundles: optional(1024, boolean),
} satisfies Fields<ItemTerms>;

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

/** An edit of an item's terms of sale. An absent field stays as it is, and `null` removes it. */
export const termsChange = record("a change of terms", {
  retired: optional(1, nullable(constant(true))),
  maxPerOrder: optional(2, nullable(unitLimit)),
  maxPerCustomer: optional(4, nullable(unitLimit)),
  availableFrom: optional(8, nullable(unixTimeMs)),
  availableUntil: optional(16, nullable(unixTimeMs)),
  unit: optional(32, nullable(unitLabel)),
  hidden: optional(256, nullable(constant(true))),
  requiresShipping: optional(512, nullable(boolean)),
  coversBundles: optional(1024, nullable(boolean)),
});

export type TermsChange = CodecValue<typeof termsChange>;

/**
 * Returns the lowest rules version that supports the terms of sale in a new item or an edit. Only `hidden`,
 * `requiresShipping` and `coversBundles` raise it above 1.
 */
export function minRulesForTerms({
  terms,
  product,
}: {
  readonly terms?: TermsChange;
  readonly product?: { readonly terms?: ItemTerms } | null;
}): number {
  const has = (name: keyof ItemTerms): boolean =>
    terms?.[name] !== undefined || product?.terms?.[name] !== undefined;
  if (has("coversBundles")) return correctionsSince;
  return has("hidden") || has("requiresShipping") ? integritySince : 1;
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
  for (const name of [...Object.keys(termsFields), "countedSince"])
    if (changed[name] !== undefined) Object.assign(next, { [name]: changed[name] });
  if (next.maxPerCustomer !== undefined) next.countedSince ??= at;
  return Object.keys(next).length === 0 ? undefined : next;
}

/** Combines an item's terms with its product's terms, taking the stricter value of each. */
export function stricterTerms(own: ItemTerms = {}, shared: ItemTerms): ItemTerms {
  const terms = { ...shared, ...own };
  for (const name of ["maxPerOrder", "maxPerCustomer", "availableFrom", "availableUntil"] as const) {
    const [first, second] = [own[name], shared[name]];
    if (first !== undefined && second !== undefined)
      terms[name] = (name === "availableFrom" ? Math.max : Math.min)(first, second);
  }
  return terms;
}
