/**
 * Declares an item's optional fields, which are called its terms. Encodings, market files and exports follow from this
 * table. Each other layer has one table keyed by `TermName`, so the type check finds a term that is missing there.
 * Pages import this file, so it must not import codecs.
 */
import * as versions from "../versions.ts";

/** The values of each kind of term. */
export interface TermValues {
  readonly flag: true;
  /** A flag with a default for new items. `false` only overrides that default, and is not stored. */
  readonly setting: boolean;
  /** From 1 to `requestLimits.stockMax`. */
  readonly count: number;
  /** In Unix milliseconds. */
  readonly time: number;
  readonly text: string;
}

export interface TermDeclaration {
  readonly kind: keyof TermValues;
  /** The term's flag in encodings. 64 belongs to `countedSince`, and 128 announces the second flag byte. */
  readonly bit: 1 | 2 | 4 | 8 | 16 | 32 | 256 | 512 | 1024 | 2048 | 4096 | 8192 | 16384 | 32768;
  /** The rules version that added the term. It is 1 for terms that are as old as the commands that have terms. */
  readonly since: number;
  /**
   * Which value applies if an item and its product both have one.
   * - `lower`, `higher`: the term is a limit on units or times, and the stricter applies. Bundles can inherit it.
   * - `own`: the item's value applies.
   * - `none`: products cannot have the term.
   */
  readonly merge: "lower" | "higher" | "own" | "none";
}

/** Terms are encoded in this order, so add new ones at the end. */
export const termDeclarations = {
  /** The item cannot be ordered, and is missing from lists. */
  retired: { kind: "flag", bit: 1, since: 1, merge: "own" },
  maxPerOrder: { kind: "count", bit: 2, since: 1, merge: "lower" },
  /** The maximum number of units that one customer may buy or hold in total. Cancelled orders do not count. */
  maxPerCustomer: { kind: "count", bit: 4, since: 1, merge: "lower" },
  /** The item is on sale from `availableFrom` (inclusive) to `availableUntil` (exclusive). */
  availableFrom: { kind: "time", bit: 8, since: 1, merge: "higher" },
  availableUntil: { kind: "time", bit: 16, since: 1, merge: "lower" },
  /** What one unit is, such as `g` or `bottle`. Only a label. */
  unit: { kind: "text", bit: 32, since: 1, merge: "none" },
  /** The item is hidden from buyers, and from anonymous callers unless the market's access mode is open. */
  hidden: { kind: "flag", bit: 256, since: versions.integritySince, merge: "own" },
  /** Sold units stay committed until they are shipped. */
  requiresShipping: { kind: "setting", bit: 512, since: versions.integritySince, merge: "own" },
  /** The item's sale dates and limits also apply to bundles that contain it. */
  coversBundles: { kind: "setting", bit: 1024, since: versions.correctionsSince, merge: "own" },
} as const satisfies Record<string, TermDeclaration>;

type Declared = typeof termDeclarations;
export type TermName = keyof Declared;
export type TermValue<Name extends TermName> = TermValues[Declared[Name]["kind"]];
type TermWith<Part> = { [Name in TermName]: Declared[Name] extends Part ? Name : never }[TermName];

export const termNames = Object.keys(termDeclarations) as readonly TermName[];

/** Returns the terms whose declaration has one of `values` under `key`. */
export const termsWith = <Key extends "kind" | "merge", Value extends TermDeclaration[Key]>(
  key: Key,
  ...values: readonly Value[]
): readonly TermWith<Record<Key, Value>>[] =>
  termNames.filter((name): name is TermWith<Record<Key, Value>> =>
    values.includes(termDeclarations[name][key] as Value),
  );

/** Returns `undefined` if the field is not a term. */
export const termKindOf = (field: string): keyof TermValues | undefined =>
  termDeclarations[field as TermName]?.kind;

export const isLowerBound = (name: TermName): boolean => termDeclarations[name].merge === "higher";

export const limitTermNames = termsWith("merge", "lower", "higher");
export const productTermNames = termsWith("merge", "lower", "higher", "own");
/** The terms that requests and market files can give a product. Only an import can give it `requiresShipping`. */
export const editableProductTermNames = productTermNames.filter((name) => name !== "requiresShipping");
/** An export has a column for each of these terms only if some item needs it. */
export const optionalColumnTerms = termNames.filter((name) => termDeclarations[name].since > 1);
