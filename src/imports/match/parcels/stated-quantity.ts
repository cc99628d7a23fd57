/**
 * Checks an imported parcel's *stated quantity*: one that a row gives without the number of an order line, as programs
 * for shipping labels do. For a parcel of 5 units, two rows may split it (2 and 3), or each repeat it (5 and 5).
 */
import { sum } from "../../../market/money/allocation/line-shares.ts";
import type { LineQuantities } from "../../../market/tables/order-events.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import type { ParcelRow } from "../../interpret/parcels/parcel-row.ts";

/** Whether the rows' stated quantities agree with the units that the parcel has. True if no row states one. */
export function agreesWithStatedQuantity(
  { order }: OrderState,
  rows: readonly ParcelRow[],
  parcelLines: LineQuantities,
): boolean {
  const statedQuantities = rows.flatMap(({ statedQuantity }) => statedQuantity ?? []);
  const unitCount = sum(parcelLines.map(({ quantity }) => quantity));
  const needsShipping = (index: number) => order.details?.shipping?.some(({ line }) => line === index);
  // A label program's quantity may include the lines that need no shipping, such as downloads.
  const unitsWithoutShipping = sum(
    order.lines.map(({ quantity }, index) => (needsShipping(index) ? 0 : quantity)),
  );
  return [unitCount, unitCount + unitsWithoutShipping].some(
    (expected) =>
      sum(statedQuantities) === expected || statedQuantities.every((stated) => stated === expected),
  );
}
