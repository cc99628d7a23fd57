/**
 * Finds the existing item for a row of a table with option columns such as `Size`, when no sku has matched the row.
 * The examples are for the row `Mug` in size `Large`. Its *family* is the market's mugs in all sizes.
 *
 * Reading the file has given the row a `name`, which depends on the file's other rows:
 * - `Mug`, if no other row has that name.
 * - `Mug - Large`, if other rows have other sizes.
 * - A name with a *code*, such as `Mug (SKU-7)`, if the name alone does not tell the row from another one.
 */

import type { ItemRow } from "../../../market/tables/rows.ts";
import { hasOtherSku, isSameName } from "./item-likeness.ts";
import type { VariantSearch } from "./variant-search.ts";

/** Returns the row's item, if any. `matchedIds` are the ids of the items that earlier rows have matched. */
export function findVariant(search: VariantSearch, matchedIds: ReadonlySet<number>): ItemRow | undefined {
  return findByNameWithCode(search) ?? findByOptions(search, matchedIds) ?? findByName(search);
}

/**
 * An earlier import may have called the item `Mug (SKU-7)`, because `Mug` was taken. No other row can mean that item.
 */
function findByNameWithCode({ row, candidates }: VariantSearch): ItemRow | undefined {
  return row.fallbackNames && candidates.withName(row.fallbackNames.name);
}

/** Picks the item of the family whose options fit the row. */
function findByOptions(search: VariantSearch, matchedIds: ReadonlySet<number>): ItemRow | undefined {
  const { row, identity, variantNames, byOptions } = search;
  const { withSameOptions = [], withMoreOptions = [] } = byOptions;
  const namesWithoutCode = [identity.nameWithoutOptions, identity.plainNames.name]; // `Mug` and `Mug - Large`
  const hasCode = !namesWithoutCode.some((name) => isSameName(row.name, name));
  if (hasCode) return findForRowWithCode(search, matchedIds);
  if (withSameOptions.length === 1) return withSameOptions[0];
  // Of several large mugs, the row means the one that is called `Mug - Large`.
  if (withSameOptions.length > 1)
    return withSameOptions.find(({ name }) => isSameName(name, variantNames.name));
  // A row without a price cannot add an item. So it may leave out options, such as the color, if only one item fits.
  return row.priceMinor === undefined && withMoreOptions.length === 1 ? withMoreOptions[0] : undefined;
}

/** Another row has this row's name, and perhaps its options too. That row's item must not be picked. */
function findForRowWithCode(
  { row, byOptions }: VariantSearch,
  matchedIds: ReadonlySet<number>,
): ItemRow | undefined {
  // Only a table whose rows are grouped into products gives them fallback names. In any other table, rows with the same
  // name are separate items that differ by their skus, so options cannot find them.
  const isGroupedIntoProducts = row.fallbackNames !== undefined;
  if (!isGroupedIntoProducts) return undefined;
  return byOptions.withSameOptions?.find((item) => !matchedIds.has(item.id) && !hasOtherSku(item, row));
}

/** Finds an item that `findByOptions` misses, because its options were never stored or its product was renamed. */
function findByName(search: VariantSearch): ItemRow | undefined {
  const { row, rowWithMarketNames, identity, candidates, variantNames, family } = search;
  // A name with a suffix, such as `Mug - Large` or `Mug (SKU-7)`, is specific enough to be trusted.
  if (!isSameName(row.name, identity.nameWithoutOptions))
    return candidates.withName(rowWithMarketNames.name ?? "");
  // The row is called just `Mug`. The item `Mug - Large` is preferred, because an item `Mug` may have any size.
  let item = candidates.withName(variantNames.name);
  if (item === undefined && family.size === 0) item = candidates.withName(identity.nameWithoutOptions);
  // `findByOptions` has rejected all items of the family, and a name does not overrule that.
  return item && !family.has(item) ? item : undefined;
}
