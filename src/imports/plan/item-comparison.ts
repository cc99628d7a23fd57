/** Works out what a row changes in the item that it has matched. */

import type { ItemRow } from "../../market/tables/rows.ts";
import { Finding, finding, phrase } from "../findings/finding.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import { columnRemedy } from "../interpret/columns/user-column-mapping.ts";
import { isCalled, type RowMatch } from "../match/row-match.ts";
import type { ComparisonContext, ItemEdit, RowComparison } from "./comparison.ts";
import { changedTerms, saleDatesProblem } from "./item-terms.ts";
import { changedLinks } from "./link-comparison.ts";
import { planNewItem } from "./new-item.ts";
import { compareStocks } from "./stock-comparison.ts";
import { changedPrice, changedTexts, isSameText } from "./texts-and-price.ts";

/** Returns the first problem, if the row has any. `given` is the row as it was before matching. */
export function compareWithMatch(
  given: ItemFileRow,
  { row, item }: RowMatch,
  context: ComparisonContext,
): RowComparison {
  const datesProblem = !item && context.skipUnknown ? undefined : saleDatesProblem(given, item?.terms);
  if (datesProblem !== undefined) return datesProblem;
  if (item === undefined) return planNewItem(row, context);
  const warning = otherNameFinding(row, item, context);
  if (warning?.code === "sku-conflict") return warning;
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

  const { change, ...aboutStock } = stock;
  const edit: ItemEdit = {
    ...(Object.keys(texts).length > 0 && { texts }),
    ...(Object.keys(terms).length > 0 && { terms }),
    ...(priceMinor !== undefined && { priceMinor }),
    ...change,
  };
  const kind = Object.keys({ ...edit, ...links }).length === 0 ? "unchanged" : "changed";
  return { kind, item, edit, links, ...aboutStock, ...(warning && { warning }) };
}

/** Reports a row that has its item's sku, but another name. The sku may be wrong if it is another system's id. */
function otherNameFinding(row: ItemFileRow, item: ItemRow, context: ComparisonContext): Finding | undefined {
  const { name, sku = "", exported } = row;
  if (name === undefined || name === item.name || exported || isCalled(item, name)) return undefined;
  if (isSameText(name.toUpperCase(), item.name.toUpperCase())) return undefined;
  const mismatch = phrase`The ${context.skusAreProductIds ? "id" : "sku"} ${{ sku }} belongs to ${{ item: item.name }}, but the row calls it ${{ name }}.`;
  return context.skusAreProductIds
    ? finding.skuConflict`${mismatch} If the id column contains your skus, confirm that with ${columnRemedy("sku")}. Otherwise add ${columnRemedy("sku", "")} to match items by name.`
    : finding.uncertainMatch`${mismatch} The row is applied to that item, which keeps its name.`;
}
