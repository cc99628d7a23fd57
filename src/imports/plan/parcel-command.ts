/**
 * Turns the rows of one parcel into the market's `fulfill` command, using only what the rows say. The rows come from an
 * imported tracking table: a spreadsheet of order numbers and tracking texts. A parcel is all rows with the same order
 * and text. A *part* is a number of units of one item, for one line of the order, at one location.
 */

import { hasDuplicateLine } from "../../features/orders/returns.ts";
import type { OrderNumber } from "../../lib/units.ts";
import type { PackingOrder } from "../../market/changes/packing-order.ts";
import type { LineQuantities, PickedParts } from "../../market/tables/order-events.ts";
import type { OrderState } from "../../market/tables/rows.ts";
import { foldName } from "../../market/values/names.ts";
import { type Finding, finding } from "../findings/finding.ts";
import type { ParcelRow } from "../interpret/parcels/parcel-row.ts";
import { partsOfRow } from "../match/parcels/parts-of-row.ts";
import type { ListedParts } from "../match/parcels/pick-list.ts";

/** One parcel of the table, and its order as the table's earlier parcels have left it. */
export interface ImportedParcel {
  readonly rows: readonly ParcelRow[];
  readonly state: OrderState;
  /** The order as packers see it. Its `parts` are the unshipped units. */
  readonly packingView: PackingOrder;
  /** The parts that the packers still have to fetch. */
  readonly restOfPickList: ListedParts;
  /** The table's tracking texts for this order, except those of shipping labels that the table marks as voided. */
  readonly tableTexts: ReadonlySet<string>;
  readonly tableTextsIncludingVoided: ReadonlySet<string>;
}

export interface FulfillCommand {
  readonly kind: "fulfill";
  readonly order: OrderNumber;
  readonly tracking: string;
  /** Makes the market refuse the command if the order already has a parcel with this tracking text. */
  readonly once: true;
  /**
   * A parcel id. The check that `once` turns on ignores the order's parcels up to and including this id. This lets
   * several parcels share a tracking text such as "untracked".
   */
  readonly onceAfter?: number;
  /** If absent, the parcel contains all of the order's unshipped units. */
  readonly lines?: LineQuantities;
  /** The location from which the units leave, if all rows name the same one. */
  readonly location?: string;
  /** Says for each part from which location it leaves. */
  readonly parts?: PickedParts;
}

/** Whether the row names no location, or the order expects all of the row's units to leave from the named location. */
const agreesWithOrder = ({ lineAndQuantity, location }: ParcelRow, { parts }: PackingOrder): boolean =>
  location === undefined ||
  parts
    .filter(({ line }) => lineAndQuantity === undefined || line === lineAndQuantity.line)
    .every((part) => foldName(part.location) === foldName(location));

/** Builds the command that ships the parcel. Returns a finding instead if the rows contradict each other. */
export function commandFromRows(parcel: ImportedParcel): FulfillCommand | Finding {
  const { rows, state, packingView } = parcel;
  const { order, tracking, location } = rows[0] as ParcelRow;
  const lines = rows.flatMap((row) => row.lineAndQuantity ?? []);
  // A row without a line ships all lines, so it overlaps with any row that names one.
  const mixesRowsWithAndWithoutLine = lines.length > 0 && lines.length < rows.length;
  if (hasDuplicateLine(lines) || mixesRowsWithAndWithoutLine)
    return finding.parcelConflict`Several rows with this tracking text ship the same line of the order. Give each line exactly one row.`;
  const locationsDiffer = new Set(rows.map((row) => foldName(row.location ?? ""))).size > 1;
  const hasOneLocation = !locationsDiffer && location !== undefined;
  const parts = hasOneLocation ? [] : rows.flatMap((row) => partsOfRow(state.order, row));
  // A command without `parts` cannot name several locations. The market then takes each unit from the location that the
  // order expects, which is correct only if the rows name those same locations.
  if (locationsDiffer && parts.length === 0 && !rows.every((row) => agreesWithOrder(row, packingView)))
    return finding.parcelConflict`The rows with this tracking text name several locations. Name one, or give each location's units their own tracking text.`;
  return {
    kind: "fulfill",
    order,
    tracking,
    once: true,
    ...(lines.length > 0 && { lines }),
    ...(hasOneLocation && { location }),
    ...(parts.length > 0 && { parts }),
  };
}
