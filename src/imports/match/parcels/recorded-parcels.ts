/**
 * Compares the rows of one imported parcel with the parcels that its order has already, so that no parcel is recorded
 * twice. For example, an order is for 3 mugs, and a parcel with 1 mug and the tracking text `A1` is recorded:
 *
 *   the table's only row   what it may be                          found by
 *   A1, 1 mug              the same parcel, imported again         compareWithRecordedParcels: "recorded"
 *   A1, 2 mugs             the same parcel, with other units       compareWithRecordedParcels: "changed"
 *   A7, 1 mug              the same parcel, with a mistyped text   hasParcelWithOtherText
 *
 * A *part* is a quantity of one item at one location. Both a recorded parcel and a row may list their parts, and so say
 * from where their units leave. The functions share three parameters:
 * - `state` is the order with its events. A `Parcel` is such an event, and is *active* unless staff have undone it.
 * - `rows` are the table's rows for one parcel. A row may name an order line and a quantity, in `lineAndQuantity`.
 * - `tableTexts` are all tracking texts that the table has for the order.
 */
import { activeFulfillments, parcelsWithTracking } from "../../../features/orders/fulfillments.ts";
import { currentTracking } from "../../../market/changes/shown-order.ts";
import { defaultLocation } from "../../../market/items/item-stock.ts";
import type { RecordedEvent } from "../../../market/tables/order-events.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { foldName } from "../../../market/values/names.ts";
import type { ParcelRow } from "../../interpret/parcels/parcel-row.ts";
import { partsOfRow } from "./parts-of-row.ts";

export type Parcel = RecordedEvent<"order-fulfilled">;
type Rows = readonly ParcelRow[];

/** The names of these parts' locations, normalized for comparison. */
export const locationNames = (parts: readonly { readonly location?: string }[]): ReadonlySet<string> =>
  new Set(parts.map(({ location = defaultLocation }) => foldName(location)));

/**
 * The locations from which a parcel has left. A parcel may record one `location`, or its `parts`. If it has neither,
 * the locations are read from `moved`, which lists the order's reserved units that the parcel has taken.
 */
export const locationsOf = ({ location, parts, moved }: Parcel) =>
  locationNames(location ? [{ location }] : (parts ?? moved));

/** Whether the parcel has taken units from each of these locations. It is true if `locations` is empty. */
export const tookUnitsFromAll = (parcel: Parcel, locations: Iterable<string>): boolean =>
  [...locations].every((name) => locationsOf(parcel).has(foldName(name)));

/** Whether the parcel has the row's order line with exactly the row's quantity. It is false if the row has no line. */
export const hasUnitsOf = ({ lines }: Parcel, { lineAndQuantity }: ParcelRow): boolean =>
  lines.some(({ line, quantity }) => line === lineAndQuantity?.line && quantity === lineAndQuantity.quantity);

/** The locations that the rows name in the table's columns `location` and `parts`. */
export const locationsNamedBy = ({ order }: OrderState, rows: Rows) =>
  locationNames([
    ...rows.filter(({ location }) => location),
    ...rows.flatMap((row) => partsOfRow(order, row)),
  ]);

type Comparison = "recorded" | "changed" | "new";

/**
 * Compares the rows with the order's parcels that have the same tracking text and locations. The result is "recorded"
 * if those parcels have every row's line and quantity, "new" if they have no row's line, and otherwise "changed".
 */
export function compareWithRecordedParcels(state: OrderState, rows: Rows): Comparison {
  const namedLocations = locationsNamedBy(state, rows);
  // If the rows say where every unit comes from, a parcel that has also left from elsewhere is a different parcel.
  const namesAllLocations = rows.every((row) => partsOfRow(state.order, row).length > 0);
  const recordedLines = parcelsWithTracking(state, rows[0]?.tracking)
    .filter((parcel) => tookUnitsFromAll(parcel, namedLocations))
    .filter((parcel) => !namesAllLocations || namedLocations.size === locationsOf(parcel).size)
    .flatMap((parcel) => parcel.lines);
  const compareRow = ({ lineAndQuantity }: ParcelRow): Comparison => {
    if (!lineAndQuantity) return recordedLines.length > 0 ? "recorded" : "new";
    const sameLine = recordedLines.filter(({ line }) => line === lineAndQuantity.line);
    if (sameLine.length === 0) return "new";
    return sameLine.some(({ quantity }) => quantity === lineAndQuantity.quantity) ? "recorded" : "changed";
  };
  if (rows.every((row) => compareRow(row) === "recorded")) return "recorded";
  return rows.every((row) => compareRow(row) === "new") ? "new" : "changed";
}

/**
 * The order's active parcels that the table does not list. If staff have corrected a parcel's tracking text, the table
 * may list it under either text.
 */
export function parcelsNotInTable(state: OrderState, tableTexts: ReadonlySet<string>) {
  const inTable = new Set(parcelsWithTracking(state, tableTexts));
  return activeFulfillments(state).filter((parcel) => !inTable.has(parcel));
}

/**
 * Whether the order has a parcel that has left from `location` and is not in the table. The table's rows may be meant
 * to correct that parcel.
 */
export const hasOtherParcelFrom = (
  state: OrderState,
  tableTexts: ReadonlySet<string>,
  location: string,
): boolean => parcelsNotInTable(state, tableTexts).some((parcel) => tookUnitsFromAll(parcel, [location]));

/**
 * Whether the order has a parcel with the rows' units and locations, but with a tracking text that is not in the table.
 * One of the two texts may be mistyped.
 */
export function hasParcelWithOtherText(
  state: OrderState,
  tableTexts: ReadonlySet<string>,
  rows: Rows,
): boolean {
  const textsByParcelId = currentTracking(state);
  return parcelsNotInTable(state, tableTexts).some(
    (parcel) =>
      rows.every((row) => hasUnitsOf(parcel, row)) &&
      textsByParcelId.has(parcel.id) &&
      tookUnitsFromAll(parcel, locationsNamedBy(state, rows)),
  );
}
