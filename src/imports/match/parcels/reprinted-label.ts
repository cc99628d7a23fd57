/**
 * Notices when rows of an imported table of parcels may be a reprinted label of a parcel that has already left.
 *
 * For example, an order has 1 mug to ship from `north` and 1 from `south`. The mug from `north` has left. Its label is
 * printed again, and gets a new tracking text. The row for that label would wrongly ship the mug from `south`.
 */

import { activeFulfillments, parcelsWithTracking } from "../../../features/orders/fulfillments.ts";
import type { PickedParts } from "../../../market/tables/order-events.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import type { ParcelRow } from "../../interpret/parcels/parcel-row.ts";
import {
  hasUnitsOf,
  locationNames,
  locationsNamedBy,
  locationsOf,
  type Parcel,
  tookUnitsFromAll,
} from "./recorded-parcels.ts";

export interface PossibleReprint {
  /** The order with its events, which include its recorded parcels. */
  readonly state: OrderState;
  /** The table's rows for the new label. A row may name an order line and a quantity, in `lineAndQuantity`. */
  readonly rows: readonly ParcelRow[];
  /** All tracking texts that the table has for the order. */
  readonly tableTexts: ReadonlySet<string>;
  /** The units that the rows would ship, each with its location. */
  readonly parts: PickedParts;
  /** Whether `parts` take more units from some location than the order has left to ship from that location. */
  readonly exceedsPickList: boolean;
}

export function mayBeReprint({ state, rows, tableTexts, parts, exceedsPickList }: PossibleReprint): boolean {
  const parcelsInTable = parcelsWithTracking(state, tableTexts);
  const repeatedParcels = activeFulfillments(state).filter((parcel) =>
    mayRepeat(rows, parcel, parcelsInTable),
  );
  // Case 1: the rows say `north`. They are suspect if the parcel left from there, and too little is left to ship there.
  const namedLocations = locationsNamedBy(state, rows);
  if (namedLocations.size > 0)
    return exceedsPickList && repeatedParcels.some((parcel) => tookUnitsFromAll(parcel, namedLocations));
  // Case 2: the rows name no location. A second, equal parcel from the same location is ordinary, so they are suspect
  // only if the parcel (from `north`) and the rows' units (from `south`) together involve several locations.
  const namesLines = rows.some((row) => row.lineAndQuantity);
  return repeatedParcels.some((parcel) => {
    // A reprinted label has a row for every line of its parcel.
    const omitsLines = namesLines && rows.length !== parcel.lines.length;
    return !omitsLines && new Set([...locationsOf(parcel), ...locationNames(parts)]).size > 1;
  });
}

/**
 * Whether the rows may repeat a recorded parcel. A row that names its units does so if the parcel has the same units.
 * A row without units would ship all the rest of the order. It may repeat any parcel that the table lists too, because
 * a program that reprints a label exports both the old label and the new one.
 */
function mayRepeat(rows: readonly ParcelRow[], parcel: Parcel, parcelsInTable: readonly Parcel[]): boolean {
  return rows.every((row) =>
    row.lineAndQuantity ? hasUnitsOf(parcel, row) : parcelsInTable.includes(parcel),
  );
}
