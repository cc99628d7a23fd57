/**
 * Compares one parcel of a tracking table with those that its order has already, so that none is recorded twice.
 * A parcel of the table is all rows with the same order and *text*, the tracking text such as `DHL 0034`.
 */

import { activeFulfillments, parcelsWithTracking } from "../../../features/orders/fulfillments.ts";
import type { PackingOrder } from "../../../market/changes/packing-order.ts";
import { currentTracking } from "../../../market/changes/shown-order.ts";
import { defaultLocation } from "../../../market/items/item-stock.ts";
import { sum } from "../../../market/money/allocation/line-shares.ts";
import { eventsOfKind, type LineQuantities } from "../../../market/tables/order-events.ts";
import type { OrderState } from "../../../market/tables/rows.ts";
import { foldName } from "../../../market/values/names.ts";
import type { Answers } from "../../findings/job.ts";
import type { RowQuestions } from "../../findings/row-questions.ts";
import type { ParcelRow } from "../../interpret/parcels/parcel-row.ts";
import { type ListedParts, partsOfRow } from "./pick-list.ts";

/** One parcel of the table, and its order as the table's earlier parcels have left it. */
export interface ImportedParcel {
  readonly rows: readonly ParcelRow[];
  readonly state: OrderState;
  /** The order as packers see it. Its `parts` are the unshipped units. */
  readonly packingView: PackingOrder;
  readonly restOfPickList: ListedParts;
  /** The table's texts for this order, except those of labels that the table marks as voided. */
  readonly tableTexts: ReadonlySet<string>;
  readonly tableTextsIncludingVoided: ReadonlySet<string>;
  readonly answers: Answers;
  readonly questions: RowQuestions;
  /** For each line of the order, its item's folded names and skus. Empty if the order has only one line. */
  readonly lineNames: readonly (readonly string[])[];
}

export type Parcel = ReturnType<typeof activeFulfillments>[number];

export const locationNames = (parts: readonly { readonly location?: string }[]): ReadonlySet<string> =>
  new Set(parts.map(({ location = defaultLocation }) => foldName(location)));

/** `moved` lists the order's reserved units that the parcel has taken. */
export const locationsOf = ({ location, parts, moved }: Parcel): ReadonlySet<string> =>
  locationNames(location ? [{ location }] : (parts ?? moved));

export const tookUnitsFromAll = (parcel: Parcel, locations: Iterable<string>): boolean =>
  [...locations].every((name) => locationsOf(parcel).has(foldName(name)));

/** False if the row names no order line. */
export const hasUnitsOf = ({ lines }: Parcel, { lineAndQuantity }: ParcelRow): boolean =>
  lines.some(({ line, quantity }) => line === lineAndQuantity?.line && quantity === lineAndQuantity.quantity);

export const locationsNamedBy = ({ state, rows }: ImportedParcel): ReadonlySet<string> =>
  locationNames([
    ...rows.filter(({ location }) => location),
    ...rows.flatMap((row) => partsOfRow(state.order, row)),
  ]);

/**
 * Compares the rows with the order's parcels that have the same text and locations. The result is "recorded" if those
 * parcels have every row's line and quantity, "new" if they have no row's line, and otherwise "changed".
 */
export function compareWithRecorded(imported: ImportedParcel): "recorded" | "changed" | "new" {
  const { state, rows } = imported;
  const named = locationsNamedBy(imported);
  // If the rows say where every unit comes from, a parcel that has also left from elsewhere is a different parcel.
  const namesAllLocations = rows.every((row) => partsOfRow(state.order, row).length > 0);
  const parcels = parcelsWithTracking(state, rows[0]?.tracking)
    .filter((parcel) => tookUnitsFromAll(parcel, named))
    .filter((parcel) => !namesAllLocations || named.size === locationsOf(parcel).size);
  if (rows.every((row) => parcels.some((parcel) => !row.lineAndQuantity || hasUnitsOf(parcel, row))))
    return "recorded";
  const lines = new Set(parcels.flatMap((parcel) => parcel.lines.map(({ line }) => line)));
  const overlaps = ({ lineAndQuantity: one }: ParcelRow) => (one ? lines.has(one.line) : lines.size > 0);
  return rows.some(overlaps) ? "changed" : "new";
}

/** If staff have corrected a parcel's text, the table may list it under either text. */
export function parcelsNotInTable(state: OrderState, tableTexts: ReadonlySet<string>): Parcel[] {
  const inTable = new Set(parcelsWithTracking(state, tableTexts));
  return activeFulfillments(state).filter((parcel) => !inTable.has(parcel));
}

/**
 * Programs for shipping labels state a quantity without an order line. For a parcel of 5 units, two rows may split it
 * (2 and 3), or each repeat it (5 and 5). It may include the units that need no shipping, such as downloads.
 */
export function agreesWithStatedQuantity({ state, rows }: ImportedParcel, lines: LineQuantities): boolean {
  const stated = rows.flatMap(({ statedQuantity }) => statedQuantity ?? []);
  const units = sum(lines.map(({ quantity }) => quantity));
  const needsShipping = (index: number) => state.order.details?.shipping?.some(({ line }) => line === index);
  const others = sum(state.order.lines.map(({ quantity }, index) => (needsShipping(index) ? 0 : quantity)));
  const isStated = (total: number) => sum(stated) === total || stated.every((one) => one === total);
  return isStated(units) || isStated(units + others);
}

/** Returns the parcels with the rows' units that staff have recorded without a text, which the rows may supply. */
export function matchingUntrackedParcels(imported: ImportedParcel): readonly Parcel[] {
  const { state, rows } = imported;
  const texts = currentTracking(state);
  const untracked = activeFulfillments(state).filter(({ id }) => !texts.has(id));
  // The rows may repeat a text that a parcel has lost, because staff deleted it or the customer's data was erased.
  const editedIds = new Set(eventsOfKind(state, "tracking-changed").map(({ id }) => id));
  if (untracked.some((parcel) => parcel.texts !== undefined || editedIds.has(parcel.id))) return [];
  return untracked.filter((parcel) =>
    rows.some((row) => row.lineAndQuantity)
      ? parcel.lines.length === rows.length && rows.every((row) => hasUnitsOf(parcel, row))
      : agreesWithStatedQuantity(imported, parcel.lines),
  );
}
