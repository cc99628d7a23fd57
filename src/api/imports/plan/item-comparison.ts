/**
 * Finds the market's item for an imported row by its id, sku or name, and works out what the row changes in that item.
 *
 * Only a row of Bazaar's own export has an item id. Its field `exported` holds that id, and records the item's state at
 * the time of the export: `exported.had("name", "Mug")` says whether the item was then called `Mug`. Because the id
 * identifies the item, such a row may replace the item's name and sku.
 *
 * A *product id* is not an item id. It is the cell of another system's column such as `Product ID`.
 */

import type { ItemRow } from "../../../market/tables/rows.ts";
import { isCorruptedCode } from "../cells/spoiled-codes.ts";
import { Finding, finding, phrase } from "../findings/finding.ts";
import type { ExportedItem } from "../interpret/columns/exported-item.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import { columnRemedy } from "../interpret/columns/user-column-mapping.ts";
import { appendCodeToName } from "../interpret/item-names.ts";
import type { CandidateItems } from "../match/candidate-items.ts";
import { isSameName, productIdAsSkuQuestion } from "../match/item-likeness.ts";
import type { ComparisonContext, ItemEdit, RowComparison } from "./comparison.ts";
import { changedTerms, saleDatesProblem } from "./item-terms.ts";
import { changedLinks } from "./link-comparison.ts";
import { planNewItem } from "./new-item.ts";
import { compareStocks } from "./stock-comparison.ts";
import { changedPrice, changedTexts, isSameText } from "./texts-and-price.ts";

/**
 * Finds the row's item by its exported id, its sku or its name, in that order, and compares the row with that item.
 * `candidates` looks up the market's items that the row may be about.
 */
export function findItemAndCompare(
  row: ItemFileRow,
  candidates: CandidateItems,
  context: ComparisonContext,
): RowComparison {
  const { sku, exported } = row;
  const byId = exported?.isFrom(context.market) === true ? candidates.withId(exported.id) : undefined;
  // A sku that a spreadsheet has turned into a number, such as `4.00638E+12`, is not looked up.
  const bySku = sku === undefined || isCorruptedCode(sku) ? undefined : candidates.withSku(sku);
  const byName = findByName(row, bySku, candidates);
  const item = byId ?? bySku ?? byName;
  const datesProblem = datesProblemUnlessSkipped(row, item, context);
  if (datesProblem !== undefined) return datesProblem;
  if (exported !== undefined && byId !== undefined) {
    const problem = exportedRowProblem(row, exported, { byId, bySku, byName });
    return problem ?? compareWithExistingItem(row, byId, context);
  }
  if (bySku !== undefined && byName !== undefined && bySku !== byName) return skuTakenProblem(bySku);
  // The row has no exported id, or no item of this market has that id. So the row's `exported` must not be used.
  const { exported: _exported, ...ordinaryRow } = row;
  if (item !== undefined) {
    const compare = item === byName ? compareWithExistingItem : compareMatchedOnlyBySku;
    return compare(ordinaryRow, item, context);
  }
  // Bazaar 0.3 stored product ids as skus. So if an item has the row's product id as its sku, the row may be about that
  // item. The row then gets a question instead of becoming a new item.
  const byProductId = row.productIdCell === undefined ? undefined : candidates.withSku(row.productIdCell);
  return byProductId === undefined ? planNewItem(ordinaryRow, context) : productIdAsSkuQuestion(byProductId);
}

/** Compares a row with the `item` that the caller has found for it. If there is none, the row is a new item. */
export function compareWithMatch(
  row: ItemFileRow,
  item: ItemRow | undefined,
  context: ComparisonContext,
): RowComparison {
  const datesProblem = datesProblemUnlessSkipped(row, item, context);
  if (datesProblem !== undefined) return datesProblem;
  return item === undefined ? planNewItem(row, context) : compareWithExistingItem(row, item, context);
}

function findByName(
  { name, sku = "", exported }: ItemFileRow,
  bySku: ItemRow | undefined,
  candidates: CandidateItems,
): ItemRow | undefined {
  if (name === undefined) return undefined;
  // An earlier import may have appended the sku to the name, as in `Mug (M-2)`. A row with the name `Mug` and the sku
  // `M-2` still names that item. This rule does not apply to Bazaar's own export, which has the full name.
  const mayHaveAppendedSku = !exported && bySku?.name.endsWith(")");
  if (bySku && mayHaveAppendedSku && isSameName(bySku.name, appendCodeToName(name, sku))) return bySku;
  return candidates.withName(name);
}

/** Checks the row's sale dates, unless the row is skipped because it matches no `item`. */
const datesProblemUnlessSkipped = (
  row: ItemFileRow,
  item: ItemRow | undefined,
  context: ComparisonContext,
): Finding | undefined => (!item && context.skipUnknown ? undefined : saleDatesProblem(row, item?.terms));

/**
 * Refuses a row of Bazaar's export in three cases:
 * - The item with the row's id has since been renamed, and does not have the exported sku either.
 * - The row's sku belongs to another item.
 * - The user has changed the row's name to the name of another item.
 */
function exportedRowProblem(
  { name, sku }: ItemFileRow,
  exported: ExportedItem,
  { byId, bySku, byName }: { byId: ItemRow; bySku: ItemRow | undefined; byName: ItemRow | undefined },
): Finding | undefined {
  // The item's current name is known if the row's name cell has that name, or if the item had that name when exported.
  const itemHasKnownName = byName === byId || exported.had("name", byId.name);
  const isRecognizable = itemHasKnownName || (byId.sku !== undefined && exported.had("sku", byId.sku));
  if (!isRecognizable)
    return finding.outdatedExport`${{ name: name ?? sku ?? "" }} was renamed since this file was exported. Export the items again, and edit the new file.`;
  if (bySku !== undefined && bySku !== byId) return skuTakenProblem(bySku);
  const isRenamedInFile = name !== undefined && !exported.had("name", name);
  if (isRenamedInFile && byName !== undefined && byName !== byId)
    return finding.skuConflict`There is another item ${{ item: byName.name }} already. Choose another name.`;
  return undefined;
}

const skuTakenProblem = ({ sku = "", name }: ItemRow): Finding =>
  finding.skuConflict`The sku ${{ sku }} belongs to ${{ name }}, but the row is about another item. Correct one of them.`;

/**
 * Compares a row with an item that was found by the row's sku, but not by its name. If the row calls the item by
 * another name, the sku may be wrong. The row is then refused if the file's skus may really be another system's
 * product ids. Otherwise the row is applied with a warning.
 */
function compareMatchedOnlyBySku(row: ItemFileRow, item: ItemRow, context: ComparisonContext): RowComparison {
  const { name, sku = "" } = row;
  const compared = compareWithExistingItem(row, item, context);
  // `isSameText` accepts a spreadsheet's conversions, such as `7` for `007`. Letter case must not matter here either.
  if (name === undefined || isSameText(name.toUpperCase(), item.name.toUpperCase())) return compared;
  const keyWord = context.skusAreProductIds ? "id" : "sku";
  const mismatch = phrase`The ${keyWord} ${{ sku }} belongs to ${{ item: item.name }}, but the row calls it ${{ name }}.`;
  if (context.skusAreProductIds)
    return finding.skuConflict`${mismatch} If the id column contains your skus, confirm that with ${columnRemedy("sku")}. Otherwise add ${columnRemedy("sku", "")} to match items by name.`;
  const warning = finding.uncertainMatch`${mismatch} The row is applied to that item, which keeps its name.`;
  // Only a comparison that succeeded has an `edit`. A refusal is returned without the warning.
  return "edit" in compared ? { ...compared, warning } : compared;
}

/**
 * Collects what the row changes in the item, or returns the first problem. `terms` are the terms of sale, such as sale
 * dates. `links` are the item's product and bundle components. `priceMinor` is the price in minor units, such as cents.
 */
function compareWithExistingItem(row: ItemFileRow, item: ItemRow, context: ComparisonContext): RowComparison {
  const texts = changedTexts(row, item, context.columns);
  if (texts instanceof Finding) return texts;
  const terms = changedTerms(row, item.terms, context.columns);
  if (terms instanceof Finding) return terms;
  const links = changedLinks(row, item.links, context.columns);
  if (links instanceof Finding) return links;
  const priceMinor = changedPrice(row, item, context.decimals);
  if (priceMinor instanceof Finding) return priceMinor;
  const stock = compareStocks(row, item, context);
  if (stock instanceof Finding) return stock;

  const edit: { -readonly [Name in keyof ItemEdit]: ItemEdit[Name] } = {};
  if (Object.keys(texts).length > 0) edit.texts = texts;
  if (Object.keys(terms).length > 0) edit.terms = terms;
  if (priceMinor !== undefined) edit.priceMinor = priceMinor;
  Object.assign(edit, stock.change);
  const kind = Object.keys({ ...edit, ...links }).length === 0 ? "unchanged" : "changed";
  const { isQuantityIgnored, sharedWarning } = stock;
  return { kind, item, edit, links, isQuantityIgnored, ...(sharedWarning && { sharedWarning }) };
}
