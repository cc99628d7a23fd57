/**
 * Finds the items and products whose purchase limits apply to an order line. Used both to check limits and to count
 * purchases.
 */
import type { ItemId } from "../../lib/units.ts";
import type { StoredTerms } from "../../market/items/item-terms.ts";
import { type Item, itemWithId, type Market } from "../../market/state/market.ts";
import type { OrderLine } from "../../market/tables/order-line.ts";
import { foldName } from "../../market/values/names.ts";

/** An item's id, or a product's case-folded name. */
export type LimitKey = ItemId | string;

/** An item or a product that has terms of sale, such as a purchase limit. */
export interface LimitSubject {
  readonly key: LimitKey;
  readonly terms: StoredTerms;
  /** The ordered item or, if that is a bundle, possibly one of its components. */
  readonly item: Item;
  /** The product's name, if the terms of sale belong to the product of `item` and not to `item` itself. */
  readonly product?: string;
  /** Whether units inside bundles do not count, because bundles do not inherit the term that is checked. */
  readonly ignoresBundles?: true;
}

function addItemAndProduct(subjects: LimitSubject[], item: Item): void {
  if (item.terms !== undefined) subjects.push({ key: item.id, terms: item.terms, item });
  const { name, terms } = item.links?.product ?? {};
  if (name !== undefined && terms !== undefined && !subjects.some(({ product }) => product === name))
    subjects.push({ key: foldName(name), terms, item, product: name });
}

/**
 * Returns the items and products whose terms of sale apply to an order line, without duplicates. The line's item and
 * its product come first. A bundle's components and their products follow, if their terms also apply inside bundles.
 */
export function limitSubjectsOf(market: Market, { id, uses = [] }: OrderLine): readonly LimitSubject[] {
  const subjects: LimitSubject[] = [];
  addItemAndProduct(subjects, itemWithId(market, id));
  for (const use of uses) if (use.covered) addItemAndProduct(subjects, itemWithId(market, use.id));
  return subjects;
}

/**
 * Whether purchases of `item` count towards the subject's purchase limit. `item` must be the subject itself or, if the
 * subject is a product, one of its variants.
 *
 * `takenAt`, if given, is the log position of the purchase. A purchase before `countedSince` does not count. Each
 * variant has its own `countedSince`, because it may have joined the product later.
 */
function countsTowardsSubject(
  { item: own, product }: LimitSubject,
  item: Item,
  takenAt: number | undefined,
): boolean {
  const link = item.links?.product;
  if (product === undefined ? item !== own : link?.name !== product) return false;
  const since = (product === undefined ? item : link)?.terms?.countedSince;
  return takenAt === undefined || (since !== undefined && since <= takenAt);
}

/**
 * Returns how many units count against the subject's purchase limit for each unit of this order line. If a multi-pack
 * and its contents are variants of the same product, only the contents count.
 *
 * `takenAt` is the log position of the purchase. If it is given, items whose purchases were not yet counted at that
 * position are ignored.
 */
export function limitUsagePerUnit(
  market: Market,
  subject: LimitSubject,
  { id, uses = [] }: OrderLine,
  takenAt?: number,
): number {
  let used = 0;
  for (const use of subject.ignoresBundles ? [] : uses)
    if (use.covered && countsTowardsSubject(subject, itemWithId(market, use.id), takenAt)) used += use.units;
  return Math.max(used, countsTowardsSubject(subject, itemWithId(market, id), takenAt) ? 1 : 0);
}
