/** Merges the rows of a file that has one row for each item and location. An item's rows need not be adjacent. */

import { defaultLocation } from "../../market/items/item-stock.ts";
import { foldName } from "../../market/values/names.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { Finding, finding, phrase } from "../findings/finding.ts";
import { jobRemedy } from "../findings/remedies.ts";
import { defaultFirst, type ItemFileRow, rowQuantities } from "./columns/item-row.ts";
import type { FileRow } from "./file-rows.ts";

const { itemsMax, locationsMax } = requestLimits;
/** Bounds the cost of merging. */
const notCarryingMax = 2_000;
/** Any other field must be equal in the rows of one item that have it. */
const mayDiffer: ReadonlySet<string> = new Set([
  ...["stocks", "locationsNotCarryingItem", "name", "line", "unreadableCell", "bin", "binLocation"],
  ...["labels", "unitOfMeasure", "optionColumnsIdentity", "optionsOfNamelessRow", "possibleFormerName"],
  "restriction",
]);
/** What a finding calls a field, if not by its name. */
const fieldWords: Readonly<Record<string, string>> = {
  priceMinor: "price",
  description: "title",
  category: "topic",
  shopExportIdentity: "product or variant",
  fallbackNames: "sku or id",
  nameWithoutSku: "name",
  productIdCell: "sku",
  productTerms: "product's terms of sale",
};

/** Keeps all rows in memory. Errors and skipped rows come first in the result. */
export async function mergeLocationRows(rows: AsyncIterable<FileRow>): Promise<readonly FileRow[]> {
  const [items, others] = [[] as ItemFileRow[], [] as FileRow[]];
  const [indexBySku, indexByName] = [new Map<string, number>(), new Map<string, number>()];
  for await (const row of rows) {
    if (row instanceof Finding || "isSkipped" in row) others.push(row);
    else {
      const [sku, name] = [row.sku ?? "", foldName(row.name ?? "")];
      const index = indexBySku.get(sku) ?? indexByName.get(name) ?? items.length;
      const merged = items[index] ? mergeRows(items[index], row) : row;
      if (merged instanceof Finding) others.push(merged.at(row.line));
      else {
        items[index] = merged;
        if (sku !== "") indexBySku.set(sku, index);
        if (name !== "") indexByName.set(name, index);
      }
    }
    if (items.length + others.length > itemsMax)
      return [
        finding.tooLarge`The file has more than ${itemsMax} rows with items or errors, which is the limit for one import. Split it.`,
      ];
  }
  return [...others, ...items];
}

function mergeRows(first: ItemFileRow, row: ItemFileRow): ItemFileRow | Finding {
  const conflict = (what: string, advice = phrase`Correct or delete one of them.`): Finding =>
    finding.repeatedItem`Line ${first.line} is about the same item, and ${what}. ${advice}`;
  if (row.name && foldName(row.name) !== foldName(first.name ?? row.name))
    return conflict("differs in the name");
  for (const [field, value] of Object.entries(row)) {
    const existing = mayDiffer.has(field) ? undefined : first[field as keyof ItemFileRow];
    if (existing !== undefined && JSON.stringify(existing) !== JSON.stringify(value))
      return conflict(`differs in the ${fieldWords[field] ?? field}`);
  }
  const stocked = new Set(rowQuantities(first).map(({ location }) => foldName(location)));
  if (rowQuantities(row).some(({ location }) => stocked.has(foldName(location)))) {
    // Even a count does not add up the rows of a shop's export.
    const start = row.shopExportIdentity
      ? "Write"
      : phrase`To add up the bins of existing items, use ${jobRemedy("count")}. Otherwise write`;
    return conflict(
      "has a quantity at the same location",
      phrase`${start} all of its units at that location in one row.`,
    );
  }
  const merged = { ...row, ...first };
  if (first.stocks && row.stocks) merged.stocks = [...first.stocks, ...row.stocks].sort(defaultFirst);
  if (first.locationsNotCarryingItem && row.locationsNotCarryingItem)
    merged.locationsNotCarryingItem = [...first.locationsNotCarryingItem, ...row.locationsNotCarryingItem];
  // The limit includes `default`, which every market has.
  if (rowQuantities(merged).filter(({ location }) => location !== defaultLocation).length >= locationsMax)
    return conflict("has as many locations as a market can have");
  const isTooWide = (merged.locationsNotCarryingItem?.length ?? 0) > notCarryingMax;
  return isTooWide ? conflict(`is not stocked at ${notCarryingMax} locations`) : merged;
}
