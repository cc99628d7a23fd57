/** Checks a tracking table's line numbers against the items that its rows name, because many programs count from 1. */

import type { OrderRow } from "../../../../market/tables/rows.ts";
import { foldName } from "../../../../market/values/names.ts";
import type { TableReads } from "../../../http/exports/table-reads.ts";
import { type Finding, finding } from "../../findings/finding.ts";
import type { ParcelRow } from "../../interpret/parcels/parcel-file.ts";

/** Returns a finding if a row's name or sku is that of another line of the order than its `line`. */
export async function findMisnumberedRow(
  reads: TableReads,
  { lines }: OrderRow,
  rows: readonly ParcelRow[],
): Promise<Finding | undefined> {
  const doubtful = rows.flatMap(({ units, items = [] }) =>
    items.flatMap((text) => (units && text !== lines[units.line]?.name ? { line: units.line, text } : [])),
  );
  if (doubtful.length === 0 || lines.length === 1) return undefined;
  const current = await reads.itemsWithIds(new Set(lines.map(({ id }) => id)));
  const texts = lines.map(({ id, name, sku }) =>
    [name, sku ?? "", current.get(id)?.name, current.get(id)?.sku].map((text = "") => foldName(text)),
  );
  for (const { line, text } of doubtful) {
    const folded = foldName(text);
    const named = texts.findIndex((ofLine) => ofLine.includes(folded));
    if (named >= 0 && !texts[line]?.includes(folded))
      return finding.parcelConflict`${{ text }} is the order's line ${named}, not ${line}. Lines count from 0 here, as in “Export for labels”. Correct the column "line".`;
  }
  return undefined;
}
