/**
 * Decides what becomes of an imported row that matches none of the market's items. Normally the row adds an item, for
 * which it needs a name and a price:
 *
 *   sku   name   price
 *   M-1   Mug    9.50    adds the item `Mug`
 *   M-2          4.00    is refused: no name
 *   M-3   Cap            is refused: no price
 *
 * No item is added if the user asks to skip unknown items (`skipUnknown`), or if the import is only about stock.
 */

import { isCorruptedCode } from "../cells/spoiled-codes.ts";
import { Finding, finding, type Phrase, phrase } from "../findings/finding.ts";
import { addsToStock, changesOnlyStock } from "../findings/job.ts";
import { skipUnknown as skipUnknownRemedy } from "../findings/remedies.ts";
import { comparableText } from "../interpret/columns/exported-item.ts";
import { type ItemFileRow, rowQuantities } from "../interpret/columns/item-row.ts";
import { columnRemedy } from "../interpret/columns/user-column-mapping.ts";
import type { ComparisonContext, RowComparison } from "./comparison.ts";
import { newItemTerms } from "./item-terms.ts";
import { changedLinks } from "./link-comparison.ts";
import { newStockProblem } from "./stock-comparison.ts";
import { corruptedSkuProblem, priceLimitProblem, textFieldProblem } from "./texts-and-price.ts";

const skipAdvice = phrase`To skip such rows, say ${skipUnknownRemedy}.`;

export function planNewItem(row: ItemFileRow, context: ComparisonContext): RowComparison {
  const { columns, shopExportKind } = context;
  const { name, sku, priceMinor } = row;
  // A sku that a spreadsheet has corrupted may belong to an existing item, so this check precedes `skipUnknown`.
  if (sku !== undefined && isCorruptedCode(sku)) return corruptedSkuProblem(sku);
  if (context.skipUnknown) return "unknown";
  const refusal = stockOnlyProblem(row, context);
  if (refusal !== undefined) return refusal;
  // In a shop's export of products, an empty price cell only skips the row.
  if (shopExportKind === "products" && priceMinor === undefined && columns.has("price")) return "no price";
  if (name === undefined)
    return finding.unknownItem`There is no item with the sku ${{ sku: sku ?? "" }}, and the row cannot add it without a name. ${supplyAdvice("name", columns.has("name"))} ${skipAdvice}`;
  if (priceMinor === undefined) {
    const hasPriceColumn = columns.has("price") || columns.has("priceMinor");
    return finding.unknownItem`There is no item ${{ name }}, and the row cannot add it without a price. ${supplyAdvice("price", hasPriceColumn)} ${skipAdvice}`;
  }
  return defineItem(row, name, priceMinor, context);
}

/** Refuses the row if the import is only about stock: a delivery, a count, or a shop's export of stock levels. */
function stockOnlyProblem(
  { name, sku }: ItemFileRow,
  { job, shopExportKind }: ComparisonContext,
): Finding | undefined {
  if (changesOnlyStock(job)) {
    const item = sku === undefined ? { name: name ?? "" } : phrase`with the sku ${{ sku }}`;
    return finding.unknownItem`There is no item ${item}, and a ${addsToStock(job) ? "delivery" : "count"} adds no items. Correct the row, or first add the item with a stock of 0. ${skipAdvice}`;
  }
  if (shopExportKind !== "stock") return undefined;
  const item = name === undefined ? phrase`with the sku ${{ sku: sku ?? "" }}` : { name };
  return finding.unknownItem`There is no item ${item}, and this file lists only stock levels, so it cannot add items. Import the shop's products first. ${skipAdvice}`;
}

/** Tells the user how to supply a missing name or price. `hasColumn` says whether the import has found its column. */
const supplyAdvice = (field: "name" | "price", hasColumn: boolean): Phrase =>
  hasColumn
    ? phrase`Fill in the ${field}.`
    : phrase`If the file has a column of ${field}s, select it with ${columnRemedy(field)}.`;

/** Checks the row's values, and builds the new item from them. */
function defineItem(
  row: ItemFileRow,
  name: string,
  priceMinor: number,
  context: ComparisonContext,
): RowComparison {
  // The market calls the description `title`, and the category `topic`.
  const {
    sku,
    description: title,
    category: topic,
    quantityAtDefault: quantity = 0,
    stocksElsewhere: stocks,
  } = row;
  const problem =
    textFieldProblem("name", name) ??
    textFieldProblem("title", title) ??
    textFieldProblem("topic", topic) ??
    textFieldProblem("sku", sku) ??
    priceLimitProblem(row) ??
    newStockProblem(row, context);
  if (problem) return problem;
  // `links` name the product of which the item is a variant, and the items that it `uses` if it is a bundle.
  // The argument `undefined` says that there is no existing item to compare them with.
  const links = changedLinks(row, undefined, context.columns);
  if (links instanceof Finding) return links;
  const terms = newItemTerms(row);
  if (terms instanceof Finding) return terms;
  // A bundle without a quantity keeps no stock of its own, and takes all its units from the items that it uses.
  const isBundleWithoutQuantity = Boolean(links.uses?.length) && rowQuantities(row).length === 0;
  const item = {
    name: comparableText(name),
    ...(title !== undefined && { title: comparableText(title) }),
    ...(topic !== undefined && { topic: comparableText(topic) }),
    ...(sku !== undefined && { sku }),
    priceMinor,
    quantity,
    ...(Object.keys(terms).length > 0 && { terms }),
    ...(stocks !== undefined && { stocks }),
    ...(isBundleWithoutQuantity && ({ hasNoStock: true } as const)),
  };
  return { kind: "added", item, links };
}
