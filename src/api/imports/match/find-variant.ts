/**
 * Finds the existing item for a row of a table with option columns such as `Size`, when no sku has matched the row.
 * The examples are for the row `Mug` in size `Large`. Its *family* is the items that are known to be mugs of some size:
 * the variants of the product `Mug`, and the items that earlier imports of a row `Mug` have added.
 *
 * Reading the file has given the row a name. Its `nameForm` depends on the file's other rows:
 * - "bare": `Mug`, if no other row has that name.
 * - "with options": `Mug - Large`, if other rows have other sizes.
 * - "with code": `Mug (SKU-7)`, if the name alone does not tell the row from another one.
 *
 * If the import reads the table as a *list of variants*, each row also has `fallbackNames`, whatever its `nameForm` is.
 * They are what an import calls the row's item if the market has given the row's name to another item.
 */

import type { ItemRow } from "../../../market/tables/rows.ts";
import { hasOtherSku, isSameName } from "./item-likeness.ts";
import type { VariantSearch } from "./variant-search.ts";

/** Returns the row's item, if any. `matchedIds` are the ids of the items that earlier rows have matched. */
export function findVariant(search: VariantSearch, matchedIds: ReadonlySet<number>): ItemRow | undefined {
  const { row, nameForm, candidates } = search;
  // An earlier import may have used the fallback name. No other row can mean the item with that name.
  const byFallbackName = row.fallbackNames && candidates.withName(row.fallbackNames.name);
  if (byFallbackName) return byFallbackName;
  const inFamily = nameForm === "with code" ? findAmongNamesakes(search, matchedIds) : findByOptions(search);
  if (inFamily) return inFamily;
  // The item may be outside the family, because somebody has entered it by hand, or has renamed its product.
  if (nameForm === "bare") return findOutsideFamily(search);
  // A name with a suffix is specific enough to be trusted. It is the row's name, unless the market has the product
  // under another one, such as `Mug (mug-2)`. `rowWithMarketNames` then has the name `Mug (mug-2) - Large`.
  return candidates.withName(search.rowWithMarketNames.name ?? "");
}

/** Picks the item of the family whose options fit the row. */
function findByOptions({ row, variantNames, byOptions }: VariantSearch): ItemRow | undefined {
  const { withSameOptions = [], withMoreOptions = [] } = byOptions;
  if (withSameOptions.length === 1) return withSameOptions[0];
  // Of several large mugs, the row means the one with the usual name of that variant, `Mug - Large`.
  if (withSameOptions.length > 1)
    return withSameOptions.find(({ name }) => isSameName(name, variantNames.name));
  // A row without a price cannot add an item. So it may leave out options, such as the color, if only one item fits.
  return row.priceMinor === undefined && withMoreOptions.length === 1 ? withMoreOptions[0] : undefined;
}

/** Another row has this row's name, and perhaps its options too. That row's item must not be picked. */
function findAmongNamesakes(
  { row, byOptions }: VariantSearch,
  matchedIds: ReadonlySet<number>,
): ItemRow | undefined {
  // Outside a list of variants, the rows `Mug` are separate items that only their skus tell apart, so options cannot
  // find them.
  const isListOfVariants = row.fallbackNames !== undefined;
  if (!isListOfVariants) return undefined;
  return byOptions.withSameOptions?.find((item) => !matchedIds.has(item.id) && !hasOtherSku(item, row));
}

/** Searches by name for a row that is called just `Mug`. */
function findOutsideFamily({
  identity,
  candidates,
  variantNames,
  family,
}: VariantSearch): ItemRow | undefined {
  // An item `Mug` may have any size. So it is taken only if there is no `Mug - Large`, and no family.
  let item = candidates.withName(variantNames.name);
  if (item === undefined && family.size === 0) item = candidates.withName(identity.nameWithoutOptions);
  // The options of the family's items are known and do not fit the row. A name does not overrule that.
  return item && !family.has(item) ? item : undefined;
}
