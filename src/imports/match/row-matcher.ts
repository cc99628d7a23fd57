/**
 * Finds the market's item that a row means: by a shop's id, by sku, or by exact name and options. Nothing measures
 * likeness. If the cells of one row name different items, the user is asked which of them decides.
 */

import type { ItemRow } from "../../market/tables/rows.ts";
import { scientificNotationCodes } from "../cells/spoiled-codes.ts";
import { Finding, finding, phrase, quoteCellText } from "../findings/finding.ts";
import { changesOnlyStock, type Job } from "../findings/job.ts";
import type { RowQuestions } from "../findings/row-questions.ts";
import type { ExportedItem } from "../interpret/columns/exported-item.ts";
import { type ItemFileRow, optionsLabel, variantName } from "../interpret/columns/item-row.ts";
import type { ItemFile } from "../interpret/item-file.ts";
import { buildOptionColumnsIdentity } from "../interpret/item-source.ts";
import { type CandidateItems, findBySku } from "./candidate-items.ts";
import { createOptionMatcher } from "./option-matcher.ts";
import {
  hasOptionsOf,
  isCalled,
  isSameName,
  type MatchOutcome,
  productNameOf,
  type RowMatch,
  skuTakenProblem,
  statedOptionsOf,
} from "./row-match.ts";
import { createShopMatcher, type ShopMatcher } from "./shop-matcher.ts";

interface RowMatcher extends Omit<ShopMatcher, "match"> {
  match(row: ItemFileRow, items: CandidateItems): MatchOutcome;
}

/** Returns the matcher for the rows of one file. `market` is the id that marks this market's exports. */
export function createRowMatcher(
  file: ItemFile,
  job: Job,
  market: string,
  questions: RowQuestions,
): RowMatcher {
  const shop = createShopMatcher(file, questions);
  const matchByOptions = createOptionMatcher(questions);
  /** By item id, the options of the first row that has the item's sku, but not its options. */
  const foreignOptions = new Map<number, string>();

  function match(row: ItemFileRow, items: CandidateItems): MatchOutcome {
    const chosen = chooseVariant(row, items) ?? (changesOnlyStock(job) ? chooseCell(row, items) : undefined);
    if (chosen === "waits") return chosen;
    if (chosen !== undefined) {
      // Some of these cells describe another item, so none is written to this one.
      const { name: _name, sku: _sku, product: _product, options: _options, exported: _id, ...values } = row;
      return { row: values, item: chosen };
    }
    const match = matchByIdentity(row, items);
    if (match instanceof Finding || typeof match === "string") return match;
    return spoiledSkuProblem(match, items) ?? match;
  }

  function matchByIdentity(row: ItemFileRow, items: CandidateItems): MatchOutcome {
    const { name, product, options = [], shopExportIdentity, optionColumnsIdentity } = row;
    if (shopExportIdentity) return shop.match(row, shopExportIdentity, items);
    // A row under `product,options` that has no name of its own is known by these two cells.
    const isNamedAfterProduct =
      product && options.length > 0 && name === variantName(product, optionsLabel(options));
    const mayBeBuilt = isNamedAfterProduct && !row.exported && !file.shop;
    const identity =
      optionColumnsIdentity ?? (mayBeBuilt && buildOptionColumnsIdentity(product, options, ""));
    return identity ? matchByOptions(row, identity, items) : matchByKeys(row, items, market);
  }

  /** Handles a row whose options contradict its sku, such as size L with the sku of size M. */
  function chooseVariant(row: ItemFileRow, items: CandidateItems): ItemRow | "waits" | undefined {
    const options = optionsLabel(statedOptionsOf(row));
    const item = items.withSku(row.sku);
    if (options === "" || item === undefined || hasOptionsOf(row, item)) return undefined;
    const [variant, second] = items.variantsOf(productNameOf(item)).filter((one) => hasOptionsOf(row, one));
    // A supplier may write `Medium` for the market's `M`. That is in doubt only if another row of this sku disagrees.
    const earlier = foreignOptions.get(item.id) ?? options;
    foreignOptions.set(item.id, earlier);
    if (variant === undefined && isSameName(earlier, options)) return undefined;
    const labels = { sku: "The sku decides", ...(variant && !second && { options: "The options decide" }) };
    const answer = questions.ask<string>("variant", row, labels, () => {
      const end = variant
        ? phrase`mean ${{ otherItem: variant.name }}`
        : phrase`differ from its earlier row's ${{ earlier }}`;
      return finding.variantConflict`The sku ${{ sku: row.sku }} belongs to ${{ item: item.name }}, but the row's options ${{ options }} ${end}. Correct the file, or choose what decides.`;
    });
    if (answer === undefined) return "waits";
    return answer === "sku" ? item : variant;
  }

  /**
   * In a delivery or a count, every code, name and description (`labels`) may name the item. A cell that names none is
   * ignored, because suppliers have their own, unless the row's sku and name both name none.
   */
  function chooseCell(row: ItemFileRow, items: CandidateItems): ItemRow | "waits" | undefined {
    const { sku, name, labels = [] } = row;
    const isUnknown = statedOptionsOf(row).length === 0 && !items.withSku(sku) && !items.withName(name);
    const named = new Map<string, ItemRow | undefined>();
    if (isUnknown && labels[0]) named.set(labels[0].heading, undefined);
    for (const { heading, text } of labels) {
      const item = items.withSku(text) ?? items.withName(text);
      const [first] = named.values();
      // `SHIRT-M` and `Shirt` agree if `Shirt` is that sku's product, even if another item is called `Shirt`.
      const agrees = first && first !== item && (isCalled(first, text) || isSameName(first.title, text));
      if (item) named.set(heading, agrees ? first : item);
    }
    // A column such as `Item` may have skus as well as names.
    if (new Set(named.values()).size < 2)
      return isUnknown && sku === undefined && !row.shopExportIdentity ? items.withSku(name) : undefined;
    const headings = [...named.keys()];
    const choices = Object.fromEntries(headings.map((heading) => [heading, heading]));
    const answer = questions.ask("item", row, choices, () => {
      const names = Array.from(named.values(), (item) => item?.name ?? "");
      const shown = names.map((one) => (one ? quoteCellText(one) : "an unknown one"));
      const cells = headings.map((heading, i) => `${shown[i]} under ${quoteCellText(heading)}`);
      const list = { ...phrase`${cells.join(", and ")}`, facts: { headings, items: names } };
      return finding.itemConflict`The row names different items: ${list}. Correct the file, or choose the column that decides.`;
    });
    return answer === undefined ? "waits" : named.get(answer);
  }

  return { ...shop, match };
}

/** Refuses a row that matches no item, if an item has its code in another form. */
function spoiledSkuProblem({ row, item }: RowMatch, items: CandidateItems): Finding | undefined {
  if (item !== undefined) return undefined;
  const [original] = scientificNotationCodes(row.sku ?? "").flatMap((code) => items.withSku(code) ?? []);
  if (original !== undefined)
    return finding.damagedValue`A spreadsheet may have turned the sku ${{ sku: original.sku }} of ${{ item: original.name }} into the number ${{ otherSku: row.sku }}. If so, format the column as text, and enter the codes again. Otherwise add the item by hand.`;
  // Bazaar 0.3 stored the cell under `Product ID` as the sku. An item with a shop's source is from a later version.
  const byId = items.withSku(row.productIdCell);
  if (byId === undefined || items.sourceOf(byId, row.shopExportIdentity?.source.system ?? ""))
    return undefined;
  return finding.ambiguousItem`The row's product id is the sku of ${{ name: byId.name }}, so the row may duplicate that item. If the row is about that item, give the row and the item the same name or sku. If not, delete the column of ids.`;
}

/**
 * Matches a row by its sku or its name. A row of this market's own export has its item's id, which comes first. Only
 * such a row may replace the item's name and sku.
 */
export function matchByKeys(given: ItemFileRow, items: CandidateItems, market: string): RowMatch | Finding {
  const { exported, ...row } = given;
  const bySku = findBySku(row, items);
  const byId = exported?.isFrom(market) ? items.withId(exported.id) : undefined;
  if (exported && byId) return exportedRowProblem(given, exported, byId, items) ?? { row: given, item: byId };
  // An earlier import may have called the item `Mug (mug-2)` or `Mug - Regular`.
  const byFallbackName = items.withName(row.fallbackNames?.name);
  const byName = byFallbackName ?? items.withName(row.possibleFormerName) ?? items.withName(row.name);
  if (bySku && byName && bySku !== byName && !isCalled(bySku, row.name ?? "")) return skuTakenProblem(bySku);
  const item = bySku ?? byName;
  const names = byName && item === byName && { ...(byFallbackName && row.fallbackNames), name: byName.name };
  return { row: { ...row, ...names }, item };
}

/** `exported.had("name", "Mug")` says whether the item was called `Mug` at the time of the export. */
function exportedRowProblem(
  row: ItemFileRow,
  exported: ExportedItem,
  item: ItemRow,
  items: CandidateItems,
): Finding | undefined {
  const { name, sku } = row;
  const [bySku = item, byName] = [findBySku(row, items), items.withName(name)];
  const isRecognizable =
    byName === item || exported.had("name", item.name) || (item.sku && exported.had("sku", item.sku));
  if (!isRecognizable)
    return finding.outdatedExport`${{ name: name ?? sku ?? "" }} was renamed since this file was exported. Export the items again, and edit the new file.`;
  if (bySku !== item) return skuTakenProblem(bySku);
  if (byName !== undefined && byName !== item && !exported.had("name", name))
    return finding.skuConflict`There is another item ${{ item: byName.name }} already. Choose another name.`;
  return undefined;
}
