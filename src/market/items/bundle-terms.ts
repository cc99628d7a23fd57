/**
 * Computes the sale dates and purchase limits that a bundle inherits. Only components with `coversBundles` pass them
 * on.
 */

import { present } from "../../lib/assert.ts";
import type { ItemLinks } from "./item-links.ts";
import { type ItemTerms, type StoredTerms, stricterTerms } from "./item-terms.ts";
import { isLowerBound, limitTermNames, termKindOf } from "./term-declarations.ts";

interface ItemWithTerms {
  readonly terms?: StoredTerms | undefined;
  readonly links?: ItemLinks | undefined;
}
type Component = NonNullable<ItemLinks["uses"]>[number];

/**
 * Whether the item's sale dates and limits also apply to bundles that contain it. If either the item or its product
 * sets `coversBundles`, bundles inherit from both.
 */
export const coversBundles = ({ terms, links }: ItemWithTerms): boolean =>
  (terms?.coversBundles ?? links?.product?.terms?.coversBundles) === true;

/** Combines an item's own terms of sale with those of its product. */
export const ownAndProductTerms = ({ terms = {}, links }: ItemWithTerms): ItemTerms =>
  links?.product?.terms === undefined ? terms : stricterTerms(terms, links.product.terms);

/**
 * Returns the terms of sale that a bundle can inherit from this component: only dates and limits. `retired` and
 * `hidden` are left out, because an item that is sold only in bundles often has them.
 */
export function inheritableTerms(item: ItemWithTerms): ItemTerms | undefined {
  const terms = ownAndProductTerms(item);
  const names = limitTermNames.filter((name) => terms[name] !== undefined);
  return names.length === 0 ? undefined : Object.fromEntries(names.map((name) => [name, terms[name]]));
}

/**
 * Returns the sale dates and limits that this component imposes on its bundles, if any. The limits are in units of the
 * component.
 */
export const termsImposedOnBundles = (item: ItemWithTerms): ItemTerms | undefined =>
  coversBundles(item) ? inheritableTerms(item) : undefined;

const limitNames = limitTermNames.filter((name) => termKindOf(name) === "count");

/**
 * Like `termsImposedOnBundles`, for one component of the bundle that has `uses`. Components that are variants of one
 * product all count towards that product's limits, so each gets only its share of them. A limit cannot be encoded as 0,
 * so the terms are `retired` if the share is too small for a single bundle.
 */
export function termsImposedOnBundle(
  items: readonly ItemWithTerms[],
  uses: readonly Component[],
  { id, units }: Component,
): ItemTerms | undefined {
  const item = present(items[id - 1], "a used item");
  const product = item.links?.product;
  let terms = termsImposedOnBundles(item);
  if (terms === undefined || product?.terms === undefined) return terms;
  let total = 0;
  for (const use of uses) {
    const other = present(items[use.id - 1], "a used item");
    if (coversBundles(other) && other.links?.product?.name === product.name) total += use.units;
  }
  for (const name of total > units ? limitNames : []) {
    const limit = product.terms[name];
    if (limit === undefined) continue;
    if (isLowerBound(name))
      terms = { ...terms, [name]: Math.max(item.terms?.[name] ?? 0, Math.ceil(limit / total) * units) };
    else
      terms = stricterTerms(
        terms,
        limit < total ? { retired: true } : { [name]: Math.floor(limit / total) * units },
      );
  }
  return terms;
}

/**
 * Returns all terms of sale of an item: its own, its product's and, for a bundle, its components'. A component's
 * purchase limits are converted to units of the bundle. The callback `covering` returns the terms that a component
 * passes on to its bundles, if any.
 */
export function withInheritedTerms(
  item: ItemWithTerms,
  covering: (use: Component) => ItemTerms | undefined,
): ItemTerms {
  let terms = ownAndProductTerms(item);
  for (const use of item.links?.uses ?? []) {
    const inherited = covering(use);
    if (inherited === undefined) continue;
    const { retired: fitsNone, ...converted } = inherited;
    for (const name of limitNames) {
      const limit = converted[name];
      if (limit === undefined) continue;
      if (isLowerBound(name)) converted[name] = Math.ceil(limit / use.units);
      else converted[name] = fitsNone ? 0 : Math.floor(limit / use.units);
    }
    terms = stricterTerms(terms, converted);
  }
  return terms;
}

/**
 * Returns all terms of sale that apply to a stored item, including inherited ones. `items` lists all stored items in
 * order of id. Each component's limits are converted by themselves, so a bundle's may be higher than the API shows.
 */
export const effectiveTerms = (items: readonly ItemWithTerms[], item: ItemWithTerms): ItemTerms =>
  withInheritedTerms(item, ({ id }) => termsImposedOnBundles(present(items[id - 1], "a used item")));

/** Whether the item is not retired, and `time` is within all sale dates that apply to it. */
export function isOnSale(items: readonly ItemWithTerms[], item: ItemWithTerms, time: number): boolean {
  const { retired, availableFrom = 0, availableUntil } = effectiveTerms(items, item);
  return retired !== true && time >= availableFrom && (availableUntil === undefined || time < availableUntil);
}
