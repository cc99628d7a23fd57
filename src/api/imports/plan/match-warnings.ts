/** Warns about an imported row that may have been matched to the wrong item, or have missed the right one. */

import { scientificNotationCodes } from "../cells/spoiled-codes.ts";
import { type Finding, finding } from "../findings/finding.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import { columnRemedy } from "../interpret/columns/user-column-mapping.ts";
import type { CandidateItems } from "../match/candidate-items.ts";
import type { ExistingItemDifference } from "./comparison.ts";

/**
 * Warns if the row's sku may be an existing item's sku that a spreadsheet read as scientific notation. For example,
 * the row has `12000`, and one of the market's items (`candidates`) has `12E3`.
 */
export function scientificNotationSkuWarning(
  { sku = "" }: ItemFileRow,
  candidates: CandidateItems,
): Finding | undefined {
  const [item] = scientificNotationCodes(sku).flatMap((code) => candidates.withSku(code) ?? []);
  if (item === undefined) return undefined;
  return finding.uncertainMatch`A spreadsheet may have turned the sku ${{ sku: item.sku ?? "" }} into the number ${{ otherSku: sku }}. The item ${{ item: item.name }} keeps its sku. If so, format the column as text, and enter the codes again.`;
}

/**
 * Warns if a row changes the price or stock of an item, but may describe another variant of that item. `unread` has the
 * headings of the columns that the import ignores although they may tell variants apart. There is no warning if both
 * the row and the item have a sku.
 */
export function ignoredOptionColumnsWarning(
  { sku }: ItemFileRow,
  { item, edit }: ExistingItemDifference,
  unread: readonly string[],
): Finding | undefined {
  const changesPriceOrStock = (edit.priceMinor ?? edit.delta ?? edit.stocks) !== undefined;
  const isIdentifiedBySku = Boolean(sku && item.sku);
  if (unread.length === 0 || isIdentifiedBySku || !changesPriceOrStock) return undefined;
  return finding.uncertainMatch`The row changes the item with the same name, and its cells under ${{ unread }} are ignored. If such a column tells variants apart, name it "Variant". You can also use ${columnRemedy("options")}.`;
}
