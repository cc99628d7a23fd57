/**
 * Decides what a row adds to the market if it has matched no item, in a table with option columns such as `Size`. The
 * row `Mug` in size `Large` becomes either the *variant* `Mug - Large` of the product `Mug`, or a plain item `Mug`.
 *
 * The row's *family* is the market's mugs in all sizes, whether they are variants (`marketVariants`) or plain items.
 * A plain item cannot have options, so the market stores its name and size as the item's *source* instead.
 */

import type { ItemRow } from "../../../market/tables/rows.ts";
import { type Finding, finding } from "../findings/finding.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import { appendCodeToName } from "../interpret/item-names.ts";
import { hasOtherSku } from "./item-likeness.ts";
import { itemsFittingOptions, type TableRowPlan, type VariantSearch } from "./variant-search.ts";

const addedAsVariantNote = finding.uncertainMatch`The market has this name with other options, so the row is added as another variant.`;

const addedBesideVariantsNote = finding.uncertainMatch`The row has no options, and is added as an item beside the variants of its name. If it only sums them up, delete it.`;

/** Returns a finding if the row is ambiguous. */
export function planNewVariant(search: VariantSearch): TableRowPlan | Finding {
  const { row, identity, candidates, variantNames, family, byOptions } = search;
  const { nameWithoutOptions, options } = identity;
  const asVariant = (variantRow: ItemFileRow): TableRowPlan => ({
    row: variantRow,
    wantsSource: false,
    possibleDuplicates: findPossibleDuplicates(search, "variant"),
  });
  // Case 1: the file has mugs in other sizes, so reading it has already given the row a product.
  if (row.product) return asVariant(search.rowWithMarketNames);
  // Case 2: the market has mugs, but only in other sizes. The row gets the names `Mug - Large` and `Mug`.
  if (options.length > 0 && family.size > 0 && !byOptions.withSameOptions?.length)
    return { ...asVariant({ ...row, ...variantNames, options }), note: addedAsVariantNote };
  // Case 3: the row is a plain item. If its name is taken, it needs a sku to become `Mug (SKU-7)`.
  const isNameTaken = candidates.withName(row.name ?? "") !== undefined;
  if (mayMeanExistingVariant(search) || (isNameTaken && !row.sku))
    return finding.ambiguousItem`The market has ${{ item: nameWithoutOptions }} in variants with options such as a size, and the row does not say which variant it means. Add its options. If it is another item, give it another name; if it is the whole product, delete it.`;
  return {
    row: isNameTaken ? { ...row, name: appendCodeToName(nameWithoutOptions, row.sku ?? "") } : row,
    // A suffix in `row.name`, as in `Mug (SKU-7)`, shows that other rows have the same name and options. Those rows
    // would all have the same source, so none is stored for this row.
    wantsSource: search.nameForm === "bare",
    possibleDuplicates: findPossibleDuplicates(search, "item"),
    // `possibleProductRow` is set for a row without a size that stands among rows with sizes.
    note: identity.possibleProductRow ? addedBesideVariantsNote : undefined,
  };
}

/** Whether a row `Mug` without a size may mean one of the market's variants, and not a separate item. */
function mayMeanExistingVariant({ row, identity, marketVariants }: VariantSearch): boolean {
  if (identity.options.length > 0 || marketVariants.length === 0) return false;
  // If the market has three sizes, and the file has rows with sizes for only two, this row may stand for the third.
  const rowsWithOptions = identity.possibleProductRow?.variantRows ?? 0;
  // If the file has them all, it still takes a new sku to show that the row is an item of its own.
  return rowsWithOptions < marketVariants.length || !row.sku;
}

/** Returns the existing items that a new row may duplicate. `addedAs` says what the row is going to become. */
function findPossibleDuplicates(search: VariantSearch, addedAs: "variant" | "item"): readonly ItemRow[] {
  const { row, identity, candidates, family } = search;
  const duplicates = itemsFittingOptions(search).filter((item) => !hasOtherSku(item, row));
  const namesake = candidates.withName(identity.nameWithoutOptions);
  if (namesake === undefined || family.has(namesake)) return duplicates;
  // The existing item `Mug` has unknown options, so a new variant `Mug - Large` may duplicate it. A new item without a
  // product may duplicate it only if the existing item has no sku.
  if (addedAs === "variant" || namesake.sku === undefined) duplicates.push(namesake);
  return duplicates;
}
