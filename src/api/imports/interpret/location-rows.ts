/** Merges the rows of a file that has one row per item and location. An item's rows need not be adjacent. */

import { foldName } from "../../../market/values/names.ts";
import { requestLimits } from "../../../market/values/request-limits.ts";
import { type Finding, finding, phrase } from "../findings/finding.ts";
import { useJob } from "../findings/remedies.ts";
import type { ItemFileRow } from "./columns/item-row.ts";

/** Bounds the cost of merging. A shop system may have more locations than a market. */
const notStockedMax = 2_000;

/** The fields that belong to one row or location, or that are compared separately. All others must agree. */
const fieldsThatMayDiffer: ReadonlySet<string> = new Set<keyof ItemFileRow>([
  ...(["line", "invalid", "name", "quantity", "stocks", "committed", "notStockedAt"] as const),
  ...(["variant", "statedOptions", "otherName", "bin", "binLocation", "labels", "unit"] as const),
]);

const repeatedQuantity = "has a quantity at the same location";

export class LocationRowMerger {
  /** One merged row per item, with the line number of the item's first row. */
  readonly rows: ItemFileRow[] = [];
  readonly #rowIndexBySku = new Map<string, number>();
  readonly #rowIndexByName = new Map<string, number>();

  add(row: ItemFileRow): Finding | undefined {
    const { line, sku, name } = row;
    const key = foldName(name ?? "");
    const index =
      (sku === undefined ? undefined : this.#rowIndexBySku.get(sku)) ??
      this.#rowIndexByName.get(key) ??
      this.rows.length;
    const before = this.rows[index];
    const joined = before === undefined ? row : mergeRows(before, row);
    const advice =
      joined !== repeatedQuantity
        ? phrase`Correct or delete one of them.`
        : row.source
          ? phrase`Write all of its units at that location in one row.`
          : phrase`To add up the bins of existing items, use ${useJob("count")}. Otherwise write all of its units at that location in one row.`;
    if (typeof joined === "string")
      return finding.repeatedItem`Line ${before?.line} is about the same item, and ${joined}. ${advice}`.at(
        line,
      );
    this.rows[index] = joined;
    if (sku !== undefined) this.#rowIndexBySku.set(sku, index);
    if (name !== undefined) this.#rowIndexByName.set(key, index);
    return undefined;
  }
}

/**
 * Merges two rows of the same item. If they conflict, it returns a phrase for the finding, such as "differs in
 * the name".
 */
function mergeRows(first: ItemFileRow, row: ItemFileRow): ItemFileRow | string {
  const { name, quantity, stocks = [], committed, notStockedAt } = row;
  if (name !== undefined && foldName(name) !== foldName(first.name ?? name)) return "differs in the name";
  for (const [field, value] of Object.entries(row)) {
    const known = fieldsThatMayDiffer.has(field) ? undefined : first[field as keyof ItemFileRow];
    if (known !== undefined && JSON.stringify(known) !== JSON.stringify(value))
      return `differs in the ${field === "priceMinor" ? "price" : field}`;
  }
  const all = [...(first.stocks ?? []), ...stocks];
  const isRepeated = stocks.some(({ location }) =>
    first.stocks?.some((known) => foldName(known.location) === foldName(location)),
  );
  if (isRepeated || (quantity !== undefined && first.quantity !== undefined)) return repeatedQuantity;
  if (all.length >= requestLimits.locationsMax) return "has as many locations as a market can have";
  if ((first.notStockedAt?.length ?? 0) >= notStockedMax)
    return `is not stocked at ${notStockedMax} locations`;
  return {
    ...row,
    ...first,
    ...(all.length > 0 && { stocks: all }),
    ...(notStockedAt && { notStockedAt: [...(first.notStockedAt ?? []), ...notStockedAt] }),
    ...(committed && { committed: [...(first.committed ?? []), ...committed] }),
  };
}
