/**
 * Notices when rows of an imported table of parcels may be a reprinted label of a parcel that has already left.
 *
 * For example, an order has 1 mug to ship from `north` and 1 from `south`. The mug from `north` has left. Its label is
 * printed again, and gets a new tracking text. The row for that label would wrongly ship the mug from `south`.
 */

import { activeFulfillments, parcelsWithTracking } from "../../../../features/orders/fulfillments.ts";
import type { PickedParts } from "../../../../market/tables/order-events.ts";
import type { OrderState } from "../../../../market/tables/rows.ts";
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
  const parcelsInTable: readonly Parcel[] = parcelsWithTracking(state, tableTexts);
  // A row repeats a parcel if it has the same units. For a row without units to compare, the only sign of a reprint is
  // that the table also lists the parcel's own text.
  const repeatedParcels = activeFulfillments(state).filter((parcel) =>
    rows.every((row) => (row.lineAndQuantity ? hasUnitsOf(parcel, row) : parcelsInTable.includes(parcel))),
  );
  // Case 1: the rows say `north`. They are suspect if the parcel left from there, and nothing is left to ship there.
  const namedLocations = locationsNamedBy(state, rows);
  if (namedLocations.size > 0)
    return exceedsPickList && repeatedParcels.some((parcel) => tookUnitsFromAll(parcel, namedLocations));
  // Case 2: the rows name no location. They are suspect if they repeat a whole parcel, and that parcel (`north`) and
  // `parts` (`south`) together involve several locations.
  const namesLines = rows.some((row) => row.lineAndQuantity);
  const whollyRepeated = repeatedParcels.filter(({ lines }) => !namesLines || lines.length === rows.length);
  return whollyRepeated.some((parcel) => new Set([...locationsOf(parcel), ...locationNames(parts)]).size > 1);
}
