/**
 * Decides which name, product and options a row gives to the existing item that it has matched, in a table with option
 * columns such as `Size`. The examples are for the row `Mug` in size `Large`.
 *
 * The row's *family* is the market's mugs in all sizes. `byOptions` groups the family by comparing options with the
 * row: an item has the same options, has more options, or lacks an option. An item of another size is in no group.
 *
 * The market keeps options only for the variants of a product. For any other item, it can store the row's name and
 * options as the item's *source*, so that the next import still knows the item's size.
 */

import type { ItemRow } from "../../../market/tables/rows.ts";
import { type Finding, finding } from "../findings/finding.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import { appendCodeToName } from "../interpret/item-names.ts";
import { isSameName, productNameOf } from "./item-likeness.ts";
import { itemsFittingOptions, type TableRowPlan, type VariantSearch } from "./variant-search.ts";

const unknownOptionsNote = finding.uncertainMatch`The row is applied to the item of its name, whose size or other options were not known. If it is another variant, give it another name.`;

const otherOptionsNote = finding.uncertainMatch`The row is applied to the item of its sku, whose size or other options differ. If it is another variant, give it another sku.`;

/** Returns a finding if the row has the sku of another variant. */
export function planVariantUpdate(
  search: VariantSearch,
  item: ItemRow,
  { isMatchedBySku }: { readonly isMatchedBySku: boolean },
): TableRowPlan | Finding {
  const { row } = search;
  if (isMatchedBySku && wasImportedWithoutOptions(search, item)) {
    const { product: _product, options: _options, ...rowWithoutProduct } = row;
    return { row: { ...rowWithoutProduct, name: item.name }, wantsSource: false };
  }
  const isMatchedOnlyBySku = isMatchedBySku && !itemsFittingOptions(search).includes(item);
  const conflict = isMatchedOnlyBySku ? skuConflict(search, item) : undefined;
  if (conflict) return conflict;
  const skuNote = isMatchedOnlyBySku && search.family.has(item) ? otherOptionsNote : undefined;
  return {
    row: rowForItem(search, item),
    wantsSource: needsSource(search, item),
    note: isMatchedBySku ? skuNote : noteForMatchByName(search, item),
  };
}

/**
 * Whether an earlier import ignored the option columns, and appended the sku to the name instead: `Mug (SKU-7)`. Such
 * an item keeps that name, and does not become a variant now.
 */
function wasImportedWithoutOptions({ row, identity, family }: VariantSearch, item: ItemRow): boolean {
  if (productNameOf(item) || family.has(item)) return false;
  return isSameName(item.name, appendCodeToName(identity.nameWithoutOptions, row.sku ?? ""));
}

/** Whether the row's name means the item: it is in the family, or is called `Mug`, `Mug - Large` or `Mug (SKU-7)`. */
function isNamedByRow({ row, identity, variantNames, family }: VariantSearch, item: ItemRow): boolean {
  const namesOfRow = [identity.nameWithoutOptions, variantNames.name, row.fallbackNames?.name];
  return family.has(item) || namesOfRow.some((name) => isSameName(name, item.name));
}

/** Whether the item has options that the row leaves out, as a large red mug has. */
const hasMoreOptionsThanRow = ({ byOptions }: VariantSearch, item: ItemRow): boolean =>
  byOptions.withMoreOptions?.includes(item) === true;

/** Refuses a row that says `Mug` in `Large`, but has the sku of `Mug - Small`, if the market has a large mug too. */
function skuConflict(search: VariantSearch, itemOfSku: ItemRow): Finding | undefined {
  const { row, identity, byOptions } = search;
  // A row `Mug` without a size fits any mug.
  if (identity.options.length === 0 && isNamedByRow(search, itemOfSku)) return undefined;
  const itemOfOptions = byOptions.withSameOptions?.[0] ?? byOptions.withMoreOptions?.[0];
  return (
    itemOfOptions &&
    finding.skuConflict`The sku ${{ sku: row.sku ?? "" }} belongs to ${{ item: itemOfSku.name }}, but the row's name and options mean ${{ otherItem: itemOfOptions.name }}. Correct the row, or empty its sku.`
  );
}

/** Returns the row with the name, product and options that the item is to have. */
function rowForItem(search: VariantSearch, item: ItemRow): ItemFileRow {
  const row = isNamedByRow(search, item) ? { ...search.row, name: item.name } : search.row;
  // `row.product` is set if the file lists the row as one of several variants.
  if (!row.product) return row;
  // A variant in the family stays in its product. Any other item joins the row's product.
  const currentProduct = search.family.has(item) ? productNameOf(item) : undefined;
  const product = currentProduct || search.rowWithMarketNames.product || row.product;
  // A row that lists only some of the item's options must not remove the others.
  const options = hasMoreOptionsThanRow(search, item) ? item.links?.product?.options : undefined;
  return { ...row, product, ...(options && { options }) };
}

function needsSource(search: VariantSearch, item: ItemRow): boolean {
  const isVariant = Boolean(search.row.product || productNameOf(item));
  // The source of an item from a shop platform's export is never replaced.
  if (isVariant || search.candidates.shopOf(item) !== undefined) return false;
  // The source must describe the item fully.
  return isNamedByRow(search, item) && !hasMoreOptionsThanRow(search, item);
}

/** Warns if the row has a size, and has matched an item `Mug` whose size is unknown, because it is in no family. */
function noteForMatchByName({ identity, family }: VariantSearch, item: ItemRow): Finding | undefined {
  const hasUnknownOptions = !family.has(item) && isSameName(item.name, identity.nameWithoutOptions);
  return hasUnknownOptions && identity.options.length > 0 ? unknownOptionsNote : undefined;
}
