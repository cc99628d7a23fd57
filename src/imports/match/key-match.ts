/**
 * Matches a row by its sku or its name. A row of this market's own export has its item's id, which comes first. Only
 * such a row may replace the item's name and sku.
 */

import type { ItemRow } from "../../market/tables/rows.ts";
import { isCorruptedCode } from "../cells/spoiled-codes.ts";
import { type Finding, finding } from "../findings/finding.ts";
import type { ExportedItem } from "../interpret/columns/exported-item.ts";
import type { ItemFileRow } from "../interpret/columns/item-row.ts";
import type { CandidateItems } from "./candidate-items.ts";
import { isCalled, type RowMatch } from "./row-match.ts";

/** A sku that a spreadsheet has turned into a number, such as `4.00638E+12`, finds nothing. */
export const findBySku = ({ sku }: ItemFileRow, items: CandidateItems): ItemRow | undefined =>
  sku === undefined || isCorruptedCode(sku) ? undefined : items.withSku(sku);

export const skuTakenProblem = ({ sku = "", name }: ItemRow): Finding =>
  finding.skuConflict`The sku ${{ sku }} belongs to ${{ name }}, but the row is about another item. Correct one of them.`;

/** `market` is the id that marks this market's exports. */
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
