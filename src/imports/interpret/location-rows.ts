/**
 * Merges the rows of an imported file that has one row per item and location. For example, `Mug, north, 3` and
 * `Mug, south, 5` become one row with two stocks. An item's rows need not be adjacent.
 */

import { foldName } from "../../market/values/names.ts";
import { requestLimits } from "../../market/values/request-limits.ts";
import { Finding, finding, type Phrase, phrase } from "../findings/finding.ts";
import { jobRemedy } from "../findings/remedies.ts";
import { type ItemFileRow, rowQuantities } from "./columns/item-row.ts";
import type { FileRow } from "./file-rows.ts";

/** The maximum number of locations at which a file may mark one item as not stocked. It bounds the cost of merging. */
const locationsNotCarryingMax = 2_000;

/** The fields in which two rows of one item may differ. Any other field must be equal if both rows have it. */
const fieldsThatMayDiffer: ReadonlySet<string> = new Set<keyof ItemFileRow>([
  // `mergeRows` compares or combines these.
  ...([
    "name",
    "quantityAtDefault",
    "stocksElsewhere",
    "unitsDeductedByShop",
    "locationsNotCarryingItem",
  ] as const),
  // These describe the row, or help to find its item. The first row that has one supplies it.
  ...(["line", "unreadableCell", "bin", "binLocation", "labels", "unitOfMeasure"] as const),
  ...(["optionColumnsIdentity", "optionsOfNamelessRow", "possibleFormerName"] as const),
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

/** The conflict of two rows that both give a quantity for one location. It gets advice of its own. */
const repeatedQuantity = "has a quantity at the same location";

function conflictAdvice(conflict: string, { shopExportIdentity }: ItemFileRow): Phrase {
  if (conflict !== repeatedQuantity) return phrase`Correct or delete one of them.`;
  // Even `job=count` does not add up the rows of a shop platform's export.
  if (shopExportIdentity) return phrase`Write all of its units at that location in one row.`;
  return phrase`To add up the bins of existing items, use ${jobRemedy("count")}. Otherwise write all of its units at that location in one row.`;
}

/** Merges each item's rows. This keeps all rows in memory. Errors and skipped rows come first in the result. */
export async function mergeLocationRows(rows: AsyncIterable<FileRow>): Promise<readonly FileRow[]> {
  const items = new LocationRowMerger();
  const skippedOrFindings: FileRow[] = [];
  const { itemsMax } = requestLimits;
  for await (const row of rows) {
    const unmerged = row instanceof Finding || "isSkipped" in row ? row : items.add(row);
    if (unmerged !== undefined) skippedOrFindings.push(unmerged);
    if (items.rows.length + skippedOrFindings.length > itemsMax)
      return [
        finding.tooLarge`The file has more than ${itemsMax} rows with items or errors, which is the limit for one import. Split it.`,
      ];
  }
  return [...skippedOrFindings, ...items.rows];
}

class LocationRowMerger {
  /** One merged row per item, with the line number of the item's first row. */
  readonly rows: ItemFileRow[] = [];
  readonly #rowIndexBySku = new Map<string, number>();
  readonly #rowIndexByName = new Map<string, number>();

  /** Merges the row into the earlier one with the same sku or name, if any. Returns an error if the two conflict. */
  add(row: ItemFileRow): Finding | undefined {
    const { line, sku, name } = row;
    const foldedName = foldName(name ?? "");
    const indexBySku = sku === undefined ? undefined : this.#rowIndexBySku.get(sku);
    // The first row of an item is appended to `rows`.
    const index = indexBySku ?? this.#rowIndexByName.get(foldedName) ?? this.rows.length;
    const earlier = this.rows[index];
    const mergedOrConflict = earlier === undefined ? row : mergeRows(earlier, row);
    if (typeof mergedOrConflict === "string")
      return finding.repeatedItem`Line ${earlier?.line} is about the same item, and ${mergedOrConflict}. ${conflictAdvice(mergedOrConflict, row)}`.at(
        line,
      );
    this.rows[index] = mergedOrConflict;
    if (sku !== undefined) this.#rowIndexBySku.set(sku, index);
    if (name !== undefined) this.#rowIndexByName.set(foldedName, index);
    return undefined;
  }
}

/**
 * Merges two rows of the same item. If they conflict, it returns a phrase for the finding, such as "differs in
 * the name".
 */
function mergeRows(first: ItemFileRow, row: ItemFileRow): ItemFileRow | string {
  const { name, unitsDeductedByShop, locationsNotCarryingItem } = row;
  if (name !== undefined && foldName(name) !== foldName(first.name ?? name)) return "differs in the name";
  for (const [field, value] of Object.entries(row)) {
    const existing = fieldsThatMayDiffer.has(field) ? undefined : first[field as keyof ItemFileRow];
    if (existing !== undefined && JSON.stringify(existing) !== JSON.stringify(value))
      return `differs in the ${fieldWords[field] ?? field}`;
  }
  const isRepeated = rowQuantities(row).some(({ location }) =>
    rowQuantities(first).some((existing) => foldName(existing.location) === foldName(location)),
  );
  if (isRepeated) return repeatedQuantity;
  const stocksElsewhere = [...(first.stocksElsewhere ?? []), ...(row.stocksElsewhere ?? [])];
  // The limit includes the location `default`, which every market has.
  if (stocksElsewhere.length >= requestLimits.locationsMax)
    return "has as many locations as a market can have";
  if ((first.locationsNotCarryingItem?.length ?? 0) >= locationsNotCarryingMax)
    return `is not stocked at ${locationsNotCarryingMax} locations`;
  // If both rows have a field, the first row's value is kept. Only the three lists are concatenated.
  return {
    ...row,
    ...first,
    ...(stocksElsewhere.length > 0 && { stocksElsewhere }),
    ...(locationsNotCarryingItem && {
      locationsNotCarryingItem: [...(first.locationsNotCarryingItem ?? []), ...locationsNotCarryingItem],
    }),
    ...(unitsDeductedByShop && {
      unitsDeductedByShop: [...(first.unitsDeductedByShop ?? []), ...unitsDeductedByShop],
    }),
  };
}
