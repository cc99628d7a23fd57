/** Compares the items that the rows of a tracking table name with the lines of their order. */

import type { LineQuantities } from "../../../market/tables/order-events.ts";
import type { ItemRow, OrderRow } from "../../../market/tables/rows.ts";
import { foldName } from "../../../market/values/names.ts";
import { type Finding, finding } from "../../findings/finding.ts";
import type { ParcelRow } from "../../interpret/parcels/parcel-row.ts";
import type { ImportedParcel } from "./recorded-parcels.ts";

type LineNames = ImportedParcel["lineNames"];

export async function readLineNames(
  reads: { itemsWithIds(ids: ReadonlySet<number>): Promise<ReadonlyMap<number, ItemRow>> },
  { lines }: OrderRow,
  rows: readonly ParcelRow[],
): Promise<LineNames> {
  if (lines.length === 1) return [];
  const texts = new Set(lines.flatMap(({ name, sku }) => [name, sku]));
  // An item may have been renamed since the order.
  const hasOtherText = rows.some(({ items = [] }) => items.some((text) => !texts.has(text)));
  const current = await reads.itemsWithIds(new Set(hasOtherText ? lines.map(({ id }) => id) : []));
  return lines.map(({ id, name, sku }) =>
    [name, sku, current.get(id)?.name, current.get(id)?.sku].flatMap((text) => (text ? foldName(text) : [])),
  );
}

/** Bazaar counts an order's lines from 0, but many programs count from 1. That shows if a row names its item too. */
export function findMisnumberedRow(lineNames: LineNames, rows: readonly ParcelRow[]): Finding | undefined {
  for (const { lineAndQuantity: { line } = {}, items = [] } of rows)
    for (const text of items) {
      const folded = foldName(text);
      if (line === undefined || lineNames[line]?.includes(folded)) continue;
      const namedLine = lineNames.findIndex((names) => names.includes(folded));
      if (namedLine >= 0)
        return finding.parcelConflict`${{ text }} is the order's line ${namedLine}, not ${line}. Lines count from 0 here, as in “Export for labels”. Correct the column "line".`;
    }
  return undefined;
}

/**
 * Rows that name only some of the `unshipped` lines may mean a parcel of those, but programs for labels also list one
 * item for a whole parcel. Returns the lines to ship, or undefined until the user has said which.
 */
export function linesMeant(parcel: ImportedParcel, unshipped: LineQuantities): LineQuantities | undefined {
  const { rows, lineNames, state, questions, answers } = parcel;
  if (lineNames.length === 0 || rows.some(({ otherCells }) => !otherCells)) return unshipped;
  const cells = new Set(
    rows.flatMap(({ items = [], otherCells = [] }) => [...items, ...otherCells].map(foldName)),
  );
  const isNamed = (names: readonly string[] = []): boolean => names.some((name) => cells.has(name));
  const named = unshipped.filter(({ line }) => isNamed(lineNames[line]));
  const namesItems = rows.some(({ items }) => items?.length) || lineNames.some(isNamed);
  if (!namesItems) return unshipped;
  // Rows with lines are not mistaken for a new label of the order's earlier parcel.
  if (named.length === unshipped.length) return answers.get("items") === "named" ? named : unshipped;
  const whole = { whole: "Ship all that the order has left" };
  const labels = named.length > 0 ? { named: "Ship only the items that the rows name", ...whole } : whole;
  const order = state.order.number;
  const row = { line: rows[0]?.fileLine ?? 0, name: `order ${order}` };
  const answer = questions.ask<string>("items", row, labels, () => {
    const omitted = unshipped
      .filter((one) => !named.includes(one))
      .map(({ line }) => state.order.lines[line]?.name ?? "");
    return finding.unnamedItems`Order ${{ order }} also has ${{ omitted }} left to ship, which the parcel's rows do not name. What is in the parcel?`;
  });
  return answer === undefined ? undefined : answer === "named" ? named : unshipped;
}
