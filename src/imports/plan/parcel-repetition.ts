/**
 * Refuses an imported parcel that may only repeat or correct one that its order has already. Recording it would ship
 * further units by mistake. A "text" is always a tracking text, such as `DHL 0034`.
 *
 * An order's *pick list* tells the packers which units to fetch from which location. In an `ImportedParcel`, `state` is
 * the order with its recorded parcels, `rows` are the table's rows for this parcel, and `tableTexts` are all texts that
 * the table has for the order.
 */

import { currentTracking } from "../../market/changes/shown-order.ts";
import type { PickedParts } from "../../market/tables/order-events.ts";
import { type Finding, finding } from "../findings/finding.ts";
import { hasOtherParcelFrom } from "../match/parcels/recorded-parcels.ts";
import { wasReplaced } from "../match/parcels/replaced-parcel.ts";
import { mayBeReprint } from "../match/parcels/reprinted-label.ts";
import type { ImportedParcel } from "./parcel-command.ts";

export const otherUnitsProblem = finding.parcelConflict`The order has a parcel with this tracking text and other units. Undo it on the order's page, or give this parcel its own text.`;

/** Checks that a new parcel may have this text. `isTextInUse` says that another parcel of the order has it. */
export function trackingTextProblem(
  { state, tableTexts }: ImportedParcel,
  tracking: string,
  isTextInUse: boolean,
): Finding | undefined {
  // A word such as "untracked" may name several parcels. But a text with a digit is a label's number and names only
  // one, so the rows would give that recorded parcel other units.
  if (isTextInUse && /\d/.test(tracking)) return otherUnitsProblem;
  // The order may have a parcel with the text `00123`, while the table has `123`.
  const withZeros = [...currentTracking(state).values()].find(
    (text) => text !== tracking && text.replace(/^0+/, "") === tracking,
  );
  if (withZeros !== undefined)
    return finding.parcelConflict`The order has a parcel with the tracking text ${{ withZeros }}. A spreadsheet may have dropped its leading zeros: format the column as text, and paste it again.`;
  if (wasReplaced(state, tracking, tableTexts))
    return finding.parcelConflict`The parcel with this tracking text was undone, and another was recorded since. If this one has left too, record it on the order's page.`;
  return undefined;
}

/**
 * Returns an error if the rows may describe a parcel that is already recorded, instead of a further parcel. `parts` are
 * what the rows would ship. `exceededLocations` are the locations at which the pick list has fewer units than that.
 */
export function repetitionProblem(
  { state, rows, tableTexts, tableTextsIncludingVoided }: ImportedParcel,
  parts: PickedParts,
  exceededLocations: readonly string[],
  isTextInUse: boolean,
): Finding | undefined {
  // Shipping more from a location than the pick list has there is normally allowed. But the rows are probably meant to
  // correct an earlier parcel in two cases: that parcel has the same text, or it has left from the same location and
  // the table does not list its text.
  const doubtful = exceededLocations.find(
    (location) => isTextInUse || hasOtherParcelFrom(state, tableTexts, location),
  );
  if (doubtful !== undefined)
    return finding.parcelConflict`The pick list does not have these units at ${{ doubtful }}, and the order has a parcel that may be this one. Correct that parcel on the order's page, or record this one there.`;
  // When a label is reprinted, the table often marks the original label as voided. So voided texts are compared too.
  const exceedsPickList = exceededLocations.length > 0;
  if (mayBeReprint({ state, rows, tableTexts: tableTextsIncludingVoided, parts, exceedsPickList }))
    return finding.parcelConflict`This may be a reprinted label of a parcel that has left, and would ship another location's units. If so, choose “Edit tracking” on the order's page. If it is a further parcel, write the location that the pick list has for it in the column "location", or choose “Mark as fulfilled” on the order's page.`;
  return undefined;
}
