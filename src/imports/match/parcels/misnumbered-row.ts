/**
 * Checks the column `line` of a tracking table. Bazaar counts an order's lines from 0, but many programs count from 1.
 * The mistake shows if the row also has an item's name or sku, and that belongs to another line.
 */

import type { ItemRow, OrderRow } from "../../../market/tables/rows.ts";
import { foldName } from "../../../market/values/names.ts";
import { type Finding, finding } from "../../findings/finding.ts";
import type { ParcelRow } from "../../interpret/parcels/parcel-row.ts";

export async function findMisnumberedRow(
  reads: { itemsWithIds(ids: ReadonlySet<number>): Promise<ReadonlyMap<number, ItemRow>> },
  { lines }: OrderRow,
  rows: readonly ParcelRow[],
): Promise<Finding | undefined> {
  const cells = rows.flatMap(({ lineAndQuantity: shipped, items = [] }) => {
    if (shipped === undefined) return [];
    return items.filter((text) => text !== lines[shipped.line]?.name).map((text) => ({ ...shipped, text }));
  });
  if (cells.length === 0 || lines.length === 1) return undefined;
  // An item may have been renamed since the order.
  const current = await reads.itemsWithIds(new Set(lines.map(({ id }) => id)));
  const namesByLine = lines.map(({ id, name, sku }) =>
    [name, sku, current.get(id)?.name, current.get(id)?.sku].map((text) => foldName(text ?? "")),
  );
  for (const { line, text } of cells) {
    const folded = foldName(text);
    const namedLine = namesByLine.findIndex((names) => names.includes(folded));
    if (namedLine >= 0 && !namesByLine[line]?.includes(folded))
      return finding.parcelConflict`${{ text }} is the order's line ${namedLine}, not ${line}. Lines count from 0 here, as in “Export for labels”. Correct the column "line".`;
  }
  return undefined;
}
