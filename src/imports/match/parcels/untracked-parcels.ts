/**
 * Finds the parcels that staff have recorded without a tracking text. Rows of an imported table of parcels may be meant
 * to supply the text of such a parcel, and not to ship further units.
 */

import { activeFulfillments } from "../../../features/orders/fulfillments.ts";
import { currentTracking } from "../../../market/changes/shown-order.ts";
import { eventsOfKind, type LineQuantities } from "../../../market/tables/order-events.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import type { ParcelRow } from "../../interpret/parcels/parcel-row.ts";
import type { Parcel } from "./recorded-parcels.ts";
import { agreesWithStatedQuantity } from "./stated-quantity.ts";

/**
 * Returns the order's untracked parcels that have the rows' units. `state` is the order with its events. A row may name
 * an order line and a quantity, in `lineAndQuantity`.
 *
 * Returns an empty list if any parcel of the order may have lost its text, because the rows may repeat the lost text.
 */
export function matchingUntrackedParcels(state: OrderState, rows: readonly ParcelRow[]): readonly Parcel[] {
  const textsByParcelId = currentTracking(state);
  const untracked = activeFulfillments(state).filter(({ id }) => !textsByParcelId.has(id));
  const editedIds = new Set(eventsOfKind(state, "tracking-changed").map(({ id }) => id));
  // A parcel loses its text in two ways. Staff may delete the text, which leaves a `tracking-changed` event. Or the
  // customer's data is erased, which leaves the parcel with a field `texts` that has no tracking text.
  const mayHaveLostText = untracked.some(({ id, texts }) => texts !== undefined || editedIds.has(id));
  if (mayHaveLostText) return [];
  const toComparableText = (lines: LineQuantities): string =>
    lines
      .map(({ line, quantity }) => `${line}x${quantity}`)
      .sort()
      .join(",");
  const linesInRows = toComparableText(rows.flatMap(({ lineAndQuantity }) => lineAndQuantity ?? []));
  // If no row names an order line, only the rows' cells under `quantity` can be compared with a parcel.
  if (linesInRows === "")
    return untracked.filter(({ lines }) => agreesWithStatedQuantity(state, rows, lines));
  return untracked.filter(({ lines }) => toComparableText(lines) === linesInRows);
}
