/**
 * Checks the column `line` of an imported tracking table, which lists shipped parcels. That column says which line of
 * an order a row ships. Bazaar counts lines from 0, but many programs count from 1. The mistake shows if the row also
 * has an item's name or sku, and that belongs to another line.
 */

import type { ItemRow, OrderRow } from "../../../market/tables/rows.ts";
import { foldName } from "../../../market/values/names.ts";
import { type Finding, finding } from "../../findings/finding.ts";
import type { ParcelRow } from "../../interpret/parcels/parcel-row.ts";

/**
 * Returns a finding if a row gives one line's number and another line's item: `line` says 1, but the sku is on line 0.
 */
export async function findMisnumberedRow(
  reads: { itemsWithIds(ids: ReadonlySet<number>): Promise<ReadonlyMap<number, ItemRow>> },
  { lines }: OrderRow,
  rows: readonly ParcelRow[],
): Promise<Finding | undefined> {
  const cellsToCheck = rows.flatMap(({ lineAndQuantity: shipped, items: nameAndSkuCells = [] }) => {
    // A row without a line and quantity ships the rest of the order, so it has no line number to check.
    if (shipped === undefined) return [];
    const { line } = shipped;
    return nameAndSkuCells.filter((text) => text !== lines[line]?.name).map((text) => ({ line, text }));
  });
  if (cellsToCheck.length === 0 || lines.length === 1) return undefined;
  // An item may have been renamed since the order, so accept both its ordered and its current name and sku.
  const currentItems = await reads.itemsWithIds(new Set(lines.map(({ id }) => id)));
  const namesByLine = lines.map(({ id, name, sku }) =>
    [name, sku ?? "", currentItems.get(id)?.name, currentItems.get(id)?.sku].map((text = "") =>
      foldName(text),
    ),
  );
  for (const { line, text } of cellsToCheck) {
    const folded = foldName(text);
    const namedLine = namesByLine.findIndex((ofLine) => ofLine.includes(folded));
    if (namedLine >= 0 && !namesByLine[line]?.includes(folded))
      return finding.parcelConflict`${{ text }} is the order's line ${namedLine}, not ${line}. Lines count from 0 here, as in “Export for labels”. Correct the column "line".`;
  }
  return undefined;
}
